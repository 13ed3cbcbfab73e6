using System.Buffers;
using System.Text;

namespace WebEtcd.Logic.Search;

/// <summary>
/// A text as a search sees it: with LF in place of CRLF, and without its byte order mark. In .NET, a dot matches CR, and <c>$</c> only
/// matches before LF.
/// </summary>
internal sealed class LineView
{
    /// <summary>The positions in <see cref="Text"/> of the line feeds that have lost their CR, in order.</summary>
    private readonly List<int> _shortened = [];
    private readonly int _start;

    private LineView(ReadOnlySpan<char> original, int start, bool hidesReturns)
    {
        _start = start;
        StringBuilder text = new(original.Length);
        ReadOnlySpan<char> rest = original[start..];
        while (hidesReturns && rest.IndexOf("\r\n") is >= 0 and int end)
        {
            _shortened.Add(text.Append(rest[..end]).Length);
            rest = rest[(end + 1)..];
        }

        Text = text.Append(rest).ToString();
        IsMostlyCrlf = 2 * _shortened.Count > Text.AsSpan().Count('\n');
    }

    public string Text { get; }

    /// <summary>Whether new lines of the original should end with CRLF.</summary>
    public bool IsMostlyCrlf { get; }

    /// <summary>Returns null if the search sees the text as it is.</summary>
    public static LineView? Of(ReadOnlySpan<char> text, HiddenMarks hidden)
    {
        int start = hidden.OrderMark && text is ['\uFEFF', ..] ? 1 : 0;
        return start > 0 || (hidden.Returns && text.IndexOf("\r\n") >= 0) ? new LineView(text, start, hidden.Returns) : null;
    }

    /// <summary>Finds a part of <see cref="Text"/> in the original. A line feed stands for its whole line end.</summary>
    public (int Index, int Length) InOriginal(int index, int length) => (InOriginal(index), InOriginal(index + length) - InOriginal(index));

    private int InOriginal(int index) => _start + index + (_shortened.BinarySearch(index) is var found && found < 0 ? ~found : found);
}

/// <summary>What a search does not see. It sees a character that it names, so that it can find and remove it.</summary>
internal readonly record struct HiddenMarks(bool Returns, bool OrderMark)
{
    private static readonly SearchValues<string> EscapedReturns =
        SearchValues.Create([@"\r", @"\x0D", @"\u000D", @"\015", @"\cM"], StringComparison.OrdinalIgnoreCase);

    public static HiddenMarks Of(string find, bool isPattern)
    {
        string escapes = isPattern ? find.Replace(@"\\", " ", StringComparison.Ordinal) : "";
        return new HiddenMarks(
            !find.Contains('\r', StringComparison.Ordinal) && !escapes.AsSpan().ContainsAny(EscapedReturns),
            !find.Contains('\uFEFF', StringComparison.Ordinal) && !escapes.Contains(@"\uFEFF", StringComparison.OrdinalIgnoreCase));
    }
}
