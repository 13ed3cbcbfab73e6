using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Node.Tests.Hangs;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>A follower on its two real threads, with the test as its leader. It never ticks, so only work and the end of a sync cause a step.</summary>
public sealed class RaftDriverTests : IDisposable
{
    private const ulong Follower = 1;
    private const ulong Leader = 2;
    private const ulong Term = 2;

    /// <summary>The log begins with one entry for each founder.</summary>
    private const ulong Founded = 2;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-driver-");
    private readonly HangingDisk _disk = new();
    private readonly FakeLinks _links = new();
    private readonly NodeRuntime _node;

    public RaftDriverTests()
    {
        NodeOptions options = NodeOptionsParser.Parse(["--data-dir", _root.FullName], new Dictionary<string, string?>()).Options!;
        options.Raft.HeartbeatIntervalMs = 3_600_000;
        options.Raft.ElectionTimeoutMs = 10 * options.Raft.HeartbeatIntervalMs;
        var start = new ClusterStart(new NodeIdentity(1, Follower), [FounderOf(Follower), FounderOf(Leader)], []);
        var failStop = new FailStop(new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance), NullLogger<FailStop>.Instance);
        var environment = new NodeEnvironment(_disk, TimeProvider.System, (_, _) => _links);
        _node = NodeRuntime.Open(options, environment, _ => start, failStop, NullLoggerFactory.Instance);
        _node.Start(TestParts.NoHooks);
    }

    private ulong Acknowledged
    {
        get
        {
            lock (_links.Sent)
            {
                return _links.Sent.LastOrDefault(message => message is { Type: MessageType.AppendResponse, Reject: false })?.Index ?? 0;
            }
        }
    }

    public void Dispose()
    {
        _disk.Resume();
        _node.Dispose();
        _root.Delete(recursive: true);
    }

    [Fact]
    public async Task An_entry_is_not_acknowledged_while_its_sync_hangs()
    {
        ulong hanging = await HangSyncAsync();

        // A step releases messages before it runs commands.
        await RunInLoopAsync();
        Assert.Equal(hanging - 1, Acknowledged);

        _disk.Resume();
        await Patience.UntilAsync(() => Acknowledged == hanging);
    }

    [Fact]
    public async Task The_end_of_a_slow_sync_wakes_the_new_owner_of_the_loop()
    {
        ulong queued = await HangSyncAsync() + 1;
        Append(queued);
        Thread owner = await RunInLoopAsync();
        await Patience.UntilAsync(() => _node.Consensus.State.DurableIndex + _node.Consensus.State.UnsyncedEntries == queued);
        await Patience.UntilAsync(() => owner.ThreadState.HasFlag(ThreadState.WaitSleepJoin));

        _disk.Resume();

        await Patience.UntilAsync(() => Acknowledged == queued);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_commit_alone_is_synced_without_further_work()
    {
        Append(Founded + 1);
        await Patience.UntilAsync(() => Acknowledged == Founded + 1);
        long batch = _node.State.Storage.DurableBatch;

        _node.Consensus.Inbox.Post(new Message { Type = MessageType.Heartbeat, From = Leader, To = Follower, Term = Term, Commit = Founded + 1 });

        await Patience.UntilAsync(() => _node.State.Storage.DurableBatch == batch + 1);
    }

    [Fact]
    public async Task A_second_thread_in_the_loop_stops_the_node()
    {
        _node.Consensus.Inbox.Post(_ => LongWork.RunAsync(() => _node.Consensus.Loop.Step(new DriverInbox.Work())).GetAwaiter().GetResult());

        await _node.FailStop.Failed.Soon();
        Environment.ExitCode = 0;
        Assert.Contains("has entered the raft loop during a step", _node.FailStop.Failure!.Message, StringComparison.Ordinal);
    }

    private static MemberRecord FounderOf(ulong id) => new(id, "", [$"http://127.0.0.1:{id}"], [], IsLearner: false);

    /// <summary>Returns the index of the entry whose sync hangs.</summary>
    private async Task<ulong> HangSyncAsync()
    {
        // A new term waits for the disk within its step, so it comes before the hang.
        Append(Founded + 1);
        await Patience.UntilAsync(() => Acknowledged == Founded + 1);
        _disk.Hang(Path.Combine(_root.FullName, "member", "wal"));
        Append(Founded + 2);
        await Patience.UntilAsync(() => _node.State.Storage.View().RunningSync > TimeSpan.Zero);
        return Founded + 2;
    }

    private void Append(ulong index) => _node.Consensus.Inbox.Post(new Message
    {
        Type = MessageType.Append,
        From = Leader,
        To = Follower,
        Term = Term,
        Index = index - 1,
        LogTerm = index - 1 == Founded ? MembershipEntry.FoundingTerm : Term,
        Entries = [new Entry(Term, index, EntryType.Normal, default)],
    });

    /// <summary>Returns the thread that owns the loop.</summary>
    private Task<Thread> RunInLoopAsync()
    {
        var owner = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Consensus.Inbox.Post(_ => owner.SetResult(Thread.CurrentThread));
        return owner.Task.Soon();
    }
}
