using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Startup;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Hosting;

/// <summary>Stored state and the threads that maintain it.</summary>
internal sealed record StateParts(
    NodeStorage Storage, EtcdStateMachine Machine, CheckpointScheduler Checkpointer, CompactionWorker Compaction, StateCapture Capture, WatchFeeder WatchFeeder);

/// <summary>
/// Raft, its threads, and the requests that wait for it. Only the raft thread may call <paramref name="Raft"/> and <paramref name="Log"/>. Other threads may
/// only compare references.
/// </summary>
internal sealed record ConsensusParts(
    ConsensusState State,
    RaftNode Raft,
    EntryStore Log,
    LogWriter Writer,
    RaftLoop Loop,
    RaftDriver Driver,
    DriverInbox Inbox,
    ProposalTracker Tracker,
    ReadIndexCoordinator Reads,
    ApplyLoop Apply,
    ConfChangeApplier ConfChanges,
    LogTimes Times,
    Divergence Divergence,
    Resignation Resignation,
    LeaderRemoval Removal,
    UpdateCheck Updates,
    RemovedExit Exit);

/// <summary>The connections to other members, and the parts that handle their messages, calls and snapshots.</summary>
internal sealed record PeerParts(
    IPeerTransport Transport,
    PeerDirectory Addresses,
    MemberDirectories DataDirectories,
    PeerInbox Inbox,
    PeerCalls Calls,
    SnapshotInstaller Snapshots,
    PeerTokenLookup TokenLookup);

/// <summary>
/// One member: its storage, state machine, Raft, connections to other members, and their threads, which it starts and stops in order. All parts are created
/// here by hand, so that the cluster simulation runs the same node without a container. <see cref="NodeServices"/> creates the services that call them.
/// </summary>
internal sealed class NodeRuntime : IDisposable
{
    private readonly LateBindings _bindings;
    private readonly Late<ServiceHooks> _hooks;
    private int _disposed;

    private NodeRuntime(LateBindings bindings, Late<ServiceHooks> hooks)
    {
        _bindings = bindings;
        _hooks = hooks;
    }

    public required NodeIdentity Identity { get; init; }

    public required KnownMemberNames MemberNames { get; init; }

    public required StateParts State { get; init; }

    public required ConsensusParts Consensus { get; init; }

    public required PeerParts Peers { get; init; }

    public required MonotonicClock Clock { get; init; }

    public required ResponseHeaders Headers { get; init; }

    public required SimpleTokens Tokens { get; init; }

    public required NodeMeters Meters { get; init; }

    public required MemoryBudget Memory { get; init; }

    public required NodeEvents Events { get; init; }

    public required FailStop FailStop { get; init; }

    /// <summary>Whether the only voter of a cluster becomes leader at once, without waiting for an election timeout.</summary>
    public required bool CampaignsAtOnce { get; init; }

    private bool IsLeaderLost => Consensus.State.Pulse != Pulse.Working
        || (Consensus.State.LeaderId is var leader && (leader == 0 || (leader != Identity.MemberId && !Peers.Transport.IsConnected(leader))));

    /// <summary>Opens the data directory, recovers the state machine and creates all parts. Nothing runs before <see cref="Start"/>.</summary>
    /// <param name="determineStart">Determines the identity of this member and the other members from the contents of the data directory. Called once.</param>
    /// <exception cref="StorageException">The directory cannot be used; the message names file and reason.</exception>
    /// <exception cref="IOException">The directory or the cluster contradicts the options; the message has the details.</exception>
    public static NodeRuntime Open(
        NodeOptions options, NodeEnvironment environment, Func<RecoveredState, ClusterStart> determineStart, FailStop failStop, ILoggerFactory loggers)
    {
        var directory = OpenedDataDirectory.Open(options, environment.Disk, environment.Time, environment.AdjustStorage);
        return Open(options, environment, directory, determineStart, failStop, loggers);
    }

    /// <summary>Opens the node on a data directory that is open already. The node owns the directory from now on, also if this fails.</summary>
    public static NodeRuntime Open(
        NodeOptions options,
        NodeEnvironment environment,
        OpenedDataDirectory directory,
        Func<RecoveredState, ClusterStart> determineStart,
        FailStop failStop,
        ILoggerFactory loggers)
    {
        try
        {
            return CreateParts(options, environment, determineStart(directory.Storage.Recovered), directory, failStop, loggers);
        }
        catch (Exception error)
        {
            directory.Storage.Dispose();
            if (error is StorageException damage)
            {
                throw damage.WithNextStep();
            }

            throw;
        }
    }

