using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>
/// Reports names in documents and variables that belong to no option. Such a name is a warning.
/// It is an error if it looks like a misspelled option that protects access, secrets or data, since the node would be less safe than intended.
/// </summary>
internal sealed class UnknownNames(List<string> errors, List<string> warnings)
{
    private const string EnvironmentPrefix = "ETCD_";
    private const string BackupKeyFile = "backup-key-file";

    /// <summary>A similar name is refused in documents only, since earlier releases start with such a variable.</summary>
    private static readonly HashSet<string> CriticalInDocuments =
    [
        .. ServerFlags.Flags.Where(flag => flag.Section is "TLS" or "Security").SelectMany(flag => flag.Names),
        "data-dir", "wal-dir", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "ui-mask-prefix", "dashboard", "ui",
    ];

    /// <summary>A typo is refused in all sources. Neither etcd nor earlier releases have these options.</summary>
    private static readonly string[] CriticalEverywhere = ["root-password-file", "backup-continuous", "follow-read-only", "guard-data-dir"];

    private readonly List<(string Problem, string Hint)> _backupKeyTypos = [];

    /// <param name="name">The name with the prefix of its section.</param>
    public void ReportInDocument(DocumentValue value, string name)
    {
        string? intended = FindIntended(name);
        string? nearest = FlagSpelling.FindNearest(name, KnownOptions.AllowsNoValue.Keys);
        string problem = $"{value.Place} is no known option";
        string hint = HintOf(intended ?? nearest);
        if (DocumentOptions.IsSection(value.Section) || (nearest is not null && CriticalInDocuments.Contains(nearest)))
        {
            errors.Add(problem + hint);
        }
        else
        {
            Report(problem, hint, intended);
        }
    }

    /// <param name="areUsed">False if a configuration file replaces the variables.</param>
    public void ReportVariables(IReadOnlyDictionary<string, string?> env, bool areUsed)
    {
        List<string> names = [];
        foreach (string name in env.Keys)
        {
            if (name.StartsWith(EnvironmentPrefix, StringComparison.Ordinal))
            {
                names.Add(name);
            }
        }

        if (names.Count == 0)
        {
            return;
        }

        var known = KnownOptions.AllowsNoValue.Keys.Select(Flag.EnvironmentName).ToHashSet(StringComparer.Ordinal);
        foreach (string name in names.Where(name => !known.Contains(name)).Order(StringComparer.Ordinal))
        {
            string? intended = FindIntended(name[EnvironmentPrefix.Length..]);
            string hint = HintOf(intended is null ? null : Flag.EnvironmentName(intended));
            bool isSet = areUsed && !string.IsNullOrEmpty(env[name]);
            Report($"{name} is no known variable", hint, isSet ? intended : null);
        }
    }

    /// <summary>Earlier releases start with a typo of --backup-key-file, so it is refused only with an option that they lack.</summary>
    public void ReportBackupKeyTypos(BackupOptions backups)
    {
        bool isUnencrypted = backups.KeyFile is null && (backups.IsContinuous || backups.Schedule is not null);
        foreach ((string problem, string hint) in _backupKeyTypos)
        {
            if (isUnencrypted && backups.IsContinuous)
            {
                errors.Add(problem + hint);
            }
            else
            {
                warnings.Add($"{problem}{(isUnencrypted ? ", so backups are not encrypted" : " and has no effect")}{hint}");
            }
        }
    }

    private static string? FindIntended(string name) =>
        FlagSpelling.FindMistyped(name.ToLowerInvariant().Replace('_', '-'), KnownOptions.AllowsNoValue.Keys);

    private static string HintOf(string? name) => name is null ? "." : $"; did you mean {name}?";

    private void Report(string problem, string hint, string? intended)
    {
        if (intended == BackupKeyFile)
        {
            _backupKeyTypos.Add((problem, hint));
        }
        else if (intended is not null && CriticalEverywhere.Contains(intended))
        {
            errors.Add(problem + hint);
        }
        else
        {
            warnings.Add($"{problem} and has no effect{hint}");
        }
    }
}
