using System.Globalization;
using System.Text;
using WebEtcd.Cli;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Node.Options;

/// <summary>Reads a configuration file in etcd's format: YAML or JSON with the names of flags, and a section for the TLS flags of each port.</summary>
internal static class ConfigFile
{
    /// <summary>Decoders put this character in the place of invalid bytes.</summary>
    private const char ReplacementCharacter = '\uFFFD';

    public static IReadOnlyList<DocumentValue> Read(string path, string text, List<string> errors)
    {
        if (!YamlReader.TryRead(text, ConfigText.MaxBytes, out List<YamlValue> documents, out TextProblem? problem))
        {
            errors.Add($"--config-file {path}: line {problem.Line}: {problem.Message}");
            return [];
        }

        if (documents is [] or [{ IsNull: true }, ..])
        {
            return [];
        }

        if (documents[0].Entries is not { } entries)
        {
            errors.Add($"--config-file {path}: must be a list of names and values.");
            return [];
        }

        List<DocumentValue> values = [];
        foreach (YamlEntry entry in entries)
        {
            string name = entry.Name.Text ?? "";
            if (IsNamed(entry, "discovery-config") && entry.Value.Entries is { } discovery && !discovery.Any(AsksForDiscovery))
            {
                // Some installers write this section with empty values into every file.
                continue;
            }

            if (!DocumentOptions.IsSection(name))
            {
                values.Add(ValueOf(path, "", entry));
            }
            else if (entry.Value.Entries is { } section)
            {
                values.AddRange(section.Select(inner => ValueOf(path, name, inner)));
            }
            else if (!entry.Value.IsNull)
            {
                errors.Add($"--config-file {path}: line {entry.Name.Line}: {name} must have names and values below it.");
            }
        }

        errors.AddRange(values.Where(value => value.Text?.Contains(ReplacementCharacter, StringComparison.Ordinal) == true)
            .Select(value => $"{value.Place} has characters that are not UTF-8; save the file as UTF-8."));
        return values;
    }

    private static bool IsNamed(YamlEntry entry, string name) => name.Equals(entry.Name.Text, StringComparison.OrdinalIgnoreCase);

    private static bool AsksForDiscovery(YamlEntry entry) => IsNamed(entry, "client")
        ? entry.Value.Entries?.Any(AsksForDiscovery) == true
        : (IsNamed(entry, "token") || IsNamed(entry, "endpoints")) && !IsEmpty(entry.Value);

    private static bool IsEmpty(YamlValue value) => value.IsNull || (value.Items?.All(IsEmpty) ?? value.Text is "");

    private static DocumentValue ValueOf(string path, string section, YamlEntry entry)
    {
        string name = entry.Name.Text ?? "";
        YamlValue value = entry.Value;
        string? text = value switch
        {
            { Items: { } items } => string.Join(',', items.Where(item => !item.IsNull).Select(item => item.Text)) is { Length: > 0 } joined ? joined : null,
            { IsNull: true } => null,
            _ => value.Text,
        };
        return new DocumentValue(section, name, text, $"--config-file {path}: line {entry.Name.Line}: {name}")
        {
            IsNumber = value is { IsPlain: true, Text: { } plain } && FlagText.TryParseNumber(plain, out _),
            IsSection = value.Entries is not null,
            HasItemWithComma = value.Items?.Any(item => item.Text?.Contains(',', StringComparison.Ordinal) == true) == true,
        };
    }
}

/// <summary>Decodes UTF-8, and UTF-16 with or without a byte-order mark.</summary>
internal static class ConfigText
{
    public const int MaxBytes = 1 << 20;

    /// <exception cref="IOException">The file cannot be read, or is too large.</exception>
    public static string Read(string path)
    {
        // A pipe or a device has no length.
        using FileStream file = File.OpenRead(path);
        byte[] bytes = new byte[MaxBytes + 1];
        int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return length <= MaxBytes ? Decode(bytes[..length]) : throw new IOException("The file is larger than 1 MiB, so it is no configuration.");
    }

