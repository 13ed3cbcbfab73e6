using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Reads YAML for the import, the editor and the configuration file. Every mistake becomes a <see cref="TextProblem"/>. It uses the events of the
/// parser, because they allow to limit depth and size before the stack or the memory is full. These limits include what aliases stand for.
/// </summary>
internal sealed class YamlReader
{
    private const int MaxDepth = 100;

    /// <summary>What a node counts beside its text. It takes more than 100 bytes of memory, however short that text is.</summary>
    private const int BytesPerNode = 64;

    private const int MaxQuotedCharacters = 60;

    private static readonly SearchValues<string> ColonsOfNames = SearchValues.Create([": ", ":\t", ":\n"], StringComparison.Ordinal);

    private readonly string _text;
    private readonly Parser _parser;
    private readonly bool _keepsValues;
    private readonly Dictionary<AnchorName, YamlValue> _anchors = [];
    private long _nodesLeft;
    private long _expandedBytesLeft;
    private int _line = 1;
    private ParsingEvent? _previous;

    /// <summary>The line of the innermost bracket or brace that is open; 0 for none.</summary>
    private int _bracketLine;

    private YamlReader(string text, long mostBytes, bool keepsValues)
    {
        _text = text;

        // A check of the syntax must not call valid YAML wrong.
        _parser = new Parser(keepsValues ? new ExactYamlScanner(text) : new Scanner(new StringReader(text)));
        _keepsValues = keepsValues;
        _nodesLeft = mostBytes / BytesPerNode;
        _expandedBytesLeft = mostBytes;
    }

    private bool AllowsRepeats { get; init; } = true;

    /// <summary>Returns the first mistake; null for valid YAML.</summary>
    /// <param name="allowsRepeats">A mapping may repeat a name. YAML forbids that, but some readers take the last value.</param>
    public static TextProblem? Check(string text, bool allowsRepeats = false)
    {
        // A character begins at most three nodes: a mapping, with an empty name and an empty value.
        YamlReader reader = new(text, (text.Length + 1L) * 3 * BytesPerNode, keepsValues: false) { AllowsRepeats = allowsRepeats };
        return reader.TryReadDocuments(text, out _, out TextProblem? problem) ? null : problem;
    }

    /// <param name="mostBytes">Limits the number of nodes, and the size of what the aliases and tags stand for.</param>
    public static bool TryRead(string text, int mostBytes, out List<YamlValue> documents, [NotNullWhen(false)] out TextProblem? problem) =>
        new YamlReader(text, mostBytes, keepsValues: true).TryReadDocuments(text, out documents, out problem);

    private bool TryReadDocuments(string text, out List<YamlValue> documents, [NotNullWhen(false)] out TextProblem? problem)
    {
        documents = [];
        problem = null;
        try
        {
            for (ParsingEvent next = Next(); next is not StreamEnd; next = Next())
            {
                CountNode();
                if (next is NodeEvent or AnchorAlias)
                {
                    documents.Add(ReadValue(next, 0));
                }
            }
        }
        catch (MistakeException mistake)
        {
            problem = (mistake.IsSyntax ? FindTab(text, mistake.Line) : null)
                ?? new TextProblem(mistake.Line, mistake.Message) { MayBeValid = mistake.MayBeValid };
        }

        return problem is null;
    }

    /// <summary>The most frequent mistake is a tab. The parser does not mention it, and names the line where the surrounding value begins.</summary>
    private static TextProblem? FindTab(string text, int firstLine)
    {
        int number = 0;
        foreach (ReadOnlySpan<char> line in text.AsSpan().EnumerateLines())
        {
            if (++number >= firstLine && line.TrimStart(' ') is ['\t', ..] && !line.IsWhiteSpace())
            {
                return new TextProblem(number, "The line begins with a tab, but YAML is indented with spaces only.");
            }
        }

        return null;
    }

    private ParsingEvent Next()
    {
        try
        {
            _previous = _parser.Current;
            ParsingEvent next = _parser.MoveNext() ? _parser.Current! : throw new EndOfStreamException();
            _line = (int)Math.Max(1, next.Start.Line);
            return next;
        }
        catch (YamlException error)
        {
            int line = (int)Math.Max(1, error.Start.Line);
            string hint = _bracketLine > 0 && _bracketLine < line ? $" Is the bracket of line {_bracketLine} closed?" : "";
            throw FindLimitOfScanner(error) ?? new MistakeException(line, error.Message + hint) { IsSyntax = true };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // For some mistakes the parser throws exceptions of the runtime, which have no position.
            throw _bracketLine > 0
                ? new MistakeException(_bracketLine, "A bracket that opens here is not closed, or has a mistake inside.")
                : new MistakeException(_line, "The text from here on cannot be read. Check its brackets, quotes and escapes.");
        }
    }

