using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>Two different values as texts, in a format that shows their difference.</summary>
/// <param name="Old">Null if the key did not exist.</param>
/// <param name="Now">Null if the key was deleted.</param>
/// <param name="Note">Says which difference the texts do not show; null if they show all.</param>
internal sealed record ComparedTexts(string? Old, string? Now, string? Note = null)
{
    /// <summary>Bytes that are shown in hex, from the first difference on.</summary>
    private const int HexBytes = 4096;

    /// <summary>The indentation of larger JSON is limited, because deep nesting would multiply its size.</summary>
    private const int MaxFullyIndentedBytes = 64 * 1024;
    private const int MaxIndentedLevels = 8;

    /// <summary>JSON with more entries is not indented at all, because the spaces could take many times the memory of the entries.</summary>
    private const int MaxIndentedEntries = 100_000;

    /// <summary>Why the values are not laid out; null if they are.</summary>
    public string? PlainNote { get; private init; }

    /// <summary>The values as they are stored. Secrets stay hidden.</summary>
    /// <param name="allowsText">False for a few rows in hex, which fit into every budget.</param>
    public static ComparedTexts Plain(ByteString? before, ByteString? after, PlainReason reason, bool allowsText)
    {
        if (IsSecret(before) || IsSecret(after))
        {
            string? Hidden(ByteString? value) => value is null ? null : HiddenValue.For([], value.Span);
            return new ComparedTexts(Hidden(before), Hidden(after)) { PlainNote = $"{reason.Text}, and hidden because it is a Secret." };
        }

        bool isText = allowsText && (before is null || KeyText.IsText(before.Span)) && (after is null || KeyText.IsText(after.Span));
        ValueBudget.Write(isText ? LongestOf(before, after) : 0);
        ComparedTexts texts = isText ? new ComparedTexts(before?.ToStringUtf8(), after?.ToStringUtf8()) : InHex(before, after);
        return texts with { PlainNote = reason.ShownAs(isText) };
    }

    /// <param name="format">Null for the best format. If it would hide the difference, as JSON does with spaces, text or hex is used.</param>
    public static ComparedTexts Of(ByteString? before, ByteString? after, ValueFormat? format)
    {
        // Text and hex would show the values of a Secret without the question that its own view asks.
        if (IsSecret(before) || IsSecret(after))
        {
            ComparedTexts objects = In(ValueFormat.Kubernetes, before, after);
            return IsDamaged(before, objects.Old) || IsDamaged(after, objects.Now) ? Plain(before, after, PlainReason.Damaged, allowsText: false)
                : objects.Old == objects.Now ? objects with { Note = "Only the encoding or the managed fields differ" }
                : objects;
        }

        ValueFormat best = format ?? ValueText.SuggestForDiff((after ?? before ?? ByteString.Empty).Memory);
        if (best is ValueFormat.Hex or ValueFormat.Image)
        {
            return InHex(before, after);
        }

        // Only valid JSON can be laid out, and every line would differ from a text that is not.
        if (format is null && best == ValueFormat.Json && before is not null && IsBrokenJson(after))
        {
            best = ValueFormat.Text;
        }

        ComparedTexts texts = In(best, before, after);
        if (texts.Old == texts.Now && KeyText.IsText(before!.Span) && KeyText.IsText(after!.Span))
        {
            return new ComparedTexts(Encoding.UTF8.GetString(before.Span), Encoding.UTF8.GetString(after.Span));
        }

        return texts.Old == texts.Now ? InHex(before, after) : texts;
    }

    /// <summary>For a difference in one line: values of one line get signs for the white space at their ends.</summary>
    public static ComparedTexts ForBrief(ByteString? before, ByteString? after)
    {
        ComparedTexts texts = Of(before, after, format: null);
        if (!IsLine(before, texts.Old) || !IsLine(after, texts.Now))
        {
            return texts;
        }

        // Different white space can have the same signs.
        ComparedTexts signed = texts with { Old = WithSigns(texts.Old), Now = WithSigns(texts.Now) };
        return signed.Old == signed.Now ? texts : signed;
    }

