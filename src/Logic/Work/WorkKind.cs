using WebEtcd.Shared.Memory;

namespace WebEtcd.Logic.Work;

/// <summary>
/// The table of large work: the bytes of each kind's <see cref="Grant"/>, and the part of the share that it may hold. The bytes follow
/// the memory that keys and clients leave, and never other grants. The figure in each comment is for an empty node with 256 MiB.
/// </summary>
internal sealed class WorkKind(WorkPart part, Func<MemoryBudget, long> bytes, WorkKind? larger = null)
{
    /// <summary>The engine of regular expressions stops the growth of an automaton at about this size.</summary>
    public const long PatternBytes = 48 * MiB;

    private const long MiB = 1 << 20;

    /// <summary>48 MiB: the tree and the texts of the hardest value.</summary>
    public static WorkKind LargeValue { get; } = new(WorkPart.Values, ValueBytesOf);

    /// <summary>8 MiB: two of the largest usual values, with a text.</summary>
    public static WorkKind Value { get; } = new(WorkPart.Values, SmallBytesOf, LargeValue);

    /// <summary>60 MiB: the conversion and the plan of the largest file.</summary>
    public static WorkKind LargeFile { get; } = new(WorkPart.Files, LargeFileBytesOf);

    /// <summary>8 MiB: a small file or plan, which then need not wait for a long search.</summary>
    public static WorkKind File { get; } = new(WorkPart.Files, SmallBytesOf, LargeFile);

    /// <summary>48 MiB: a search that has found a hard value, or very many long names.</summary>
    public static WorkKind LargeSearch { get; } = new(WorkPart.Searches, ValueBytesOf);

    /// <summary>8 MiB: one value with its text, and the results.</summary>
    public static WorkKind Search { get; } = new(WorkPart.Searches, SmallBytesOf, LargeSearch);

    /// <summary>48 MiB: a search for a regular expression. It leaves room for one <see cref="Value"/>, and for a few new clients.</summary>
    public static WorkKind Pattern { get; } = new(
        WorkPart.Searches, static memory => Math.Min(PatternBytes, memory.WorkBytes - (SmallBytesOf(memory) / 4 * 5)), LargeSearch);

    /// <summary>24 MiB: the comparison of a backup with the store.</summary>
    public static WorkKind Backup { get; } = new(WorkPart.Searches, static memory => BytesOf(Ceilings.Differences, memory));

    /// <summary>1 MiB: a page until its answer begins.</summary>
    public static WorkKind Page { get; } = new(WorkPart.Pages, static _ => MiB);

    /// <summary>4 MiB: the same with an open key, whose history holds three of its values.</summary>
    public static WorkKind PageOfKey { get; } = new(WorkPart.Pages, static _ => 4 * MiB);

    public WorkPart Part => part;

    /// <summary>Work that outgrows its grant is repeated as this kind. Null if the work fails or falls back instead.</summary>
    public WorkKind? Larger => larger;

    public static long ValueBytesOf(MemoryBudget memory) => BytesOf(Ceilings.Value, memory);

    /// <summary>The most that the grants of a part may hold together. An empty part admits any one grant.</summary>
    public static long LimitOf(WorkPart part, MemoryBudget memory) => part switch
    {
        WorkPart.Values => Math.Min(memory.WorkBytes, 768 * MiB),
        WorkPart.Searches => Math.Min(memory.WorkBytes / 2, 384 * MiB),
        WorkPart.Files => 0,

        // A loading page can wait for the largest grant, so it never takes those bytes.
        WorkPart.Pages => Math.Min(memory.Of(Ceilings.PageLoads) + memory.WorkBytes - LargeFileBytesOf(memory), 384 * MiB),
        _ => throw new ArgumentOutOfRangeException(nameof(part)),
    };

    /// <summary>What the requests of a part do, in the plural, for a refusal.</summary>
    public static string NameOf(WorkPart part) => part switch
    {
        WorkPart.Values => "requests for large values",
        WorkPart.Searches => "searches",
        WorkPart.Files => "imports, exports and bulk operations",
        WorkPart.Pages => "pages",
        _ => throw new ArgumentOutOfRangeException(nameof(part)),
    };

    public long BytesIn(MemoryBudget memory) => bytes(memory);

    private static long BytesOf(Ceiling row, MemoryBudget memory) => memory.Largest(row) * row.Copies;

    private static long SmallBytesOf(MemoryBudget memory) => Math.Min(8 * MiB, memory.WorkBytes / 2);

    private static long LargeFileBytesOf(MemoryBudget memory) => Math.Max(BytesOf(Ceilings.File, memory), ValueBytesOf(memory));
}

/// <summary>The kinds of work that have a common limit.</summary>
internal enum WorkPart
{
    Values,
    Files,

    /// <summary>Only this work can take minutes.</summary>
    Searches,

    /// <summary>Pages that are loading. A render cannot be repeated, so these grants cover no nested work, and have bytes of their own.</summary>
    Pages,
}
