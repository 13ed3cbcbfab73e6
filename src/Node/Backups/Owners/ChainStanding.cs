using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Copies;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>What a comparison has found out about a chain. It is replaced, or offers a state, or is unusable.</summary>
internal sealed record ChainStanding(BackupChain Chain)
{
    /// <summary>The restore that has replaced the chain.</summary>
    public Succession? Successor { get; init; }

    /// <summary>The chain that has replaced this one, because it has all its writes.</summary>
    public BackupChain? Container { get; init; }

    /// <summary>The last state that the chain restores. Null if the chain restores no state, or is replaced.</summary>
    public ChainOffer? Offer { get; init; }

    public bool IsKeyMismatch { get; init; }

    /// <summary>How far its files lead. Null if the chain has no full backup, is replaced, or needs another key.</summary>
    public RestoreRoute? Route { get; init; }

    public bool IsReplaced => Successor is not null || Container is not null;

    /// <summary>The last state that the chain or its replacement restores; null if the chain is unusable.</summary>
    public BackupPosition? End => IsReplaced ? Chain.End : Offer?.End;

    public bool LacksItsEnd => End is null || End.Index < Chain.End.Index;

    public ChainFork? Fork => IsReplaced ? null : ChoiceRules.FindFork(Chain);
}

/// <param name="IsUnchecked">Whether a file that this state needs was not read.</param>
internal sealed record ChainOffer(BackupPosition End, CopySummary Summary, bool IsUnchecked);

/// <summary>What a comparison has found out about a full backup that no chain contains.</summary>
/// <param name="IsNewest">Whether it is the newest one of its timeline.</param>
internal sealed record BackupStanding(Founding Founding, ClusterNote Note, bool IsNewest)
{
    /// <summary>The restore that has replaced the backup.</summary>
    public Succession? Successor { get; init; }

    /// <summary>Why the backup cannot be restored now; null if no reason is known.</summary>
    public FileVerdict? Problem { get; init; }

    public bool IsUnchecked { get; init; }
}

/// <summary>What was read to tell whether another chain contains a chain.</summary>
/// <param name="OtherMarkMs">The time that the other chain has for the revision of <paramref name="End"/>; 0 if unknown.</param>
/// <param name="HasReadFailed">Whether a mark of either chain could not be read.</param>
internal sealed record ChainOverlap(CopySummary End, CopySummary OtherEnd, long OtherMarkMs, bool HasReadFailed);

/// <summary>Two timelines have written to one chain.</summary>
/// <param name="Beyond">The file with the highest revision.</param>
/// <param name="End">The file with the highest index. It lacks that revision.</param>
internal sealed record ChainFork(ChainFile Beyond, ChainFile End);

/// <summary>The result of the comparison of chains.</summary>
/// <param name="Chains">All that were compared.</param>
/// <param name="Newest">The chain that has come furthest. Its end may lack a file.</param>
/// <param name="Rivals">The chains that may have writes which it lacks. With any, only a person can choose.</param>
internal sealed record ChainVerdict(IReadOnlyList<BackupChain> Chains, BackupChain Newest, IReadOnlyList<BackupChain> Rivals)
{
    /// <summary>A rival inside the newest chain. Then too, only a person can choose.</summary>
    public ChainFork? Fork => ChoiceRules.FindFork(Newest);
}
