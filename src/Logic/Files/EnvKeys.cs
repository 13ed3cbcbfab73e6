using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Files;

/// <summary>
/// Keys as a file of environment variables. The common folder is written as a comment, so that programs find their variables by the rest of the name. Subfolders are
/// part of the names; names that are not valid for variables are quoted. Values are quoted for a POSIX shell.
/// </summary>
internal static partial class EnvKeys
{
    /// <summary>Starts the comment that names the folder of the following variables.</summary>
    public const string FolderMark = "# etcd folder: ";

    private const string PlainCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:@%+,-";

    private static readonly SearchValues<char> PlainName = SearchValues.Create(PlainCharacters);
    private static readonly SearchValues<char> PlainValue = SearchValues.Create(PlainCharacters + "=");

    /// <param name="folder">The folder that all names start with; empty for none.</param>
    public static void Write(ExportText text, IReadOnlyList<NamedValue> values, byte[] folder)
    {
        if (folder.Length > 0)
        {
            text.Append($"{FolderMark}{KeyText.Whole(folder)}\n");
        }

        foreach (NamedValue value in values)
        {
            text.Append(FormatName(BinaryText.Of(value.Name.AsSpan(folder.Length))));
            text.Append("=");
            text.Append(FormatValue(BinaryText.Of(value.Value)));
            text.Append("\n");
        }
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

    private static string FormatName(string name) =>
        name.Length > 0 && !name.AsSpan().ContainsAnyExcept(PlainName)
            ? name
            : Quoted(name).Replace("\n", @"\n", StringComparison.Ordinal).Replace("\r", @"\r", StringComparison.Ordinal);

    // A shell has no escape for line ends, so they stay as they are. A colon at the end would make the line valid YAML.
    private static string FormatValue(string text) =>
        !text.AsSpan().ContainsAnyExcept(PlainValue) && !text.EndsWith(':') ? text
        : !text.Contains('\'', StringComparison.Ordinal) ? $"'{text}'"
        : Quoted(text);

    private static string Quoted(string text)
    {
        StringBuilder quoted = new("\"");
        foreach (char character in text)
        {
            quoted.Append(character is '\\' or '"' or '$' or '`' ? "\\" : "").Append(character);
        }

        return quoted.Append('"').ToString();
    }

    // The groups are atomic, so the time is linear.
    [GeneratedRegex(
        """^((export|declare(?>\s+)-x)(?>\s+))?(("(?>(\\.|[^"\\]+)*)"|(?>[^\s=:]+))(?>\s*)|(?>[A-Za-z0-9_./:@%+,-]+))=""",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();
}

/// <summary>Reads variables like shells and dotenv libraries: with comments, <c>export</c>, three kinds of quotes, and quoted values of several lines.</summary>
/// <param name="text">The text with its own line ends.</param>
internal sealed partial class EnvReader(string text)
{
    private const string Quotes = "\"'`";

    private int _position;
    private byte[] _folder = [];

    /// <summary>The first line that could be an entry of YAML; 0 for none.</summary>
    public int LineLikeYaml { get; private set; }

    /// <summary>The first line that would be usual in a .properties file, and would mean something else there; 0 for none.</summary>
    public int LineLikeProperties { get; private set; }

    private int Line
    {
        get
        {
            ReadOnlySpan<char> before = text.AsSpan(0, _position);
            return before.Count('\n') + before.Count('\r') - before.Count("\r\n") + 1;
        }
    }

    /// <exception cref="InvalidDataException">A line does not set a variable, or refers to one of the file.</exception>
    public KeyFile Read(int mostBytes)
    {
        KeyFile file = new(mostBytes);
        HashSet<string> names = new(StringComparer.Ordinal);
        while (SkipComments())
        {
            string name = ReadName();
            file.Add([.. _folder, .. BinaryText.Parse(name)], BinaryText.Parse(ReadValue(name, out _)));
            names.Add(name);
        }

        // A reference can stand before its variable, so this takes a second pass.
        _position = text.Contains('$', StringComparison.Ordinal) ? 0 : text.Length;
        while (SkipComments())
        {
            ReadValue(ReadName(), out string expandable);
            RefuseReferences(expandable, names);
        }

        return file;
    }

    /// <summary>Moves to the next variable. False at the end of the text.</summary>
    private bool SkipComments()
    {
        while (SkipTo(char.IsWhiteSpace) && text[_position] == '#')
        {
            int start = _position;
            _position = EndOfLine();
            _folder = FolderOf(text[start.._position]) ?? _folder;
        }

        return _position < text.Length;
    }

    /// <summary>A shell would expand such a reference, so its text is not the value that was meant.</summary>
    private void RefuseReferences(string value, HashSet<string> names)
    {
        foreach (ValueMatch match in ReferenceOrEscape().EnumerateMatches(value))
        {
            if (value.AsSpan(match.Index, match.Length) is ['$', not '$', ..] reference
                && reference.TrimStart("${").ToString() is var name && names.Contains(name))
            {
                throw new InvalidDataException(
                    $"Line {Line} refers to {name}, which this file sets, but an import expands no variables. "
                    + "Write the value in full, or put it in single quotes to store it as text.");
            }
        }
    }

    /// <summary>Returns the folder that a comment names; null for any other comment.</summary>
    private static byte[]? FolderOf(string comment) =>
        comment.StartsWith(EnvKeys.FolderMark, StringComparison.Ordinal)
        && KeyText.TryParse(comment[EnvKeys.FolderMark.Length..].TrimEnd(' ', '\t'), out _) is [.., (byte)'/'] folder
            ? folder
            : null;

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
        bool isOfShell = false;
        foreach (ValueMatch command in ExportCommand().EnumerateMatches(line))
        {
            isOfShell = true;
            _position += command.Length;
        }

        string? name = text[_position] == '"' ? Unescape(ReadQuoted()) : null;
        int equalsSign = text.IndexOf('=', _position, EndOfLine() - _position);
        if (name is null)
        {
            NoteOtherFormats(text.AsSpan(_position, (equalsSign < 0 ? EndOfLine() : equalsSign) - _position), isValue: equalsSign < 0);
        }

        if (equalsSign < 0 || (name is null ? equalsSign == _position : text[_position..equalsSign].Trim().Length > 0))
        {
            throw new InvalidDataException($"Line {Line} is not in the form NAME=value. Remove it, or begin it with # to make it a comment.");
        }

        if (isOfShell && text.AsSpan(equalsSign) is ['=', '$', '\'', ..])
        {
            throw new InvalidDataException($"Line {Line} has a value in the $'…' quotes of bash. Write it in double quotes instead.");
        }

        name ??= RequirePlain(text[_position..equalsSign].TrimEnd());
        _position = equalsSign + 1;
        return name;
    }

    private string RequirePlain(string name)
    {
        string? problem = name[0] == ';' ? "begins with a semicolon. Begin a comment with #"
            : name.Any(char.IsWhiteSpace) ? "has white space in its name. Remove any word before the name, such as set"
            : name.EnumerateRunes().Any(static rune => Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format)
            ? "has an invisible character in its name, such as the byte order mark of a second file. Remove it"
            : null;
        return problem is null ? name : throw new InvalidDataException($"Line {Line} {problem}, or put the name in double quotes if it is meant.");
    }

    /// <param name="expandable">The text in which a shell would expand references, with its escapes.</param>
    private string ReadValue(string name, out string expandable)
    {
        int start = _position;
        SkipTo(IsBlank);
        if (_position < text.Length && Quotes.Contains(text[_position], StringComparison.Ordinal))
        {
            string quoted = ReadQuoted();
            int end = EndOfLine();
            string rest = text[_position..end].Trim();
            if (rest.Length > 0 && rest[0] != '#')
            {
                NoteOtherFormats(rest, isValue: true);
                throw new InvalidDataException($"Line {Line} has text after the closing quote.");
            }

            _position = end;
            expandable = quoted[0] == '\'' ? "" : quoted;

            // Where lines end with a line feed, a carriage return belongs to the value. Elsewhere it is the editor's line end.
            return Unescape(text.AsSpan(end) is ['\n', ..] ? quoted : LineEnds.ToLineFeeds(quoted));
        }

        string line = text[start..(_position = EndOfLine())];
        NoteOtherFormats(line, isValue: true);

        // A hash starts a comment only after a space, because values such as colours start with one.
        int comment = Math.Min(IndexOfOrEnd(line, " #"), IndexOfOrEnd(line, "\t#"));
        if (comment < line.Length && LineLikeProperties == 0 && name.Contains('.', StringComparison.Ordinal))
        {
            LineLikeProperties = Line;
        }

        return expandable = line[..comment].Trim();
    }

    /// <param name="isValue">The text reaches to the end of its line.</param>
    private void NoteOtherFormats(ReadOnlySpan<char> unquoted, bool isValue)
    {
        if (LineLikeProperties == 0 && unquoted.Contains('\\'))
        {
            LineLikeProperties = Line;
        }

        if (LineLikeYaml == 0 && (unquoted.Contains(": ", StringComparison.Ordinal) || (isValue && unquoted.EndsWith(':'))))
        {
            LineLikeYaml = Line;
        }
    }

    /// <summary>Returns the text from the quote at the position to its partner, both included, and moves the position behind it.</summary>
    private string ReadQuoted()
    {
        char quote = text[_position];
        for (int i = _position + 1; i < text.Length; i += quote == '"' && text[i] == '\\' ? 2 : 1)
        {
            if (text[i] == quote)
            {
                string quoted = text[_position..(i + 1)];
                _position = i + 1;
                return quoted;
            }
        }

        throw new InvalidDataException($"Line {Line} has a quote that is not closed.");
    }

    private static string Unescape(string quoted)
    {
        StringBuilder value = new();
        for (int i = 1; i < quoted.Length - 1; i++)
        {
            if (quoted[0] != '"' || quoted[i] != '\\')
            {
                value.Append(quoted[i]);
                continue;
            }

            char next = quoted[++i];
            value.Append(next switch
            {
                'n' => "\n",
                'r' => "\r",
                't' => "\t",
                '\\' or '"' or '$' or '`' => next.ToString(),
                _ => $"\\{next}",
            });
        }

        return value.ToString();
    }

    private int EndOfLine() => text.AsSpan(_position).IndexOfAny('\n', '\r') is var length and >= 0 ? _position + length : text.Length;

    private static int IndexOfOrEnd(string line, string text) => line.IndexOf(text, StringComparison.Ordinal) is var at and >= 0 ? at : line.Length;

    private static bool IsBlank(char character) => character is ' ' or '\t';

    /// <summary>Before an equals sign, "export" is the name itself.</summary>
    [GeneratedRegex(@"^(export|declare(?>[ \t]+)-x)(?>[ \t]+)(?=[^=])", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex ExportCommand();

    /// <summary>Compose escapes a dollar sign with another one.</summary>
    [GeneratedRegex(@"\\.|\$\$|\$\{[\w.]+|\$[A-Za-z0-9_]+", RegexOptions.CultureInvariant)]
    private static partial Regex ReferenceOrEscape();
}
