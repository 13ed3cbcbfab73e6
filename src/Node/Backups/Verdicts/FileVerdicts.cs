using System.Collections.Concurrent;
using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>The verdicts on pieces and bases, for as long as listings show that they hold. Thread-safe.</summary>
/// <param name="hasOpened">Whether the key has opened a file of a chain.</param>
internal sealed class FileVerdicts(Predicate<ulong> hasOpened)
{
    private readonly ConcurrentDictionary<ChainFile, Entry> _entries = new();

    public bool HasGoneFiles => _entries.Any(entry => entry.Value.Verdict.Kind == Verdict.Gone);

    /// <summary>Returns null for a file that has not been read.</summary>
    public FileVerdict? Of(ChainFile file) => _entries.GetValueOrDefault(file)?.Verdict is { } verdict
        ? hasOpened(file.Chain) ? verdict.WithRightKey() : verdict
        : null;

    public bool IsIntact(ChainFile file) => Of(file) is { Kind: Verdict.Intact };

    /// <summary>False for a file that has not been read.</summary>
    public bool IsUnusable(ChainFile file) => Of(file) is { Kind: not Verdict.Intact };

    /// <param name="stamp">From the listing before the read; null if no listing has shown the file yet.</param>
    public void Record(ChainFile file, FileVerdict verdict, FileStamp? stamp) => _entries[file] = new Entry(verdict, stamp);

    public void Forget(ChainFile file) => _entries.TryRemove(file, out _);

    /// <summary>Ends the verdicts that do not last, and those on files that were deleted or written again.</summary>
    /// <param name="stampOf">Returns null for a file that the listing lacks.</param>
    public void OnListed(Func<ChainFile, FileStamp?> stampOf)
    {
        foreach (KeyValuePair<ChainFile, Entry> known in _entries)
        {
            FileStamp? stamp = stampOf(known.Key);
            if (stamp is null || !known.Value.Verdict.IsLasting || stamp != (known.Value.Stamp ?? stamp))
            {
                _entries.TryRemove(known);
            }
            else if (known.Value.Stamp is null)
            {
                _entries.TryUpdate(known.Key, known.Value with { Stamp = stamp }, known.Value);
            }
        }
    }

    private sealed record Entry(FileVerdict Verdict, FileStamp? Stamp);
}