    /// <summary>Recognizes a form that YamlDotNet refuses although YAML allows it. Only the text of its error tells it apart.</summary>
    private MistakeException? FindLimitOfScanner(YamlException error)
    {
        ReadOnlySpan<char> before = _text.AsSpan(0, Math.Min((int)error.End.Index, _text.Length));
        ReadOnlySpan<char> line = _text.AsSpan(before.LastIndexOfAny('\n', '\r') + 1).TrimStart(' ');
        const string Remedy = "After brackets, this reader takes no name that begins with a colon. Put the name in quotes.";
        return line is [':', not (' ' or '\t' or '\r' or '\n'), ..] && error.Message.Contains("did not find expected key", StringComparison.Ordinal)
            ? new MistakeException((int)Math.Max(1, error.Start.Line), Remedy) { MayBeValid = true }
            : null;
    }

    private YamlValue ReadValue(ParsingEvent start, int depth, bool isName = false)
    {
        CountNode();
        RequireDepth(depth);

        // The parser repeats the prefix of a %TAG directive in each tag.
        CountExpanded((start is NodeEvent node ? TagOf(node)?.Length : null) ?? 0, "tags");
        int line = _line;
        int outerBracketLine = _bracketLine;
        if (start is MappingStart { Style: MappingStyle.Flow } or SequenceStart { Style: SequenceStyle.Flow })
        {
            _bracketLine = line;
        }

        // A check of the syntax must not call such a text wrong, because it can be valid YAML.
        if (_keepsValues && start is Scalar { Style: ScalarStyle.Plain } plain && HasOverlookedColon(plain, isName))
        {
            throw new MistakeException(line, "It is uncertain whether a colon here ends a name. Put the name, or the whole text, in quotes.");
        }

        YamlValue value = start switch
        {
            AnchorAlias alias => Resolve(alias, depth),
            Scalar scalar => new YamlValue(line, scalar.Value.Length + BytesPerNode, 0)
            {
                Text = scalar.Value,
                IsPlain = scalar.Style == ScalarStyle.Plain && TagOf(scalar) is not (YamlValue.TextTag or YamlValue.BinaryTag),
                Tag = TagOf(scalar),
            },
            MappingStart mapping => ReadMapping(mapping, line, depth),
            SequenceStart list => ReadList(list, line, depth),
            _ => throw new MistakeException(line, "A value is missing here."),
        };
        _bracketLine = outerBracketLine;
        if (start is NodeEvent { Anchor.IsEmpty: false } anchored)
        {
            _anchors[anchored.Anchor] = value;
        }

        return value;
    }

    /// <summary>
    /// The parser overlooks the colon after a word that begins with a star, as in <c>GET *: a</c>, and before a closing brace. It then
    /// returns names and values as one text.
    /// </summary>
    private bool HasOverlookedColon(Scalar plain, bool isName)
    {
        // No mapping can begin in the line of its own name.
        if (_bracketLine == 0 && _previous is Scalar name && name.Start.Line == plain.End.Line)
        {
            return false;
        }

        // The name of "a:: b" ends with a colon, and so does the item of "[::]".
        bool endsWithColon = (isName || _bracketLine == 0)
            && plain.Value.EndsWith(':')
            && _text.AsSpan((int)plain.End.Index).TrimStart(" \t") is not [':', ..];
        return endsWithColon || plain.Value.AsSpan().ContainsAny(ColonsOfNames);
    }

    private YamlValue Resolve(AnchorAlias alias, int depth)
    {
        YamlValue value = _anchors.GetValueOrDefault(alias.Value)
            ?? throw new MistakeException(_line, $"*{alias.Value} is not defined above this line. Put a value that begins with * in quotes.");
        RequireDepth(depth + value.Height);
        CountExpanded(_keepsValues ? value.Bytes : 0, "aliases");
        return value;
    }

    private YamlValue ReadList(SequenceStart start, int line, int depth)
    {
        List<YamlValue> items = [];
        for (ParsingEvent next = Next(); next is not SequenceEnd; next = Next())
        {
            YamlValue item = ReadValue(next, depth + 1);
            if (_keepsValues)
            {
                items.Add(item);
            }
        }

        return Containing(items, line) with { Items = items, Tag = TagOf(start) };
    }

