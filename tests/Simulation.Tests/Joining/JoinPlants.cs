using System.Net;
using WebEtcd.Node.Joining;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using Kind = WebEtcd.Shared.Protos.Join.JoinStanding.Types.Kind;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>
/// The points at which a planted bug can change --join. Most plants falsify an answer, so that the product's code decides as it would
/// without one of its rules. This base class changes nothing.
/// </summary>
internal class JoinPlant
{
    /// <summary>False for scenarios in which the bug cannot show; their seeds are skipped.</summary>
    public virtual bool CanShowIn(JoinScenario scenario) => true;

    public IJoinNetwork NetworkOf(IJoinNetwork network, JoinWorld world) => new Network(network, this, world);

    public IJoinCluster ClusterOf(IJoinCluster cluster) => new Cluster(cluster, this);

    /// <summary>Returns what a member with data uses to ask the others before it starts.</summary>
    public virtual IMemberProbe ProbeOf(IMemberProbe probe, JoinSettings settings) => probe;

    public virtual Tampering Tampering => new();

    public virtual RepairRules RepairRules { get; } = new();

    /// <summary>Returns what a start knows of a node that ran alone; null for any other data directory.</summary>
    public virtual LoneMember? ReadLoneMember(NodeStorage storage, string? rootPassword) => LoneMember.Read(storage, rootPassword);

    /// <summary>Returns the damage that has ended a start; null for any other error.</summary>
    public virtual DamageReport? FindDamage(Exception error) => DamagedProcess.FindDamage(error);

    /// <summary>Runs when a failure stops a node.</summary>
    public virtual void NoteFailure(NodeStorage storage, Exception failure) => DamagedProcess.NoteFailure(storage, failure);

    /// <summary>Runs on every member after each round of its keeper.</summary>
    public virtual Task AfterRoundAsync(IJoinCluster cluster) => Task.CompletedTask;

    /// <summary>Returns the answer that a process gets from an address.</summary>
    /// <param name="target">The pod at that address; null for any other host.</param>
    protected virtual Task<JoinStanding> OnAnswerAsync(Task<JoinStanding> answer, JoinStanding own, Pod? target) => answer;

    /// <summary>Returns the answer that the leader gets from a member.</summary>
    protected virtual PeerAnswer<JoinStanding> OnMemberAnswer(PeerAnswer<JoinStanding> answer, JoinStanding own, ulong memberId) => answer;

    /// <summary>The answer of an empty process that agrees to every plan.</summary>
    protected static JoinStanding EmptyAnswer(JoinStanding own, Pod pod) => new()
    {
        Name = pod.Name,
        PeerUrls = { HostAddresses.UrlOf(pod.HostName) },
        DirectoryId = ulong.MaxValue - pod.Host.Id,
        Size = own.Size,
        Token = own.Token,
        Promise = own.Offer?.ClusterId ?? 0,
    };

