using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Standby;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Following;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Simulation.Tests.Following;

/// <summary>
/// Runs one seed of a cluster that copies another one, under faults of both, with a takeover in most runs. Each member reads only what the source has had at that
/// revision, watchers get each revision once, and never do both clusters accept writes. After the faults, exactly one does.
/// </summary>
internal sealed class FollowRun : IDisposable
{
    private const long CheckEveryUs = 100 * WorldSettings.Millisecond;

    private readonly SimulatedWorld _world;
    private readonly Nemesis _nemesis;
    private readonly Func<SimulatedSource, Scheduler, MemberLife, SimulatedConnection> _connect;
    private readonly List<CopyWatcher> _watchers = [];
    private readonly Dictionary<MemberLife, FollowService> _services = [];
    private readonly int _seed;
    private long _openedRevision;
    private Func<EtcdStateMachine, bool> _isMemoryFull = static _ => false;
    private long _maxWriteBytes = long.MaxValue;

    public FollowRun(int seed, Func<SimulatedSource, Scheduler, MemberLife, SimulatedConnection>? connect = null, WorldSettings? settings = null)
    {
        _seed = seed;
        _world = new SimulatedWorld(seed, settings ?? WorldSettings.Draw(seed), new Tampering());
        _nemesis = new Nemesis(_world);
        _connect = connect ?? (static (source, scheduler, life) => new SimulatedConnection(source, scheduler, life));
        Source = new SimulatedSource(_world.Scheduler, _world.Settings.Keys);
        Source.Accepted = () => Require(_openedRevision == 0, "the source accepts a write after this cluster has taken over");
        _world.Started = life =>
        {
            _watchers.Add(new CopyWatcher(life, Source));
            Follow(life);
        };
    }

    public SimulatedSource Source { get; }

    public bool HasTakenOver => _openedRevision > 0;

    /// <summary>Members whose hashes were compared with the source at the end.</summary>
    public int ComparedMembers { get; private set; }

