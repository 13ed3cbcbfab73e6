using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Members;

/// <summary>Answers the health endpoints from the node itself.</summary>
internal sealed class NodeHealth(
    EtcdStateMachine stateMachine,
    StateReader reader,
    ReadIndexCoordinator reads,
    StandbyGuard standby,
    ConsensusState state,
    ResponseHeaders headers,
    IPeerTransport peers,
    AnnouncementWait announcementWait,
    TimeProvider time) : INodeHealth
{
    private static readonly RangeRequest ProbeRequest = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("a"), Limit = 1, KeysOnly = true };

    /// <summary>Shorter than the timeouts of probes, so that they get an answer with the reason.</summary>
    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(2);

    private readonly LinkReadiness _links = new(time);

    public bool HasLeader => state.LeaderId != 0;

    public bool IsStalled => state.Leader.IsStalled;

    public bool IsLearner => stateMachine.Membership.Find(headers.MemberId)?.IsLearner == true;

    public string? ClusterVersion => stateMachine.Membership.ClusterVersion is { Length: > 0 } version ? version : null;

    public IReadOnlyList<AlarmMember> Alarms => stateMachine.Alarms.Get(AlarmType.None);

    public IReadOnlyList<ulong> FindAwaitedVoters() => HasLeader
        ? _links.FindAwaited([.. peers.Links.Where(link => stateMachine.Membership.Find(link.MemberId) is not { IsLearner: true })])
        : [];

    public ValueTask<bool> WaitForLeaderAsync(CancellationToken cancellation) => state.Leader.WaitAsync(cancellation);

    public ValueTask SerializableReadAsync(CancellationToken cancellation) => state.Pulse == Pulse.Dead
        ? ValueTask.FromException(new EtcdException(StatusCode.Unavailable, "etcdserver: this member has made no progress for a minute"))
        : ValueTask.CompletedTask;

    public async ValueTask LinearizableReadAsync(CancellationToken cancellation)
    {
        await reads.WaitAsync(new CallContext { Cancellation = cancellation });
        await announcementWait.WaitAsync(cancellation);
        if (standby.HealthBarrier is { } barrier)
        {
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeLimit.CancelAfter(SourceTimeout);
            try
            {
                await barrier(timeLimit.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw new EtcdException(StatusCode.Unavailable, "etcdserver: the followed cluster does not confirm the read in time");
            }
        }

        reader.Range(ProbeRequest);
    }
}

/// <summary>The state of the node for the health endpoints. Thread-safe, and cheap enough to be called often.</summary>
internal interface INodeHealth
{
    /// <summary>False for a moment in each handover too. Answers to clients use <see cref="WaitForLeaderAsync"/>.</summary>
    bool HasLeader { get; }

    /// <inheritdoc cref="LeaderPresence.IsStalled"/>
    bool IsStalled { get; }

    /// <summary>Learners do not answer linearizable reads of clients.</summary>
    bool IsLearner { get; }

    /// <summary>Version of the cluster as <c>/version</c> shows it (<c>3.5.0</c>); null before it is decided.</summary>
    string? ClusterVersion { get; }

    /// <summary>Active alarms of all members.</summary>
    IReadOnlyList<AlarmMember> Alarms { get; }

    /// <summary>The voters for whose connections this member waits after its start (<see cref="LinkReadiness"/>).</summary>
    IReadOnlyList<ulong> FindAwaitedVoters();

    /// <inheritdoc cref="LeaderPresence.WaitAsync"/>
    ValueTask<bool> WaitForLeaderAsync(CancellationToken cancellation);

    /// <summary>etcd's check of liveness. Throws by the watchdog's rule. It reads no key, since a read could hang before that rule applies.</summary>
    ValueTask SerializableReadAsync(CancellationToken cancellation);

    /// <summary>Reads a key as root, after a quorum has confirmed the leader and the <see cref="AnnouncementWait"/> has ended. Throws if that fails.</summary>
    ValueTask LinearizableReadAsync(CancellationToken cancellation);
}
