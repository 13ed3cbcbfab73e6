using System.Buffers;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Finds the lines of YAML, TOML, INI, .env, properties and JSON with comments that may be part of a secret. The format is not guessed:
/// a secret goes on as long as it would in any of them, and ends only before a line that certainly begins something else.
/// </summary>
internal sealed partial class SecretEntries
{
    /// <summary>Limits the work for one text, in lines that are passed and characters that are read.</summary>
    private const int MaxSteps = 16 * SecretLines.MaxBytes;

    /// <summary>Shorter values, such as "false", are equal by chance too often.</summary>
    private const int MinCopyLength = 6;

    private readonly Line[] _lines;
    private readonly bool[] _hidden;
    private readonly Func<string, bool> _isMarked;

    // The columns that have an entry named "value".
    private readonly HashSet<int> _valueColumns;
    private int _steps;

    private SecretEntries(string[] lines, Func<string, bool> isMarked)
    {
        _lines = Array.ConvertAll(lines, Parse);
        _hidden = new bool[lines.Length];
        _isMarked = isMarked;
        _valueColumns = [.. _lines.Where(IsValueField).Select(static line => line.Column)];
    }

    private enum Kind
    {
        Blank,
        Comment,

        /// <summary>A name, and a colon or an equals sign.</summary>
        Entry,

        /// <summary>Such as [database].</summary>
        Section,

        /// <summary>Closing brackets, or the end of a YAML document.</summary>
        End,
        Other,
    }

    /// <summary>Returns for each line whether it must be hidden; null if the extent of a secret is not known.</summary>
    /// <param name="isMarked">Whether a text names or contains a secret.</param>
    public static bool[]? Find(string[] lines, Func<string, bool> isMarked)
    {
        SecretEntries entries = new(lines, isMarked);
        return entries.TryHideEach(entries.BeginsSecret) && entries.TryHideCopies() ? entries._hidden : null;
    }

    /// <summary>What may be shown of the first line of a secret: its indentation, and the name of its entry.</summary>
    public static string StartOf(string text)
    {
        Line line = Parse(text);
        bool showsName = line.Kind == Kind.Entry && !Secrets.HasContent(line.Name) && !Secrets.IsDoubtful(line.Name);
        return showsName ? text[..line.ValueStart] + (line.Value.Length == 0 && line.Sign == ':' ? " " : "") : text[..line.Indent];
    }

    private static Line Parse(string text)
    {
        text = text.TrimEnd();
        int indent = text.Length - text.AsSpan().TrimStart("\uFEFF \t").Length;
        int column = indent + Dashes().Match(text[indent..]).Length;
        string content = text[column..];
        if (EntryStart().Match(content) is { Success: true } entry)
        {
            return new Line(text, Kind.Entry, indent, column)
            {
                Name = entry.Groups["name"].Value,
                Sign = entry.Groups["sign"].Value[0],
                Value = text[(column + entry.Length)..],
            };
        }

        Kind kind = column > indent ? Kind.Other
            : content.Length == 0 ? Kind.Blank
            : content is ['#' or ';' or '!', ..] or ['/', '/', ..] ? Kind.Comment
            : SectionHead().IsMatch(content) ? Kind.Section
            : EndMark().IsMatch(content) ? Kind.End
            : Kind.Other;
        return new Line(text, kind, indent, column);
    }

    private static bool IsValueField(Line line) => line.Name.Trim('"', '\'').Equals("value", StringComparison.OrdinalIgnoreCase);

    private bool TryHideEach(Func<int, bool> isSecret) =>
        Enumerable.Range(0, _lines.Length).Where(isSecret).All(index => TryHide(index) && _steps <= MaxSteps);

    // A password is often repeated without its name, as in the command of a health check.
    private bool TryHideCopies()
    {
        string[] values =
        [
            .. _lines.Where((line, i) => _hidden[i] && (IsValueField(line) || _isMarked(line.Name)))
                .Select(static line => line.Value.Split(" #")[0].Trim(' ', '"', '\'', ','))
                .Where(static value => value.Length >= MinCopyLength),
        ];
        var copies = SearchValues.Create(values, StringComparison.Ordinal);
        return TryHideEach(index => !_hidden[index] && _lines[index].Text.AsSpan().ContainsAny(copies));
    }

