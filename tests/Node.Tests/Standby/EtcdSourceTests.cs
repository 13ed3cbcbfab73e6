using System.Net;
using Google.Protobuf;
using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>The connection to a followed cluster, against the real etcd.</summary>
[Trait(Needs.Trait, Needs.Etcd)]
public sealed class EtcdSourceTests
{
    private static readonly CancellationToken None = CancellationToken.None;

    [Fact]
    public async Task A_watch_returns_whole_revisions_in_order_also_when_etcd_splits_them()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync("--max-request-bytes", "8000000");
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        SourceState before = await source.ReadStateAsync(None).Soon();

        // Together larger than one response may be, so etcd splits them.
        const int Revisions = 5;
        const int KeysInRevision = 3;
        for (int revision = 0; revision < Revisions; revision++)
        {
            TxnRequest txn = new();
            for (int key = 0; key < KeysInRevision; key++)
            {
                txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8($"key-{key}"), Value = ByteString.CopyFrom(new byte[2_000_000]) } });
            }

            await connection.CallAsync(SourceMethods.Txn, txn, None).Soon();
        }

        List<Event> events = [];
        await foreach (SourceChanges changes in source.WatchAsync(before.Revision + 1, None))
        {
            Assert.All(changes.Events.GroupBy(item => item.Kv.ModRevision), revision => Assert.Equal(KeysInRevision, revision.Count()));
            events.AddRange(changes.Events);
            if (changes.Revision == before.Revision + Revisions)
            {
                break;
            }
        }

        Assert.Equal(Enumerable.Range(0, Revisions * KeysInRevision).Select(index => before.Revision + 1 + (index / KeysInRevision)), events.Select(item => item.Kv.ModRevision));
        Assert.Equal(before.Revision + Revisions, (await source.ReadStateAsync(None).Soon()).Revision);
    }

    [Fact]
    public async Task A_watch_of_compacted_revisions_says_so()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        long revision = await PutAsync(connection, "a");
        revision = await PutAsync(connection, "a");
        await connection.CallAsync(SourceMethods.Compact, new CompactionRequest { Revision = revision }, None).Soon();

        SourceCompactedException error = await Assert.ThrowsAsync<SourceCompactedException>(async () => await source.WatchAsync(1, None).FirstAsync().AsTask().Soon());

        Assert.Equal(revision, error.CompactedRevision);

        // etcd accepts a watch from here, but leaves out the deletions of this revision.
        await Assert.ThrowsAsync<SourceCompactedException>(async () => await source.WatchAsync(revision, None).FirstAsync().AsTask().Soon());
        Assert.Equal(revision, (await source.HashAsync(await PutAsync(connection, "a"), None).Soon()).CompactRevision);
    }

    [Fact]
    public async Task A_deletion_is_found_in_the_history_that_a_compaction_has_left()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        long takenOver = await PutAsync(connection, "a");
        await PutAsync(connection, "b");
        long compacted = await PutAsync(connection, "b");
        await connection.CallAsync(SourceMethods.Compact, new CompactionRequest { Revision = compacted }, None).Soon();
        Assert.False(await source.HasDeletionAsync(takenOver, compacted, None).Soon());

        await connection.CallAsync(SourceMethods.DeleteRange, new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("a") }, None).Soon();

        Assert.True(await source.HasDeletionAsync(takenOver, compacted + 1, None).Soon());
    }

    [Fact]
    public async Task A_fenced_source_refuses_writes_until_the_fence_is_removed()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        await PutAsync(connection, "a");

        await source.FenceAsync(None).Soon();

        Assert.True((await source.ReadStateAsync(None).Soon()).IsFenced);
        SourceRefusalException refusal = await Assert.ThrowsAsync<SourceRefusalException>(() => PutAsync(connection, "b"));
        Assert.Contains("corrupt cluster", refusal.Error.Message, StringComparison.Ordinal);
        await source.UnfenceAsync(None).Soon();
        Assert.False((await source.ReadStateAsync(None).Soon()).IsFenced);
        await PutAsync(connection, "b");
    }

    [Fact]
    public async Task A_backup_is_complete_and_its_progress_ends_at_one()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        long revision = await PutAsync(connection, "a");
        string path = Path.GetTempFileName();
        ShareRecorder progress = new();
        try
        {
            await source.SaveBackupAsync(path, progress, None).Soon();

            using IDiskFile file = new PhysicalDisk().Open(path, DiskOpenMode.Existing);
            BackupHash.Verify(file);
            Assert.Equal(revision, new BackupReader(file).History(0).Last().Revision.Main);
            Assert.Equal(1, progress.Last);
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public async Task A_user_signs_in_again_when_the_token_is_no_longer_valid()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        string password = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(password, "secret\n", None);
            FollowOptions options = OptionsFor(etcd);
            (options.User, options.PasswordFile) = ("root", password);
            using SourceConnection connection = new(options);
            await using EtcdSource source = connection.OpenSource();
            SourceUsers initial = await source.ReadUsersAsync(None).Soon();
            await EtcdctlAsync(etcd, "user", "add", "root:secret");
            await EtcdctlAsync(etcd, "user", "grant-role", "root", "root");
            await EtcdctlAsync(etcd, "auth", "enable");
            long revision = await PutAsync(connection, "a");

            // Any change of users makes the current token invalid.
            await EtcdctlAsync(etcd, "--user", "root:secret", "user", "add", "ann:secret");

            Assert.Equal(revision + 1, await PutAsync(connection, "a"));
            Assert.NotEqual(initial, await source.ReadUsersAsync(None).Soon());
        }
        finally
        {
            File.Delete(password);
        }
    }

    [Fact]
    public async Task Calls_go_to_a_member_that_answers()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        FollowOptions options = OptionsFor(etcd);
        IPEndPoint silent = new(IPAddress.Loopback, LoopbackPorts.Free());
        options.Endpoints = [new Uri($"http://{silent}"), .. options.Endpoints];
        using SourceConnection connection = new(options);
        await using EtcdSource source = connection.OpenSource();

        Assert.NotEqual(0UL, (await source.ReadStateAsync(None).Soon()).ClusterId);

        options.Endpoints = [new Uri($"http://{silent}")];
        using SourceConnection unreachable = new(options);
        FollowSourceException error = await Assert.ThrowsAsync<FollowSourceException>(() => PutAsync(unreachable, "a"));
        Assert.Contains($"{silent}: ", error.Message, StringComparison.Ordinal);
        Assert.True(error.IsConnectionRefused);
    }

    [Fact]
    public async Task Leases_are_found_with_their_granted_time()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        await connection.CallAsync(SourceMethods.LeaseGrant, new LeaseGrantRequest { ID = 77, TTL = 3600 }, None).Soon();

        Assert.Equal([77L], await source.ListLeasesAsync(None).Soon());
        Assert.Equal(3600, (await source.FindLeaseAsync(77, None).Soon())?.GrantedSeconds);
        Assert.Null(await source.FindLeaseAsync(78, None).Soon());
    }

    [Fact]
    public async Task A_lease_that_a_fenced_source_cannot_end_is_still_found()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        long granted;
        do
        {
            // On a busy machine, the lease can end before the fence is set.
            await source.UnfenceAsync(None).Soon();
            granted = (await connection.CallAsync(SourceMethods.LeaseGrant, new LeaseGrantRequest { ID = 77, TTL = 1 }, None).Soon()).TTL;
            await source.FenceAsync(None).Soon();
        }
        while (!(await source.ListLeasesAsync(None).Soon()).Contains(77));

        while ((await connection.CallAsync(SourceMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = 77 }, None).Soon()).TTL >= 0)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), None);
        }

        Assert.Equal(granted, (await source.FindLeaseAsync(77, None).Soon())?.GrantedSeconds);
        Assert.False(await source.RenewLeaseAsync(77, None).Soon());
    }

    [Fact]
    public async Task The_last_compaction_and_the_limits_of_requests_are_found_without_a_write()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync("--max-request-bytes", "2000000", "--max-txn-ops", "200");
        using SourceConnection connection = new(OptionsFor(etcd));
        await using EtcdSource source = connection.OpenSource();
        Assert.Equal(-1, await source.FindCompactedRevisionAsync(-1, None).Soon());
        while (await PutAsync(connection, "a") < 12)
        {
        }

        foreach (long revision in (long[])[2, 7, 12])
        {
            await connection.CallAsync(SourceMethods.Compact, new CompactionRequest { Revision = revision }, None).Soon();
            Assert.Equal(revision, await source.FindCompactedRevisionAsync(-1, None).Soon());
            Assert.Equal(revision, await source.FindCompactedRevisionAsync(revision, None).Soon());
        }

        Assert.True(await source.AllowsLargerRequestsAsync(1_572_864, None).Soon());
        Assert.False(await source.AllowsLargerRequestsAsync(2_000_000, None).Soon());
        Assert.True(await source.AllowsLongerTxnsAsync(199, None).Soon());
        Assert.False(await source.AllowsLongerTxnsAsync(200, None).Soon());
        Assert.Equal(12, (await source.ReadStateAsync(None).Soon()).Revision);
    }

    private static FollowOptions OptionsFor(RealEtcdServer etcd) => PatientOptions.For(new Uri($"http://{etcd.Address}"));

    private static async Task<long> PutAsync(SourceConnection connection, string key) =>
        (await connection.CallAsync(SourceMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8(key) }, None, isRepeatable: false).Soon()).Header.Revision;

    private static async Task EtcdctlAsync(RealEtcdServer etcd, params string[] arguments)
    {
        string[] flags = ["--endpoints", $"{etcd.Address}", "--dial-timeout=60s", "--command-timeout=60s"];
        using var process = System.Diagnostics.Process.Start(RealEtcd.Require("etcdctl"), [.. flags, .. arguments]);
        await process.WaitForExitAsync(None).Soon();
        Assert.Equal(0, process.ExitCode);
    }

    private sealed class ShareRecorder : IProgress<double>
    {
        public double Last { get; private set; }

        public void Report(double value) => Last = value;
    }
}

/// <summary>How a downloaded backup is checked.</summary>
public sealed class BackupHasherTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(31)]
    [InlineData(32)]
    [InlineData(1000)]
    public void The_hash_may_arrive_in_any_pieces(int pieceBytes)
    {
        byte[] content = [.. Enumerable.Range(0, 1000).Select(index => (byte)index)];
        byte[] backup = [.. content, .. System.Security.Cryptography.SHA256.HashData(content)];

        Assert.True(IsValid(backup, pieceBytes));
        backup[500]++;
        Assert.False(IsValid(backup, pieceBytes));
        Assert.False(IsValid([], pieceBytes));
    }

    private static bool IsValid(byte[] backup, int pieceBytes)
    {
        using BackupHasher hasher = new();
        foreach (byte[] piece in backup.Chunk(pieceBytes))
        {
            hasher.Append(piece);
        }

        return hasher.IsValid();
    }
}