    /// <summary>On the leader, changes the first member that a rule chooses.</summary>
    protected static async Task ChangeFirstAsync(IJoinCluster cluster, MembershipChangeKind kind, Func<JoinClusterState, MemberRecord, bool> isChosen)
    {
        JoinClusterState state = cluster.Read();
        if (state.LeaderId == cluster.Identity.MemberId && state.Members.FirstOrDefault(member => isChosen(state, member)) is { } chosen)
        {
            await cluster.ChangeAsync(MembershipChange.OfId(kind, chosen.Id), CancellationToken.None).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private sealed class Network(IJoinNetwork inner, JoinPlant plant, JoinWorld world) : IJoinNetwork
    {
        public Task<IReadOnlyList<IPAddress>> ResolveAsync(Uri url, CancellationToken cancellation) => inner.ResolveAsync(url, cancellation);

        public Task<JoinStanding> AskAsync(Uri url, IPAddress address, JoinStanding own, CancellationToken cancellation)
        {
            Pod? target = world.Pods.ElementAtOrDefault((int)world.Addresses.HostOf(address.ToString()) - 1);
            return plant.OnAnswerAsync(inner.AskAsync(url, address, own, cancellation), own, target);
        }
    }

    private sealed class Cluster(IJoinCluster inner, JoinPlant plant) : IJoinCluster
    {
        public NodeIdentity Identity => inner.Identity;

        public ulong DirectoryId => inner.DirectoryId;

        public JoinClusterState Read() => inner.Read();

        public bool IsRemoved(ulong memberId) => inner.IsRemoved(memberId);

        public async Task<PeerAnswer<JoinStanding>> AskMemberAsync(ulong memberId, JoinStanding own, CancellationToken cancellation) =>
            plant.OnMemberAnswer(await inner.AskMemberAsync(memberId, own, cancellation), own, memberId);

        public Task ConfirmAsync(CancellationToken cancellation) => inner.ConfirmAsync(cancellation);

        public Task ChangeAsync(MembershipChange change, CancellationToken cancellation) => inner.ChangeAsync(change, cancellation);

        public Task MoveLeaderAsync(ulong targetId, CancellationToken cancellation) => inner.MoveLeaderAsync(targetId, cancellation);

        public void Redirect(PeerAddress member) => inner.Redirect(member);

        public void RequestPassSince(long timestamp) => inner.RequestPassSince(timestamp);

        public bool IsSoundSince(long timestamp) => inner.IsSoundSince(timestamp);
    }
}

/// <summary>Planted bug: an empty process takes a silent address for an empty member.</summary>
internal sealed class FoundingOnSilence : JoinPlant
{
    public override bool CanShowIn(JoinScenario scenario) => scenario is { FirstSize: > 1, ChangesAddresses: false };

    protected override async Task<JoinStanding> OnAnswerAsync(Task<JoinStanding> answer, JoinStanding own, Pod? target)
    {
        try
        {
            return await answer;
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException && own.Kind == Kind.Empty && target is not null)
        {
            return EmptyAnswer(own, target);
        }
    }
}

/// <summary>Planted bug: empty processes outvote a member that has data but no leader.</summary>
internal sealed class EmptyMajority : JoinPlant
{
    public override bool CanShowIn(JoinScenario scenario) => scenario is { WipesMajority: true, WipeWeight: > 0, ChangesAddresses: false };

    protected override async Task<JoinStanding> OnAnswerAsync(Task<JoinStanding> answer, JoinStanding own, Pod? target)
    {
        JoinStanding standing = await answer;
        bool isOutvoted = own is { Kind: Kind.Empty } && standing is { Kind: Kind.Member, LeaderId: 0 }
            && standing.Members.All(member => member.Id != own.MemberId);
        return isOutvoted ? EmptyAnswer(own, target!) : standing;
    }
}

/// <summary>Planted bug: an empty process does not note the size of the members that it meets.</summary>
internal sealed class SizeForgotten : JoinPlant
{
    protected override async Task<JoinStanding> OnAnswerAsync(Task<JoinStanding> answer, JoinStanding own, Pod? target)
    {
        JoinStanding standing = await answer;
        if (own.Kind == Kind.Empty && standing.Kind == Kind.Member)
        {
            standing.Size = 1;

            // Nor does it count the voters of a cluster that has lost its leader.
            foreach (MemberRow row in standing.Members.Where(_ => standing.LeaderId == 0))
            {
                row.IsLearner = true;
            }
        }

        return standing;
    }
}

/// <summary>Planted bug: the leader removes a voter whose process has stopped.</summary>
internal sealed class RemovalOnStop : JoinPlant
{
    private readonly HashSet<ulong> _seenIds = [];

    public override bool CanShowIn(JoinScenario scenario) => scenario is { FirstSize: > 2, CrashWeight: > 0, PartitionWeight: 0, PauseWeight: 0 };

    public override Task AfterRoundAsync(IJoinCluster cluster)
    {
        _seenIds.UnionWith(cluster.Read().ConnectedIds);
        return ChangeFirstAsync(cluster, MembershipChangeKind.Remove, (state, member) =>
            member.Id != state.LeaderId && _seenIds.Contains(member.Id) && !state.ConnectedIds.Contains(member.Id));
    }
}

/// <summary>Planted bug: the leader shrinks the cluster to its own size, also while the cluster grows and that size is the old one.</summary>
internal sealed class ShrinkingUnasked : JoinPlant
{
    public override bool CanShowIn(JoinScenario scenario) => scenario.Changes is [var change, ..] && change.Size > scenario.FirstSize;

    protected override PeerAnswer<JoinStanding> OnMemberAnswer(PeerAnswer<JoinStanding> answer, JoinStanding own, ulong memberId)
    {
        if (answer.Value is { } standing)
        {
            standing.Size = own.Size;
            standing.LoweredIds.Add(memberId);
        }

        return answer;
    }
}

/// <summary>Planted bug: the leader counts a member as live for as long as it remembers an answer.</summary>
internal sealed class DeadVotersCounted : JoinPlant
{
    private readonly Dictionary<ulong, JoinStanding> _lastAnswers = [];

    public override bool CanShowIn(JoinScenario scenario) =>
        scenario is { FirstSize: > 2, Changes: [{ KeepsPods: true, Size: <= 2 }, ..] };

    protected override PeerAnswer<JoinStanding> OnMemberAnswer(PeerAnswer<JoinStanding> answer, JoinStanding own, ulong memberId)
    {
        if (answer.Value is { } standing)
        {
            _lastAnswers[memberId] = standing;
            return answer;
        }

        return _lastAnswers.TryGetValue(memberId, out JoinStanding? last)
            ? new PeerAnswer<JoinStanding>(new JoinStanding(last) { LeaderId = own.MemberId, Size = own.Size })
            : answer;
    }
}

/// <summary>Planted bug: a removed member does not see that it has a successor.</summary>
internal sealed class OldVolumeAccepted : JoinPlant
{
    public override bool CanShowIn(JoinScenario scenario) => scenario is { WipeWeight: > 0, OldVolumeWeight: > 0, FirstSize: > 2 };

    protected override async Task<JoinStanding> OnAnswerAsync(Task<JoinStanding> answer, JoinStanding own, Pod? target)
    {
        JoinStanding standing = await answer;
        if (own.Kind == Kind.Removed && standing.Members.FirstOrDefault(member => member.Name == own.Name) is { } successor)
        {
            standing.Members.Remove(successor);
        }

        return standing;
    }
}

/// <summary>Planted bug: the leader also promotes learners that others have added.</summary>
internal sealed class ForeignLearnerPromoted : JoinPlant
{
    public override bool CanShowIn(JoinScenario scenario) => scenario.AddsForeignLearner;

    public override Task AfterRoundAsync(IJoinCluster cluster) =>
        ChangeFirstAsync(cluster, MembershipChangeKind.Promote, static (_, member) => member is { IsLearner: true, Name: ForeignLearner.Name });
}

/// <summary>Planted bug: a start has no step for a node that ran alone.</summary>
internal sealed class LoneStepSkipped : JoinPlant
{
    public override LoneMember? ReadLoneMember(NodeStorage storage, string? rootPassword) => null;
}

/// <summary>Planted bug: a node that ran alone gives way although it was written to.</summary>
internal sealed class LoneWritesOverlooked : JoinPlant
{
    public override LoneMember? ReadLoneMember(NodeStorage storage, string? rootPassword) =>
        LoneMember.Read(storage, rootPassword) is { } own ? own with { IsWritten = false } : null;
}