    private static bool IsLine(ByteString? value, string? text) =>
        value is null || (!text.AsSpan().Trim().Contains('\n') && KeyText.IsText(value.Span));

    private static string? WithSigns(string? text) => text is null ? null : EdgeSpaces.Show(text);

    private static bool IsSecret(ByteString? value) => value is not null && KubernetesYaml.IsSecret(value.Memory);

    private static bool IsDamaged(ByteString? secret, string? text) => IsSecret(secret) && HiddenValue.WithoutHashes(text!) == HiddenValue.Dots;

    private static bool IsBrokenJson(ByteString? value) =>
        value is { Length: <= MaxFullyIndentedBytes } && DraftCheck.Of(value.ToStringUtf8().TrimStart('\uFEFF'), ValueFormat.Json) is not null;

    private static ComparedTexts In(ValueFormat format, ByteString? before, ByteString? after)
    {
        ValueBudget.Write(LongestOf(before, after));
        bool isLargeJson = format == ValueFormat.Json && LongestOf(before, after) > MaxFullyIndentedBytes;
        int levels = isLargeJson && Math.Max(EntriesOf(before), EntriesOf(after)) > MaxIndentedEntries ? 0 : MaxIndentedLevels;
        return new ComparedTexts(TextOf(before), TextOf(after));

        string? TextOf(ByteString? value) => value is null ? null
            : isLargeJson ? LayOut(TextMarks.Strip(value.Memory), levels)
            : format == ValueFormat.Kubernetes && !KubernetesYaml.IsObject(value.Memory) ? ValueText.Of(value.Memory, ValueFormat.Text, int.MaxValue).Shown
            : ValueText.Of(value.Memory, format, int.MaxValue).Shown;
    }

    private static int LongestOf(ByteString? before, ByteString? after) => Math.Max(before?.Length ?? 0, after?.Length ?? 0);

    /// <summary>Counts too many if strings contain commas or brackets.</summary>
    private static int EntriesOf(ByteString? json) => json is null ? 0 : json.Span.CountAny(",[]{}"u8);

    private static string LayOut(ReadOnlyMemory<byte> value, int levels)
    {
        string text = ValueText.Of(value, ValueFormat.Text, int.MaxValue).Shown;
        try
        {
            Utf8JsonReader reader = new(value.Span, new JsonReaderOptions { MaxDepth = int.MaxValue });
            while (reader.Read())
            {
                reader.Skip();
            }

            // A line break and its indentation follow each entry.
            ValueBudget.Hold(4L * (text.Length + (value.Span.CountAny(",[]{}"u8) * ((2 * levels) + 1))));
            string? expanded = JsonLayout.Expand(text, ValueBudget.MaxCharacters, levels);
            return JsonEscapes.Readable(expanded ?? throw new OverBudgetException(PlainReason.TooLarge));
        }
        catch (JsonException)
        {
            return text;
        }
    }

    private static ComparedTexts InHex(ByteString? before, ByteString? after)
    {
        ReadOnlySpan<byte> old = before is null ? [] : before.Span;
        ReadOnlySpan<byte> now = after is null ? [] : after.Span;
        int firstDifference = Math.Max(old.Length, now.Length) <= HexBytes ? 0 : old.CommonPrefixLength(now);
        int start = firstDifference - (firstDifference % ValueText.BytesPerHexRow);
        int end = start + HexBytes;
        bool isRestEqual = old[Math.Min(end, old.Length)..].SequenceEqual(now[Math.Min(end, now.Length)..]);
        return new ComparedTexts(
            before is null ? null : ValueText.HexRows(old, start, end),
            after is null ? null : ValueText.HexRows(now, start, end),
            isRestEqual ? null : "Later bytes differ too");
    }
}
