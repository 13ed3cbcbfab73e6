using System.Collections.Concurrent;
using System.Globalization;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>
/// The fields of all built-in kinds of Kubernetes by their protobuf numbers. The table is an embedded resource, written by <c>build/KubernetesFields.cs</c>,
/// which documents its format. Each message is parsed when it is first used.
/// </summary>
internal static class KubernetesFields
{
    private static readonly Lazy<Table> FieldTable = new(Read);
    private static readonly ConcurrentDictionary<string, IReadOnlyDictionary<int, KubernetesField>> ParsedMessages = new(StringComparer.Ordinal);

    /// <summary>Returns the name of the message type of a kind; null if the table does not contain the kind.</summary>
    public static string? MessageOf(string apiVersion, string kind)
    {
        // Types that all API groups share, such as Status, are also in the meta package of the version.
        string package = FieldTable.Value.Packages.GetValueOrDefault(apiVersion, "");
        return ((string[])[$"{package}.{kind}", $"meta.{apiVersion}.{kind}"]).FirstOrDefault(FieldTable.Value.Messages.ContainsKey);
    }

    /// <summary>Returns the fields of a message by their numbers; empty if the table does not contain the message.</summary>
    public static IReadOnlyDictionary<int, KubernetesField> Of(string message) => ParsedMessages.GetOrAdd(message, static name =>
    {
        string fields = FieldTable.Value.Messages.GetValueOrDefault(name, "");
        string package = name[..name.LastIndexOf('.')];
        return fields.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(field => field.Split('=', 2))
            .ToDictionary(parts => int.Parse(parts[0], CultureInfo.InvariantCulture), parts => KubernetesField.Parse(parts[1], package));
    });

    private static Table Read()
    {
        using Stream stream = typeof(KubernetesFields).Assembly.GetManifestResourceStream("kubernetes-fields.txt")
            ?? throw new InvalidOperationException("The resource kubernetes-fields.txt is missing in the assembly.");
        using StreamReader reader = new(stream);
        Table table = new([], []);
        string package = "";
        while (reader.ReadLine() is { } line)
        {
            string[] parts = line.Split(' ', 2);
            if (parts[0] == "=")
            {
                string[] names = parts[1].Split(' ');
                package = names[0];
                table.Packages.TryAdd(names[1], package);
            }
            else
            {
                table.Messages.Add($"{package}.{parts[0]}", parts.Length > 1 ? parts[1] : "");
            }
        }

        return table;
    }

    /// <param name="Packages">Package by <c>apiVersion</c>.</param>
    /// <param name="Messages">Unparsed fields by the name of the message with its package.</param>
    private sealed record Table(Dictionary<string, string> Packages, Dictionary<string, string> Messages);
}

/// <summary>A field of a message, as in the table.</summary>
/// <param name="Name">Name in YAML; empty for an inlined field, whose content is shown in place of its message.</param>
/// <param name="Kind">Type of a single value.</param>
/// <param name="Message">Name of the message type with its package; null unless <see cref="FieldKind.Message"/>.</param>
/// <param name="Empty">What is shown for an empty value.</param>
internal sealed record KubernetesField(string Name, FieldKind Kind, string? Message, FieldShape Shape, EmptyField Empty)
{
    /// <summary>Reads <c>name:type</c> with the marks for shape and empty values.</summary>
    public static KubernetesField Parse(string text, string package)
    {
        (string body, EmptyField empty) = text.Length > 0 && EmptyFieldMarks.TryGetValue(text[^1], out EmptyField mark) ? (text[..^1], mark) : (text, EmptyField.Omitted);
        int colon = body.IndexOf(':', StringComparison.Ordinal);
        string type = colon < 0 ? "" : body[(colon + 1)..];
        FieldShape shape = type is ['*', ..] ? FieldShape.List : type is ['%', ..] ? FieldShape.Map : FieldShape.One;
        type = shape == FieldShape.One ? type : type[1..];
        FieldKind kind = type switch { "" => FieldKind.Text, "i" => FieldKind.Integer, "b" => FieldKind.Boolean, "d" => FieldKind.Number, "y" => FieldKind.Bytes, _ => FieldKind.Message };
        string? message = kind != FieldKind.Message ? null : type.Contains('.', StringComparison.Ordinal) ? type : $"{package}.{type}";
        return new KubernetesField(colon < 0 ? body : body[..colon], kind, message, shape, empty);
    }

    private static readonly Dictionary<char, EmptyField> EmptyFieldMarks = new() { ['+'] = EmptyField.Shown, ['!'] = EmptyField.Null, ['-'] = EmptyField.Dropped };
}

/// <summary>The type of a single value.</summary>
internal enum FieldKind
{
    Text,
    Integer,
    Boolean,
    Number,
    Bytes,
    Message,
}

/// <summary>Whether a field has one value, a list of values, or a map of values by text.</summary>
internal enum FieldShape
{
    One,
    List,
    Map,
}

/// <summary>What is shown when a field is missing or has no content.</summary>
internal enum EmptyField
{
    /// <summary>Zero, empty text and empty lists are left out. A message without fields is shown.</summary>
    Omitted,

    /// <summary>Zero is shown if it was stored.</summary>
    Shown,

    /// <summary>A missing value is shown as null.</summary>
    Null,

    /// <summary>Like <see cref="Omitted"/>, and a message without fields is left out too.</summary>
    Dropped,
}
