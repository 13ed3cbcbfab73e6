using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Security.Endings;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.S3;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Backups have the last acknowledged writes, and commands recommend only files that can be used.</summary>
[Collection(nameof(S3Environment))]
[Trait(Gate.Trait, Gate.Only)]
public sealed class NewestDataTests(S3Environment bucket) : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-newest-");
    private readonly ShiftedTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    public void Dispose()
    {
        _root.Delete(recursive: true);
        bucket.Reset();
    }

    [Fact]
    public async Task A_follower_saves_a_snapshot_only_when_it_has_the_acknowledged_writes()
    {
        await using AuthCluster cluster = await AuthCluster.StartAsync();
        AuthNode follower = cluster.Followers[0];
        Task<string> status;
        using (var pause = new ApplyPause(follower))
        {
            await cluster.Leader.Get<IAuthService>().RoleAddAsync(new AuthRoleAddRequest { Name = "role" }, CallContext.None);
            await pause.Reached;
            for (int i = 0; i < 300; i++)
            {
                await cluster.Leader.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("key") }, CallContext.None);
            }

            status = SaveSnapshotAsync(follower);
        }

        Assert.Contains("\"revision\":301,", await status.Soon(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_loses_its_leader_meanwhile_saves_its_own_state()
    {
        await using AuthCluster cluster = await AuthCluster.StartAsync();
        (AuthNode leader, AuthNode[] followers) = (cluster.Leader, cluster.Followers);
        Array.ForEach(followers, follower => leader.Runtime.Peers.Transport.SetBlocked(follower.Runtime.Identity.MemberId, inbound: true, outbound: true));

        Task<string> status = SaveSnapshotAsync(leader);
        await Task.Delay(300, Cancellation);
        Assert.False(status.IsCompleted);
        leader.Runtime.Consensus.Inbox.Post(raft => raft.Detach());

        Assert.Contains("\"revision\":", await status.Soon(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_stops_before_its_first_step_continues_its_chain_but_begins_none()
    {
        await using (BackedUpNode member = await StartAsync())
        {
            await member.PutAsync("saved");
            await member.SettleAsync();
        }

        string[] before = Directory.GetFiles(Place, "*", SearchOption.AllDirectories);
        foreach (string place in new[] { PathOf("elsewhere"), Place })
        {
            AuthNode node = await AuthNode.StartAsync(PathOf("data"), ["--backup-continuous", "--backup-dir", place]);
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(place) }, CallContext.None);
            await node.Get<BackupJobs>().Continuous!.SaveLastChangesAsync();
            await node.StopAsync();
        }

        Assert.False(Directory.Exists(PathOf("elsewhere")));
        Assert.Single(Directory.GetFiles(Place, "*", SearchOption.AllDirectories).Except(before));
        Assert.Contains("It has 3 keys", await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("target")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cut_backup_is_reported_and_never_recommended(bool hasChain)
    {
        ulong directoryId;
        await using (BackedUpNode member = await StartAsync())
        {
            directoryId = member.Node.Runtime.State.Storage.Identities.Own;
            await member.PutAsync("key");
            _time.Shift(TimeSpan.FromMinutes(1));
            member.FullBackups.RequestBackup();
            await Patience.UntilAsync(() => !member.FullBackups.IsBusy);
        }

        string[] files = [.. Directory.GetFiles(Place, "*.db").Order(StringComparer.Ordinal)];
        string cut = Path.GetFileName(files[1]);
        if (!hasChain)
        {
            Directory.Delete(Path.Combine(Place, ChainStore.Folder), recursive: true);
        }

        Assert.Contains($"last full backup {cut}", await RunAsync(hasChain ? 0 : 1, "list", Place, "--check=all"), StringComparison.Ordinal);
        await File.WriteAllBytesAsync(files[1], (await File.ReadAllBytesAsync(files[1], Cancellation))[..5000], Cancellation);

        string list = await RunAsync(hasChain ? 0 : 1, "list", Place, "--check=latest");
        Assert.Equal($"  left out: The size of {cut} has changed since it was saved.", Assert.Single(list.Split('\n'), line => line.Contains(cut)).TrimEnd());
        await RunAsync(hasChain ? 4 : 1, "list", Place, "--check=all");
        Assert.Contains(cut, await RunAsync(1, "restore", Place, "--data-dir", PathOf("target")), StringComparison.Ordinal);

        var place = new DirectoryPlace(Place);
        CopyListing unread = await SavedCopies.ReadAsync(place, key: null, "", [], new CancellationToken(canceled: true), Cancellation);
        Assert.DoesNotContain(unread.Copies, copy => copy.RestoreArguments.Contains(cut, StringComparison.Ordinal));
        Assert.Equal([Path.GetFileName(files[0])], (await OwnBackups.FindAsync(place, "default", directoryId, _time.GetUtcNow(), Cancellation)).Names);
    }

    [Fact]
    public async Task A_chain_whose_only_backup_is_cut_is_not_offered_although_no_file_was_read()
    {
        await (await StartAsync()).DisposeAsync();
        await File.AppendAllTextAsync(Assert.Single(Directory.GetFiles(Place, "*.db")), "x", Cancellation);
        var place = new DirectoryPlace(Place);

        ChainReport report = await new ChainCheck(new ChainStore(place), key: null, TimeSpan.Zero)
            .RunAsync(() => PlaceListing.ReadAsync(place, _time.GetUtcNow(), Cancellation), Cancellation);

        Assert.False(report.IsRestorable, report.Text);
        Assert.Empty((await SavedCopies.ReadAsync(place, key: null, "", [], new CancellationToken(canceled: true), Cancellation)).Copies);
    }

    [Theory]
    [InlineData(".base", "list", 0, false)]
    [InlineData(".json", "restore --at=latest", 0, false)]
    [InlineData(".json", "restore", 1, false)]
    [InlineData(".db", "restore --at=latest", 0, true)]
    [InlineData(".db", "status", 0, true)]
    public async Task Only_a_download_that_the_command_needs_pauses(string suffix, string command, int exitCode, bool pauses)
    {
        bucket.Reset();
        S3Environment.GiveKeys();
        await (await BackedUpNode.StartAsync(PathOf("data"), _time, "--backup-dir=s3://bucket/f", $"--backup-s3-endpoint={bucket.Server.Url}")).DisposeAsync();
        int failures = 0;
        bucket.Server.Fault = request => request.StartsWith("GET", StringComparison.Ordinal) && request.EndsWith(suffix, StringComparison.Ordinal)
            && (!pauses || Interlocked.Increment(ref failures) == 1) ? new S3Fault(507, "InsufficientStorage") : null;
        string[] words = command.Split(' ');
        string[] target = words[0] == "restore" ? ["--data-dir", PathOf("target")] : [];

        string text = await RunAsync(exitCode, [words[0], "s3://bucket/f", .. words[1..], $"--s3-endpoint={bucket.Server.Url}", .. target]);

        Assert.Equal((pauses, !pauses), (text.Contains("Trying again", StringComparison.Ordinal), text.Contains("could not be read", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("changes")]
    [InlineData("clusters")]
    public async Task A_folder_that_may_not_be_listed_does_not_count_as_empty(string folder)
    {
        bucket.Reset();
        S3Environment.GiveKeys();
        string endpoint = $"s3-endpoint={bucket.Server.Url}";
        await (await BackedUpNode.StartAsync(PathOf("data"), _time, "--backup-dir=s3://bucket/f", $"--backup-{endpoint}")).DisposeAsync();
        await RunAsync(0, "download", "s3://bucket/f", PathOf("copy.db"), $"--{endpoint}");
        bucket.Server.Fault = request => request.Contains(folder, StringComparison.Ordinal) ? new S3Fault(403, "AccessDenied") : null;

        Assert.Contains("name the file", await RunAsync(1, "download", "s3://bucket/f", PathOf("copy.db"), $"--{endpoint}"), StringComparison.Ordinal);
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private Task<BackedUpNode> StartAsync() => BackedUpNode.StartAsync(PathOf("data"), _time, "--backup-dir", Place);

    private async Task<string> SaveSnapshotAsync(AuthNode node)
    {
        using var content = new MemoryStream();
        await foreach (SnapshotResponse part in node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), CallContext.None))
        {
            part.Blob.WriteTo(content);
        }

        await File.WriteAllBytesAsync(PathOf("snapshot.db"), content.ToArray(), Cancellation);
        return await RunAsync(0, "status", PathOf("snapshot.db"), "--write-out=json");
    }
}