    /// <summary>Runs the seed. A violation throws an <see cref="InvalidOperationException"/> with the seed.</summary>
    public void Run()
    {
        try
        {
            RunSteps();
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"seed {_seed}: {error.Message}\n{_world.Settings}\n{DescribeFollowing()}\n{string.Join('\n', _world.Members.Values)}\n{_world.Trace.Text()}", error);
        }
    }

    /// <summary>Runs without faults: the memory is full before the first backup, and again when the history has grown.</summary>
    public void RunOutOfMemory()
    {
        const int MaxHistory = 10;
        bool IsPaused() => _world.Leader is { } leader && _services[leader].Current.Problem == RevisionCopier.MemoryProblem;

        Source.HasFaults = false;
        Source.Put();
        _isMemoryFull = static _ => true;
        _world.Found();
        _world.RunUntil(IsPaused);
        Require(_world.Leader!.State.Kv.CurrentRevision == 1, "a backup was copied into full memory");

        // The last records of the backup fill the memory.
        _isMemoryFull = static copy => copy.Follow.State is { NextRevision: > 0 };
        _world.RunFor(30 * WorldSettings.Second);
        Require(_world.Leader!.State.Kv.CurrentRevision == Source.Revision, "a complete backup stays hidden");

        _isMemoryFull = static copy => copy.Kv.CurrentRevision - Math.Max(0, copy.Kv.CompactedRevision) >= MaxHistory;
        _world.RunUntil(IsSettled);
        for (int i = 0; i < 2 * MaxHistory; i++)
        {
            Source.Put();
            _world.RunFor(200 * WorldSettings.Millisecond);
        }

        Require(IsPaused() && _world.Leader!.State.Kv.CurrentRevision == MaxHistory, "changes were copied into full memory");

        Require(Source.Grant(leaseId: 1), "the source has refused a lease");
        _world.RunFor(70 * WorldSettings.Second);
        Require(_world.Leader!.State.Leases.Count == 0, "a lease was copied into full memory");

        // The copy lacks the revision of this compaction. It sees the compaction in one round, and repeats it in the next.
        Source.Compact(Source.Revision - 1);
        _world.RunFor(90 * WorldSettings.Second);
        _world.RunUntil(() => IsSettled() && !IsPaused());

        // A small value and a large one in one revision, which takes two entries. The pause must end when the source no longer has the large one.
        _maxWriteBytes = 1000;
        var large = ByteString.CopyFromUtf8("large");
        var value = ByteString.CopyFrom(new byte[ChangeBatches.EntryBytes]);
        PutRequest[] puts = [new() { Key = ByteString.CopyFromUtf8("small") }, new() { Key = large, Value = value }];
        Source.Apply(new InternalRaftRequest { Txn = new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } } });
        _world.RunFor(30 * WorldSettings.Second);
        Require(_services[_world.Leader!].Current.Problem == LargeValuePause.Problem && !IsSettled(), "too large a value was copied");
        Require(_world.Leader!.State.Follow.State!.NextRevision == 0, "a part of a revision was copied");
        Source.Apply(new InternalRaftRequest { DeleteRange = new DeleteRangeRequest { Key = large } });
        Source.Put();
        Source.Compact(Source.Revision);
        _world.RunUntil(IsSettled);
        CompareHashes();
    }

    /// <summary>Runs without faults: an empty cluster follows a source from which another cluster has taken over.</summary>
    public void RunWithFencedSource()
    {
        Source.HasFaults = false;
        Source.Put();
        Source.SetFence(isFenced: true);
        _world.Found();
        _world.RunUntil(() => _world.Leader is { } leader && _services[leader].Current.Problem?.Contains("is fenced", StringComparison.Ordinal) == true);
        _world.RunFor(30 * WorldSettings.Second);
        Require(_world.Members.Values.All(member => member.Life?.State.Follow.State is null), "a fenced source is copied");

        Source.SetFence(isFenced: false);
        _world.RunUntil(IsSettled);
        CompareHashes();
    }

    public void Dispose()
    {
        Environment.ExitCode = 0;
        foreach (SimulatedMember member in _world.Members.Values)
        {
            if (member.Life is { } life)
            {
                member.Disk.Restart(0, Testing.Disk.CrashStyle.LoseAll);
                life.Release();
            }
        }
    }

    private void RunSteps()
    {
        Scheduler scheduler = _world.Scheduler;
        for (int i = scheduler.Random.Next(60); i > 0; i--)
        {
            Source.Write();
        }

        Source.StartWriting(_world.Settings.ThinkUs / 3);
        scheduler.Every(2 * WorldSettings.Second, () =>
        {
            Source.IsDownUntilUs = scheduler.NowUs + scheduler.Random.NextInt64(WorldSettings.Second);
            return Source.HasFaults;
        });
        scheduler.Every(CheckEveryUs, Check);
        scheduler.Every(200 * WorldSettings.Millisecond, WriteToCopy);
        _world.Found();
        _nemesis.Start();
        if (scheduler.Chance(75))
        {
            scheduler.After(_world.Settings.FaultsUs / 2, TakeOver);
        }

        _world.RunFor(_world.Settings.FaultsUs);
        _nemesis.End();
        Source.HasFaults = false;
        _world.RunFor(20 * WorldSettings.Second);
        Source.IsStopped = true;
        _world.RunUntil(IsSettled);

        // The copy recognizes a source that was restored from a backup of all revisions. Its watch must be open by then:
        // a later one checks the source only with its first answer, and this source no longer changes.
        _world.RunFor(WorldSettings.Second);
        Source.ClusterId++;
        _world.RunUntil(IsSettled);
        Check();
        Require(Source.Put() != HasTakenOver, HasTakenOver ? "both clusters accept writes at the end" : "no cluster accepts writes at the end");
        CompareHashes();
    }

    private string DescribeFollowing() =>
        $"source: revision {Source.Revision}, compacted {Source.Machine.Kv.CompactedRevision}, fenced: {Source.IsFenced}; copy: {_world.Leader?.State.Follow.State}, {(_world.Leader is { } leader ? _services[leader].Current : null)}";

    /// <summary>All members have all revisions, and one cluster accepts writes.</summary>
    private bool IsSettled()
    {
        if (_world.Leader is not { } leader || leader.State.Follow.State is not { } follow)
        {
            return false;
        }

        bool isDecided = follow.Phase == Phase.Independent || (follow.Phase == Phase.Following && !Source.IsFenced && leader.State.Kv.CurrentRevision == Source.Revision && follow.SourceClusterId == Source.ClusterId);
        return isDecided && _world.Members.Values.All(member => !member.CanRun || (member.Life is { } life && life.State.AppliedIndex == leader.Raft.HardState.Commit));
    }

    private void Follow(MemberLife life)
    {
        SimulatedConnection source = _connect(Source, _world.Scheduler, life);
        var cluster = new CopyCluster(
            life.State,
            life.Services.Proposer,
            life.Runtime.Consensus.Reads,
            life.Runtime.Consensus.State,
            life.Runtime.Headers,
            (query, cancellation) => Task.FromResult(query.Compute(life.State.Kv, cancellation)),
            life.Member.Time)
        {
            // Small, so that faults happen between the entries of one revision and of one backup.
            EntryBytes = _world.Settings.Keys % 2 == 0 ? 300 : ChangeBatches.EntryBytes,
            CatchUpPartRevisions = 10,
            IsMemoryFull = () => _isMemoryFull(life.State),
            CanWrite = bytes => bytes <= _maxWriteBytes,
        };
        var progress = new FollowProgressHolder();
        var options = new FollowOptions { CompareInterval = TimeSpan.FromMinutes(1) };
        var readiness = new TakeOverReadiness(source, cluster, life.Runtime.Peers.Transport, static () => new MemberCapacity());
        var leases = new LeaseBridge(source, cluster, progress, life.Runtime.Clock);
        var replicator = new SourceReplicator(source, source, cluster, readiness, leases, progress, options, NullLogger<SourceReplicator>.Instance);
        var service = new FollowService(
            source,
            cluster,
            readiness,
            leases,
            progress,
            life.Services.Callers,
            new LeaderCalls(life.Runtime.Peers.Transport, life.Runtime.Consensus.State, life.Runtime.Clock, life.Runtime.Identity),
            options);
        _services[life] = service;
        life.Runtime.Peers.Calls.Add(PeerMethod.FollowProgress, service.AnswerAsync);
        life.Runtime.Peers.Calls.Add(PeerMethod.FollowCapacity, readiness.AnswerAsync);
        life.Threads.Run(async () => await replicator.RunAsync(CancellationToken.None));
    }

    /// <summary>Asks a member to take over, and again if that fails.</summary>
    private void TakeOver()
    {
        MemberLife[] up = [.. _world.Members.Values.Where(member => member.IsUp).Select(member => member.Life!)];
        if (up.Length > 0 && !HasTakenOver)
        {
            MemberLife life = _world.Scheduler.OneOf(up);
            _world.Trace.Add("is asked to take over", life.Member.Id);
            life.Enter(() => life.Threads.Run(async () =>
            {
                try
                {
                    await foreach (TakeOverStep step in _services[life].TakeOverAsync(new TakeOverOptions(IsDryRun: false, FencesSource: true, AcceptsLostSource: false), new CallContext()))
                    {
                        _world.Trace.Add("takes over", life.Member.Id, text: step.ToString());
                    }
                }
                catch (EtcdException error)
                {
                    _world.Trace.Add("cannot take over", life.Member.Id, text: error.Message);
                }
            }));
        }

        if (!HasTakenOver && !_nemesis.IsOver)
        {
            _world.Scheduler.After(2 * WorldSettings.Second, TakeOver);
        }
    }

    private bool WriteToCopy()
    {
        // Before the first entry about following, the services refuse writes, not the state machine.
        MemberLife[] up = [.. _world.Members.Values.Where(member => member is { IsUp: true, Life.State.Follow.State: not null }).Select(member => member.Life!)];
        if (up.Length > 0)
        {
            MemberLife life = _world.Scheduler.OneOf(up);
            life.Enter(() => life.Threads.Run(async () =>
            {
                try
                {
                    var put = new PutRequest { Key = ByteString.CopyFromUtf8("own"), Value = ByteString.CopyFromUtf8("v") };
                    await life.Services.Proposer.ProposeAsync<PutResponse>(new InternalRaftRequest { Put = put }, new CallContext());
                    Require(Source.IsFenced, "this cluster accepts a write while the source does too");
                }
                catch (EtcdException)
                {
                    // Refused, or without a quorum.
                }
            }));
        }

        return !Source.IsStopped;
    }

    private bool Check()
    {
        foreach (SimulatedMember member in _world.Members.Values.Where(member => member.IsUp && !member.IsWiped))
        {
            MemberLife life = member.Life!;
            if (life.State.Follow.State is { Phase: Phase.Independent } && _openedRevision == 0)
            {
                _openedRevision = Source.Revision;
                Require(Source.IsFenced, "this cluster has taken over while the source accepts writes");
            }

            // The source never loses a revision here.
            Require(life.State.Follow.State is not { OtherHistory.Length: > 0 }, $"member {member.Id} takes the source for another one");
            long revision = life.State.Kv.CurrentRevision;
            if (_openedRevision == 0 || revision <= _openedRevision)
            {
                Require(revision <= Source.Revision, $"member {member.Id} has revision {revision}, and the source {Source.Revision}");
                Require(revision == 1 || KeysOf(life.State, revision).Equals(KeysOf(Source.History, revision)), $"member {member.Id} has other keys than the source at revision {revision}");
            }
        }

        foreach (CopyWatcher watcher in _watchers)
        {
            watcher.Read(_openedRevision == 0 ? long.MaxValue : _openedRevision);
        }

        return true;
    }

    private void CompareHashes()
    {
        foreach (SimulatedMember member in _world.Members.Values.Where(member => member.CanRun && member.Life is not null))
        {
            EtcdStateMachine copy = member.Life!.State;
            long last = HasTakenOver ? _openedRevision : copy.Kv.CurrentRevision;
            if (copy.Kv.CompactedRevision != Source.Machine.Kv.CompactedRevision)
            {
                continue;
            }

            ComparedMembers++;
            for (long revision = Math.Max(2, copy.Kv.CompactedRevision); revision <= last; revision++)
            {
                Require(copy.HashKept(revision).Hash == Source.Machine.HashKept(revision).Hash, $"member {member.Id} has another hash than the source at revision {revision}");
            }
        }
    }

    private static RangeResponse KeysOf(EtcdStateMachine machine, long revision)
    {
        RangeResponse response = machine.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), Revision = revision });
        response.Header = null;
        return response;
    }

    private static void Require(bool isTrue, string violation)
    {
        if (!isTrue)
        {
            throw new InvalidOperationException(violation);
        }
    }
}
