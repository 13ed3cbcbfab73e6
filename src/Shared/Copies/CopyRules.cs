namespace WebEtcd.Shared.Copies;

public enum CopyOutcome
{
    /// <summary>The newest copy is proven to have the last write of every other one.</summary>
    Newest,

    /// <summary>It may have them, but for some copy the proof is missing.</summary>
    Unproven,

    /// <summary>Another copy has writes that the newest one lacks. Only a person can choose.</summary>
    Branched,
}

/// <param name="Newest">The copy that has come furthest. It is safe to recover from it only with <see cref="CopyOutcome.Newest"/>.</param>
/// <param name="Rivals">The copies that have, or may have, writes which it lacks; one for each history.</param>
public sealed record CopyChoice(CopyOutcome Outcome, DataCopy Newest, IReadOnlyList<DataCopy> Rivals)
{
    /// <summary>Those of <see cref="Rivals"/> that are proven to have such writes.</summary>
    public IReadOnlyList<DataCopy> Branches { get; init; } = [];
}

/// <summary>
/// Finds the newest copy of a cluster's data. A higher revision or term proves nothing: a cluster whose disks were set back gives out both
/// again. One copy contains another if it has the same time, to the millisecond, for that copy's last revision. The rules are pure.
/// </summary>
public static class CopyRules
{
    private enum Proof
    {
        Contains,
        Unknown,
        Lacks,
    }

    /// <param name="copies">At least one.</param>
    public static CopyChoice Choose(IReadOnlyList<DataCopy> copies)
    {
        // Of equal copies a member comes first, because a restore gives the clients new revisions.
        DataCopy[] ordered =
        [
            .. copies.Where(copy => !copies.Any(other => CanReplaceDamaged(other, copy)))
                .OrderByDescending(copy => copy.Summary.Revision)
                .ThenByDescending(copy => copy.AppliedIndex)
                .ThenByDescending(copy => copy.Summary.Term)
                .ThenByDescending(copy => copy.Summary.LastIndex)
                .ThenBy(copy => copy.KeptFolder is not null)
                .ThenBy(copy => copy.State.Own is { IsLearner: true }),
        ];

        // A member that serves writes on while the copies are read, so a copy that was read later may seem to be ahead of it.
        DataCopy furthest = Array.Find(ordered, copy => copy.IsServing && Compare(copy, ordered[0]) == Proof.Contains) ?? ordered[0];
        DataCopy[] others = Array.FindAll(ordered, copy => !ReferenceEquals(copy, furthest));
        List<(DataCopy Copy, Proof Proof)> rivals = [];
        foreach (DataCopy other in others)
        {
            Proof proof = Compare(furthest, other);
            if (proof != Proof.Contains && !rivals.Exists(rival => Compare(rival.Copy, other) == Proof.Contains))
            {
                rivals.Add((other, proof));
            }
        }

        // A member learns of a commit late, so its unapplied entries may be acknowledged writes. A forced start applies them.
        DataCopy? longest = others
            .Where(copy => HasLongerLog(copy, furthest) && Compare(furthest, copy) == Proof.Contains)
            .OrderByDescending(copy => copy.Summary.Term)
            .ThenByDescending(copy => copy.Summary.LastIndex)
            .FirstOrDefault();
        DataCopy newest = furthest;
        if (longest is not null && !furthest.IsServing)
        {
            switch (CompareLog(longest, furthest))
            {
                case Proof.Contains:
                    newest = longest;
                    break;

                // A log that ends where the other copy does can add nothing to it.
                case Proof.Unknown when longest.Summary.LastIndex > furthest.AppliedIndex:
                    rivals.Add((longest, Proof.Unknown));
                    break;
            }
        }

        DataCopy[] branches = [.. rivals.Where(rival => rival.Proof == Proof.Lacks).Select(rival => rival.Copy)];
        CopyOutcome outcome = rivals.Count == 0 ? CopyOutcome.Newest : branches.Length > 0 ? CopyOutcome.Branched : CopyOutcome.Unproven;
        return new CopyChoice(outcome, newest, [.. rivals.Select(rival => rival.Copy)]) { Branches = branches };
    }

    /// <summary>Whether a copy is proven to have all applied writes of another one.</summary>
    public static bool Contains(DataCopy copy, DataCopy other) => Compare(copy, other) == Proof.Contains;

    /// <summary>Whether a copy has all applied writes of another one, applied or still in its log. Both must be of one history.</summary>
    internal static bool HasAllWrites(DataCopy copy, DataCopy other) =>
        Contains(copy, other) || (copy.Summary.Term == other.Summary.Term && copy.Summary.LastIndex >= other.AppliedIndex);

    /// <summary>
    /// A damaged copy may not start again, and no member can join it. So it gives way to a sound copy with all its writes. It may have more
    /// writes while it serves, or while its log reaches beyond that copy.
    /// </summary>
    private static bool CanReplaceDamaged(DataCopy sound, DataCopy damaged) =>
        damaged is { State.Damage: not null, IsServing: false }
        && sound.State.Damage is null
        && Contains(sound, damaged)
        && !(HasLongerLog(damaged, sound) && damaged.Summary.LastIndex > sound.AppliedIndex);

    private static Proof Compare(DataCopy copy, DataCopy other)
    {
        if (other.Summary.Revision <= CopySummary.EmptyRevision)
        {
            return Proof.Contains;
        }

        Proof proof = CompareLastWrite(copy, other);
        return proof == Proof.Contains && (copy.StoreDiffers || other.StoreDiffers) ? Proof.Unknown : proof;
    }

    private static Proof CompareLastWrite(DataCopy copy, DataCopy other)
    {
        (CopySummary own, CopySummary theirs) = (copy.Summary, other.Summary);
        long timeMs = own.Revision == theirs.Revision ? own.LastWriteMs : copy.Times.GetValueOrDefault(theirs.Revision);
        if (timeMs > 0 && theirs.LastWriteMs > 0)
        {
            return timeMs == theirs.LastWriteMs ? Proof.Contains : Proof.Lacks;
        }

        // The times of one history never decrease, unless a clock is set back.
        if (own.LastWriteMs > 0 && theirs.LastWriteMs > own.LastWriteMs)
        {
            return Proof.Lacks;
        }

        // The revision that a restore begins with has no time, and a compaction drops that of a deletion.
        bool isSameState = own.Revision == theirs.Revision && own.KeyCount == theirs.KeyCount && own.LastWriteMs == theirs.LastWriteMs;
        return isSameState ? Proof.Contains : Proof.Unknown;
    }

    /// <summary>
    /// Whether a member has unapplied entries, and its log would win an election against the other copy. A removed member never applies them.
    /// </summary>
    private static bool HasLongerLog(DataCopy member, DataCopy other) =>
        !member.State.IsRemoved
        && member.Summary.LastIndex > member.AppliedIndex
        && member.Summary.LastIndex >= other.AppliedIndex
        && (member.Summary.Term, member.Summary.LastIndex).CompareTo((other.Summary.Term, other.Summary.LastIndex)) > 0;

    /// <summary>Whether the log of a member has the last applied write of a copy that contains the member's applied writes.</summary>
    private static Proof CompareLog(DataCopy member, DataCopy other)
    {
        CopySummary theirs = other.Summary;
        if (member.Summary.Revision == theirs.Revision)
        {
            return Proof.Contains;
        }

        if (member.Times.GetValueOrDefault(theirs.Revision) is > 0 and long timeMs && theirs.LastWriteMs > 0)
        {
            return timeMs == theirs.LastWriteMs ? Proof.Contains : Proof.Lacks;
        }

        return Proof.Unknown;
    }
}
