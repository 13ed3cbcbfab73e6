using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Leadership;

/// <summary>
/// Decides whether a leader hands over by itself, and to which voter. Pure: <see cref="LeaderHandover"/> brings the facts and keeps the memory.
/// The simulation overrides single rules, to show that its checks notice their lack.
/// </summary>
/// <remarks>
/// Load must never move the leader. It follows the role, so it would move it again and again. Each move restarts the leases, and an abandoned
/// lease would never expire.
/// </remarks>
/// <param name="isOn">Whether --auto-leader-moves and --slow-disk-handover are both on. Otherwise the rules only report.</param>
internal class HandoverRules(bool isOn)
{
    /// <summary>A leader keeps leadership for at least this time, so that members with changing disks do not pass it around.</summary>
    public const long MinTermMs = 30_000;

    /// <summary>How long a cause must have lasted.</summary>
    public const long MinSlowMs = 5_000;

    /// <summary>The same for a slow disk that delays no client yet. A hiccup must not leave the cluster with a worse leader.</summary>
    public const long MinHarmlessMs = 30_000;

    /// <summary>Time between two handovers of one member for distance. A router that other traffic fills delays every ping, as distance does.</summary>
    public const long DistancePauseMs = 3_600_000;

    /// <summary>Raft gives a transfer up after an election timeout, and takes no writes until then. So one term has only a few attempts.</summary>
    public const int MaxDistanceAttempts = 3;

    /// <summary>The next leader must be this many times faster.</summary>
    public const int MinSpeedup = 5;

    private const int MinSyncs = 5;

    /// <summary>A sync, or a round trip to a quorum, is slow from this duration on.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);

    /// <summary>Voters count as equally near if their round trips differ by no more than this.</summary>
    private static readonly TimeSpan SameDistance = TimeSpan.FromMilliseconds(5);

    public HandoverDecision Decide(HandoverMemory before, HandoverFacts facts)
    {
        var distances = new VoterDistances(facts, VotersOf(facts), link => link.MinRoundTrip);
        Gap[] gaps = FindGaps(facts, distances);
        HandoverMemory memory = Remember(before, facts, distances, isDistant: gaps.Length > 0);
        bool mayBegin = isOn && facts.NowMs >= memory.NextHandoverMs && facts.Raft.LeadTransferee == 0;

        // If the other member does not take over, the next attempt waits as long as a new leader would.
        HandoverMemory afterHandover = memory with { NextHandoverMs = facts.NowMs + MinTermMs };
        long minSlowDiskMs = facts.Own.Raft.IsHeldByDisk ? MinSlowMs : MinHarmlessMs;
        if (mayBegin && facts.NowMs - memory.SlowDiskSinceMs >= minSlowDiskMs && FindFasterDisk(facts, distances) is { } forDisk)
        {
            return new HandoverDecision(afterHandover, forDisk, Report: null);
        }

        if (gaps.Length == 0)
        {
            return new HandoverDecision(memory, Handover: null, FindLatePings(facts));
        }

        Gap? usable = Array.Find(gaps, gap => CanTakeOver(facts, gap.Voter.MemberId) && HasSoundDisk(gap.Voter));
        SlowLeaderState state = StateOf(memory, facts, hasSuccessor: usable is not null);
        if (state == SlowLeaderState.Waiting && mayBegin && facts.NowMs - memory.DistantSinceMs >= MinSlowMs && usable is not null)
        {
            var forDistance = new Handover(HandoverCause.Distance, usable.Voter, usable.Own, usable.Other);
            afterHandover = afterHandover with { DistanceHandoverMs = facts.NowMs, DistanceAttempts = memory.DistanceAttempts + 1 };
            return new HandoverDecision(afterHandover, forDistance, Report: null);
        }

        // While the last attempt may still succeed, the leader is not known to stay.
        bool isLeaving = state == SlowLeaderState.Paused && facts.NowMs - memory.DistanceHandoverMs < MinSlowMs;
        return new HandoverDecision(memory, Handover: null, (usable ?? gaps[0]).Report(isLeaving ? SlowLeaderState.Waiting : state));
    }

    /// <summary>
    /// Returns the voters that are as near to a quorum as the nearest one with all committed entries. A single ping suffices here, because in a
    /// rolling restart the near voter has only just started.
    /// </summary>
    public IReadOnlyList<ulong> FindNearVoters(HandoverFacts facts)
    {
        var distances = new VoterDistances(facts, VotersOf(facts), link => link.MinRoundTrip);
        ulong[] near = AsNearAsAny(distances.Followers.Where(voter => CanTakeOver(facts, voter)), distances);
        return Array.FindAll(near, voter => !ResignationRules.HasResigned(facts, voter));
    }

