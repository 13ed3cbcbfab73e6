using System.Globalization;
using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>A value as text in a certain format, cut so that one large value cannot fill a page.</summary>
/// <param name="Shown">Plain text, without markup.</param>
/// <param name="OmittedBytes">Bytes at the end that are not shown.</param>
/// <param name="Problem">Why the requested format could not be used; null when it could.</param>
internal sealed record ValueText(string Shown, long OmittedBytes, string? Problem)
{
    /// <summary>Formats for lists of different values.</summary>
    public static readonly IReadOnlyList<ValueFormat> Common = [ValueFormat.Text, ValueFormat.Json, ValueFormat.Hex];

    public const int BytesPerHexRow = 16;

    private const int CharactersPerHexRow = 77;
    private const int MaxJsonBytes = 256 * 1024;

    /// <summary>Returns the formats in which a value can be shown usefully, the best format first.</summary>
    public static IReadOnlyList<ValueFormat> Formats(ReadOnlyMemory<byte> value) => Suggest(value) switch
    {
        ValueFormat.Text => [ValueFormat.Text, ValueFormat.Hex],
        ValueFormat.Hex => [ValueFormat.Hex, ValueFormat.Text],
        var valueFormat when !KeyText.IsText(value.Span) => [valueFormat, ValueFormat.Hex],
        var valueFormat => [valueFormat, ValueFormat.Text, ValueFormat.Hex],
    };

    /// <summary>Returns the best format of a value. A value is JSON only if it is an object or an array.</summary>
    public static ValueFormat Suggest(ReadOnlyMemory<byte> value) =>
        Interpretation.Run(value, Recognize, static (value, _) => KeyText.IsText(value.Span) ? ValueFormat.Text : ValueFormat.Hex);

    private static ValueFormat Recognize(ReadOnlyMemory<byte> value)
    {
        value = TextMarks.Strip(value);
        if (FormatFromContent(value) is { } valueFormat)
        {
            return valueFormat;
        }

        if (!KeyText.IsText(value.Span))
        {
            return ValueFormat.Hex;
        }

        return LooksLikeJson(value.Span) ? ValueFormat.Json : ValueFormat.Text;
    }

    /// <summary>Returns the format in which two values are compared. Certificates and markup are compared as text, because two texts with the same meaning can differ.</summary>
    public static ValueFormat SuggestForDiff(ReadOnlyMemory<byte> value) => Suggest(value) switch
    {
        ValueFormat.Pem or ValueFormat.Yaml or ValueFormat.Toml or ValueFormat.Xml => ValueFormat.Text,
        ValueFormat.Image => ValueFormat.Hex,
        var format => format,
    };

    public static ValueText Of(ReadOnlyMemory<byte> value, ValueFormat format, int maxBytes) =>
        format == ValueFormat.Json && TextMarks.Strip(value).Length > Math.Max(maxBytes, MaxJsonBytes)
            ? Text(TextMarks.Strip(value).Span, maxBytes) with { Problem = "Too long to lay out as JSON, shown as text." }
            : OfOpenKey(value, format, maxBytes, SecretDisplay.Compared);

    /// <summary>Like <see cref="Of"/>, but reads JSON of any length. Incomplete JSON cannot be laid out, so all of it is read.</summary>
    /// <param name="secrets">How the format Kubernetes shows a Secret.</param>
    public static ValueText OfOpenKey(ReadOnlyMemory<byte> value, ValueFormat format, int maxBytes, SecretDisplay secrets) => Interpretation.Run(
        () => format switch
        {
            ValueFormat.Hex or ValueFormat.Image => Hex(value.Span, maxBytes),
            ValueFormat.Json => Json(TextMarks.Strip(value), maxBytes),
            ValueFormat.Pem => Pem(value.Span, maxBytes),
            ValueFormat.Kubernetes => Kubernetes(value, maxBytes, secrets),
            ValueFormat.Yaml => Yaml(TextMarks.Strip(value).Span, maxBytes),
            _ => Text(TextMarks.Strip(value).Span, maxBytes),
        },
        reason => Plain(value, maxBytes, reason, hidesSecret: format == ValueFormat.Kubernetes && secrets != SecretDisplay.Shown));

