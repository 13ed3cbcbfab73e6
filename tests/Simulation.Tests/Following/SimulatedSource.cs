using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Apply;
using WebEtcd.Testing.State;

namespace WebEtcd.Simulation.Tests.Following;

/// <summary>The cluster that the simulated cluster copies: the product's state machine, without faults of its own. Connections to it have faults.</summary>
internal sealed class SimulatedSource
{
    private readonly Scheduler _scheduler;
    private readonly RequestMaker _requests;
    private ulong _index;
    private int _roles;

    public SimulatedSource(Scheduler scheduler, int keys)
    {
        _scheduler = scheduler;
        _requests = new RequestMaker(scheduler, keys);
        Machine.Restore(default, 0, 0);
        History.Restore(default, 0, 0);
    }

    /// <summary>Changes when the source is restored from a backup of itself. That ends all watches.</summary>
    public ulong ClusterId { get; set; } = 77;

    public EtcdStateMachine Machine { get; } = new(TestState.Options, new MemoryRevisionStore());

    /// <summary>Has the same changes, but is never compacted.</summary>
    public EtcdStateMachine History { get; } = new(TestState.Options, new MemoryRevisionStore());

    /// <summary>The last entry of the source's log.</summary>
    public ulong Index => _index;

    public long Revision => Machine.Kv.CurrentRevision;

    /// <summary>Whether writes are refused because of a takeover.</summary>
    public bool IsFenced => Machine.Alarms.IsActive(AlarmType.Corrupt);

    public bool IsStopped { get; set; }

    /// <summary>Whether connections are slow and break.</summary>
    public bool HasFaults { get; set; } = true;

    /// <summary>Time until which no call is answered.</summary>
    public long IsDownUntilUs { get; set; }

    /// <summary>Called after each accepted write.</summary>
    public Action Accepted { get; set; } = static () => { };

    public void StartWriting(long intervalUs) => _scheduler.Every(intervalUs, () =>
    {
        if (!IsStopped)
        {
            Write();
        }

        return !IsStopped;
    });

    /// <summary>Sends a random request. Returns whether it was accepted.</summary>
    public bool Write()
    {
        if (_scheduler.Random.Next(100) == 0)
        {
            return Apply(new InternalRaftRequest { AuthRoleAdd = new AuthRoleAddRequest { Name = $"role{++_roles}" } });
        }

        IMessage request = _requests.Next(Revision);
        switch (request)
        {
            case PutRequest put:
                return Apply(new InternalRaftRequest { Put = put });
            case TxnRequest txn:
                return Apply(new InternalRaftRequest { Txn = txn });
            case DeleteRangeRequest delete:
                return Apply(new InternalRaftRequest { DeleteRange = delete });
            case LeaseRevokeRequest revoke:
                return Apply(new InternalRaftRequest { LeaseRevoke = revoke });
            case LeaseGrantRequest grant when Apply(new InternalRaftRequest { LeaseGrant = grant }):
                _requests.Granted(grant.ID);
                return true;
            case CompactionRequest compaction when Apply(new InternalRaftRequest { Compaction = compaction }):
                Machine.SerializeTables();
                Machine.Kv.CompactPhysically(static () => false);
                return true;
            default:
                return false;
        }
    }

    public bool Put() => Apply(new InternalRaftRequest { Put = _requests.Put() });

    public bool Grant(long leaseId) => Apply(new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = leaseId, TTL = 1000 } });

    public void Compact(long revision)
    {
        Apply(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = revision } });
        Machine.SerializeTables();
        Machine.Kv.CompactPhysically(static () => false);
    }

    public void SetFence(bool isFenced) => Machine.Apply(
        ++_index,
        1,
        new InternalRaftRequest { Alarm = new AlarmRequest { Alarm = AlarmType.Corrupt, MemberID = 1, Action = isFenced ? AlarmRequest.Types.AlarmAction.Activate : AlarmRequest.Types.AlarmAction.Deactivate } },
        0);

    public StateTables Tables() => StateTables.Parser.ParseFrom(Machine.DescribeTables());

    public bool Apply(InternalRaftRequest request)
    {
        ApplyResult result = Machine.Apply(++_index, 1, request, 0);
        if (result.Error is not null)
        {
            return false;
        }

        if (request.Compaction is null)
        {
            History.Apply(_index, 1, request, 0);
        }

        // Like etcd, a fenced source still accepts changes of users and roles.
        if (request.AuthRoleAdd is null)
        {
            Accepted();
        }

        return true;
    }
}
