namespace WebEtcd.Cli;

/// <summary>Splits the arguments into flags and values, by the rules of Go's flag package.</summary>
internal sealed class CommandLine
{
    private CommandLine()
    {
    }

    /// <summary>The value of each flag, by the name or alias that was used. If a flag is given twice, the last value counts.</summary>
    public Dictionary<string, string> Values { get; } = new(StringComparer.Ordinal);

    /// <summary>Every flag in the order of the arguments, also those that are repeated.</summary>
    public List<(string Name, string Value)> Given { get; } = [];

    public List<string> Errors { get; } = [];

    public bool ShowHelp { get; private set; }

    public bool ShowVersion { get; private set; }

    /// <param name="allowsNoValue">The known flags, and for each whether it may be given without a value.</param>
    /// <param name="operands">Receives the arguments that are not flags; null if such arguments are errors.</param>
    public static CommandLine Read(IReadOnlyList<string> args, IReadOnlyDictionary<string, bool> allowsNoValue, ICollection<string>? operands = null)
    {
        CommandLine line = new();
        for (int i = 0; i < args.Count; i++)
        {
            if (operands is null || args[i].StartsWith('-'))
            {
                line.ReadFlag(args, ref i, allowsNoValue);
            }
            else
            {
                operands.Add(args[i]);
            }
        }

        return line;
    }

    private void ReadFlag(IReadOnlyList<string> args, ref int index, IReadOnlyDictionary<string, bool> allowsNoValue)
    {
        string arg = args[index];
        string name = arg.StartsWith("--", StringComparison.Ordinal) ? arg[2..] : arg.StartsWith('-') ? arg[1..] : "";
        if (name.Length == 0 || name[0] is '-' or '=')
        {
            Errors.Add($"'{arg}' is not a flag.");
            return;
        }

        int equals = name.IndexOf('=', StringComparison.Ordinal);
        string? value = equals < 0 ? null : name[(equals + 1)..];
        name = equals < 0 ? name : name[..equals];
        if (name is "help" or "h")
        {
            ShowHelp = true;
        }
        else if (name == "version")
        {
            ShowVersion = true;
        }
        else if (!allowsNoValue.TryGetValue(name, out bool canOmitValue))
        {
            string? nearest = FlagSpelling.ChooseHint(name, FlagSpelling.FindNearest(name, allowsNoValue.Keys), allowsNoValue.Keys);
            Errors.Add(nearest is null ? $"--{name} is not a known flag; --help lists them." : $"--{name} is not a known flag; did you mean --{nearest}?");
            SkipValue(args, ref index, value);
        }
        else if (value is null && !canOmitValue)
        {
            if (index + 1 == args.Count)
            {
                Errors.Add($"--{name} needs a value.");
                return;
            }

            Add(name, args[++index]);
        }
        else
        {
            Add(name, value ?? "true");
        }
    }

    private void Add(string name, string value)
    {
        Values[name] = value;
        Given.Add((name, value));
    }

    // The argument after an unknown flag is most likely its value. Without this, it would be reported as a second error.
    private static void SkipValue(IReadOnlyList<string> args, ref int index, string? value)
    {
        if (value is null && index + 1 < args.Count && !args[index + 1].StartsWith('-'))
        {
            index++;
        }
    }
}

internal static class FlagSpelling
{
    /// <summary>Finds the known name that is most similar to a misspelled name; null if no name is similar.</summary>
    public static string? FindNearest(string name, IEnumerable<string> knownNames)
    {
        (string Name, int Distance) best = knownNames.Select(candidate => (candidate, LevenshteinDistance(name, candidate))).MinBy(pair => pair.Item2);

        // Two edits turn any short name into any other.
        bool sharesLetters = best.Distance < Math.Min(name.Length, best.Name.Length);

        // Old releases of etcd have peer-ca-file, which differs from the flag of a revocation list in two letters.
        bool isListForCa = name.Contains("ca", StringComparison.OrdinalIgnoreCase) && best.Name.EndsWith("crl-file", StringComparison.Ordinal);
        return sharesLetters && !isListForCa && best.Distance <= Math.Max(2, name.Length / 3) ? best.Name : null;
    }

    /// <summary>
    /// Returns the name to suggest. One that begins with the unknown name is likelier than the nearest one: backup-key is short for
    /// backup-key-file, not a typo of backup-keep. Null if no name is near, since many names begin with a short word.
    /// </summary>
    public static string? ChooseHint(string name, string? nearest, IEnumerable<string> knownNames) => nearest is null
        ? null
        : knownNames.Where(known => known.StartsWith(name, StringComparison.Ordinal)).MinBy(known => known.Length) ?? nearest;

    /// <summary>Like <see cref="FindNearest"/>, but allows at most two edits, and fewer for a short name.</summary>
    public static string? FindMistyped(string name, IEnumerable<string> knownNames) =>
        FindNearest(name, knownNames) is { } nearest && LevenshteinDistance(name, nearest) <= Math.Min(2, nearest.Length / 4) ? nearest : null;

    private static int LevenshteinDistance(string from, string to)
    {
        int[] row = Enumerable.Range(0, to.Length + 1).ToArray();
        for (int i = 1; i <= from.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.Length; j++)
            {
                int replace = diagonal + (from[i - 1] == to[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replace, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[to.Length];
    }
}
