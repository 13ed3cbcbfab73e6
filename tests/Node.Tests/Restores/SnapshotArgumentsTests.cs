using WebEtcd.Node.Restores;

namespace WebEtcd.Node.Tests.Restores;

public sealed class SnapshotArgumentsTests
{
    [Fact]
    public void Restore_takes_the_cluster_and_bumps_the_revision_unless_told_otherwise()
    {
        var options = SnapshotOptions.Parse(
            ["restore", "b.db", "--name=n2", "--data-dir", "d", "--initial-cluster", "n1=http://127.0.0.1:1,n2=http://127.0.0.1:2", "--initial-advertise-peer-urls=http://127.0.0.1:2", "--initial-cluster-token", "t"]);
        Assert.Empty(options.Errors);
        Assert.Equal(("restore", "b.db", "n2", "d"), (options.Action, options.File, options.Node!.Member.Name, options.Node.Storage.DataDir));
        Assert.Equal(2, options.Node.Cluster.InitialCluster.Count);
        Assert.Null(options.BumpRevision);
        Assert.Equal(0L, SnapshotOptions.Parse(["restore", "b.db", "--bump-revision", "0"]).BumpRevision);
        Assert.True(SnapshotOptions.Parse(["restore", "--skip-hash-check", "b.db"]).SkipHashCheck);
    }

    [Fact]
    public void Status_takes_a_file_and_a_form()
    {
        var options = SnapshotOptions.Parse(["status", "b.db", "-w", "json"]);
        Assert.Empty(options.Errors);
        Assert.Equal("json", options.Format);
        Assert.Equal("table", SnapshotOptions.Parse(["status", "b.db", "--write-out=table"]).Format);
        Assert.True(SnapshotOptions.Parse(["--help"]).ShowHelp);
    }

    [Theory]
    [InlineData("restore")]
    [InlineData("status")]
    [InlineData("list")]
    public void The_key_file_also_has_the_name_that_the_server_uses(string action)
    {
        var options = SnapshotOptions.Parse([action, "backups", "--backup-key-file", "k"]);
        Assert.Empty(options.Errors);
        Assert.Equal("k", options.KeyFile);
    }

    [Fact]
    public void Download_takes_two_files_a_store_and_a_key()
    {
        var options = SnapshotOptions.Parse(["download", "s3://b/f", "out.db", "--key-file=k", "--s3-endpoint", "http://127.0.0.1:9000", "--s3-region=eu-west-1"]);
        Assert.Empty(options.Errors);
        Assert.Equal(("s3://b/f", "out.db", "k"), (options.File, options.Target, options.KeyFile));
        Assert.Equal((new Uri("http://127.0.0.1:9000"), "eu-west-1"), (options.S3.Endpoint, options.S3.Region));
    }

    [Theory]
    [InlineData("", "snapshot needs an action: restore, status, list or download.")]
    [InlineData("status b --at latest", "--at is only for snapshot restore and download.")]
    [InlineData("restore b --check all", "--check is only for snapshot list.")]
    [InlineData("list b --check some", "--check 'some': must be latest or all.")]
    [InlineData("download a b --root-password-file p", "--root-password-file is only for snapshot restore.")]
    [InlineData("restore b --chain 12", "--chain needs --at.")]
    [InlineData("save b.db", "'save' is not an action of snapshot: restore, status, list or download.")]
    [InlineData("status", "snapshot status needs the name of a backup.")]
    [InlineData("download a", "snapshot download needs the name of the file to write.")]
    [InlineData("status a --s3-endpoint store", "--s3-endpoint '********': must be a URL like https://minio.example:9000, without keys and without the bucket.")]
    [InlineData("status a b", "'b' is one file too many.")]
    [InlineData("status b.db -w protobuf", "-w 'protobuf': must be simple or table or json or fields.")]
    [InlineData("restore b.db --bump-revision -1", "--bump-revision '-1': must be from 0 to 4611686018427387903.")]
    [InlineData("restore b.db --bump-revision=0 --mark-compacted", "--mark-compacted needs a --bump-revision above 0.")]
    [InlineData("restore b.db --mark-compacted=false", "--bump-revision needs --mark-compacted; 0 restores everything as it was.")]
    [InlineData("restore b.db --listen-client-urls http://127.0.0.1:1", "--listen-client-urls is not a known flag; --help lists them.")]
    [InlineData("restore b.db --name", "--name needs a value.")]
    public void Wrong_arguments_are_named(string line, string error) =>
        Assert.Contains(error, SnapshotOptions.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Errors);
}
