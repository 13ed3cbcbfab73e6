using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Browsing;

/// <summary>
/// Finds a text or a regular expression in bytes. Tolerates bytes that are not valid UTF-8, so it also finds text inside binary values. For every expression,
/// the time is linear in the number of bytes. Not thread-safe.
/// </summary>
internal sealed class TextMatcher : IDisposable
{
    // An ordinary expression is a hundred times faster.
    private const double LeastCharactersPerSecond = 2_000_000;
    private const double SpareSeconds = 10;

    // The runtime's pool keeps an array of each size for each thread, whatever the memory limit.
    private const int MaxPooledCharacters = 64 * 1024;

    private readonly Stopwatch _work = new();
    private readonly SearchValues<string>? _searchValues;
    private readonly int _searchLength;
    private readonly LinearRegex? _regex;
    private readonly bool _matchesWholeWords;
    private readonly HiddenMarks _hidden;
    private long _characters;
    private char[] _chars = [];

    /// <exception cref="EtcdException">The text is empty or too long, or the expression is invalid.</exception>
    public TextMatcher(string text, bool isPattern, bool matchesCase = false, bool matchesWholeWords = false)
    {
        _regex = SearchPattern.Parse(text, isPattern, matchesCase);
        _searchValues = _regex is null ? SearchValues.Create([text], SearchPattern.ComparisonOf(matchesCase)) : null;
        _searchLength = text.Length;
        _matchesWholeWords = matchesWholeWords;

        // One line of plain text matches alike with all line ends, so it needs no copy of a value.
        _hidden = isPattern || text.Contains('\n', StringComparison.Ordinal) ? HiddenMarks.Of(text, isPattern) : default;
    }

    /// <exception cref="EtcdException">The expression takes too long for these bytes, or for all bytes so far.</exception>
    public bool TryFind(ReadOnlySpan<byte> bytes, out TextMatch match)
    {
        ReadOnlySpan<char> original = Decode(bytes);
        var view = LineView.Of(original, _hidden);
        ReadOnlySpan<char> text = view is null ? original : view.Text;
        _characters += text.Length;
        int from = 0;
        while (from <= text.Length && Find(text, from) is (int start, int length))
        {
            if (!_matchesWholeWords || WordBounds.IsWhole(text, start, length))
            {
                (start, length) = view?.InOriginal(start, length) ?? (start, length);
                match = new TextMatch(original, start, length);
                return true;
            }

            from = WordBounds.Next(text, start);
        }

        match = default;
        return false;
    }

    public void Dispose() => ReleaseChars();

    private (int Index, int Length)? Find(ReadOnlySpan<char> text, int from)
    {
        if (_searchValues is not null)
        {
            int index = text[from..].IndexOfAny(_searchValues);
            return index < 0 ? null : (from + index, _searchLength);
        }

        if (_work.Elapsed.TotalSeconds > SpareSeconds + (_characters / LeastCharactersPerSecond))
        {
            throw SearchPattern.TooSlow();
        }

        _work.Start();
        (int Index, int Length)? found = _regex!.Find(text, from);
        _work.Stop();
        return found;
    }

    private void ReleaseChars()
    {
        if (_chars.Length <= MaxPooledCharacters)
        {
            ArrayPool<char>.Shared.Return(_chars);
        }

        _chars = [];
    }

    private ReadOnlySpan<char> Decode(ReadOnlySpan<byte> bytes)
    {
        // Decoding yields at most one character for each byte.
        if (_chars.Length < bytes.Length)
        {
            ReleaseChars();
            _chars = bytes.Length <= MaxPooledCharacters
                ? ArrayPool<char>.Shared.Rent(bytes.Length)
                : GC.AllocateUninitializedArray<char>(bytes.Length + (bytes.Length / 4));
        }

        Utf8.ToUtf16(bytes, _chars, out _, out int written);
        return _chars.AsSpan(0, written);
    }
}

/// <summary>Finds a text in names: as a whole, or by its fragments. Not thread-safe.</summary>
/// <param name="whole">The matcher of the whole text. The caller disposes of it.</param>
internal sealed class NameMatcher(FindQuery query, TextMatcher whole) : IDisposable
{
    private readonly TextMatcher[] _parts = query is { MatchesFragments: true, IsPattern: false }
        ? [.. SearchPattern.FragmentsOf(query.Text)
            .Select(text => new TextMatcher(text, isPattern: false, query.MatchesCase, query.MatchesWholeWords))]
        : [whole];

    /// <summary>Returns the positions of the matches in bytes; null if the name lacks a fragment.</summary>
    public List<(int Start, int Length)>? Find(ReadOnlySpan<byte> name)
    {
        List<(int Start, int Length)>? matches = null;
        foreach (TextMatcher part in _parts)
        {
            if (!part.TryFind(name, out TextMatch match))
            {
                return null;
            }

            matches ??= [];
            matches.Add(match.InBytes(name));
        }

        return matches;
    }

    public void Dispose()
    {
        foreach (TextMatcher part in _parts.Where(part => part != whole))
        {
            part.Dispose();
        }
    }
}

/// <summary>A match and the text that contains it.</summary>
internal readonly ref struct TextMatch(ReadOnlySpan<char> text, int start, int length)
{
    private const int MaxCharactersBefore = 40;
    private const int MaxCharactersOfMatch = 200;
    private const int MaxCharactersAfter = 120;

    private readonly ReadOnlySpan<char> _text = text;

    /// <summary>Position of the match in the bytes that the text was decoded from; (0, 0) if the bytes are not valid UTF-8.</summary>
    public (int Start, int Length) InBytes(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetByteCount(_text) == bytes.Length && !_text.Contains('\uFFFD')
        ? (Encoding.UTF8.GetByteCount(_text[..start]), Encoding.UTF8.GetByteCount(_text.Slice(start, length)))
        : (0, 0);

    /// <summary>The match with the text around it.</summary>
    /// <param name="showsEdges">White space at the ends of the text is shown by signs.</param>
    public FindExcerpt Excerpt(bool showsEdges = false)
    {
        int excerptStart = Math.Max(0, start - MaxCharactersBefore);
        int end = start + length;
        return new FindExcerpt(
            Part(excerptStart, start, showsEdges),
            Part(start, start + Math.Min(length, MaxCharactersOfMatch), showsEdges),
            Part(end, Math.Min(_text.Length, end + MaxCharactersAfter), showsEdges));
    }

    private string Part(int from, int to, bool showsEdges)
    {
        int first = showsEdges ? Math.Clamp(_text.Length - _text.TrimStart().Length, from, to) : from;
        int last = showsEdges ? Math.Clamp(_text.TrimEnd().Length, first, to) : to;
        return EdgeSpaces.Show(_text[from..first].ToString()) + OneLine(_text[first..last]) + EdgeSpaces.Show(_text[last..to].ToString());
    }

    // Replaces unprintable characters and cut surrogate pairs with a space.
    private static string OneLine(ReadOnlySpan<char> part)
    {
        StringBuilder line = new(part.Length);
        foreach (Rune rune in part.EnumerateRunes())
        {
            bool isPrintable = rune != Rune.ReplacementChar && Rune.GetUnicodeCategory(rune)
                is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator or UnicodeCategory.OtherNotAssigned or UnicodeCategory.PrivateUse);
            if (isPrintable || line.Length == 0 || line[^1] != ' ')
            {
                line.Append(isPrintable ? rune.ToString() : " ");
            }
        }

        return line.ToString();
    }
}
