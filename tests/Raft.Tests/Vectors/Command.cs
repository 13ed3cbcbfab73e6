using System.Text.RegularExpressions;

namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>One paragraph of a vector: a command line, its input, "----", and the expected output.</summary>
internal sealed record Command(int Line, string Text, string Input, string[] Output)
{
    public const string Separator = "----";

    private readonly string[] _words = [.. Regex.Matches(Text, @"[^ (]+(\(.*?\))?").Select(word => word.Value)];

    public string Name => _words[0];

    /// <summary>The words after the name that are not options.</summary>
    public string[] Arguments => [.. _words.Skip(1).Where(word => !word.Contains('='))];

    public static IEnumerable<Command> ReadAll(string script)
    {
        string[] lines = script.Split('\n', StringSplitOptions.TrimEntries);
        for (int i = 0; i < lines.Length; i++)
        {
            if (lines[i] is "" or ['#', ..])
            {
                continue;
            }

            string[] paragraph = [.. lines.Skip(i).TakeWhile(line => line != "")];
            int separator = Array.IndexOf(paragraph, Separator);
            if (separator < 1 || separator == paragraph.Length - 1)
            {
                throw new FormatException($"line {i + 1}: expected a command, {Separator} and its output");
            }

            string input = string.Join(' ', paragraph[1..separator]);
            yield return new Command(i + 1, paragraph[0], input, paragraph[(separator + 1)..]);
            i += paragraph.Length;
        }
    }

    public ulong Number(int position) => ulong.Parse(Arguments[position]);

    /// <summary>The values of <c>name=a</c> or <c>name=(a, b)</c>; empty without that option.</summary>
    public string[] Values(string name) =>
    [
        .. _words
            .Select(word => word.Split(['=', '(', ',', ' ', ')'], StringSplitOptions.RemoveEmptyEntries))
            .Where(parts => parts[0] == name)
            .SelectMany(parts => parts.Skip(1)),
    ];

    public ulong[] Numbers(string name) => [.. Values(name).Select(ulong.Parse)];

    public bool IsOn(string name) => Values(name) is ["true"];

    /// <summary>Refuses other options, because the script would test something else without them.</summary>
    public void AllowOnly(params string[] options)
    {
        if (_words.FirstOrDefault(word => word.Contains('=') && !options.Contains(word.Split('=')[0])) is { } other)
        {
            throw new FormatException($"unsupported option {other}");
        }
    }
}