    // In "name: DB_PASSWORD", the value names the secret of another entry, which may come first.
    private bool NamesSibling(Line line)
    {
        if (line.Kind != Kind.Entry)
        {
            return false;
        }

        bool hasValueField = _valueColumns.Contains(line.Column) && !IsValueField(line) && !Secrets.HasContent(line.Text);
        return (hasValueField && Secrets.IsDoubtfulName(line.Value.TrimEnd(',')))
            || ((hasValueField || NameField().IsMatch(line.Name)) && _isMarked(line.Value));
    }

    // A hidden line can begin a further secret: a stray quote in a password hides the lines after it, and may end within the next secret.
    private bool BeginsSecret(int index)
    {
        Line line = _lines[index];
        if (_hidden[index])
        {
            return line.Kind is Kind.Entry or Kind.Section && _isMarked(line.Text) && !Secrets.IsDoubtful(line.Name);
        }

        // With a value, "auth" is a login. Without one, it begins a group of settings.
        bool isLogin = line.Name.Trim('"').EndsWith("auth", StringComparison.OrdinalIgnoreCase) && line.Value is not ("" or "{");
        return isLogin || _isMarked(line.Text) || Secrets.IsDoubtful(line.Text) || Secrets.IsDoubtfulName(line.Name) || NamesSibling(line);
    }

    private bool TryHide(int index)
    {
        // A backslash joins two lines in some formats and not in others, so both readings are hidden.
        int first = index;
        while (first > 0 && _lines[first - 1].Text.EndsWith('\\'))
        {
            first--;
            _steps++;
        }

        return (first == index || TryHideFrom(first, index)) && ((first < index && _lines[index].Kind == Kind.Other) || TryHideFrom(index, index));
    }

    /// <param name="last">The lines up to this one are hidden in any case.</param>
    private bool TryHideFrom(int index, int last)
    {
        Line line = _lines[index];
        if (line.Kind == Kind.Comment)
        {
            while (index > 0 && _lines[index - 1].Kind == Kind.Comment)
            {
                index--;
            }

            Hide(index, last, static _ => true);
            return true;
        }

        bool namesSibling = NamesSibling(line);
        bool isComplete = line.Kind == Kind.Section || (line.Kind == Kind.Entry && !namesSibling);
        int start = isComplete ? index : FindOwner(index, namesSibling);
        if (start < 0)
        {
            return false;
        }

        Line owner = _lines[start];
        if (owner.Kind == Kind.Section)
        {
            Hide(start, last, static next => next.Kind == Kind.Section);
        }
        else if (namesSibling && owner.Column == line.Column)
        {
            Hide(start, last, next => next.Indent < owner.Column);
        }
        else
        {
            Hide(start, last, next => next.Column < owner.Column || (next.Column == owner.Column && IsSibling(owner, next)));
        }

        return true;
    }

    // After "password:", the line "aGk=" is the value and no entry, and ["aGk"] is a list and no section.
    private static bool IsSibling(Line entry, Line next) => next.Kind switch
    {
        Kind.Entry => next.Sign == entry.Sign || entry.Value is [not ('|' or '>'), ..],
        Kind.Section => entry is not { Sign: ':', Value: "" },
        _ => true,
    };

    /// <summary>Returns the entry or section that contains a line; -1 for a line outside all entries and sections.</summary>
    /// <param name="acceptsItem">The first line of the list item that contains it will do.</param>
    private int FindOwner(int index, bool acceptsItem)
    {
        int column = _lines[index].Column;
        for (int i = index; i >= 0; i--, _steps++)
        {
            Line line = _lines[i];
            bool beginsItem = acceptsItem && line.Column == _lines[index].Column && line.Column == column && line.Indent < column;
            if (line.Kind == Kind.Section || beginsItem || (line.Kind == Kind.Entry && line.Column < column))
            {
                return i;
            }

            column = line.Kind is Kind.Blank or Kind.Comment ? column : Math.Min(column, line.Column);
        }

        return -1;
    }

