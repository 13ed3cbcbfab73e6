using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The revisions whose origin fits a filter, for lookups in any order. Each block is decoded at most once, at its
/// first lookup. Used on one thread.
/// </summary>
internal sealed class OriginMatches(List<OriginBlock> blocks, OriginFilter filter)
{
    private readonly long[] _lastRevisions = [.. blocks.Select(static block => block.LastRevision)];
    private readonly RevisionBitmap?[] _matches = new RevisionBitmap?[blocks.Count];

    public bool Contains(long revision)
    {
        int found = _lastRevisions.AsSpan().BinarySearch(revision);
        int at = found < 0 ? ~found : found;
        return at < blocks.Count && (_matches[at] ??= FindMatches(blocks[at])).Contains(revision);
    }

    private RevisionBitmap FindMatches(OriginBlock block)
    {
        bool[] fits = [.. block.Origins.Select(row => filter.Fits(OriginLog.OriginOf(row, timeMs: 0)))];
        var matches = new RevisionBitmap();
        OriginBlock.Reader reader = block.Read();
        while (reader.MoveNext())
        {
            if (fits[reader.Current.Origin])
            {
                matches.Append(reader.Current.Revision);
            }
        }

        return matches;
    }

    /// <summary>Leaves out empty words, because a compacted block can span any number of revisions.</summary>
    private sealed class RevisionBitmap
    {
        private const int WordBits = 64;

        private readonly List<long> _wordNumbers = [];
        private readonly List<ulong> _words = [];

        /// <param name="revision">Higher than all earlier ones.</param>
        public void Append(long revision)
        {
            if (_words.Count == 0 || _wordNumbers[^1] != revision / WordBits)
            {
                _wordNumbers.Add(revision / WordBits);
                _words.Add(0);
            }

            _words[^1] |= BitOf(revision);
        }

        public bool Contains(long revision)
        {
            int at = _wordNumbers.BinarySearch(revision / WordBits);
            return at >= 0 && (_words[at] & BitOf(revision)) != 0;
        }

        private static ulong BitOf(long revision) => 1UL << (int)(revision % WordBits);
    }
}