    /// <summary>Shows a value without interpreting it, and says why.</summary>
    /// <param name="hidesSecret">A Kubernetes Secret becomes a placeholder.</param>
    private static ValueText Plain(ReadOnlyMemory<byte> value, int maxBytes, PlainReason reason, bool hidesSecret)
    {
        if (hidesSecret && KubernetesYaml.IsSecret(value))
        {
            return new ValueText(HiddenValue.For([], value.Span), 0, $"{reason.Text}, and hidden because it is a Secret.");
        }

        bool isText = KeyText.IsText(value.Span);
        return (isText ? Text(TextMarks.Strip(value).Span, maxBytes) : Hex(value.Span, maxBytes)) with { Problem = reason.ShownAs(isText) };
    }

    private static ValueText Yaml(ReadOnlySpan<byte> value, int maxBytes)
    {
        ValueText text = Text(value, maxBytes);
        return YamlText.IsYaml(value) ? text : text with { Problem = text.Problem ?? "Not a YAML mapping or list, shown as text." };
    }

    private static ValueText Pem(ReadOnlySpan<byte> value, int maxBytes)
    {
        ValueText text = Text(value, maxBytes);
        return PemText.Describe(text.Shown) is { } facts ? new ValueText(Printable(facts), text.OmittedBytes, null) : text with { Problem = "Incomplete PEM block, shown as text." };
    }

    private static ValueFormat? FormatFromContent(ReadOnlyMemory<byte> value) =>
        PemText.IsPem(value.Span) ? ValueFormat.Pem
        : KubernetesYaml.IsObject(value) ? ValueFormat.Kubernetes
        : ImageType.Of(value.Span) is not null ? ValueFormat.Image
        : XmlText.IsXml(value) ? ValueFormat.Xml
        : LooksLikeJson(value.Span) ? null
        : TomlText.IsToml(value.Span) ? ValueFormat.Toml
        : YamlText.IsYaml(value.Span) ? ValueFormat.Yaml
        : null;

    private static bool LooksLikeJson(ReadOnlySpan<byte> value)
    {
        ReadOnlySpan<byte> trimmed = value.Trim(" \r\n\t"u8);
        bool isBracketed = trimmed.Length >= 2 && (trimmed[0], trimmed[^1]) is ((byte)'{', (byte)'}') or ((byte)'[', (byte)']');
        if (isBracketed && TomlText.StartsWithTable(trimmed))
        {
            // The first line of JSON can look like a table too, as [[1] does.
            return CommentedJson.IsValid(trimmed, allowsComments: true);
        }

        // A comment can stand before the first bracket, and after the last one.
        return isBracketed || (trimmed.Contains((byte)'/') && CommentedJson.Is(trimmed));
    }

    private static ValueText Kubernetes(ReadOnlyMemory<byte> value, int maxBytes, SecretDisplay secrets)
    {
        if (KubernetesYaml.Of(value, secrets: secrets) is { } yaml)
        {
            return Cut(yaml.Text, maxBytes) with { Problem = yaml.Problem };
        }

        return Plain(value, maxBytes, PlainReason.Damaged, hidesSecret: secrets != SecretDisplay.Shown);
    }

    private static ValueText Json(ReadOnlyMemory<byte> value, int maxBytes)
    {
        ValueBudget.NextValue();
        try
        {
            using JsonDocument? document = ValueTrees.DocumentForLayout(value, CommentedJson.MaxDepth);
            if (document is not null)
            {
                return Cut(IndentedJson.Of(document.RootElement, maxBytes), maxBytes);
            }
        }
        catch (InvalidDataException)
        {
            // A string is not valid Unicode.
        }

        // JSON with comments keeps the layout of its author.
        ValueText text = Text(value.Span, maxBytes);
        return CommentedJson.Is(value.Span) ? text : text with { Problem = "Not valid JSON, shown as text." };
    }

