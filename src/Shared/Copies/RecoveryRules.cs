namespace WebEtcd.Shared.Copies;

/// <summary>
/// Makes the one plan for a cluster in trouble: the smallest step that helps, a choice between histories, or what must be found out first.
/// The rules are pure, and a person takes the steps.
/// </summary>
public static class RecoveryRules
{
    public static RecoveryPlan Plan(RecoveryFacts facts)
    {
        if (facts.Copies.Count == 0)
        {
            return new RecoveryPlan(PlanKind.FindOut, facts, Comparison: null, []);
        }

        facts = facts with { Copies = [.. facts.Copies.Select(copy => WithAlarms(copy, facts.Copies))] };
        CopyChoice comparison = CopyRules.Choose(facts.Copies);
        DataCopy newest = FindLed(comparison.Newest, facts) ?? comparison.Newest;
        IEnumerable<DataCopy> rivals = comparison.Rivals
            .Where(rival => comparison.Branches.Contains(rival) || !IsOnlyBehind(rival, newest))
            .Select(rival => FindLed(rival, facts) ?? rival);
        RecoveryOption[] options = [.. rivals.Prepend(newest).Distinct().Select(kept => new RecoveryOptions(facts, kept).Make())];
        var plan = new RecoveryPlan(options.Length == 1 ? PlanKind.Step : PlanKind.Choice, facts, comparison, options);

        // A member that runs beside a leader would raise the alarm if it had another history. One that waits would not.
        bool mustRead = facts.Absent.Any(
            absent => absent.Absence == Absence.Waiting || (absent.Absence == Absence.Unread && !plan.IsHarmless));
        if (mustRead)
        {
            return plan with { Kind = PlanKind.FindOut, Options = [] };
        }

        // The steps may restart such a member, and no leader would send it the lost entries again.
        DataCopy[] ahead =
        [
            .. options.Where(option => option.Kept.State.UnsyncedEntries > 0 && (option.Kept.State.LeaderId == 0 || option.Remedy == Remedy.Force))
                .Select(option => option.Kept),
        ];
        if (ahead.Length > 0)
        {
            return plan with { Kind = PlanKind.FindOut, Options = [], AheadOfDisk = ahead };
        }

        return plan.IsHarmless ? plan : plan with { IfLost = [.. facts.Absent.Where(absent => absent.Absence == Absence.Silent)] };
    }

    /// <summary>Whether a member has a leader, and its history is not known to differ from the leader's.</summary>
    internal static bool IsLed(DataCopy copy, RecoveryFacts facts)
    {
        if (copy.State is not { LeaderId: not 0, HasStopped: false })
        {
            return false;
        }

        // A member finds out within seconds that it has another history. Until then it follows.
        DataCopy? leader = facts.Copies.FirstOrDefault(
            other => other.Kind == CopyKind.Member && other.State.MemberId == copy.State.LeaderId && IsMemberOf(other, copy));
        return leader is null || CopyRules.Choose([copy, leader]).Outcome != CopyOutcome.Branched;
    }

    /// <summary>Whether the cluster of another copy would accept this one as its member.</summary>
    internal static bool IsMemberOf(DataCopy copy, DataCopy other)
    {
        ulong directoryId = copy.State.Own?.DirectoryId ?? 0;
        return copy.State.ClusterId == other.State.ClusterId
            && other.State.Members.FirstOrDefault(member => member.Id == copy.State.MemberId) is { } row
            && (row.DirectoryId == 0 || directoryId == 0 || row.DirectoryId == directoryId);
    }

    /// <summary>
    /// Whether a member has a leader that the other copy cannot follow, as after a forced start. It then never catches up.
    /// </summary>
    internal static bool HasLeft(DataCopy copy, DataCopy other) =>
        copy.State.LeaderId != 0 && copy.State.LeaderId != other.State.LeaderId && !IsMemberOf(other, copy);

    /// <summary>
    /// A compaction removes the proof that a cluster has the writes of a member that lags. If such a member runs, it needs no step:
    /// it catches up, or stops and keeps its data.
    /// </summary>
    internal static bool IsOnlyBehind(DataCopy copy, DataCopy kept) =>
        kept.State is { LeaderId: not 0, HasStopped: false }
        && copy is { Kind: CopyKind.Member, State.HasStopped: false }
        && IsMemberOf(copy, kept)
        && !HasLeft(copy, kept)
        && CopyRules.Choose([kept, copy]).Outcome != CopyOutcome.Branched;

    /// <summary>Adds to a copy what only the alarms say about it.</summary>
    private static DataCopy WithAlarms(DataCopy copy, IReadOnlyList<DataCopy> copies)
    {
        MemberState state = copy.State;
        if (state.Members.Count > 1 && state.Alarms.Contains(0UL))
        {
            return copy with { StoreDiffers = true, State = state with { HasStopped = true } };
        }

        if (state.HasStopped is not null)
        {
            return copy;
        }

        DataCopy? witness =
            copies.FirstOrDefault(other => other.State is { LeaderId: not 0, HasStopped: false } && IsMemberOf(copy, other));
        bool isCleared = witness is { State.Alarms.Count: > 0 } && !witness.State.MayHaveAlarmFor(state.MemberId);
        return copy with { State = state with { HasStopped = !isCleared } };
    }

    /// <summary>A member with a leader that has all writes of a copy, so that no outage is needed to keep them.</summary>
    private static DataCopy? FindLed(DataCopy copy, RecoveryFacts facts)
    {
        if (IsLed(copy, facts))
        {
            return copy;
        }

        // Entries after the applied ones may be acknowledged writes, and the comparison has chosen the copy for these.
        return copy.Summary.LastIndex > copy.AppliedIndex
            ? null
            : facts.Copies.FirstOrDefault(other => IsLed(other, facts) && CopyRules.Contains(other, copy));
    }
}
