using System.Diagnostics.CodeAnalysis;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>Judges each decision of --join by what has really happened to pods and volumes, and watches Raft's invariants in each cluster.</summary>
internal class JoinChecks(JoinWorld world)
{
    private readonly Dictionary<ulong, Overseer> _overseers = [];
    private readonly Dictionary<ulong, Volume> _volumes = [];
    private readonly Dictionary<ulong, long> _promotedUs = [];
    private readonly Dictionary<SimulatedMember, long> _roundBeganUs = [];
    private readonly HashSet<ConfChange> _manualChanges = new(ReferenceEqualityComparer.Instance);

    /// <summary>How often each thing has happened, to prove that a run was not idle.</summary>
    public SortedDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    public void Count(string what) => Counts[what] = Counts.GetValueOrDefault(what) + 1;

    /// <summary>The volume of a member; null for a learner that was added by hand.</summary>
    public Volume? VolumeOf(ulong memberId) => _volumes.GetValueOrDefault(memberId);

    public virtual Overseer OverseerOf(MemberLife life)
    {
        ulong clusterId = life.Runtime.Identity.ClusterId;
        if (_overseers.TryGetValue(clusterId, out Overseer? overseer))
        {
            return overseer;
        }

        // The first life of a cluster has only the entries that add the founders.
        overseer = _overseers[clusterId] = new Overseer(isBlind: false);
        EntryStore log = life.Runtime.Consensus.Log;
        IReadOnlyList<Entry> entries = log.BaseIndex == 0 ? log.ReadAll() : [];
        foreach (Entry entry in entries)
        {
            overseer.Introduce(ConfChange.Decode(entry.Type, entry.Data.Span).NodeId, life);
        }

        Count("clusters founded");
        return overseer;
    }

    /// <summary>--force-new-cluster breaks Raft's invariants on purpose, so they are no longer checked in this cluster.</summary>
    public void OnForced(ulong clusterId) => _overseers[clusterId] = new Overseer(isBlind: true);

    public void OnAsked(Volume volume, ulong memberId)
    {
        _volumes[memberId] = volume;
        volume.MemberId = memberId;
    }

    public void OnRoundBegan(MemberLife life) => _roundBeganUs[life.Member] = world.Scheduler.NowUs;

    public void OnManualChange(ConfChange change) => _manualChanges.Add(change);

    public virtual void OnSeated(Volume volume, NodeIdentity identity)
    {
        if (volume.IsLone && !volume.Pod.RunsAlone && volume.ClusterId == identity.ClusterId)
        {
            CheckStayingAlone(volume);
        }

        // A node that runs alone is a cluster of its own on purpose.
        IEnumerable<Volume> clustered = volume.Pod.RunsAlone ? [] : world.Volumes.Where(other => !other.IsLone);
        if (clustered.FirstOrDefault(other => other.ClusterId != 0 && other.ClusterId != identity.ClusterId) is { } first)
        {
            Fail($"two clusters: {volume.Pod.Name} enters {identity.ClusterId:x}, while {first.Pod.Name} has data of {first.ClusterId:x}");
        }

        if (VolumeOf(identity.MemberId) is { } owner && owner != volume)
        {
            Fail($"an empty member takes a seat: {volume.Pod.Name} is member {identity.MemberId:x}, which had another volume");
        }

        OnAsked(volume, identity.MemberId);
        volume.ClusterId = identity.ClusterId;
        volume.IsLone = volume.Pod.RunsAlone;
    }

    /// <summary>Only a node that has never acknowledged a write may give way to the configured cluster.</summary>
    public void OnGaveWay(Volume volume)
    {
        Count("lone nodes that gave way");
        if (volume.HasAcknowledged)
        {
            Fail($"a node with data gives way: {volume.Pod.Name} has acknowledged a write");
        }
    }

