using System.Xml;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Recognizes and checks XML. Never loads external entities or DTDs.</summary>
internal static class XmlText
{
    // Longer values are treated as text, because checking them takes too long.
    private const int MaxBytes = 256 * 1024;

    // An element with thousands of attributes takes this much for each character, and this many steps.
    private const int BytesPerCharacter = 40;
    private const int StepsPerCharacter = 8;

    // The reader keeps some hundred bytes for each open element.
    private const int MaxDepth = 10_000;

    public static bool IsXml(ReadOnlyMemory<byte> value)
    {
        ReadOnlySpan<byte> text = value.Span.Trim(" \r\n\t"u8);
        return text is [(byte)'<', _, _, .., (byte)'>'] && value.Length <= MaxBytes && KeyText.IsText(value.Span) && Check(System.Text.Encoding.UTF8.GetString(value.Span)) is null;
    }

    /// <summary>Returns the first syntax error; null for well-formed XML. Call it within <see cref="Interpretation"/>.</summary>
    public static TextProblem? Check(string text)
    {
        if (text.Length > 2 * MaxBytes)
        {
            return TextProblem.TooLong;
        }

        ValueBudget.Hold((long)text.Length * BytesPerCharacter);
        ValueBudget.Work((long)text.Length * StepsPerCharacter);
        try
        {
            using StringReader source = new(text);
            using var reader = XmlReader.Create(source, new XmlReaderSettings { DtdProcessing = DtdProcessing.Ignore, XmlResolver = null });
            while (reader.Read())
            {
                if (reader.Depth > MaxDepth)
                {
                    return new TextProblem(((IXmlLineInfo)reader).LineNumber, $"The text is nested more than {MaxDepth} levels deep.");
                }
            }

            return null;
        }
        catch (XmlException e)
        {
            int positionStart = e.Message.LastIndexOf(" Line ", StringComparison.Ordinal);
            return new TextProblem(Math.Max(1, e.LineNumber), positionStart < 0 ? e.Message : e.Message[..positionStart]);
        }
    }
}
