using WebEtcd.Shared.Findings;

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
            return new RecoveryPlan(PlanKind.FindOut, facts, Comparison: null, []) { IfUnusable = facts.Faults };
        }

        facts = facts with
        {
            Copies = [.. facts.Copies.Select(copy => WithAlarms(WithDoubtOfLeader(copy, facts.Copies)))],
            Faults = [.. facts.Faults.Where(fault => !IsRefuted(fault, facts.Copies))],
        };
        CopyChoice comparison = CopyRules.Choose([.. facts.Copies.Where(copy => !UnfinishedRestore.IsRestored(copy, facts))]);
        RecoveryOption[] options = ListOptions(comparison, facts);
        if (options.Any(option => option is { Remedy: Remedy.Force, Kept.IsBlank: true }))
        {
            // The blank copies stay in the facts, so that the steps set them aside.
            DataCopy[] withState = [.. facts.Copies.Where(copy => !copy.IsBlank)];
            if (withState.Length == 0)
            {
                return new RecoveryPlan(PlanKind.FindOut, facts, comparison, []) { IfUnusable = facts.Faults };
            }

            comparison = CopyRules.Choose(withState);
            options = ListOptions(comparison, facts);
        }

        var plan = new RecoveryPlan(options.Length == 1 ? PlanKind.Step : PlanKind.Choice, facts, comparison, options);

        // A member that runs beside a leader would raise the alarm if it had another history. One that waits would not.
        bool mustRead = facts.Absent.Any(
            absent => absent.Absence == Absence.Waiting || (absent.Absence == Absence.Unread && !plan.IsHarmless));
        if (mustRead)
        {
            return plan with { Kind = PlanKind.FindOut, Options = [] };
        }

        AbsentMember[] refused = [.. facts.Absent.Where(absent => absent is { Member.HasOtherData: true, Absence: not Absence.Empty })];
        if (options is [{ Remedy: Remedy.None }] && refused.Length > 0)
        {
            return plan with { Kind = PlanKind.FindOut, Options = [], Refused = refused };
        }

        // A voter soon forgets a lost leader, so one that still names it may only be slow. A learner has no vote.
        DataCopy[] unconfirmed = plan.IsHarmless
            ? []
            : [.. facts.Copies.Where(copy => copy.State is { HasUnconfirmedLeader: true, Own.IsLearner: false })];
        DataCopy[] ahead =
        [
            .. facts.Copies.Where(copy => copy.State.UnsyncedEntries > 0)
                .Where(copy => unconfirmed.Length > 0 || options.Any(option => NeedsDiskOf(option, copy))),
        ];
        if (ahead.Length + unconfirmed.Length > 0)
        {
            return plan with { Kind = PlanKind.FindOut, Options = [], AheadOfDisk = ahead, Unconfirmed = unconfirmed };
        }

        return plan with
        {
            IfLost = plan.IsHarmless ? [] : [.. facts.Absent.Where(absent => absent.Absence == Absence.Silent)],
            IfUnusable = [.. facts.Faults.Where(fault => options.Any(option => MayHideNewerData(fault, option, facts)))],
        };
    }

    /// <summary>The plan that has only <see cref="RecoveryOption.IfMoved"/>, with the reservations that the whole plan lacks; null without it.</summary>
    public static RecoveryPlan? PlanIfMoved(RecoveryPlan plan, RecoveryOption option)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(option);
        return option.IfMoved is not { } forced ? null : new RecoveryPlan(PlanKind.Step, plan.Facts, plan.Comparison, [forced])
        {
            IfUnusable = [.. plan.Facts.Faults.Except(plan.IfUnusable).Where(fault => MayHideNewerData(fault, forced, plan.Facts))],
        };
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

    private static RecoveryOption[] ListOptions(CopyChoice comparison, RecoveryFacts facts)
    {
        DataCopy BestFor(DataCopy copy) => FindLed(copy, facts) ?? FindSubstitute(copy, facts) ?? copy;

        DataCopy newest = BestFor(comparison.Newest);
        IEnumerable<DataCopy> rivals = comparison.Rivals
            .Where(rival => comparison.Branches.Contains(rival) || !IsOnlyBehind(rival, newest))
            .Select(BestFor);
        return [.. rivals.Prepend(newest).Distinct().Select(kept => new RecoveryOptions(facts, kept).Make())];
    }

    /// <summary>The steps may restart the kept member, and no leader would send it the lost entries again. An election needs disks too.</summary>
    private static bool NeedsDiskOf(RecoveryOption option, DataCopy copy) => option.Steps is [{ Kind: StepKind.Connect }]
        || (ReferenceEquals(option.Kept, copy) && (copy.State.LeaderId == 0 || option.Remedy == Remedy.Force));

    private static bool MayHideNewerData(BackupFault fault, RecoveryOption option, RecoveryFacts facts) =>
        fault.Revision > option.Kept.Summary.Revision
        || (option.Remedy >= Remedy.Force && (fault.IsOfPlace || facts.Copies.All(copy => copy.Kind != CopyKind.Backup)));

    /// <summary>Another reader may have the right key, or sound files.</summary>
    private static bool IsRefuted(BackupFault fault, IReadOnlyList<DataCopy> copies) => copies.Any(
        copy => copy is { Kind: CopyKind.Backup, IsUnchecked: false } && copy.Name == fault.Backup && copy.Summary.Revision >= fault.Revision);

    /// <summary>A follower may lack the entries that its leader cannot commit.</summary>
    private static DataCopy WithDoubtOfLeader(DataCopy copy, IReadOnlyList<DataCopy> copies) =>
        copies.Any(other => other.State.HasUnconfirmedLeader && other.State.MemberId == copy.State.LeaderId && IsMemberOf(other, copy))
            ? copy with { IsServing = false, State = copy.State.WithoutConfirmation() }
            : copy;

    /// <summary>An alarm for all members stops each of them.</summary>
    private static DataCopy WithAlarms(DataCopy copy) => copy.State.Members.Count > 1 && copy.State.Alarms.Contains(0UL)
        ? copy with { StoreDiffers = true, State = copy.State with { HasStopped = true } }
        : copy;

    /// <summary>For the data of a removed member, an intact copy that has the same writes and can go on with them.</summary>
    private static DataCopy? FindSubstitute(DataCopy removed, RecoveryFacts facts)
    {
        bool IsSameHistory(DataCopy copy) => CopyRules.Contains(copy, removed)
            || (copy.State.ClusterId == removed.State.ClusterId && CopyRules.Contains(removed, copy));

        DataCopy[] substitutes =
        [
            .. facts.Copies.Where(copy => copy is { IsBlank: false, State: { IsRemoved: false, Damage: null } })
                .Where(copy => IsSameHistory(copy) && CopyRules.HasAllWrites(copy, removed)),
        ];
        return removed.State.IsRemoved && substitutes.Length > 0 ? CopyRules.Choose(substitutes).Newest : null;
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
            : facts.Copies.FirstOrDefault(other => !other.IsBlank && IsLed(other, facts) && CopyRules.Contains(other, copy));
    }
}
