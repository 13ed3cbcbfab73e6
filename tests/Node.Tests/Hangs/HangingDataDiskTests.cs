using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Options;
using WebEtcd.Node.Reports;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Notifications;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Hangs;

/// <summary>A whole member while its disk answers no call at all.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class HangingDataDiskTests : IAsyncDisposable
{
    /// <summary>Three election timeouts of an <see cref="AuthNode"/>.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(30);

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-hang-");
    private readonly HangingDisk _disk = new();
    private readonly SkippingTime _time = new();
    private AuthNode _node = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Data => Path.Combine(_root.FullName, "data");

    private ConsensusState State => _node.Runtime.Consensus.State;

    public async ValueTask DisposeAsync()
    {
        _disk.Resume();
        await (_node?.StopAsync() ?? Task.CompletedTask);
        _root.Delete(recursive: true);
    }

    [Fact]
    public async Task The_finding_reaches_the_chat_and_ends_when_the_disk_answers()
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        await StartAsync($"--notify-url={chat.Url("/hook")}");
        FindingNotifier notifier = _node.Get<FindingNotifier>();
        await HangWriteAsync(Data);
        for (int step = 0; step < 2; step++)
        {
            _time.Skip(OpenWaits.HangTime);
            await Task.Run(() => notifier.StepAsync(Cancellation)).Soon();
        }

        Assert.Contains(chat.Requests, request => request.Body.Contains("has not answered for", StringComparison.Ordinal));
        _disk.Resume();
        await Patience.UntilAsync(() => FindHang() is null);
    }

    [Fact]
    public async Task The_WAL_view_shows_an_entry_as_synced_only_after_its_sync()
    {
        await StartAsync();
        NodeSampler sampler = _node.Get<NodeSampler>();
        await Patience.UntilAsync(() => State.Status is not null);
        await HangWriteAsync(Data);
        ulong acknowledged = _node.Runtime.State.Machine.AppliedIndex;

        // A sole voter does not tick while it waits for its disk. So publish the status as the next tick of any other member would.
        State.Status = State.Status! with { LastIndex = acknowledged + 1 };

        Assert.Equal(acknowledged + 1, sampler.Sample().Raft.LastIndex);
        Assert.Equal(acknowledged, sampler.Sample().Storage.Wal!.SyncedIndex);
        _disk.Resume();
        await Patience.UntilAsync(() => sampler.Sample().Storage.Wal!.SyncedIndex > acknowledged);
    }

    [Fact]
    public async Task A_log_on_another_disk_is_named()
    {
        SymbolicLinks.SkipUnlessAllowed();
        await StartAsync($"--wal-dir={Path.Combine(_root.FullName, "log")}");
        string log = Path.Combine(Data, "member", "wal");
        await HangWriteAsync(log);
        _time.Skip(OpenWaits.HangTime);
        await Task.Run(() => Patience.UntilAsync(() => FindHang()?.Cause.Contains(log, StringComparison.Ordinal) == true)).Soon();
    }

    [Fact]
    public async Task Pages_do_without_an_archive_that_hangs()
    {
        await StartAsync();
        string archive = _node.Runtime.State.Storage.HistoryDirectory;
        _disk.Hang(archive);
        Task<IReadOnlyList<ClusterEvent>> events = _node.Get<IClusterArchive>().ReadEventsAsync(DateTimeOffset.UnixEpoch, _time.GetUtcNow(), _ => true);
        await Patience.UntilAsync(() => !_disk.AwaitedPaths.IsEmpty);
        _time.Skip(OpenWaits.HangTime);

        Assert.Empty(await events.Soon());
        var query = new LogQuery(NodeLogLevel.Debug, "", 10) { Since = DateTimeOffset.UnixEpoch };
        await _node.Get<NodeLogService>().ReadAsNodeAsync(query).AsTask().Soon();
        Assert.Single(_disk.AwaitedPaths);
        await Patience.UntilAsync(() => FindHang()?.Cause.Contains(archive, StringComparison.Ordinal) == true);

        // A member that still applies is not stalled by that call.
        using PulseMonitor monitor = CreateMonitor();
        _time.Skip(StallTime);
        for (int write = 0; write < 5; write++)
        {
            await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, CallContext.None).AsTask().Soon();
            monitor.Check();
            monitor.Check();
            Assert.Equal(Pulse.Working, State.Pulse);
        }
    }

    [Fact]
    public async Task A_long_stall_logs_one_state_report_that_names_the_disk_operation()
    {
        await StartAsync();
        using CapturedLogs logs = new();
        using ILoggerFactory loggers = LoggerFactory.Create(logging => logging.AddProvider(logs));
        using PulseMonitor monitor = CreateMonitor(loggers.CreateLogger<PulseMonitor>());
        await HangWriteAsync(Data);
        for (int check = 0; check < PulseMonitor.MissedChecksOfReport - 1; check++)
        {
            monitor.Check();
        }

        Assert.DoesNotContain(logs.Lines, line => line.Text.Contains("State report", StringComparison.Ordinal));
        await CheckUntilAsync(monitor, Pulse.Dead);

        string section = Assert.Single(logs.Lines, line => line.Text.StartsWith("Pending disk", StringComparison.Ordinal)).Text;
        Assert.Matches(@"(Write|Sync)\w* .*wal.*, for \d", section);
    }

    [Fact]
    public async Task A_sole_voter_keeps_its_clients_and_is_alive_until_the_watchdog_would_end_it()
    {
        await StartAsync();
        using PulseMonitor monitor = CreateMonitor();
        INodeHealth health = _node.Get<INodeHealth>();
        await HangWriteAsync(Data);
        _time.Skip(StallTime);

        for (int check = 0; check < PulseMonitor.MaxMissedChecks - 1; check++)
        {
            monitor.Check();
            await health.SerializableReadAsync(Cancellation);
        }

        await CheckUntilAsync(monitor, Pulse.Dead);
        await Assert.ThrowsAsync<EtcdException>(() => health.SerializableReadAsync(Cancellation).AsTask());
        Assert.False(State.Leader.IsStalled);

        _disk.Resume();
        await CheckUntilAsync(monitor, Pulse.Working);
        await health.SerializableReadAsync(Cancellation);
    }

    [Fact]
    public async Task A_stalled_member_sends_its_watches_away_and_then_has_no_leader()
    {
        await StartAsync("--backup-continuous", $"--backup-dir={Path.Combine(_root.FullName, "place")}");
        using PulseMonitor monitor = CreateMonitor();
        ContinuousBackup backup = _node.Get<BackupJobs>().Continuous!;
        IWatchService watches = _node.Get<IWatchService>();
        await using IWatchSession session = watches.Open(CallContext.None);
        await HangWriteAsync(Data);
        State.SoleVoter.Invalidate();
        _time.Skip(StallTime);
        await CheckUntilAsync(monitor, Pulse.Stalled);

        using var streams = new LeaderlessStreams(State, _node.Get<WatchSessions>(), _node.Runtime.Clock, new RaftOptions { ElectionTimeoutMs = 20 });
        await streams.StartAsync(Cancellation);
        EtcdException end = await Assert.ThrowsAsync<EtcdException>(() => session.Responses.WaitToReadAsync(Cancellation).AsTask().Soon());
        await streams.StopAsync(Cancellation);
        Assert.Equal(LeaderlessStreams.Stalled, end.Error);
        Assert.Equal(LeaderlessStreams.Stalled, Assert.Throws<EtcdException>(() => watches.Open(CallContext.None)).Error);
        Assert.StartsWith("This member is stalled", backup.State.Loss, StringComparison.Ordinal);
        await _node.Runtime.Consensus.Reads.WaitAsync(new CallContext { AcceptsLocalState = true });

        _time.Skip(StallTime);
        Assert.False(await State.Leader.WaitAsync(Cancellation));
        Assert.Equal(LeaderlessStreams.Stalled, Assert.Throws<EtcdException>(() => watches.Open(new CallContext { RequireLeader = true })).Error);
        await watches.Open(CallContext.None.AsInternal()).DisposeAsync();
        _disk.Resume();
        await CheckUntilAsync(monitor, Pulse.Working);
        Assert.False(State.Leader.IsLost);
    }

    [Fact]
    public async Task A_read_that_hangs_under_the_lock_of_the_watchers_holds_neither_the_view_nor_a_client()
    {
        await StartAsync();
        var session = (WatchSession)_node.Get<WatchService>().Open(CallContext.None);
        WatchableStore store = _node.Runtime.State.Machine.Watches;
        WatchStream reader = store.OpenStream(new ReadingSink(_disk), new WatchStreamOptions());
        _disk.Hang(nameof(ReadingSink));
        Task read = LongWork.RunAsync(() => reader.Create(new WatchCreateRequest { Key = AuthNode.Bytes("k") }, null));
        await Patience.UntilAsync(() => !_disk.AwaitedPaths.IsEmpty);

        await Task.Run(FindHang).Soon();
        session.SendAway(LeaderlessStreams.Stalled);
        await Task.Run(() => session.DisposeAsync().AsTask()).Soon();

        _disk.Resume();
        await read.Soon();
        await Patience.UntilAsync(() => store.RecentStatistics().Streams == 1);
    }

    [Fact]
    public async Task Doctor_is_told_how_many_entries_the_disk_lacks()
    {
        await StartAsync();
        RunningCopies copies = _node.Get<RunningCopies>();
        await HangWriteAsync(Data);

        Assert.Equal(1UL, (await ReadOwnCopyAsync(copies)).State.UnsyncedEntries);
    }

    [Fact]
    public async Task Doctor_is_not_told_that_a_member_serves_which_confirms_reads_but_commits_nothing()
    {
        await StartAsync();
        RunningCopies copies = _node.Get<RunningCopies>();
        Assert.True((await copies.ListAsync(readsBackups: false, [], Cancellation)).Copies[0].IsServing);
        await HangWriteAsync(Data);

        Assert.False((await ReadOwnCopyAsync(copies)).IsServing);
    }

    private async Task<DataCopy> ReadOwnCopyAsync(RunningCopies copies)
    {
        Task<CopyListing> listing = copies.ListAsync(readsBackups: false, [], Cancellation);
        _time.Skip(MemberState.ConfirmationTime);
        return Assert.Single((await listing.Soon()).Copies);
    }

    private async Task StartAsync(params string[] flags) => _node = await AuthNode.StartAsync(Data, flags, services => services
        .AddSingleton<TimeProvider>(_time)
        .AddSingleton(p => new DataDirectoryOpening(p.GetRequiredService<NodeOptions>(), p.GetRequiredService<CoalescedTime>(), disk: _disk)));

    /// <summary>Returns when the raft thread waits for the disk.</summary>
    private async Task HangWriteAsync(string prefix)
    {
        var put = new PutRequest { Key = AuthNode.Bytes("k") };
        await _node.Keys.PutAsync(put, CallContext.None);
        _disk.Hang(prefix);
        _ = _node.Keys.PutAsync(put, CallContext.None).AsTask();
        await Patience.UntilAsync(() => State.UnsyncedEntries > 0 && !_disk.AwaitedPaths.IsEmpty);
    }

    private PulseMonitor CreateMonitor(ILogger<PulseMonitor>? logger = null) =>
        new(_node.Runtime, _node.Get<RaftOptions>(), _node.Get<StateReport>(), logger ?? NullLogger<PulseMonitor>.Instance);

    private Task CheckUntilAsync(PulseMonitor monitor, Pulse pulse) => Patience.UntilAsync(() =>
    {
        monitor.Check();
        return State.Pulse == pulse;
    });

    private Finding? FindHang() => ClusterFindings.Of(_node.Get<IClusterObserver>().Current, _node.Get<IFindingSource>())
        .SingleOrDefault(finding => finding.Code == FindingCodes.DiskHangs);

    /// <summary>The store calls a sink under the same lock as it reads previous values.</summary>
    private sealed class ReadingSink(HangingDisk disk) : IWatchSink
    {
        public bool TrySend(WatchResponse response)
        {
            disk.Await(nameof(ReadingSink));
            return true;
        }
    }
}