    /// <summary>Cuts a formatted text at the end of a line.</summary>
    internal static ValueText Cut(string text, int maxCharacters)
    {
        int end = text.Length <= maxCharacters ? text.Length : text.LastIndexOf('\n', maxCharacters - 1) + 1;
        return end == text.Length ? new ValueText(text, 0, null) : new ValueText(text[..end], Encoding.UTF8.GetByteCount(text.AsSpan(end)), null);
    }

    private static ValueText Text(ReadOnlySpan<byte> value, int maxBytes)
    {
        ReadOnlySpan<byte> shown = value.Length > maxBytes ? value[..CutBetweenCharacters(value, maxBytes)] : value;
        string? problem = KeyText.IsText(shown) ? null : "Contains bytes that are not text. Choose Hex to see them.";
        string text = Encoding.UTF8.GetString(shown);
        return new ValueText(problem is null ? text : Printable(text), value.Length - shown.Length, problem);
    }

    private static ValueText Hex(ReadOnlySpan<byte> value, int maxBytes)
    {
        // Hex needs four characters for a byte, so a quarter of the bytes fills the same space.
        int end = Math.Min(value.Length, maxBytes / 4);
        return new ValueText(HexRows(value, 0, end), value.Length - end, null);
    }

    /// <summary>Returns the bytes between two offsets in hex, as far as the value has them.</summary>
    public static string HexRows(ReadOnlySpan<byte> value, int start, int end)
    {
        end = Math.Min(end, value.Length);
        StringBuilder text = new(Math.Max(0, end - start + BytesPerHexRow) / BytesPerHexRow * CharactersPerHexRow);
        for (int at = start; at < end; at += BytesPerHexRow)
        {
            AppendHexRow(text, at, value[at..Math.Min(at + BytesPerHexRow, end)]);
        }

        return text.ToString(0, Math.Max(0, text.Length - 1));
    }

    private static void AppendHexRow(StringBuilder text, int offset, ReadOnlySpan<byte> row)
    {
        text.Append(offset.ToString("x8", CultureInfo.InvariantCulture)).Append("  ");
        for (int i = 0; i < BytesPerHexRow; i++)
        {
            text.Append(i < row.Length ? row[i].ToString("x2", CultureInfo.InvariantCulture) : "  ").Append(i == 7 ? "  " : " ");
        }

        text.Append(' ');
        foreach (byte value in row)
        {
            text.Append(value is >= 0x20 and < 0x7f ? (char)value : '.');
        }

        text.Append('\n');
    }

    private static string Printable(string text) =>
        string.Create(text.Length, text, static (target, source) =>
        {
            for (int i = 0; i < source.Length; i++)
            {
                target[i] = char.IsControl(source[i]) && source[i] is not ('\n' or '\t') ? '\uFFFD' : source[i];
            }
        });

    private static int CutBetweenCharacters(ReadOnlySpan<byte> value, int at)
    {
        int cut = at;
        while (cut > 0 && at - cut < 4 && (value[cut] & 0xC0) == 0x80)
        {
            cut--;
        }

        return cut;
    }
}

/// <summary>How a value is shown.</summary>
public enum ValueFormat
{
    Text,
    Json,
    Hex,

    /// <summary>The fields of certificates. Only for values in PEM.</summary>
    Pem,

    /// <summary>A Kubernetes object as YAML. Only for values that Kubernetes has stored.</summary>
    Kubernetes,

    /// <summary>YAML with colours. Only for values that look like YAML.</summary>
    Yaml,

    /// <summary>TOML with colours. Only for values that look like TOML.</summary>
    Toml,

    /// <summary>XML with colours. Only for values that look like XML.</summary>
    Xml,

    /// <summary>The value as a picture. Only for values that <see cref="ImageType"/> recognizes.</summary>
    Image,
}