    protected virtual IEnumerable<ulong> VotersOf(HandoverFacts facts) => facts.Raft.Progress.Where(member => !member.IsLearner).Select(member => member.Id);

    protected virtual bool IsChosen(HandoverMemory memory) => memory.IsChosen;

    protected virtual bool IsPaused(HandoverMemory memory, long nowMs) =>
        nowMs - memory.DistanceHandoverMs < DistancePauseMs && memory.DistanceAttempts is 0 or >= MaxDistanceAttempts;

    /// <summary>
    /// The quorum of a successor may need a slow disk too, and the way to it besides. Unknown figures prevent no handover.
    /// Nor does the estimate hold for a leader that waits for its own disk.
    /// </summary>
    protected virtual bool WouldCommitSlower(HandoverFacts facts, VoterDistances distances, ulong successor)
    {
        TimeSpan? SyncOf(ulong voter) => facts.FindView(voter) is { } view ? TypicalSync(view) : null;
        return !facts.Own.Raft.IsHeldByDisk
            && distances.CommitTime(successor, SyncOf) > distances.CommitTime(facts.Raft.Id, SyncOf) + SameDistance;
    }

    private static HandoverMemory Remember(HandoverMemory before, HandoverFacts facts, VoterDistances distances, bool isDistant)
    {
        // At the first look of a term, the latest pings may be older than the transfer. They do not end the choice.
        HandoverMemory memory = before.Term == facts.Term
            ? before with { IsChosen = before.IsChosen && !IsSeenNotDistant(distances) }
            : new HandoverMemory
            {
                Term = facts.Term,
                NextHandoverMs = facts.NowMs + MinTermMs,
                IsChosen = facts.IsByTransfer,
                DistanceHandoverMs = before.DistanceHandoverMs,
            };
        bool isDiskSlow = facts.Own.Storage.RecentSyncCount >= MinSyncs && facts.Own.Storage.RecentSyncLatency.P50 >= Slow;
        return memory with
        {
            SlowDiskSinceMs = isDiskSlow ? memory.SlowDiskSinceMs ?? facts.NowMs : null,
            DistantSinceMs = isDistant ? memory.DistantSinceMs ?? facts.NowMs : null,
        };
    }

    /// <summary>Goes by the leader's latest pings. Its minimum may be unknown yet, or stem from a time before it became distant.</summary>
    private static bool IsSeenNotDistant(VoterDistances distances) =>
        distances.LatestOfLeader() is { } own && distances.Followers.All(voter => !IsFarFaster(distances.AtLeast(voter), own));

    private static bool IsFarFaster(TimeSpan other, TimeSpan own) => own >= Slow && other * MinSpeedup <= own;

    private static bool CanTakeOver(HandoverFacts facts, ulong voter) =>
        HasAllEntries(facts, voter) && !ResignationRules.HasResigned(facts, voter);

    private static bool HasAllEntries(HandoverFacts facts, ulong voter) => facts.Raft.Progress.Any(member =>
        member.Id == voter && member is { RecentActive: true, State: ProgressState.Replicate } && member.Match >= facts.Raft.HardState.Commit);

    /// <summary>Returns the voters that reach a quorum far sooner than the leader, the nearest first.</summary>
    private static Gap[] FindGaps(HandoverFacts facts, VoterDistances distances)
    {
        if (distances.OfLeader() is not { } own)
        {
            return [];
        }

        List<Gap> gaps = [];
        foreach (MemberView voter in facts.Others.Where(member => distances.Followers.Contains(member.MemberId)))
        {
            if (distances.Proven(voter.MemberId) is { } other && IsFarFaster(other, own))
            {
                gaps.Add(new Gap(voter, own, other));
            }
        }

        return [.. gaps.OrderBy(gap => gap.Other)];
    }

    /// <summary>Returns the followers that are no farther from a quorum than the nearest of these candidates.</summary>
    private static ulong[] AsNearAsAny(IEnumerable<ulong> candidates, VoterDistances distances)
    {
        TimeSpan? limit = candidates.Min(distances.AtMost) + SameDistance;
        return [.. distances.Followers.Where(voter => distances.AtMost(voter) <= limit)];
    }

    /// <summary>An idle disk has no latest syncs, so its earlier ones count. Damage would make the successor hand over again.</summary>
    private static bool HasSoundDisk(MemberView member)
    {
        StorageView storage = member.Storage;
        TimeSpan? sync = storage.RecentSyncCount > 0 ? storage.RecentSyncLatency.P50 : storage.SyncCount > 0 ? storage.SyncLatency.P50 : null;
        return sync < Slow && storage.RunningSync < Slow && storage.Damage.Length == 0 && !member.Raft.IsHeldByDisk;
    }

