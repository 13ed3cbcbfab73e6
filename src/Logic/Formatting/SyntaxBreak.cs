using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>A format in which the current value of a key is valid, and its new value is not.</summary>
/// <param name="IsUnchecked">The new value only counts as invalid, because it is too long to check.</param>
public sealed record FormatBreak(ValueFormat Format, bool IsUnchecked);

/// <summary>The rule for a value's format, for all bulk operations and both editors. It finds changes that make a valid value invalid.</summary>
internal static partial class SyntaxBreak
{
    private const int MaxExtensionBytes = 12;
    private const int MaxDeclarationBytes = 256;

    /// <summary>Returns the format in which the first value is valid and the second is not; null if no such format exists.</summary>
    /// <remarks>If the first value passes only a lenient check, its readers are lenient. The second value then gets that check too.</remarks>
    public static FormatBreak? Of(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after)
    {
        ValueFormat format = FormatOf(key, before);
        format = format == ValueFormat.Kubernetes ? ValueFormat.Json : format;

        // Nothing is known after a check that throws, so the change then counts as breaking.
        return format is ValueFormat.Json or ValueFormat.Yaml or ValueFormat.Toml or ValueFormat.Xml or ValueFormat.Pem
            ? Interpretation.Run(() => Find(before.Span, after.Span, format), _ => new FormatBreak(format, IsUnchecked: true))
            : null;
    }

    /// <summary>The format of a value. The name knows more than the content: JSON is YAML too, and one line of YAML looks like any text.</summary>
    public static ValueFormat FormatOf(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        ValueFormat? named = FormatOfName(key);
        if (named is { } byName and not ValueFormat.Text && ProblemOf(value.Span, byName, isLenient: true) is null)
        {
            return byName;
        }

        // Many texts are valid in these formats by chance, such as a list in Markdown, or a script that sets two numbers.
        ValueFormat guess = ValueText.Suggest(value);
        return guess is ValueFormat.Yaml or ValueFormat.Toml or ValueFormat.Xml && named is not null && named != guess ? ValueFormat.Text : guess;
    }

    /// <summary>For a new key, returns the format that its extension names, if the value is not valid in it; otherwise null.</summary>
    public static ValueFormat? OfNewKey(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        FormatOfName(key) is { } named and not ValueFormat.Text
        && (HasOtherEncoding(value, named) || ProblemOf(value, named, isLenient: true) is { IsUnchecked: false })
            ? named
            : null;

    /// <summary>Returns <see cref="ValueFormat.Text"/> for a well-known format that has no check, and null for an unknown extension.</summary>
    public static ValueFormat? FormatOfName(ReadOnlySpan<byte> key)
    {
        int dot = key.LastIndexOf((byte)'.');
        return dot < 0 || key.Length - dot > MaxExtensionBytes ? null : Encoding.Latin1.GetString(key[(dot + 1)..]).ToLowerInvariant() switch
        {
            "json" => ValueFormat.Json,
            "yaml" or "yml" => ValueFormat.Yaml,
            "toml" => ValueFormat.Toml,
            "xml" => ValueFormat.Xml,
            "md" or "markdown" or "rst" or "adoc" or "txt" or "csv" or "tsv" or "html" or "htm" or "css" or "js" or "ts" or "sql"
                or "sh" or "bash" or "zsh" or "ps1" or "bat" or "py" or "rb" or "lua" or "php" or "hcl" or "tf" or "tfvars"
                or "cnf" or "conf" or "cfg" or "ini" or "env" or "properties" => ValueFormat.Text,
            _ => null,
        };
    }

    private static FormatBreak? Find(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, ValueFormat format)
    {
        if (HasOtherEncoding(after, format) && Utf8.IsValid(before))
        {
            return ProblemOf(before, format, isLenient: true) is null ? new FormatBreak(format, IsUnchecked: false) : null;
        }

        if (ProblemOf(after, format, isLenient: false) is not { } problem)
        {
            return null;
        }

        bool breaks = ProblemOf(before, format, isLenient: false) is null
            || (ProblemOf(after, format, isLenient: true) is not null && ProblemOf(before, format, isLenient: true) is null);
        return breaks ? new FormatBreak(format, problem.IsUnchecked) : null;
    }

    private static TextProblem? ProblemOf(ReadOnlySpan<byte> value, ValueFormat format, bool isLenient) =>
        DraftCheck.Of((DeclaredEncodingOf(value, format) ?? Encoding.UTF8).GetString(value).TrimStart('\uFEFF'), format, isLenient);

    /// <summary>Whether a reader of this format cannot decode the value.</summary>
    private static bool HasOtherEncoding(ReadOnlySpan<byte> value, ValueFormat format) =>
        !Utf8.IsValid(value) && DeclaredEncodingOf(value, format) is null;

    /// <summary>For XML that is not UTF-8 and says so, returns an encoding in which its markup can be checked; otherwise null.</summary>
    private static Encoding? DeclaredEncodingOf(ReadOnlySpan<byte> value, ValueFormat format)
    {
        if (format != ValueFormat.Xml || Utf8.IsValid(value))
        {
            return null;
        }

        Encoding encoding = value switch
        {
            [0xff, 0xfe, ..] => Encoding.Unicode,
            [0xfe, 0xff, ..] => Encoding.BigEndianUnicode,
            _ => Encoding.Latin1,
        };
        string start = encoding.GetString(value[..Math.Min(value.Length, MaxDeclarationBytes)]).TrimStart('\uFEFF');
        string declared = EncodingDeclaration().Match(start).Groups[1].Value.ToUpperInvariant();

        // A declaration that contradicts the bytes is a fatal error, and UTF-16 needs its byte order mark.
        bool isUtf16 = declared.StartsWith("UTF-16", StringComparison.Ordinal) || declared == "ISO-10646-UCS-2";
        return declared is not ("" or "UTF-8" or "UTF8" or "US-ASCII" or "ASCII") && isUtf16 == (encoding is UnicodeEncoding) ? encoding : null;
    }

    [GeneratedRegex("""^<\?xml\s[^>]*?encoding\s*=\s*["']([^"'>]+)["']""")]
    private static partial Regex EncodingDeclaration();
}
