using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Formatting.Kubernetes;

namespace WebEtcd.Logic.Formatting;

/// <summary>A value in one line of a table, made from its first bytes.</summary>
/// <param name="Text">The value, or a description of it.</param>
internal sealed partial record ValuePreview(string Text, PreviewKind Kind)
{
    /// <summary>Bytes of a value that a preview needs.</summary>
    public const int MaxBytes = 240;

    /// <param name="start">The first bytes of the value; null if the value is masked.</param>
    /// <param name="isWhole">Whether these are all bytes of the value.</param>
    public static ValuePreview Of(byte[]? start, bool isWhole)
    {
        if (start is null)
        {
            return new ValuePreview("masked", PreviewKind.Note);
        }

        if (start.Length == 0)
        {
            return new ValuePreview("empty", PreviewKind.Note);
        }

        if (KubernetesEnvelope.TypeOf(start) is var (version, kind))
        {
            return new ValuePreview($"{kind} ({version})", PreviewKind.Note);
        }

        if (HiddenValue.Is(start))
        {
            return new ValuePreview(HiddenValue.Dots, PreviewKind.Secret);
        }

        if (ImageType.Of(start) is { } picture)
        {
            return new ValuePreview($"image ({picture["image/".Length..].ToUpperInvariant()})", PreviewKind.Note);
        }

        ReadOnlySpan<byte> text = TextMarks.Strip(start).Span;
        text = isWhole ? text : WithoutPartialCharacter(text);
        if (!KeyText.IsText(text))
        {
            return new ValuePreview("binary", PreviewKind.Note);
        }

        string line = ShownText.Of(Spaces().Replace(EdgeSpaces.Show(Encoding.UTF8.GetString(text), hasEnd: isWhole), " "));
        return new ValuePreview(isWhole ? line : line + "…", PreviewKind.Value);
    }

    private static ReadOnlySpan<byte> WithoutPartialCharacter(ReadOnlySpan<byte> text)
    {
        for (int trimmed = 0; trimmed < 3 && Rune.DecodeLastFromUtf8(text, out _, out _) is not OperationStatus.Done; trimmed++)
        {
            text = text.IsEmpty ? text : text[..^1];
        }

        return text;
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}

/// <summary>What a <see cref="ValuePreview"/> shows.</summary>
internal enum PreviewKind
{
    /// <summary>The beginning of the value.</summary>
    Value,

    /// <summary>A description, because the value is no text.</summary>
    Note,

    /// <summary>Dots in place of a value that looks like a secret.</summary>
    Secret,
}