    public void Start(ServiceHooks hooks)
    {
        Connect(hooks);
        Peers.Addresses.Refresh();
        Peers.Transport.Start();
        Consensus.Apply.Start();
        State.WatchFeeder.Start();
        State.Compaction.Start();
        Consensus.Driver.Start();

        CampaignIfAlone();

        // Continues a compaction that the last stop interrupted.
        State.Compaction.Request();
    }

    /// <summary>Starts without threads: the caller steps the raft loop, which does all the work.</summary>
    public void StartSingleThreaded(ServiceHooks hooks)
    {
        Connect(hooks);
        Peers.Addresses.Refresh();
        Consensus.Loop.Begin();
        CampaignIfAlone();
    }

    /// <summary>A removed member can confirm no request any more. It fails the waiting requests at once, so that clients go to another member.</summary>
    public void MarkRemoved()
    {
        Consensus.State.IsRemoved = true;
        Consensus.Reads.Close(EtcdErrors.Stopped);
        Consensus.Tracker.Close(EtcdErrors.Stopped);
    }

    private void Connect(ServiceHooks hooks)
    {
        foreach (PeerCall call in _hooks.Bind(hooks).PeerCalls)
        {
            Peers.Calls.Add(call.Method, call.Answer);
        }

        _bindings.RequireAll();
    }

    private void RunBetweenBatches()
    {
        State.Checkpointer.CheckIfDue();
        State.Capture.CompleteRequests();
    }

    private void RunBetweenBatchesSoon() => Consensus.Inbox.Post(_ => Consensus.Apply.RunIfIdle(RunBetweenBatches));

    private void CampaignIfAlone() => Consensus.Inbox.Post(node =>
    {
        if (CampaignsAtOnce && node.IsSoleVoter)
        {
            node.Campaign();
        }
    });

    /// <summary>Stops the threads in the order in which a request passes them, then takes a last checkpoint unless the disk has failed.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        Consensus.Tracker.Close(EtcdErrors.Stopped);
        Consensus.Driver.Stop();
        Peers.Snapshots.Close();
        Consensus.Apply.Stop();
        Consensus.Driver.Dispose();
        Peers.Transport.DisposeAsync().AsTask().GetAwaiter().GetResult();
        Consensus.Apply.Dispose();
        State.WatchFeeder.Dispose();
        State.Compaction.Dispose();
        State.Capture.Dispose();
        if (!FailStop.HasFailed)
        {
            State.Checkpointer.TakeLastCheckpoint();
        }

