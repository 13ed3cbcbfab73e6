using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace WebEtcd.Logic.Files;

/// <summary>Reads the documents of a YAML file. Uses the events of the parser, because they allow to limit the nesting.</summary>
internal sealed class YamlReader(string text, int mostBytes)
{
    /// <summary>Maximum number of visited nodes. A small file with nested aliases can expand to billions of them.</summary>
    public const int MaxVisits = 200_000;

    /// <summary>Merging compares names, so a long name counts as several visits.</summary>
    private const int NameBytesPerVisit = 256;

    /// <summary>A node takes more than 100 bytes, however short its text is.</summary>
    private const int FileBytesPerNode = 64;

    private const string BinaryTag = "tag:yaml.org,2002:binary";

    private readonly Parser _parser = new(new StringReader(text));
    private readonly Dictionary<AnchorName, YamlValue> _anchors = [];
    private long _mergedEntries;
    private int _nodesLeft = mostBytes / FileBytesPerNode;

    public static InvalidDataException TooLarge() => new("This file is too large when its YAML aliases are expanded.");

    /// <exception cref="InvalidDataException">The text is not YAML, or nested too deeply.</exception>
    public IReadOnlyList<YamlValue> Read()
    {
        try
        {
            List<YamlValue> documents = [];
            _parser.Consume<StreamStart>();
            while (!_parser.TryConsume<StreamEnd>(out _))
            {
                _parser.Consume<DocumentStart>();
                documents.Add(ReadValue(0));
                _parser.Consume<DocumentEnd>();
            }

            return documents;
        }
        catch (YamlException error)
        {
            throw new InvalidDataException($"Line {error.Start.Line} is not valid YAML: {error.InnerException?.Message ?? error.Message}");
        }
    }

    private YamlValue ReadValue(int depth)
    {
        if (depth > KeyFile.MaxDepth)
        {
            throw new InvalidDataException($"Folders are nested more than {KeyFile.MaxDepth} levels deep.");
        }

        if (--_nodesLeft < 0)
        {
            throw KeyFile.TooManyParts();
        }

        if (_parser.TryConsume<AnchorAlias>(out AnchorAlias? alias))
        {
            return _anchors.GetValueOrDefault(alias.Value) ?? throw new InvalidDataException($"Line {alias.Start.Line} refers to *{alias.Value}, which is not defined above it.");
        }

        NodeEvent start = _parser.Consume<NodeEvent>();
        YamlValue value = start switch
        {
            Scalar scalar => YamlValue.Scalar(ReadBytes(scalar), scalar.Style == ScalarStyle.Plain),
            MappingStart => YamlValue.Mapping(ReadEntries(depth)),
            _ => YamlValue.List(ReadItems(depth)),
        };
        if (!start.Anchor.IsEmpty)
        {
            _anchors[start.Anchor] = value;
        }

        return value;
    }

    private List<YamlEntry> ReadEntries(int depth)
    {
        List<YamlEntry> entries = [];
        List<YamlEntry> merged = [];
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            ParsingEvent place = _parser.Current!;
            YamlValue name = ReadValue(depth + 1);
            if (name.Bytes is null)
            {
                throw new InvalidDataException($"The name in line {place.Start.Line} is not text.");
            }

            YamlValue value = ReadValue(depth + 1);
            if (name.IsPlain && name.Bytes.AsSpan().SequenceEqual("<<"u8))
            {
                AddMerged(merged, value, place.Start.Line);
            }
            else
            {
                entries.Add(new YamlEntry(name.Bytes, value));
            }
        }

        return merged.Count == 0 ? entries : Merge(merged, entries);
    }

    /// <param name="value">The value of a merge key: a mapping, or a list of mappings.</param>
    private void AddMerged(List<YamlEntry> merged, YamlValue value, long line)
    {
        foreach (YamlValue mapping in value.Items ?? [value])
        {
            if (mapping.Entries is not { } entries)
            {
                throw new InvalidDataException($"Line {line} merges something that has no names and values. Write <<: *name.");
            }

            _mergedEntries += 1 + entries.Sum(entry => 1L + (entry.Name.Length / NameBytesPerVisit));
            if (_mergedEntries > MaxVisits)
            {
                throw TooLarge();
            }

            // Of a name that one mapping repeats, the last value counts.
            merged.AddRange(entries.Reverse().DistinctBy(NameOf).Reverse());
        }
    }

    /// <summary>An own entry replaces a merged one as a whole. Among merged mappings, the first one counts.</summary>
    private static List<YamlEntry> Merge(List<YamlEntry> merged, List<YamlEntry> own) =>
        [.. merged.ExceptBy(own.Select(NameOf), NameOf), .. own];

    private static string NameOf(YamlEntry entry) => Convert.ToBase64String(entry.Name);

    private List<YamlValue> ReadItems(int depth)
    {
        List<YamlValue> items = [];
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(ReadValue(depth + 1));
        }

        return items;
    }

    private static byte[] ReadBytes(Scalar scalar)
    {
        try
        {
            return !scalar.Tag.IsEmpty && scalar.Tag.Value == BinaryTag ? Convert.FromBase64String(scalar.Value) : BinaryText.Parse(scalar.Value);
        }
        catch (FormatException)
        {
            throw new InvalidDataException($"Line {scalar.Start.Line} has no valid base64 after !!binary.");
        }
    }
}

/// <summary>An entry of a YAML mapping. The reader has already replaced merge keys by the entries that they name.</summary>
internal sealed record YamlEntry(byte[] Name, YamlValue Value);

/// <summary>A YAML value. Aliases share one instance.</summary>
/// <param name="Bytes">The bytes of a scalar; null for other values.</param>
/// <param name="IsPlain">A scalar without quotes, which may be a number, a boolean or null.</param>
/// <param name="Entries">The entries of a mapping; null for other values.</param>
/// <param name="Items">The items of a list; null for other values.</param>
internal sealed record YamlValue(byte[]? Bytes, bool IsPlain, IReadOnlyList<YamlEntry>? Entries, IReadOnlyList<YamlValue>? Items)
{
    public static YamlValue Scalar(byte[] bytes, bool isPlain) => new(bytes, isPlain, null, null);

    public static YamlValue Mapping(IReadOnlyList<YamlEntry> entries) => new(null, false, entries, null);

    public static YamlValue List(IReadOnlyList<YamlValue> items) => new(null, false, null, items);
}
