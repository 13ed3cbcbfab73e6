using Tomlyn.Syntax;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Finds a key or table that a TOML document defines twice, in linear time and memory. Tomlyn's validator can take gigabytes for 64 KiB,
/// because it copies the path for each key, and quotes the first definition for each repetition.
/// </summary>
internal sealed class TomlNames
{
    private const int MaxQuotedCharacters = 60;

    private TextProblem? _problem;

    private enum Kind
    {
        /// <summary>A table that only a longer header has named. A header of its own may still follow.</summary>
        Implied,
        Table,

        /// <summary>A table that dotted keys have defined.</summary>
        Dotted,
        TableArray,

        /// <summary>Includes arrays and inline tables, which cannot be extended.</summary>
        Value,
    }

    /// <param name="document">It has no syntax errors, so its depth is within the parser's limit.</param>
    public static TextProblem? FindRepeated(DocumentSyntax document)
    {
        TomlNames names = new();
        Definition root = new(Kind.Table, 1);
        names.AddEntries(root, document.KeyValues);
        foreach (TableSyntaxBase table in document.Tables)
        {
            Kind kind = table is TableArraySyntax ? Kind.TableArray : Kind.Table;
            names.AddEntries(names.Define(root, table.Name!, kind), table.Items);
        }

        return names._problem;
    }

    private static string TextOf(BareKeyOrStringValueSyntax? part) =>
        (part is BareKeySyntax bare ? bare.Key?.Text : (part as StringValueSyntax)?.Value) ?? "";

    private void AddEntries(Definition table, IEnumerable<KeyValueSyntax> entries)
    {
        foreach (KeyValueSyntax entry in entries)
        {
            Define(table, entry.Key!, Kind.Value);
            CheckInlineTables(entry.Value);
        }
    }

    private void CheckInlineTables(ValueSyntax? value)
    {
        if (value is InlineTableSyntax table)
        {
            AddEntries(new Definition(Kind.Table, 1), table.Items.Select(item => item.KeyValue!));
        }
        else if (value is ArraySyntax array)
        {
            foreach (ArrayItemSyntax item in array.Items)
            {
                CheckInlineTables(item.Value);
            }
        }
    }

    private Definition Define(Definition table, KeySyntax key, Kind kind)
    {
        int line = key.Span.Start.Line + 1;
        string name = TextOf(key.Key);
        foreach (DottedKeyItemSyntax next in key.DotKeys)
        {
            table = Enter(table, name, kind == Kind.Value ? Kind.Dotted : Kind.Implied, line);
            name = TextOf(next.Key);
        }

        return Enter(table, name, kind, line);
    }

    private Definition Enter(Definition table, string name, Kind kind, int line)
    {
        if (!table.Names.TryGetValue(name, out Definition? known) || (known.Kind, kind) is (Kind.TableArray, Kind.TableArray))
        {
            return table.Names[name] = new Definition(kind, line);
        }

        if ((known.Kind, kind) is (Kind.Implied, Kind.Table))
        {
            return table.Names[name] = known with { Kind = kind, Line = line };
        }

        if ((known.Kind, kind) is not ((not Kind.Value, Kind.Implied) or (Kind.Implied or Kind.Dotted, Kind.Dotted)))
        {
            string quoted = name.Length > MaxQuotedCharacters ? "This name" : $"The name “{name}”";
            _problem ??= new TextProblem(line, $"{quoted} is already defined in line {known.Line}.");
        }

        return known;
    }

    private sealed record Definition(Kind Kind, int Line)
    {
        /// <summary>For an array of tables, those of its last table.</summary>
        public Dictionary<string, Definition> Names { get; } = new(StringComparer.Ordinal);
    }
}
