using System.Collections.Concurrent;
using System.Globalization;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.S3;
using static WebEtcd.SystemTests.Backups.BackupCommands;

namespace WebEtcd.SystemTests.Backups;

/// <summary>A cluster loses its leader again and again under writes, and then all its data. Each restored time has the hash of that time.</summary>
public sealed class ContinuousBackupTests : ClusterTest
{
    private const int Members = 3;
    private const int PieceIntervalMs = 2000;

    /// <summary>Each kill starts a process, and each restore two. Five kills make the full check, with ten restores.</summary>
    private static readonly int Kills = Setting("WEBETCD_BACKUP_KILLS", 2);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly string[] FastElections = ["--heartbeat-interval=50", "--election-timeout=500"];
    private readonly ConcurrentQueue<Moment> _moments = new();
    private long _compactionRevision;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_time_is_restored_after_changes_of_leader_and_the_loss_of_all_members(bool usesBucket)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd takes no backups by itself");
        using TestDirectory directory = new();
        await using S3Bucket bucket = new(directory);
        bucket.Server.PageSize = 7;
        DelayUntilEachMemberHasBegunAChain(bucket.Server);
        string[] nodeFlags = usesBucket ? bucket.NodeFlags : [$"--backup-dir={directory["place"]}"];
        string[] place = usesBucket ? [S3Bucket.Folder, .. bucket.CommandFlags] : [directory["place"]];
        string[] Files() => usesBucket ? [.. bucket.Server.Files.Keys] : FilesIn(directory["place"]);
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = Members, Flags = ["--backup-continuous", .. FastElections, .. nodeFlags] });
        await WaitForBaseAsync(await cluster.LeaderAsync());

        // A member that has written its base has chosen its chain.
        ChainFile[] Bases() => [.. Files().Select(path => ChainFile.Parse(Path.GetFileName(path))).OfType<ChainFile>().Where(file => file.Backup is not null)];
        await Eventually.TrueAsync("a base of each member", () => Task.FromResult(Bases().DistinctBy(file => file.Writer).Count() == cluster.Members.Count));

        using CancellationTokenSource end = new();
        var writing = Task.Run(() => WriteAsync(cluster, end.Token), CancellationToken.None);
        int seed = Setting("WEBETCD_TORTURE_SEED", Random.Shared.Next());
        var random = new Random(seed);
        long saved = await WaitUntilSavedAsync(Files);
        for (int kill = 0; kill < Kills; kill++)
        {
            ClusterMember leader = await cluster.LeaderAsync();
            await Task.Delay(random.Next(PieceIntervalMs / 2), TestContext.Current.CancellationToken);
            await leader.KillAsync();

            // The others go on meanwhile. The last victim is not needed any more.
            Task restart = kill + 1 < Kills ? cluster.RestartAsync(leader) : Task.CompletedTask;
            Volatile.Write(ref _compactionRevision, saved);
            saved = await WaitUntilSavedAsync(Files);
            await restart;
        }

        await Task.Delay(random.Next(PieceIntervalMs), TestContext.Current.CancellationToken);
        DateTimeOffset disaster = DateTimeOffset.UtcNow;
        await Task.WhenAll(cluster.Running.Select(member => member.KillAsync()));
        await end.CancelAsync();
        await writing;
        Array.ForEach([.. cluster.Members], member => Directory.Delete(member.DataDirectory, recursive: true));

        string covered = (await WebEtcdAsync(["snapshot", "list", .. place])).Output;
        Tell($"seed {seed}\n{covered}");

        // Whichever chain the last leader has continued, it has every moment.
        HashSet<string> names = [.. Files().Select(path => Path.GetFileName(path))];
        IEnumerable<ChainFile> chainFiles = names.Select(ChainFile.Parse).OfType<ChainFile>();
        BackupChain[] chains = [.. chainFiles.GroupBy(file => file.Chain).Select(files => new BackupChain([.. files], names))];
        Assert.True(!usesBucket || chains.Length == cluster.Members.Count, covered);
        BackupChain chain = chains.MaxBy(known => known.End.Index)!;
        Assert.Null(chain.FindLastGap());
        Assert.Equal(1, Assert.Single(chain.Periods).Start.Revision);
        place = chains.Length == 1 ? place : [.. place, $"--chain={chain.Name}"];
        Moment[] wanted = random.GetItems<Moment>([.. _moments.Where(moment => moment.Revision < saved)], 2 * Kills);
        await Parallel.ForEachAsync(wanted.Index(), TestContext.Current.CancellationToken, async (moment, _) =>
        {
            string at = moment.Item.Time.ToString("O", CultureInfo.InvariantCulture);
            Assert.Equal(moment.Item.State, StateOf(await RestoreAsync(place, at, directory[$"at-{moment.Index}"])));
        });

        long latest = (await RestoreAsync(place, "latest", directory["latest"])).Header.Revision;
        Assert.InRange(latest, saved, long.MaxValue);
        TimeSpan lost = disaster - (_moments.FirstOrDefault(moment => moment.Revision > latest)?.Time ?? disaster);
        Tell($"The latest state lacks the writes of the last {lost.TotalSeconds:F1} s.");
    }

    [Fact]
    public async Task A_member_that_does_not_lead_fills_a_directory_of_its_own()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd takes no backups by itself");
        using TestDirectory directory = new();
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 2 });
        foreach (ClusterMember member in cluster.Members)
        {
            member.Launch(cluster.InitialCluster, "new", ["--backup-continuous", $"--backup-dir={directory[member.Name]}"]);
        }

        await Task.WhenAll(cluster.Members.Select(member => member.WaitHealthyAsync()));
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.Single(member => member != leader);
        await Eventually.TrueAsync("a full backup", () => Task.FromResult(FilesIn(directory[follower.Name]).Length > 0));
        Moment moment = await Eventually.GetAsync("a write", () => PutAsync(leader.Client, 1));
        await WaitUntilSavedAsync(() => FilesIn(directory[follower.Name]), moment.Revision);
        await WaitForBaseAsync(follower);
        Assert.Equal(moment.State, StateOf(await RestoreAsync([directory[follower.Name]], "latest", directory["restored"])));

        var program = ServerProgram.WebEtcd();
        CommandRun doctor = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "doctor", $"--endpoints={follower.Ports.ClientUrl}"]);
        Assert.Contains("Continuous backup: A disaster would lose nothing now.", doctor.Output, StringComparison.Ordinal);
    }

    /// <summary>Makes the bucket so slow that no member sees the chain of another one before it begins its own.</summary>
    private static void DelayUntilEachMemberHasBegunAChain(S3Server server)
    {
        ConcurrentDictionary<ulong, bool> writers = new();
        var allHaveBegun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Fault = request =>
        {
            if (!request.StartsWith("PUT ", StringComparison.Ordinal) || ChainFile.Parse(Path.GetFileName(request)) is not { } file)
            {
                return null;
            }

            if (writers.TryAdd(file.Writer, true) && writers.Count == Members)
            {
                allHaveBegun.TrySetResult();
            }

            return new S3Fault(Until: allHaveBegun.Task);
        };
    }

    private static string[] FilesIn(string place) => Directory.Exists(place) ? Directory.GetFiles(place, "*", SearchOption.AllDirectories) : [];

    private static string StateOf(HashKVResponse hash) => $"revision {hash.HashRevision}, compacted {hash.CompactRevision}, hash {hash.Hash}";

    private static async Task WaitForBaseAsync(ClusterMember writer)
    {
        using var http = new HttpClient();
        await Eventually.TrueAsync("a base", async () => (await http.GetStringAsync(new Uri($"{writer.Ports.ClientUrl}/metrics")))
            .Contains("\nwebetcd_backup_unsaved_seconds 0\n", StringComparison.Ordinal));
    }

    private static async Task<HashKVResponse> RestoreAsync(string[] place, string at, string data)
    {
        var ports = ServerPorts.Free();
        await WebEtcdAsync(["snapshot", "restore", .. place, $"--at={at}", "--bump-revision=0", "--data-dir", data, .. MemberFlags(ports)]);
        await using var node = ServerNode.Launch(ServerProgram.WebEtcd(), data, ports);
        await node.WaitHealthyAsync();
        using EtcdClient client = new(ports.ClientUrl);
        return (await client.HashKvAsync(0, Eventually.Deadline)).Value;
    }

    /// <summary>Returns the state after a write, and a time before the next write; null if a request has failed.</summary>
    private static async Task<Moment?> PutAsync(EtcdClient client, int number)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8($"key/{number % 50}"), Value = ByteString.CopyFromUtf8($"{number}") };
        if (await client.PutAsync(request, Timeout) is not { IsOk: true } put
            || await client.HashKvAsync(0, Timeout) is not { IsOk: true } hash)
        {
            return null;
        }

        // A write that has timed out before may have been applied since.
        DateTimeOffset time = DateTimeOffset.UtcNow;
        await Task.Delay(5);
        bool isUnchanged = await client.RangeAsync(new RangeRequest { Key = request.Key }, Timeout) is { IsOk: true } read
            && read.Value.Header.Revision == put.Value.Header.Revision;
        return isUnchanged ? new Moment(time, put.Value.Header.Revision, StateOf(hash.Value)) : null;
    }

    /// <summary>Waits for a piece that ends at this revision or later. The fifth field of its name is its last revision.</summary>
    private static Task WaitUntilSavedAsync(Func<string[]> files, long revision) => Eventually.TrueAsync(
        $"a piece with revision {revision}",
        () => Task.FromResult(files()
            .Where(name => name.EndsWith(".changes", StringComparison.Ordinal) || name.EndsWith(".changes.enc", StringComparison.Ordinal))
            .Any(name => long.Parse(Path.GetFileName(name).Split('_')[4], CultureInfo.InvariantCulture) >= revision)));

    /// <summary>Waits for some more writes, and until they are saved. Returns their last revision.</summary>
    private async Task<long> WaitUntilSavedAsync(Func<string[]> files)
    {
        int goal = _moments.Count + 3;
        await Eventually.TrueAsync("writes", () => Task.FromResult(_moments.Count >= goal));
        long revision = _moments.Last().Revision;
        await WaitUntilSavedAsync(files, revision);
        return revision;
    }

    private async Task WriteAsync(ServerCluster cluster, CancellationToken end)
    {
        int member = 0;
        for (int number = 0; !end.IsCancellationRequested; number++)
        {
            EtcdClient client = cluster.Members[member % cluster.Members.Count].Client;
            if (Volatile.Read(ref _compactionRevision) is > 0 and long revision)
            {
                // Repeated until its result is known, so that no compaction is applied between a hash and its time.
                Answer<CompactionResponse> answer = await client.CompactAsync(new CompactionRequest { Revision = revision }, Timeout);
                if (answer.IsOk || answer.Text.Contains("has been compacted", StringComparison.Ordinal))
                {
                    Interlocked.CompareExchange(ref _compactionRevision, 0, revision);
                    continue;
                }
            }
            else if (await PutAsync(client, number) is { } moment)
            {
                _moments.Enqueue(moment);
                continue;
            }

            member++;
            await Task.Delay(20, CancellationToken.None);
        }
    }

    private sealed record Moment(DateTimeOffset Time, long Revision, string State);
}