    private YamlValue ReadMapping(MappingStart start, int line, int depth)
    {
        List<YamlEntry> entries = [];
        List<YamlEntry> merged = [];
        Dictionary<string, int>? linesOfNames = AllowsRepeats ? null : new(StringComparer.Ordinal);
        for (ParsingEvent next = Next(); next is not MappingEnd; next = Next())
        {
            YamlValue name = ReadValue(next, depth + 1, isName: true);
            bool isMerge = name is { IsPlain: true, Text: "<<" };
            if (!isMerge && name.Text is { } text && linesOfNames?.TryAdd(text, _line) == false)
            {
                string quoted = text.Length > MaxQuotedCharacters ? "This name" : $"The name “{text}”";
                throw new MistakeException(_line, $"{quoted} is already in line {linesOfNames[text]}. A mapping can have each name once.");
            }

            YamlValue value = ReadValue(Next(), depth + 1);
            if (isMerge)
            {
                AddMerged(merged, value, name.Line);
            }
            else if (_keepsValues)
            {
                entries.Add(new YamlEntry(name, value));
            }
        }

        // An own entry replaces a merged one as a whole. Among merged mappings, the first one counts.
        entries = merged.Count == 0 ? entries : [.. merged.ExceptBy(entries.Select(NameOf), NameOf), .. entries];
        return Containing(entries.SelectMany(entry => new[] { entry.Name, entry.Value }), line) with { Entries = entries, Tag = TagOf(start) };
    }

    /// <param name="value">The value of a merge key: a mapping, or a list of mappings.</param>
    private static void AddMerged(List<YamlEntry> merged, YamlValue value, int line)
    {
        foreach (YamlValue mapping in value.Items ?? [value])
        {
            IReadOnlyList<YamlEntry> entries = mapping.Entries ?? throw new MistakeException(line, "<< must merge names and values, as in <<: *name.");

            // Of a name that one mapping repeats, the last value counts.
            merged.AddRange(entries.Reverse().DistinctBy(NameOf).Reverse());
        }
    }

    private static YamlValue Containing(IEnumerable<YamlValue> parts, int line)
    {
        long bytes = BytesPerNode;
        int height = 0;
        foreach (YamlValue part in parts)
        {
            bytes += part.Bytes;
            height = Math.Max(height, part.Height);
        }

        return new YamlValue(line, bytes, height + 1);
    }

    private static string? NameOf(YamlEntry entry) => entry.Name.Text;

    private static string? TagOf(NodeEvent node) => node.Tag.IsEmpty ? null : node.Tag.Value;

    private void RequireDepth(int depth)
    {
        if (depth > MaxDepth)
        {
            throw new MistakeException(_line, $"The text is nested more than {MaxDepth} levels deep.");
        }
    }

    private void CountNode()
    {
        if (--_nodesLeft < 0)
        {
            throw new MistakeException(_line, "The text has too many names and list items.");
        }
    }

    private void CountExpanded(long bytes, string what)
    {
        _expandedBytesLeft -= bytes;
        if (_expandedBytesLeft < 0)
        {
            throw new MistakeException(_line, $"The text is too large when its {what} are expanded.");
        }
    }

    private sealed class MistakeException(int line, string message) : Exception(message)
    {
        public int Line => line;

        public bool IsSyntax { get; init; }

        public bool MayBeValid { get; init; }
    }
}

/// <summary>An entry of a YAML mapping. The reader has already replaced merge keys by the entries that they name.</summary>
internal sealed record YamlEntry(YamlValue Name, YamlValue Value);

/// <summary>A YAML value: a scalar, a mapping or a list. Aliases share one instance.</summary>
/// <param name="Bytes">Its size with all aliases expanded.</param>
/// <param name="Height">The number of levels below it.</param>
internal sealed record YamlValue(int Line, long Bytes, int Height)
{
    /// <summary>Starts the tags that YAML itself defines, which are written with <c>!!</c>.</summary>
    public const string StandardTags = "tag:yaml.org,2002:";
    public const string TextTag = StandardTags + "str";
    public const string BinaryTag = StandardTags + "binary";

    /// <summary>Null unless this is a scalar.</summary>
    public string? Text { get; init; }

    /// <summary>A scalar without quotes, which may be a number, a boolean or null.</summary>
    public bool IsPlain { get; init; }

    public string? Tag { get; init; }

    /// <summary>Null unless this is a mapping.</summary>
    public IReadOnlyList<YamlEntry>? Entries { get; init; }

    /// <summary>Null unless this is a list.</summary>
    public IReadOnlyList<YamlValue>? Items { get; init; }

    public bool IsNull => IsPlain && Text is "" or "~" or "null" or "Null" or "NULL";
}
