namespace WebEtcd.SystemTests.Commands;

/// <summary>All scripts by name. Each begins with an empty server.</summary>
internal static class CommandScripts
{
    public static IReadOnlyDictionary<string, IReadOnlyList<CommandStep>> All { get; } = new Dictionary<string, IReadOnlyList<CommandStep>>
    {
        ["put"] = KeyScripts.Put,
        ["get"] = KeyScripts.Get,
        ["get by revision"] = KeyScripts.GetByRevision,
        ["del"] = KeyScripts.Delete,
        ["txn"] = TxnScripts.Txn,
        ["watch"] = WatchScripts.Watch,
        ["lease"] = LeaseScripts.Lease,
        ["compaction"] = MaintenanceScripts.Compaction,
        ["endpoint"] = MaintenanceScripts.Endpoint,
        ["member"] = MaintenanceScripts.Member,
        ["member changes"] = MaintenanceScripts.MemberChanges,
        ["alarm, defrag, move-leader"] = MaintenanceScripts.AlarmAndDefrag,
        ["lock"] = LeaseScripts.Lock,
        ["snapshot"] = MaintenanceScripts.Snapshot,
        ["auth"] = AuthScripts.Auth,
        ["auth: what a user may do"] = PermissionScripts.Permissions,
        ["forms of output: keys"] = OutputScripts.Keys,
        ["forms of output: leases"] = OutputScripts.Leases,
        ["forms of output: users"] = OutputScripts.Users,
        ["forms of output: upkeep"] = OutputScripts.Upkeep,
        ["auth: what is for root"] = PermissionScripts.ForRoot,
    };

    public static IReadOnlyList<CommandStep> Steps(params string[] commands) => [.. commands.Select(CommandStep.Of)];
}

/// <summary>A command of a script.</summary>
/// <param name="Arguments">The arguments of <c>etcdctl</c>. <c>{name}</c> stands for a captured text, <c>{dir}</c> for the directory of the system.</param>
internal sealed record CommandStep(string Name, IReadOnlyList<string> Arguments)
{
    private const string TimeLimit = "15s";

    /// <summary>Flags before the arguments, since a busy machine can exceed etcdctl's own limits of 2 and 5 seconds.</summary>
    public static IReadOnlyList<string> TimeLimits { get; } = [$"--dial-timeout={TimeLimit}", $"--command-timeout={TimeLimit}"];

    /// <summary>The same limits for a script. etcdctl refuses a variable beside its flag.</summary>
    public const string ExportTimeLimits = $"export ETCDCTL_DIAL_TIMEOUT={TimeLimit} ETCDCTL_COMMAND_TIMEOUT={TimeLimit}\n";

    public string? Input { get; init; }

    /// <summary>Stores the first group of <see cref="CapturePattern"/> in the output under this name.</summary>
    public string? CaptureAs { get; init; }

    public string CapturePattern { get; init; } = @"\b([0-9a-f]{8,16})\b";

    /// <summary>Patterns of numbers that differ between any two servers. Each match becomes <c>#</c>.</summary>
    public IReadOnlyList<string> Masks { get; init; } = [];

    /// <summary>For a command that does not end: stops it after this number of lines.</summary>
    public int? StopAfterLines { get; init; }

    /// <summary>Commands that run during this one.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Meanwhile { get; init; } = [];

    /// <summary>True if the lines of the output can have any order.</summary>
    public bool AnyOrder { get; init; }

    /// <summary>Creates a step from its arguments, which are separated by blanks. <c>''</c> is an empty argument.</summary>
    public static CommandStep Of(string words) => new(words, Words(words));

    public static IReadOnlyList<string> Words(string words) => [.. words.Split(' ').Select(word => word == "''" ? "" : word)];
}
