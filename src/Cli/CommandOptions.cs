namespace WebEtcd.Cli;

/// <summary>A flag of the server or of one of its commands.</summary>
/// <param name="Name">The name, without dashes.</param>
/// <param name="Default">The default value; null if it depends on other flags.</param>
/// <param name="Set">Sets the value; throws <see cref="FlagFormatException"/>.</param>
internal record Flag<T>(string Name, string? Default, string Help, Action<T, string> Set)
{
    /// <summary>Replaces secret values in messages, logs and pages.</summary>
    public const string Mask = "********";

    /// <summary>Whether the flag may be given without a value, which means <c>true</c>.</summary>
    public bool IsSwitch { get; init; }

    /// <summary>Whether messages, logs and pages hide the value.</summary>
    public bool IsSecret { get; init; }

    public IReadOnlyList<string> Aliases { get; init; } = [];

    public IEnumerable<string> Names => Aliases.Prepend(Name);

    /// <summary>The lines of this flag in a help text.</summary>
    public string Usage
    {
        get
        {
            string shortAliases = string.Concat(Aliases.Where(alias => alias.Length == 1).Select(alias => $"-{alias}, "));
            string[] longAliases = [.. Aliases.Where(alias => alias.Length > 1)];
            string aliasText = longAliases.Length == 0 ? "" : $" Also --{string.Join(", --", longAliases)}.";
            return $"  {shortAliases}--{Name}{(Default is null ? "" : $" '{Default}'")}\n    {Help}{aliasText}\n";
        }
    }
}

/// <summary>The options of a command: a table of flags gives the parser, the help text and the error messages.</summary>
internal abstract class CommandOptions<T>(string command, string usage, IReadOnlyList<Flag<T>> flags)
    where T : CommandOptions<T>
{
    private const int BadArguments = 2;

    public bool ShowHelp { get; private set; }

    public List<string> Errors { get; } = [];

    public string HelpText => $"{usage}\n\n{string.Concat(flags.Select(flag => flag.Usage))}  --help\n    Show this text.";

    /// <param name="operands">Receives the arguments that are not flags; null if such arguments are errors.</param>
    protected void ReadArguments(IReadOnlyList<string> args, ICollection<string>? operands = null)
    {
        var line = CommandLine.Read(args, flags.SelectMany(flag => flag.Names, (flag, name) => (name, flag.IsSwitch)).ToDictionary(), operands);
        ShowHelp = line.ShowHelp;
        Errors.AddRange(line.Errors);
        foreach ((string name, string value) in line.Values)
        {
            Flag<T> flag = flags.First(flag => flag.Names.Contains(name));
            try
            {
                flag.Set((T)this, value);
            }
            catch (FlagFormatException error)
            {
                Errors.Add($"{(name.Length == 1 ? "-" : "--")}{name} '{(flag.IsSecret ? Flag<T>.Mask : value)}': {error.Message}.");
            }
        }
    }

    /// <summary>Prints the help text or the errors. Returns the exit code, or null if the command can run.</summary>
    public async Task<int?> PrintHelpOrErrorsAsync(TextWriter output, TextWriter errors)
    {
        if (ShowHelp)
        {
            await output.WriteLineAsync(HelpText);
            return 0;
        }

        foreach (string error in Errors)
        {
            await errors.WriteLineAsync($"webetcd {command}: {error}");
        }

        return Errors.Count > 0 ? BadArguments : null;
    }
}
