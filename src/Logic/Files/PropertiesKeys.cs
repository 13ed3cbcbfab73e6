using System.Globalization;
using System.Text;

namespace WebEtcd.Logic.Files;

/// <summary>Reads a .properties file by the rules of Java's <c>Properties.load</c>. Quotes and a hash in a value are ordinary characters.</summary>
internal static class PropertiesKeys
{
    private const string Blanks = " \t\f";

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <param name="text">The text with LF line ends.</param>
    /// <exception cref="InvalidDataException">A line has no name, or a malformed escape.</exception>
    public static KeyFile Read(string text, int mostBytes)
    {
        KeyFile file = new(mostBytes);
        StringBuilder entry = new();
        int lineNumber = 0;
        int entryLine = 0;
        bool hasDocuments = false;
        foreach (Range range in text.AsSpan().Split('\n'))
        {
            lineNumber++;
            ReadOnlySpan<char> line = text.AsSpan(range).TrimStart(Blanks);
            if (entry.Length == 0)
            {
                if (line is [] or ['#' or '!', ..])
                {
                    // Spring begins another document at such a comment.
                    hasDocuments |= file.Count > 0 && text.AsSpan(range).TrimEnd() is "#---" or "!---";
                    continue;
                }

                entryLine = line[0] == '\uFEFF' ? throw KeyFile.JoinedFiles(lineNumber) : lineNumber;
            }

            // An odd number of backslashes at the end continues the entry in the next line.
            bool isContinued = (line.Length - line.TrimEnd('\\').Length) % 2 == 1;
            entry.Append(isContinued ? line[..^1] : line);
            if (!isContinued)
            {
                Add(file, entry.ToString(), entryLine);
                entry.Clear();
            }
        }

        if (entry.Length > 0)
        {
            Add(file, entry.ToString(), entryLine);
        }

        if (hasDocuments)
        {
            SpringProfiles.Refuse(file, "#---");
        }

        return file;
    }

    private static void Add(KeyFile file, ReadOnlySpan<char> entry, int line)
    {
        int nameLength = 0;
        while (nameLength < entry.Length && entry[nameLength] is not ('=' or ':' or ' ' or '\t' or '\f'))
        {
            nameLength += entry[nameLength] == '\\' ? 2 : 1;
        }

        if (nameLength == 0)
        {
            throw new InvalidDataException($"Line {line} has a value, but no name.");
        }

        ReadOnlySpan<char> value = entry[nameLength..].TrimStart(Blanks);
        bool hasValue = !value.IsEmpty;
        if (value is ['=' or ':', ..])
        {
            value = value[1..].TrimStart(Blanks);
        }

        file.Add(Unescape(entry[..nameLength], line), hasValue ? Unescape(value, line) : null);
    }

    /// <param name="text">Each backslash has a character after it, because one at the end of a line was removed.</param>
    private static byte[] Unescape(ReadOnlySpan<char> text, int line)
    {
        StringBuilder plain = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\')
            {
                plain.Append(text[i]);
            }
            else if (text[++i] == 'u')
            {
                plain.Append(ReadCodeUnit(text[(i + 1)..], line));
                i += 4;
            }
            else
            {
                plain.Append(text[i] switch { 't' => '\t', 'n' => '\n', 'r' => '\r', 'f' => '\f', var other => other });
            }
        }

        try
        {
            return StrictUtf8.GetBytes(plain.ToString());
        }
        catch (EncoderFallbackException)
        {
            throw new InvalidDataException($@"Line {line} has a \u escape that is only half of a character.");
        }
    }

    private static char ReadCodeUnit(ReadOnlySpan<char> digits, int line) =>
        digits.Length >= 4 && ushort.TryParse(digits[..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort unit)
            ? (char)unit
            : throw new InvalidDataException($@"Line {line} has \u without four hexadecimal digits. Write a backslash as \\.");
}
