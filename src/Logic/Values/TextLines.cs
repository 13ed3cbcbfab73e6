namespace WebEtcd.Logic.Values;

/// <summary>Consecutive lines of a text. Each line takes four bytes here; as a string of its own, a short line would take ten times as much.</summary>
internal readonly struct TextLines
{
    private readonly string _text;

    /// <summary>Where each line of the whole text begins, and where one more would begin.</summary>
    private readonly int[] _starts;

    private TextLines(string text, int[] starts, int offset, int count) => (_text, _starts, Offset, Count) = (text, starts, offset, count);

    /// <summary>The index of the first of these lines in the whole text.</summary>
    public int Offset { get; }

    public int Count { get; }

    /// <summary>The lines with the line breaks between them.</summary>
    public ReadOnlySpan<char> Text => Count == 0 ? [] : Between(0, Count);

    public ReadOnlySpan<char> this[int index] => Between(index, index + 1);

    /// <param name="text">Null has no lines, and an empty text has one.</param>
    public static TextLines Of(string? text)
    {
        int count = text is null ? 0 : text.AsSpan().Count('\n') + 1;
        int[] starts = new int[count + 1];
        for (int line = 1; line <= count; line++)
        {
            starts[line] = (line == count ? text!.Length : text!.IndexOf('\n', starts[line - 1])) + 1;
        }

        return new TextLines(text ?? "", starts, 0, count);
    }

    /// <summary>Removes the equal lines at the start and at the end.</summary>
    public static (TextLines Left, TextLines Right) WithoutCommonEnds(TextLines left, TextLines right)
    {
        int head = 0;
        while (head < left.Count && head < right.Count && left[head].SequenceEqual(right[head]))
        {
            head++;
        }

        int tail = 0;
        while (tail < left.Count - head && tail < right.Count - head && left[^(tail + 1)].SequenceEqual(right[^(tail + 1)]))
        {
            tail++;
        }

        return (left[head..^tail], right[head..^tail]);
    }

    public TextLines Slice(int start, int length) => new(_text, _starts, Offset + start, length);

    public bool HasSameLines(TextLines other) => Count == other.Count && Text.SequenceEqual(other.Text);

    private ReadOnlySpan<char> Between(int first, int end) => _text.AsSpan(_starts[Offset + first]..(_starts[Offset + end] - 1));
}
