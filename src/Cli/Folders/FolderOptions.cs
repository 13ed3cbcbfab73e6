using System.Globalization;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

internal enum FolderAction
{
    Diff,
    Apply,
    Rollback,
}

/// <summary>The arguments of <c>webetcd diff</c>, <c>apply</c> and <c>rollback</c>.</summary>
internal sealed class FolderOptions(FolderAction action) : ClientOptions<FolderOptions>(NameOf(action), UsageOf(action), FlagsOf(action))
{
    private const string DiffUsage = """
        Usage: webetcd diff DIRECTORY FOLDER [flags]
        Shows what 'webetcd apply' would do, with secrets hidden. It writes nothing, and needs only read permission.
        Exit codes: 0 equal, 1 different, 2 bad arguments, 3 could not check, or apply with these flags would be refused.
        """;

    private const string ApplyUsage = """
        Usage: webetcd apply DIRECTORY FOLDER [flags]
        Makes a folder of keys equal to a directory: each file is one key, and other keys are deleted unless they have a lease.
        It shows the differences, asks, and ends with the command that takes the change back.
        Exit codes: 0 done, 1 refused or failed, 2 bad arguments.
        """;

    private const string RollbackUsage = """
        Usage: webetcd rollback FOLDER --to REVISION_OR_TIME [flags]
        Makes a folder of keys what it was earlier. Keys that have a lease now stay as they are.
        It shows the differences, asks, and ends with the command that takes the change back.
        Exit codes: 0 done, 1 refused or failed, 2 bad arguments.
        """;

    private Func<string, string?>? _variables;

    public FolderAction Action => action;

    public string Command => NameOf(action);

    /// <summary>Empty for a rollback.</summary>
    public string Directory { get; private set; } = "";

    /// <summary>Ends with a slash.</summary>
    public string Folder { get; private set; } = "";

    /// <summary>The value of --to, for the REST API.</summary>
    public string? Target { get; private set; }

    public bool SkipsQuestion { get; private set; }

    public string? Note { get; private set; }

    public long? UnchangedSince { get; private set; }

    /// <summary>keep or write; null to refuse invalid values.</summary>
    public string? Invalid { get; private set; }

    public bool RemovesLeases { get; private set; }

    public bool ReplacesAll { get; private set; }

    public bool WritesJson { get; private set; }

    protected override Func<string, string?>? Variables => _variables;

    public static FolderOptions Parse(FolderAction action, string[] args, Terminal terminal)
    {
        FolderOptions options = new(action) { _variables = terminal.Variables };
        List<string> operands = [];
        options.ReadClientArguments(args, operands);
        options.ReadOperands(operands);
        if (options is { Action: FolderAction.Rollback, Target: null, Errors.Count: 0 })
        {
            options.Errors.Add("--to is missing. Give a revision, or a time such as '2h ago'.");
        }

        if (action != FolderAction.Diff && !options.SkipsQuestion && terminal.ReadLine is null)
        {
            options.Errors.Add("There is no terminal to ask. Add --yes to write without a question.");
        }

        return options;
    }

    private static string NameOf(FolderAction action) => action.ToString().ToLowerInvariant();

    private static string UsageOf(FolderAction action) =>
        $"{action switch { FolderAction.Diff => DiffUsage, FolderAction.Apply => ApplyUsage, _ => RollbackUsage }}\n{VariablesHelp}";

    private static Flag<FolderOptions>[] FlagsOf(FolderAction action) =>
    [
        .. action == FolderAction.Rollback ? RollbackFlags() : DirectoryFlags(),
        .. action == FolderAction.Diff ? [] : WriteFlags(),
        new("write-out", "simple", "simple, or json for one object.", (o, v) => o.WritesJson = FlagText.ParseChoice(v, "simple", "json") == "json")
        {
            Aliases = ["w"],
            Repeats = Repeats.AsInEtcd,
        },
    ];

    private static Flag<FolderOptions>[] DirectoryFlags() =>
    [
        new(
            "unchanged-since", "", "The revision of an earlier diff. Refuse if a key to write or delete has changed since.",
            (o, v) => o.UnchangedSince = FlagText.ParseNumber(v, 1)),
        new(
            "invalid", "", "For a valid value that would become invalid in its format: keep the old value, or write the new one.",
            (o, v) => o.Invalid = FlagText.ParseChoice(v, "keep", "write")),
        Switch("remove-leases", "Write the keys of files without the leases that they have now.", (o, v) => o.RemovesLeases = v),
        Switch("replace-all", "Allow replacing all keys of the folder, although none of them has a file.", (o, v) => o.ReplacesAll = v),
    ];

    private static Flag<FolderOptions>[] RollbackFlags() =>
    [
        new("to", "", $"The revision to go back to, or a time: {TimeText.Forms}.", (o, v) => o.Target = ParseTarget(v)),
        Switch("replace-all", "Allow going back to a moment at which the folder had no keys.", (o, v) => o.ReplacesAll = v),
    ];

    private static Flag<FolderOptions>[] WriteFlags() =>
    [
        Switch("yes", "Write without a question. Required without a terminal.", (o, v) => o.SkipsQuestion = v) with { Aliases = ["y"] },
        new("note", "", "Why the change is made, for the history.", (o, v) => o.Note = ParseNote(v)),
    ];

    private static Flag<FolderOptions> Switch(string name, string help, Action<FolderOptions, bool> set) =>
        new(name, "false", help, (o, v) => set(o, FlagText.ParseBoolean(v))) { IsSwitch = true };

    private static string ParseNote(string text) => ChangeNote.Check(text) is null
        ? text
        : throw new FlagFormatException($"must be one line of at most {ChangeNote.MaxBytes} bytes");

    /// <summary>An age stays as it is, so that the cluster's clock resolves it.</summary>
    private static string ParseTarget(string text) =>
        (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) && revision > 0) || TimeText.IsAge(text)
            ? text
            : TerminalZone.ToParameter(TerminalZone.Parse(text, DateTimeOffset.Now, TimeZoneInfo.Local, TerminalZone.FindUnknown()));

    private void ReadOperands(List<string> operands)
    {
        string[] names = action == FolderAction.Rollback ? ["FOLDER"] : ["DIRECTORY", "FOLDER"];
        if (operands.Count != names.Length)
        {
            Errors.Add($"Give {string.Join(" and ", names)}; --help explains the command.");
            return;
        }

        // An unset variable must not select the working directory, or all keys.
        Errors.AddRange(names.Where((_, i) => operands[i].Length == 0).Select(name => $"{name} is empty."));
        Directory = action == FolderAction.Rollback ? "" : operands[0];
        Folder = operands[^1].EndsWith('/') ? operands[^1] : operands[^1] + "/";
    }
}