    /// <param name="endsBefore">Whether an entry, a section or an end mark is outside the secret.</param>
    private void Hide(int start, int last, Func<Line, bool> endsBefore)
    {
        OpenMarks open = new();
        int end = start;
        for (int i = start; i < _lines.Length; i++)
        {
            Line line = _lines[i];
            if (i > last && !open.IsOpen && line.Kind is Kind.Entry or Kind.Section or Kind.End && endsBefore(line))
            {
                break;
            }

            open.Read(line.Text);
            end = line.Kind == Kind.Blank ? end : i;
            _steps += line.Text.Length + 1;
        }

        _hidden.AsSpan(start..(end + 1)).Fill(true);
    }

    [GeneratedRegex(@"^(-([ \t]+|$))*", RegexOptions.ExplicitCapture)]
    private static partial Regex Dashes();

    [GeneratedRegex(
        """^(export )?((?<name>"[^"\\]*"|'[^']*')[ \t]*(?<sign>[:=])|(?<name><<|[\w.$@][\w.$@/\[\]-]*)[ \t]*(?<sign>:(?!\S)|=(?!=)))[ \t]*""",
        RegexOptions.ExplicitCapture)]
    private static partial Regex EntryStart();

    [GeneratedRegex(@"^\[\[?[^\[\],]+\]\]?([ \t]+[#;].*)?$", RegexOptions.ExplicitCapture)]
    private static partial Regex SectionHead();

    [GeneratedRegex(@"^([\]})]+[,;]?|---|\.\.\.)$", RegexOptions.ExplicitCapture)]
    private static partial Regex EndMark();

    [GeneratedRegex("""(name|key|id|var|variable|env|field|type|header|label|param|parameter|property)["']?$""", RegexOptions.IgnoreCase)]
    private static partial Regex NameField();

    [GeneratedRegex("""\G<<[-~]? ?["']?(?<name>\w+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex HereDocument();

    /// <param name="Column">Where the text begins, after the dashes of YAML's lists.</param>
    private sealed record Line(string Text, Kind Kind, int Indent, int Column)
    {
        public string Name { get; init; } = "";

        public char Sign { get; init; }

        public string Value { get; init; } = Text;

        public int ValueStart => Text.Length - Value.Length;
    }

    /// <summary>Tracks what lets a value go on in the next line: quotes, brackets, PEM blocks, here documents and backslashes.</summary>
    private sealed class OpenMarks
    {
        private static readonly (string Start, string End)[] Quotes =
            [("\"\"\"", "\"\"\""), ("'''", "'''"), ("\"", "\""), ("'", "'"), ("`", "`"), ("-----BEGIN", "-----END")];

        private string? _quoteEnd;
        private string? _lastLine;
        private int _brackets;
        private bool _isContinued;

        public bool IsOpen => _quoteEnd is not null || _lastLine is not null || _brackets > 0 || _isContinued;

        public void Read(string line)
        {
            _isContinued = line.EndsWith('\\');
            if (_lastLine is not null)
            {
                _lastLine = line.Trim() == _lastLine ? null : _lastLine;
                return;
            }

            int position = 0;
            while (position < line.Length)
            {
                position += line[position] == '\\' ? 2
                    : _quoteEnd is null ? ReadUnquoted(line, position)
                    : ReadQuoted(line.AsSpan(position));
            }
        }

        /// <returns>The number of characters that were read.</returns>
        private int ReadQuoted(ReadOnlySpan<char> rest)
        {
            if (!rest.StartsWith(_quoteEnd, StringComparison.Ordinal))
            {
                return 1;
            }

            int length = _quoteEnd!.Length;
            _quoteEnd = null;
            return length;
        }

        private int ReadUnquoted(string line, int position)
        {
            ReadOnlySpan<char> rest = line.AsSpan(position);
            if (rest is ['#', ..] or ['/', '/', ..] && (position == 0 || char.IsWhiteSpace(line[position - 1])))
            {
                return rest.Length;
            }

            foreach ((string start, string end) in Quotes)
            {
                if (rest.StartsWith(start, StringComparison.Ordinal))
                {
                    _quoteEnd = end;
                    return start.Length;
                }
            }

            if (rest[0] == '<' && HereDocument().Match(line, position) is { Success: true } document)
            {
                _lastLine = document.Groups["name"].Value;
            }

            _brackets = Math.Max(0, _brackets + rest[0] switch { '[' or '{' or '(' => 1, ']' or '}' or ')' => -1, _ => 0 });
            return 1;
        }
    }
}
