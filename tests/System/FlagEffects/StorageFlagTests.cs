using System.Text.Json.Nodes;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.Testing.S3;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags of the data directory, the history and backups.</summary>
public sealed class StorageFlagTests : FlagTest
{
    [Fact]
    public async Task The_WAL_has_its_own_directory_and_the_data_a_marker_against_etcd()
    {
        string[] flags = [$"--wal-dir={Files["wal"]}"];
        ClusterMember node = await StartNodeAsync(flags);
        string marker = Path.Combine(node.DataDirectory, "member", "snap");
        Assert.NotEmpty(Directory.GetFiles(Files["wal"], "raft.wal.*"));
        Assert.True(File.Exists(marker));
    }

    [Fact]
    public async Task Scrubs_repeat_at_their_interval()
    {
        ClusterMember node = await StartNodeAsync("--verify-every=1s");
        HashSet<string?> ends = [];

        // The first scrub of a directory needs no schedule.
        await Eventually.TrueAsync("two scrubs", async () =>
        {
            ends.Add((string?)(await node.ReadViewAsync())["members"]![0]!["storage"]!["verifiedAt"]);
            return ends.OfType<string>().Count() >= 2;
        });
    }

    [Fact]
    public async Task Snapshots_follow_the_count_of_entries_and_keep_some_for_followers()
    {
        // More than the snapshots that are due by time before the deadline.
        const int Snapshots = 8;
        ClusterMember node = await StartNodeAsync("--snapshot-count=5", "--snapshot-catchup-entries=3");
        async Task<JsonNode> ReadWalAsync() => (await node.ReadViewAsync())["members"]![0]!["storage"]!["wal"]!;

        await Eventually.TrueAsync("many snapshots", async () =>
        {
            for (int i = 0; i < 10; i++)
            {
                await node.PutAsync("key");
            }

            return (int)(await ReadWalAsync())["snapshotCount"]! >= Snapshots;
        });

        await Eventually.TrueAsync("three entries up to the snapshot", async () =>
            await ReadWalAsync() is var wal && (long)wal["snapshot"]!["index"]! - (long)wal["firstIndex"]! + 1 == 3);
    }

    [Fact]
    public async Task The_quota_refuses_writes()
    {
        ClusterMember node = await StartNodeAsync("--quota-backend-bytes=1000000");
        string value = new('v', 400_000);
        await node.PutAsync("first", value);
        await node.PutAsync("second", value);

        await node.Client.PutAsync(Requests.Put("third", value), Deadline);

        Assert.Equal(EtcdErrors.NoSpace.Message, (await node.Client.PutAsync(Requests.Put("fourth", value), Deadline)).Text);
    }

    [Fact]
    public async Task The_history_is_compacted_after_its_retention()
    {
        ClusterMember node = await StartNodeAsync("--auto-compaction-retention=1s");
        var atFirst = new RangeRequest { Key = Requests.Bytes("key"), Revision = await node.PutAsync("key", "old") };
        await node.PutAsync("key", "new");

        await Eventually.TrueAsync("the compaction", async () => (await node.Client.RangeAsync(atFirst, Deadline)).Text == EtcdErrors.Compacted.Message);
    }

    [Fact]
    public async Task A_scheduled_backup_goes_encrypted_to_the_bucket_in_its_region()
    {
        await using var store = new S3Server();
        string key = WriteFile("backup.key", new string('k', 32));
        ServerProgram program = StartedBy("env", $"AWS_ACCESS_KEY_ID={S3Server.KeyId}", $"AWS_SECRET_ACCESS_KEY={S3Server.Secret}");
        string[] flags =
        [
            "--backup-schedule=1h", "--backup-dir=s3://bucket/folder", $"--backup-key-file={key}",
            $"--backup-s3-endpoint={store.Url}", "--backup-s3-region=eu-north-1",
        ];

        ClusterMember node = await StartNodeAsync(program, flags);

        string name = await Eventually.GetAsync("a backup in the bucket", () => Task.FromResult(
            store.Files.Keys.FirstOrDefault(name => name.StartsWith("bucket/folder/n1-", StringComparison.Ordinal))));
        Assert.EndsWith(".db.enc", name, StringComparison.Ordinal);
        await Eventually.TrueAsync("the backup in the node's list", async () =>
            (await node.GetAsync("/api/v1/backups")).Text.Contains(Path.GetFileName(name), StringComparison.Ordinal));
        Assert.Equal(["eu-north-1"], store.Regions.Keys);
        await node.KillAsync();
    }
}
