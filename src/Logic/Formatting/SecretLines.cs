using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Hides the lines of a text that may be part of a secret, so that its other lines can be shown.</summary>
internal static partial class SecretLines
{
    /// <summary>Longer texts are hidden as a whole, because every line is tested with several patterns.</summary>
    public const int MaxBytes = 128 * 1024;

    /// <summary>The longest chain of references that is followed.</summary>
    private const int MaxRounds = 4;

    /// <summary>A match with its groups.</summary>
    private const int StepsPerReference = 32;

    /// <summary>Returns the text with a placeholder for each run of such lines; null if no line is certainly harmless.</summary>
    public static string? Hide(ReadOnlySpan<byte> key, string text)
    {
        if (UnusualLineBreak().IsMatch(text))
        {
            return null;
        }

        string[] lines = text.Split('\n');
        bool isXml = text.AsSpan().TrimStart("\uFEFF \t\r\n") is ['<', not '<', ..];
        HashSet<string> referenced = new(StringComparer.OrdinalIgnoreCase);
        bool IsMarked(string part) => Secrets.IsMentionedIn(part) || (referenced.Count > 0 && HasName(part, referenced));
        for (int round = 0; round < MaxRounds; round++)
        {
            bool[]? hidden = isXml ? SecretElements.Find(text, lines.Length, IsMarked) : SecretEntries.Find(lines, IsMarked);
            if (hidden is null || !hidden.Contains(true) || lines.Where((_, i) => !hidden[i]).All(string.IsNullOrWhiteSpace))
            {
                return null;
            }

            // After "password: *shared" or "PASSWORD=${X}", the secret stands under a harmless name.
            int count = referenced.Count;
            referenced.UnionWith(lines.Where((_, i) => hidden[i]).SelectMany(ReferencesIn));
            if (referenced.Count == count)
            {
                return Join(key, lines, hidden, keepsNames: !isXml);
            }
        }

        return null;
    }

    private static IEnumerable<string> ReferencesIn(string line)
    {
        for (Match reference = Reference().Match(line); reference.Success; reference = reference.NextMatch())
        {
            ValueBudget.Step(StepsPerReference);
            string name = reference.Groups["name"].Value;
            if (!Secrets.IsMentionedIn(name))
            {
                yield return name[(name.LastIndexOf('.') + 1)..];
            }
        }
    }

    private static bool HasName(string text, HashSet<string> names)
    {
        HashSet<string>.AlternateLookup<ReadOnlySpan<char>> lookup = names.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (ValueMatch name in Name().EnumerateMatches(text))
        {
            if (lookup.Contains(text.AsSpan(name.Index, name.Length)))
            {
                return true;
            }
        }

        return false;
    }

    private static string Join(ReadOnlySpan<byte> key, string[] lines, bool[] hidden, bool keepsNames)
    {
        List<string> shown = [];
        for (int i = 0; i < lines.Length; i++)
        {
            int first = i;
            while (hidden[first] && i + 1 < lines.Length && hidden[i + 1])
            {
                i++;
            }

            if (!hidden[first])
            {
                shown.Add(lines[i]);
                continue;
            }

            string start = keepsNames ? SecretEntries.StartOf(lines[first]) : lines[first][..^lines[first].TrimStart().Length];
            string placeholder = HiddenValue.For(key, Encoding.UTF8.GetBytes(string.Join('\n', lines[first..(i + 1)])));
            shown.Add(start + placeholder + (lines[i].EndsWith('\r') ? "\r" : ""));
        }

        return string.Join('\n', shown);
    }

    // Formats disagree on whether these end a line.
    [GeneratedRegex(@"\r(?!\n)|[\u0085\u2028\u2029]")]
    private static partial Regex UnusualLineBreak();

    // A variable of a shell, Spring, Kubernetes, Python or a template, or an alias of YAML.
    [GeneratedRegex(@"((\$[{(]?|%\(|\{\{ ?\.?)(?=[^\W\d])|(?<![\w*])\*)(?<name>[\w-]+(\.[\w-]+)*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Reference();

    [GeneratedRegex(@"[\w-]+")]
    private static partial Regex Name();
}