    public static string Decode(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes), GuessEncoding(bytes), detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd();
    }

    // A configuration begins with an ASCII character: in UTF-16 the zero beside it shows the byte order.
    private static Encoding GuessEncoding(byte[] bytes) => bytes switch
    {
        [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
        [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => Encoding.UTF8,
    };
}

/// <summary>A name and its value in the file of --config-file, or in appsettings.json.</summary>
/// <param name="Section">The section that contains the name; empty outside of all sections.</param>
/// <param name="Text">The value, a list with commas between its elements; null if the name has no value, which has the same effect as a missing name.</param>
/// <param name="Place">File and line, for messages.</param>
internal sealed record DocumentValue(string Section, string Name, string? Text, string Place)
{
    /// <summary>Whether the value is a YAML number. As a duration, such a number means nanoseconds, as in etcd.</summary>
    public bool IsNumber { get; init; }

    /// <summary>Whether the name has other names below it instead of a value.</summary>
    public bool IsSection { get; init; }

    /// <summary>Whether the value is a list with an element that <see cref="Text"/> turns into several.</summary>
    public bool HasItemWithComma { get; init; }
}

/// <summary>Converts names and values of a document to flags, by the same rules for --config-file and appsettings.json.</summary>
internal static class DocumentOptions
{
    private const string ClientNames = "client-cert-allowed-cn";

    /// <summary>etcd's sections, and the prefix that turns the names in them into flags.</summary>
    private static readonly Dictionary<string, string> Sections = new(StringComparer.OrdinalIgnoreCase)
    {
        [""] = "",
        ["client-transport-security"] = "",
        ["peer-transport-security"] = "peer-",
    };

    /// <summary>Names in etcd's file that differ from their flags.</summary>
    private static readonly Dictionary<string, string> FlagsByDocumentName = new(StringComparer.OrdinalIgnoreCase)
    {
        ["peer-allowed-cn"] = "peer-cert-allowed-cn",
        ["peer-allowed-cns"] = "peer-cert-allowed-cn",
        ["peer-allowed-hostname"] = "peer-cert-allowed-hostname",
        ["peer-allowed-hostnames"] = "peer-cert-allowed-hostname",
        ["allowed-cn"] = ClientNames,
        ["allowed-cns"] = ClientNames,
        ["allowed-hostname"] = "client-cert-allowed-hostname",
        ["allowed-hostnames"] = "client-cert-allowed-hostname",
        ["experimental-snapshot-catch-up-entries"] = "experimental-snapshot-catchup-entries",
        ["crl-file"] = "client-crl-file",
        ["peer-skip-client-san-verify"] = "experimental-peer-skip-client-san-verification",
    };

    public static bool IsSection(string name) => name.Length > 0 && Sections.ContainsKey(name);

    /// <summary>Returns the values, by the names of their flags.</summary>
    public static Dictionary<string, OptionValue> Read(
        IEnumerable<DocumentValue> document, OptionOrigin origin, List<string> errors, UnknownNames unknown)
    {
        var values = new Dictionary<string, OptionValue>(StringComparer.Ordinal);
        foreach (DocumentValue value in document.Where(value => value.Text is not null || value.IsSection))
        {
            string name = Sections.GetValueOrDefault(value.Section) + value.Name;
            string? flag = Sections.ContainsKey(value.Section) ? DocumentNames.Find(FlagsByDocumentName.GetValueOrDefault(name, name)) : null;
            if (flag is null)
            {
                unknown.ReportInDocument(value, name);
            }
            else if (TextOf(value, flag) is not { } text)
            {
                errors.Add($"{value.Place} must have a value, not names of its own.");
            }
            else if (flag == ClientNames && value.HasItemWithComma)
            {
                // etcd admits the whole name. Its parts would admit other clients.
                errors.Add($"{value.Place} has a name with a comma, which is not supported. Give each name its own element of the list.");
            }
            else if (!values.TryAdd(flag, new OptionValue(value.IsNumber && DocumentNames.IsDuration(flag) ? ToNanoseconds(text) : text, value.Place, origin)))
            {
                errors.Add($"{value.Place} is there twice.");
            }
        }

        return values;
    }

    /// <summary>
    /// Some options without effect are sections in etcd's file, such as socket-options. Such a section counts as an unsupported value.
    /// The same holds for the tracing flags, whose mistakes never prevent a start. Returns null for a section in place of any other option.
    /// </summary>
    private static string? TextOf(DocumentValue value, string flag) =>
        value.Text ?? (FixedFlags.Flags.Any(fixedFlag => fixedFlag.Name == flag) || TracingFlags.Has(flag) ? "{...}" : null);

    private static string ToNanoseconds(string number) => FlagText.ParseNumber(number) is var ns && ns == 0 ? "0" : $"{ns}ns";
}

/// <summary>Finds options by their names in a document.</summary>
internal static class DocumentNames
{
    private static readonly Dictionary<string, string> NamesIgnoringCase = KnownOptions.AllowsNoValue.Keys.ToDictionary(name => name, StringComparer.OrdinalIgnoreCase);

    private static readonly HashSet<string> DurationNames =
    [
        .. ServerFlags.Flags.Where(flag => flag.IsDuration).SelectMany(flag => flag.Names),
        .. FixedFlags.Flags.Where(flag => flag.IsDuration).Select(flag => flag.Name),
    ];

    /// <summary>Finds the flag with a name; null if there is no such flag. As in etcd, upper and lower case are the same in documents.</summary>
    public static string? Find(string name) => NamesIgnoringCase.GetValueOrDefault(name);

    public static bool IsDuration(string name) => DurationNames.Contains(name);
}

/// <summary>Reads the section <c>WebEtcd</c> of appsettings.json. It has the form of a configuration file; lists may be arrays or have commas.</summary>
internal static class NodeSettings
{
    public const string Section = "WebEtcd";

    /// <summary>Returns the values by name. Values in a section have names like <c>section:name</c>.</summary>
    public static IReadOnlyDictionary<string, string?> Read(IConfiguration configuration) =>
        configuration.GetSection(Section).GetChildren().SelectMany(Values).ToDictionary(pair => pair.Name, pair => pair.Text, StringComparer.Ordinal);

    public static IEnumerable<DocumentValue> Document(IReadOnlyDictionary<string, string?> settings)
    {
        foreach ((string key, string? text) in settings)
        {
            string[] parts = key.Split(':', 2);
            yield return new DocumentValue(parts.Length == 2 ? parts[0] : "", parts[^1], text, $"appsettings.json {Section}:{key}");
        }
    }

    private static IEnumerable<(string Name, string? Text)> Values(IConfigurationSection setting)
    {
        IConfigurationSection[] children = [.. setting.GetChildren()];
        if (children.Length == 0)
        {
            return [(setting.Key, setting.Value)];
        }

        bool isList = children.All(child => int.TryParse(child.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _));
        return isList
            ? [(setting.Key, string.Join(',', children.Select(element => element.Value)))]
            : children.SelectMany(Values).Select(inner => ($"{setting.Key}:{inner.Name}", inner.Text));
    }
}
