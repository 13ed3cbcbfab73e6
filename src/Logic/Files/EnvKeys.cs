using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Files;

/// <summary>
/// Keys as a file of environment variables. The common folder is written as a comment, so that programs find their variables by the rest of the name. Subfolders are
/// part of the names; names that are not valid for variables are quoted.
/// </summary>
internal static partial class EnvKeys
{
    /// <summary>Starts the comment that names the folder of the following variables.</summary>
    public const string FolderMark = "# etcd folder: ";

    /// <param name="folder">The folder that all names start with; empty for none.</param>
    public static byte[] Write(IReadOnlyList<NamedValue> values, byte[] folder)
    {
        StringBuilder text = new();
        if (folder.Length > 0)
        {
            text.Append(FolderMark).Append(KeyText.Format(folder)).Append('\n');
        }

        foreach (NamedValue value in values)
        {
            string name = BinaryText.Of(value.Name.AsSpan(folder.Length));
            text.Append(PlainName().IsMatch(name) ? name : Quoted(name)).Append('=').Append(FormatValue(BinaryText.Of(value.Value))).Append('\n');
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>Whether the first line that is not empty or a comment sets a variable.</summary>
    public static bool LooksLike(string text)
    {
        foreach (Range range in text.AsSpan().Split('\n'))
        {
            if (text.AsSpan(range).Trim() is [not '#', ..] line)
            {
                return Assignment().IsMatch(line);
            }
        }

        return false;
    }

    /// <exception cref="InvalidDataException">A line does not set a variable.</exception>
    public static KeyFile Read(string text, int mostBytes) => new EnvReader(text).Read(mostBytes);

    private static string FormatValue(string text) =>
        PlainValue().IsMatch(text) ? text
        : text.AsSpan().IndexOfAny("'\n\r") < 0 ? $"'{text}'"
        : Quoted(text);

    private static string Quoted(string text)
    {
        StringBuilder quoted = new("\"");
        foreach (char character in text)
        {
            quoted.Append(character switch
            {
                '\n' => @"\n",
                '\r' => @"\r",
                '\t' => @"\t",
                '\\' or '"' or '$' or '`' => $"\\{character}",
                _ => character.ToString(),
            });
        }

        return quoted.Append('"').ToString();
    }

    [GeneratedRegex(@"^[A-Za-z0-9_./:@%+,-]+\z", RegexOptions.CultureInvariant, 1000)]
    private static partial Regex PlainName();

    [GeneratedRegex(@"^[A-Za-z0-9_./:@%+,=-]*\z", RegexOptions.CultureInvariant, 1000)]
    private static partial Regex PlainValue();

    [GeneratedRegex(@"^(export\s+)?(""[^""]*""|[^\s=:]+)\s*=", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Assignment();
}

/// <summary>Reads variables like shells and dotenv libraries: with comments, <c>export</c>, three kinds of quotes, and quoted values of several lines.</summary>
internal sealed class EnvReader(string text)
{
    private const string Export = "export";
    private const string Quotes = "\"'`";

    private int _position;
    private byte[] _folder = [];

    private int Line => text.AsSpan(0, Math.Min(_position, text.Length)).Count('\n') + 1;

    /// <exception cref="InvalidDataException">A line does not set a variable.</exception>
    public KeyFile Read(int mostBytes)
    {
        KeyFile file = new(mostBytes);
        while (SkipTo(char.IsWhiteSpace))
        {
            if (text[_position] == '#')
            {
                int start = _position;
                _position = EndOfLine();
                _folder = FolderOf(text[start.._position]) ?? _folder;
                continue;
            }

            string name = ReadName();
            file.Add([.. _folder, .. BinaryText.Parse(name)], BinaryText.Parse(ReadValue()));
        }

        return file;
    }

    /// <summary>Returns the folder that a comment names; null for any other comment.</summary>
    private static byte[]? FolderOf(string comment) =>
        comment.StartsWith(EnvKeys.FolderMark, StringComparison.Ordinal) && KeyText.TryParse(comment[EnvKeys.FolderMark.Length..], out _) is [.., (byte)'/'] folder ? folder : null;

    /// <summary>Skips all matching characters. False at the end of the text.</summary>
    private bool SkipTo(Func<char, bool> isSkipped)
    {
        while (_position < text.Length && isSkipped(text[_position]))
        {
            _position++;
        }

        return _position < text.Length;
    }

    private string ReadName()
    {
        ReadOnlySpan<char> line = text.AsSpan(_position, EndOfLine() - _position);
        if (line.StartsWith(Export) && line.Length > Export.Length && IsBlank(line[Export.Length]) && line[Export.Length..].TrimStart() is not (['=', ..] or []))
        {
            _position += Export.Length;
            SkipTo(IsBlank);
        }

        string? name = text[_position] == '"' ? Quoted('"') : null;
        int equalsSign = text.IndexOf('=', _position, EndOfLine() - _position);
        if (equalsSign < 0 || (name is null ? equalsSign == _position : text[_position..equalsSign].Trim().Length > 0))
        {
            throw new InvalidDataException($"Line {Line} is not in the form NAME=value.");
        }

        name ??= text[_position..equalsSign].TrimEnd();
        _position = equalsSign + 1;
        return name;
    }

    private string ReadValue()
    {
        int start = _position;
        SkipTo(IsBlank);
        if (_position < text.Length && Quotes.Contains(text[_position], StringComparison.Ordinal) && Quoted(text[_position]) is { } quoted)
        {
            int end = EndOfLine();
            string rest = text[_position..end].Trim();
            if (rest.Length > 0 && rest[0] != '#')
            {
                throw new InvalidDataException($"Line {Line} has text after the closing quote.");
            }

            _position = end;
            return quoted;
        }

        string line = text[start..(_position = EndOfLine())];

        // A hash starts a comment only after a space, because values such as colours start with one.
        return line[..Math.Min(IndexOfOrEnd(line, " #"), IndexOfOrEnd(line, "\t#"))].Trim();
    }

    /// <summary>Reads the text up to the closing quote and moves the position behind it. Without a closing quote, returns null and does not move.</summary>
    private string? Quoted(char quote)
    {
        StringBuilder value = new();
        for (int i = _position + 1; i < text.Length; i++)
        {
            if (text[i] == quote)
            {
                _position = i + 1;
                return value.ToString();
            }

            if (quote == '"' && text[i] == '\\' && i + 1 < text.Length)
            {
                char next = text[++i];
                value.Append(next switch
                {
                    'n' => "\n",
                    'r' => "\r",
                    't' => "\t",
                    '\\' or '"' or '$' or '`' => next.ToString(),
                    _ => $"\\{next}",
                });
                continue;
            }

            value.Append(text[i]);
        }

        return null;
    }

    private int EndOfLine() => text.IndexOf('\n', Math.Min(_position, text.Length)) is var end and >= 0 ? end : text.Length;

    private static int IndexOfOrEnd(string line, string text) => line.IndexOf(text, StringComparison.Ordinal) is var at and >= 0 ? at : line.Length;

    private static bool IsBlank(char character) => character is ' ' or '\t';
}