    /// <summary>The data of a member is set aside only if the member was removed, and no successor has its name.</summary>
    public virtual void OnSetAside(Volume volume)
    {
        Count("volumes set aside");
        MemberRecord? successor = world.Foremost?.State.Membership.Members.FirstOrDefault(member => member.Name == volume.Pod.Name);
        if (successor is not null && _promotedUs.GetValueOrDefault(successor.Id, long.MaxValue) < volume.Pod.StartedUs)
        {
            Fail($"an old volume is not refused: {volume.Pod.Name} gives up member {volume.MemberId:x} to replace its successor {successor.Id:x}");
        }
    }

    public virtual void OnProposed(MemberLife leader, ConfChange proposed)
    {
        if (_manualChanges.Remove(proposed))
        {
            return;
        }

        var change = MembershipChange.Decode(proposed.Context.Span);
        IReadOnlyList<MemberRecord> members = leader.State.Membership.Members;
        MemberRecord member = leader.State.Membership.Find(change.Member.Id) ?? change.Member;
        world.Trace.Add("proposes", leader.Member.Id, text: $"{change.Kind} {member.Name} {member.Id:x}");
        Volume? volume = VolumeOf(member.Id);
        if (volume is null)
        {
            Fail($"a foreign learner is not left alone: {change.Kind} of {member.Id:x}");
        }

        MemberRecord[] otherVoters = [.. members.Where(other => !other.IsLearner && other.Id != member.Id)];
        switch (change.Kind)
        {
            case MembershipChangeKind.Add:
                CheckAdd(member, members);
                break;
            case MembershipChangeKind.Promote:
                Count("learners promoted");
                _promotedUs[member.Id] = world.Scheduler.NowUs;
                RequireLiveQuorum(leader, [.. otherVoters, member], $"promotes {member.Name}");
                break;
            case MembershipChangeKind.Remove when !member.IsLearner:
                CheckRemoval(member, volume);
                RequireLiveQuorum(leader, otherVoters, $"removes {member.Name}");
                break;

            // A learner that stays silent for minutes may give way to the next applicant.
            case MembershipChangeKind.Remove when WasLive(volume, leader):
                CheckRemoval(member, volume);
                break;
        }
    }

    [DoesNotReturn]
    private static void Fail(string violation) => throw new InvalidOperationException(violation);

    private void CheckStayingAlone(Volume volume)
    {
        Count("lone nodes that kept their data");
        if (!volume.WasSentWrite)
        {
            Fail($"an unused node stays alone: {volume.Pod.Name} was never written to");
        }
    }

    private void CheckAdd(MemberRecord added, IReadOnlyList<MemberRecord> members)
    {
        if (!added.IsLearner)
        {
            Fail($"{added.Name} is added as a voter");
        }

        if (members.FirstOrDefault(other => other.IsLearner && other.Id != added.Id && VolumeOf(other.Id) is not null) is { } learner)
        {
            Fail($"two join at a time: {added.Name} is added while {learner.Name} is a learner");
        }
    }

    private void CheckRemoval(MemberRecord member, Volume volume)
    {
        Count(volume.WasLost ? "members replaced" : "members removed to shrink");
        if (!volume.WasLost && !volume.WasSurplus)
        {
            string state = volume.Pod.Host.Life is null ? "a stopped member" : "a running member";
            Fail($"{state} is removed: {member.Name} has its volume, and the size was not lowered");
        }
    }

    private void RequireLiveQuorum(MemberLife leader, MemberRecord[] voters, string step)
    {
        int live = voters.Count(voter => VolumeOf(voter.Id) is { } volume && WasLive(volume, leader));
        if (2 * live <= voters.Length)
        {
            Fail($"below a quorum of live members: the leader {step}, and then {live} of {voters.Length} voters run");
        }
    }

    /// <summary>Whether a node has run on a volume during the leader's present round. The leader cannot know of a later crash.</summary>
    private bool WasLive(Volume volume, MemberLife leader) =>
        (volume.IsMounted && volume.Pod.Host.Life is not null) || volume.EndedUs >= _roundBeganUs[leader.Member];
}