        Peers.TokenLookup.Dispose();
        Peers.Snapshots.Dispose();
        State.Storage.Dispose();
    }

    private static NodeRuntime CreateParts(
        NodeOptions options, NodeEnvironment environment, ClusterStart start, OpenedDataDirectory directory, FailStop failStop, ILoggerFactory loggers)
    {
        (MonotonicClock clock, NodeMeters meters, MemoryBudget memory, DeferredStorageObserver storageEvents, NodeStorage storage) = directory;
        Random random = environment.Random ?? new Random();

        // Callbacks reach the parts that are created after them through the finished node. None of them runs before the start.
        var bindings = new LateBindings();
        Late<NodeRuntime> self = bindings.Declare<NodeRuntime>();
        Late<ServiceHooks> hooks = bindings.Declare<ServiceHooks>();

        // Recovery. Storage errors before storageEvents.Connect are thrown to the caller; later errors stop the node.
        NodeIdentity identity = Recovery.RecoverIdentity(start, storage);
        Recovery.EnsureDirectoryId(start, storage, random);
        var state = new ConsensusState(clock, options.Raft.ElectionTimeoutMs, storage.Pressure);
        var events = new NodeEvents(identity.MemberId, state, clock.Time, loggers.CreateLogger<NodeEvents>());
        EtcdStateMachine machine = Recovery.RecoverStateMachine(options, identity, storage, clock, memory, environment.AdjustLeaseTimes);
        RecoveredLog recovered = Recovery.RecoverLog(start, ForcedSelf(options, start, identity), storage, machine);
        LogEndFindings.Log(storage.Recovered, machine, loggers.CreateLogger<LogEndFindings>());
        EntryStore log = recovered.Entries;
        storageEvents.Connect(events, failStop.Trip);
        state.AppliedIndex = machine.AppliedIndex;
        state.DurableIndex = log.LastIndex;
        byte[] restoreRecord = storage.RestoreFile.Read();
        ulong storedCommit = recovered.HardState.Commit;
        bool isReplaying = true;
        void ObserveReplay()
        {
            state.ClusterState.OnStoredState(machine.Membership, identity.MemberId, isRestored: restoreRecord.Length > 0);
            isReplaying = machine.AppliedIndex < storedCommit;
        }

        ObserveReplay();

        // Requests that wait for consensus.
        var tracker = new ProposalTracker(
            identity.MemberId, clock.Time.GetUtcNow(), clock, (int)options.Limits.MaxRequestBytes, RequestTimeoutMs(options));
        failStop.Guard(tracker);
        var inbox = new DriverInbox(memory.Peers);
        var times = new LogTimes();
        var divergence = new Divergence(storage.DamageMark, inbox, state, environment.DivergenceRules, loggers.CreateLogger<Divergence>());
        divergence.Resume();
        var reads = new ReadIndexCoordinator(inbox, state, clock, RequestTimeoutMs(options), (ulong)random.NextInt64(), environment.IsSingleThreaded)
        {
            ElectionTimeoutMs = options.Raft.ElectionTimeoutMs,
            Divergence = divergence,
            Rules = environment.ReadRules,
            IsLeaderLost = () => self.Value.IsLeaderLost,
        };
        failStop.Guard(reads);

        // Parts that apply entries and maintain the state.
        var compaction = new CompactionWorker(machine, meters, clock.Time, failStop, loggers.CreateLogger<CompactionWorker>());
        var holds = new CatchUpHolds();
        var checkpointer = new CheckpointScheduler(storage, machine, log, holds, inbox, compaction, clock, failStop.Trip);
        var capture = new StateCapture(machine) { Requested = () => self.Value.RunBetweenBatchesSoon() };
        var quotaWarning = new QuotaWarning(machine, events);
        var alarmNotices = new AlarmNotices(machine, state, events, identity.MemberId);
        var leaseLeadership = new LessorLeadership(machine.Leases, clock, options.Raft.ElectionTimeoutMs);
        var apply = new ApplyLoop(machine, tracker, clock, state, failStop.Trip)
        {
            AppliesInline = environment.IsSingleThreaded,
            Meters = meters,
            Memory = memory.Peers,
            ResponseMeter = new WriteResponseMeter(memory),
            OverQuota = () => hooks.Value.OverQuota(),
            AfterBatch = index =>
            {
                environment.BatchApplied?.Invoke();
                if (isReplaying)
                {
                    ObserveReplay();
                }

                reads.OnApplied(index);
                quotaWarning.Observe();
                alarmNotices.Observe();
                self.Value.RunBetweenBatches();
            },
            TermBegan = term =>
            {
                inbox.Post(_ => self.Value.Consensus.Loop.OnTermBegan(term));
                leaseLeadership.OnTermBegan(term);
            },
        };

        // Other members.
        var snapshotInstaller = new SnapshotInstaller(storage, machine, apply, state, divergence, clock, events)
        {
            Installed = () =>
            {
                self.Value.Peers.Addresses.Refresh();

                // The snapshot may contain obsolete records, and callers may wait for a compaction that the installation has stopped.
                compaction.Request();
                environment.SnapshotInstalled?.Invoke();
            },
        };
        var peerCalls = new PeerCalls();
        ulong lastLogTerm = log.FindTerm(log.LastIndex) ?? 0;
        var directories = new MemberDirectories(storage, machine, isLogNew: lastLogTerm <= MembershipEntry.FoundingTerm, loggers.CreateLogger<MemberDirectories>());
        bool IsCheckpointOverdue() => storage.IsCheckpointOverdue;
        var admission = new PeerAdmission(memory.Peers, IsCheckpointOverdue, environment.IsSingleThreaded ? 0 : options.Raft.HeartbeatIntervalMs);
        string restore = RestoreRecords.Parse(restoreRecord)?.ToArguments() ?? "";
        var memberNames = new KnownMemberNames(machine.Membership, start, options);
        var eventText = new RaftEventText(identity.MemberId, memberNames.Of);
        var trace = new RaftEvents(events, eventText, options.Raft.HeartbeatIntervalMs, clock.Time);

        // Until the log is replayed, the store would seem older than it is.
        string DescribeCopy() => machine.AppliedIndex < storage.Recovered.HardState.Commit ? "" : MemberCopy.Summarize(machine, state).Describe();
        void OnRejected(ulong peerId, string peerCopy)
        {
            bool isRestored = restore.Length > 0;
            if (directories.Own.IsNew)
            {
                failStop.Trip(CreateLostDataError(options, identity, isRestored));
            }
            else if (DescribeCopy() is { Length: > 0 } ownCopy)
            {
                // Otherwise the peer repeats its rejection at the next attempt to connect.
                failStop.Trip(LostDataException.OfTwoFoundings(
                    identity.MemberId, options.Member.Name, options.Storage.DataDir, ownCopy, memberNames.Of(peerId), peerCopy, isRestored));
            }
        }

        var exit = new RemovedExit(identity.MemberId, machine.Membership, clock) { Removed = () => hooks.Value.Removed() };
        var ownUrls = new OwnUrlRecord(identity.MemberId, machine.Membership, state);
        ownUrls.Observe(log.ReadAll());
        var peerInbox = new PeerInbox(inbox, admission, storage, snapshotInstaller, machine, peerCalls, directories, ownUrls, times, state, memory)
        {
            Restore = restore,
            Rejected = OnRejected,
            CopyDescription = DescribeCopy,
            CheckpointRequested = () => self.Value.RunBetweenBatchesSoon(),
            ForcedIds = start.ForcedIds,
            Introduced = member => self.Value.Peers.Addresses.Introduce(member),
            LeaderEnded = trace.LeaderEnded,
            Exit = exit,
        };
        IPeerTransport transport = environment.Transport(identity, peerInbox);
        var peerDirectory = new PeerDirectory(transport, machine.Membership, identity.MemberId, start.Peers);
        var tokenLookup = new PeerTokenLookup(transport, machine.Membership, identity.MemberId, clock.Time);
        var tokens = new SimpleTokens(state, clock, TimeSpan.FromSeconds(options.Security.AuthTokenTtlSeconds), log.LastIndex)
        {
            CatchUp = reads.AskAsync,
            PeerLookup = tokenLookup,
        };
        machine.Auth.Tokens = tokens;

        // Raft and its thread.
        var confChanges = new ConfChangeApplier(machine, apply, tracker, state, identity.MemberId, peerDirectory, exit, events);
        var reusedLeaseIds = new ReusedLeaseIds(state);
        var leaseDecisions = new LeaseDecisions(machine.Leases, leaseLeadership, reusedLeaseIds, clock);
        var commitMessages = new DeferredCommitMessages(clock);
        var logTrimmer = new LogTrimmer(log, memory.Log, storage.CatchUpEntries);
        var marks = new TermMarks(machine, transport, divergence);
        var writer = new LogWriter(
            storage, log, recovered.HardState, state, environment.LogRules, memory.Peers, times, clock);
        var processor = new ReadyProcessor(
            writer, environment.LogRules, log, logTrimmer, apply, confChanges, reads, tracker, state,
            leaseLeadership, reusedLeaseIds, ownUrls, transport, commitMessages, snapshotInstaller, marks, times);
        var resignation = new Resignation(state, transport, clock, options.Raft);
        var commitDelay = new CommitDelayMeter(options.Raft.HeartbeatIntervalMs);
        var raft = new RaftNode(RaftConfigOf(options, environment, identity, recovered, memory, machine.AppliedIndex, random, trace));
        void OnTick(long dueTicks)
        {
            reads.Retry();
            if (dueTicks > 2 && state.Role == RaftRole.Leader)
            {
                state.LateHeartbeats++;
            }

            RaftStatus status = raft.Status();
            state.CommitDelay = commitDelay.OnTick(status);
            state.Status = status;
            holds.Observe(status, clock.NowMs);
            logTrimmer.DropReplicated(status);
            logTrimmer.DropBeyondShare(state.AppliedIndex);
            apply.RunIfIdle(self.Value.RunBetweenBatches);
        }

        var waitingProposals = new WaitingProposals(tracker, transport, identity.MemberId, IsCheckpointOverdue);
        var removal = new LeaderRemoval(storage, options.Raft);
        var updates = new UpdateCheck(identity.MemberId, machine.Membership, transport, options.Cluster.StrictReconfigCheck);
        var loop = new RaftLoop(
            raft, processor, commitMessages, waitingProposals, leaseDecisions, divergence, marks, resignation, removal, updates,
            clock, options.Raft.HeartbeatIntervalMs, OnTick);
        var driver = new RaftDriver(
            loop, writer, inbox, clock, error => failStop.Trip(error is LostEntriesException ? CreateLostDataError(options, identity) : error));
        var watchFeeder = new WatchFeeder(machine.Watches, clock, failStop.Trip);
        bindings.Expect("the storage's reports", () => storageEvents.IsConnected);
        bindings.Expect("the refusal of requests after a failure", () => failStop.IsGuarding(tracker, reads));
        bindings.Expect("the tokens of signed-in users", () => machine.Auth.Tokens == tokens);
        return self.Bind(new NodeRuntime(bindings, hooks)
        {
            Identity = identity,
            MemberNames = memberNames,
            State = new StateParts(storage, machine, checkpointer, compaction, capture, watchFeeder),
            Consensus = new ConsensusParts(
                state, raft, log, writer, loop, driver, inbox, tracker, reads, apply, confChanges, times, divergence, resignation, removal, updates,
                exit),
            Peers = new PeerParts(transport, peerDirectory, directories, peerInbox, peerCalls, snapshotInstaller, tokenLookup),
            Clock = clock,
            Headers = new ResponseHeaders(identity.ClusterId, identity.MemberId, state),
            Tokens = tokens,
            Meters = meters,
            Memory = memory,
            Events = events,
            FailStop = failStop,
            CampaignsAtOnce = options.Raft.InitialElectionTickAdvance,
        });
    }

    private static RaftConfig RaftConfigOf(
        NodeOptions options, NodeEnvironment environment, NodeIdentity identity, RecoveredLog log, MemoryBudget memory,
        ulong applied, Random random, IRaftTrace trace) => new()
    {
        Id = identity.MemberId,
        Log = log.Entries,
        HardState = log.HardState,
        Members = log.Members,
        Random = random,
        Applied = applied,
        ElectionTicks = options.Raft.ElectionTimeoutMs / options.Raft.HeartbeatIntervalMs,
        HeartbeatTicks = 1,
        PreVote = options.Raft.PreVote,
        MaxCommittedSizePerReady = environment.MaxCommittedBytesPerReady,
        MaxSizePerMessage = RaftConfig.DefaultSizePerMessage / environment.PayloadScale,
        MaxRepeatedProbeBytes = RaftConfig.DefaultRepeatedProbeBytes / environment.PayloadScale,

        // The writes of this member and of two others. Each member limits its own, so this only stops members with more memory.
        MaxUnappliedBytes = (ulong)(memory.Writes.LimitBytes + (2 * memory.Peers.LimitBytes)) / environment.PayloadScale,

        // Bytes decide, so that a follower whose sync hangs still gets many small appends.
        MaxInflightBytes = (ulong)InflightBytesOf(memory) / environment.PayloadScale,
        MaxInflightMessages = InflightBytesOf(memory) / Ceilings.MessageBytes,
        Trace = trace,
    };

    /// <summary>The raft thread copies packed entries for a follower that is behind, and the queue for that follower drops messages beyond 64 MiB.</summary>
    private static int InflightBytesOf(MemoryBudget memory) => (int)Math.Clamp(memory.Peers.LimitBytes / 2, 1 << 20, 16 << 20);

    private static LostDataException CreateLostDataError(NodeOptions options, NodeIdentity identity, bool isRestored = false) => new(
        identity.MemberId, options.Member.Name, options.Storage.DataDir, UrlText.Of(options.Member.InitialAdvertisePeerUrls), options.Join.IsOn, isRestored);

    private static MemberRecord? ForcedSelf(NodeOptions options, ClusterStart start, NodeIdentity identity) => start.IsForced
        ? new MemberRecord(identity.MemberId, "", UrlText.Of(options.Member.InitialAdvertisePeerUrls), [], IsLearner: false)
        : null;

    /// <summary>etcd's request timeout: 5 s and two election timeouts.</summary>
    private static long RequestTimeoutMs(NodeOptions options) => 5000 + (2 * options.Raft.ElectionTimeoutMs);
}