    /// <summary>The current duration of a member's log syncs; null if unknown.</summary>
    private static TimeSpan? TypicalSync(MemberView member) => member.Storage.RecentSyncCount >= MinSyncs ? member.Storage.RecentSyncLatency.P50 : null;

    /// <summary>
    /// Writes do not wait for a slow disk of the leader. But the whole cluster would when the leader reaches the limit of its lead, or changes
    /// the members. A near voter comes first, because a distant one would stay.
    /// </summary>
    private Handover? FindFasterDisk(HandoverFacts facts, VoterDistances distances)
    {
        TimeSpan own = facts.Own.Storage.RecentSyncLatency.P50;
        MemberView[] faster = [.. facts.Others
            .Where(member => member.Reachable && distances.Followers.Contains(member.MemberId) && CanTakeOver(facts, member.MemberId))
            .Where(member => TypicalSync(member) is { } sync && sync < Slow && IsFarFaster(sync, own) && IsFarFaster(member.Storage.RunningSync, own))
            .Where(member => !WouldCommitSlower(facts, distances, member.MemberId))];
        ulong[] near = AsNearAsAny(faster.Select(member => member.MemberId), distances);
        MemberView? successor = faster.OrderByDescending(member => near.Contains(member.MemberId)).ThenBy(TypicalSync).FirstOrDefault();
        return successor is null ? null : new Handover(HandoverCause.SlowDisk, successor, own, TypicalSync(successor)!.Value);
    }

    /// <summary>The lack of a successor comes first, because the other states advise a move to the near voter.</summary>
    private SlowLeaderState StateOf(HandoverMemory memory, HandoverFacts facts, bool hasSuccessor) =>
        !hasSuccessor ? SlowLeaderState.NoSuccessor
        : !isOn ? SlowLeaderState.TurnedOff
        : IsChosen(memory) ? SlowLeaderState.Chosen
        : IsPaused(memory, facts.NowMs) ? SlowLeaderState.Paused
        : SlowLeaderState.Waiting;

    /// <summary>A thin link and a starved processor look like load, so they are only reported.</summary>
    private SlowLeaderView? FindLatePings(HandoverFacts facts) =>
        FindGaps(facts, new VoterDistances(facts, VotersOf(facts), link => link.MedianRoundTrip)).FirstOrDefault()?.Report(SlowLeaderState.LatePings);

    /// <summary>The round trips to a quorum, from the leader and from a voter that is far nearer.</summary>
    private sealed record Gap(MemberView Voter, TimeSpan Own, TimeSpan Other)
    {
        public SlowLeaderView Report(SlowLeaderState state) =>
            new() { State = state, RoundTrip = Own, NearMemberId = Voter.MemberId, NearRoundTrip = Other };
    }
}

/// <summary>What a leader sees at one moment.</summary>
/// <param name="IsByTransfer">Whether a transfer has made it leader.</param>
/// <param name="Others">The last views of the other members, however old.</param>
internal sealed record HandoverFacts(long NowMs, RaftStatus Raft, bool IsByTransfer, MemberView Own, IReadOnlyList<MemberView> Others)
{
    public ulong Term => Raft.HardState.Term;

    /// <inheritdoc cref="Consensus.Resignation.IsRepeated"/>
    public bool IsResignationRepeated { get; init; }

    public MemberView? FindView(ulong member) => member == Raft.Id ? Own : Others.FirstOrDefault(view => view.MemberId == member);
}

/// <summary>What a member keeps from one decision to the next. It ends with the process.</summary>
internal sealed record HandoverMemory
{
    public ulong Term { get; init; }

    public long NextHandoverMs { get; init; }

    public long? SlowDiskSinceMs { get; init; }

    public long? DistantSinceMs { get; init; }

    /// <summary>A transfer has made this member leader, and it may have been distant ever since.</summary>
    public bool IsChosen { get; init; }

    /// <summary>When this member last began a handover for distance, in any term.</summary>
    public long? DistanceHandoverMs { get; init; }

    /// <summary>The handovers for distance that it has begun in this term. Since the term goes on, they have failed or are under way.</summary>
    public int DistanceAttempts { get; init; }
}

/// <param name="Handover">Null if the leader stays.</param>
/// <param name="Report">Null unless the leader stays although it is far slower than a voter.</param>
internal sealed record HandoverDecision(HandoverMemory Memory, Handover? Handover, SlowLeaderView? Report);

/// <param name="OwnLatency">Of a sync, or of a round trip to a quorum.</param>
internal sealed record Handover(HandoverCause Cause, MemberView Successor, TimeSpan OwnLatency, TimeSpan SuccessorLatency);

internal enum HandoverCause
{
    SlowDisk,
    Distance,
}
