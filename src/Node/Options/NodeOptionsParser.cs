using System.Globalization;
using System.Text;
using WebEtcd.Cli;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>Reads the options of a node from flags, environment and configuration files, and reports all mistakes at once.</summary>
internal static class NodeOptionsParser
{
    /// <param name="settings">The section <c>WebEtcd</c> of appsettings.json: flag names and values.</param>
    /// <param name="readFile">Reads the configuration file; null to read it from disk.</param>
    public static NodeOptionsResult Parse(
        string[] args, IReadOnlyDictionary<string, string?> env, IReadOnlyDictionary<string, string?>? settings = null, Func<string, string>? readFile = null)
    {
        var commandLine = CommandLine.Read(args, KnownOptions.AllowsNoValue);
        JoinRepetitions(commandLine);
        List<string> errors = commandLine.Errors;
        List<string> warnings = [];
        IgnoredSettings ignored = new(errors, warnings);
        UnknownNames unknown = new(errors, ignored);
        bool isImage = env.ContainsKey(UnusedEtcdData.ImageVariable);
        string? path = commandLine.Values.GetValueOrDefault(KnownOptions.ConfigFile) ?? env.GetValueOrDefault(Flag.EnvironmentName(KnownOptions.ConfigFile));
        Dictionary<string, OptionValue>? file = null;
        if (!string.IsNullOrEmpty(path))
        {
            foreach (IgnoredSetting setting in FindIgnored(commandLine, env, path, isImage))
            {
                ignored.Add(setting);
            }

            file = ReadConfigFile(path, readFile ?? ConfigText.Read, errors, unknown);
        }

        IEnumerable<DocumentValue> settingsDocument = NodeSettings.Document(settings ?? new Dictionary<string, string?>());
        OptionSources sources = new(commandLine.Values, env, file, DocumentOptions.Read(settingsDocument, OptionOrigin.Settings, errors, unknown));
        unknown.ReportVariables(env, file is null ? null : path);

        List<EffectiveOption> effective = [];
        NodeOptions options = new() { ConfigFile = file is null ? null : path, Values = effective };
        HashSet<string> setFlags = new(StringComparer.Ordinal);
        foreach (Flag flag in ServerFlags.Flags)
        {
            OptionValue? value = sources.Find(flag.Names, warnings);
            bool isGiven = value is not null && !(flag.EmptyIsDefault && value.Text.Length == 0);
            string? text = isGiven ? value!.Text : flag.Default;
            if (isGiven)
            {
                setFlags.Add(flag.Name);
            }

            if (text is null)
            {
                continue;
            }

            string place = value?.Place ?? "--" + flag.Name;
            if (flag.LoweredTo is { } max && Exceeds(text, max))
            {
                warnings.Add($"{place}: {text} is lowered to {max}, the largest value that WebEtcd supports.");
                text = max.ToString(CultureInfo.InvariantCulture);
            }

            SetOption(flag, options, text, place, errors, warnings);
            string shown = flag.IsSecret && text.Length > 0 ? Flag.Mask : text;
            effective.Add(new EffectiveOption(flag.Name, shown, value?.Origin ?? OptionOrigin.Default, value?.Place ?? ""));
        }

        CheckFixedFlags(sources, options.Cluster, errors, warnings);
        NodeOptionsDefaults.Complete(options, setFlags, effective);
        TracingFlags.Complete(options.Tracing, env, effective, warnings);
        options.Security.HasIgnoredRootPassword = !string.IsNullOrEmpty(env.GetValueOrDefault(RootPassword.IgnoredVariable));
        ignored.Decide(options, isImage);
        if (errors.Count == 0)
        {
            string[] doubts =
            [
                .. RootPassword.Warnings(options),
                .. TlsRules.Warnings(options),
                .. TlsSecretFlags.Warnings(options),
                .. JoinFlags.Warnings(options, setFlags),
            ];
            IEnumerable<string> broken = NodeOptionsRules.Check(options, setFlags).Concat(BackupRules.CheckVariables(options.Backups, env));
            errors.AddRange(broken.Select(error => ConfigFileAdvice.AddTo(error, options)));
            warnings.AddRange(doubts.Select(warning => ConfigFileAdvice.AddTo(warning, options)));
        }

        bool isUsable = errors.Count == 0 && !commandLine.ShowHelp && !commandLine.ShowVersion;
        return new NodeOptionsResult(isUsable ? options : null, errors, warnings, commandLine.ShowHelp, commandLine.ShowVersion);
    }

    private static void JoinRepetitions(CommandLine line)
    {
        foreach (Flag flag in ServerFlags.Flags.Where(flag => flag.IsCumulative && line.Values.ContainsKey(flag.Name)))
        {
            line.Values[flag.Name] = string.Join(',', line.Given.Where(given => given.Name == flag.Name).Select(given => given.Value));
        }
    }

    private static IEnumerable<IgnoredSetting> FindIgnored(CommandLine line, IReadOnlyDictionary<string, string?> env, string path, bool isImage)
    {
        foreach (string name in KnownOptions.AllowsNoValue.Keys.Where(name => name != KnownOptions.ConfigFile))
        {
            if (line.Values.TryGetValue(name, out string? ofFlag))
            {
                yield return ConfigFileAdvice.ForIgnored("--" + name, name, ofFlag, path);
            }

            if (env.GetValueOrDefault(Flag.EnvironmentName(name)) is { Length: > 0 } ofVariable
                && !UnusedEtcdData.IsDefault(new EffectiveOption(name, ofVariable, OptionOrigin.Environment), isImage))
            {
                yield return ConfigFileAdvice.ForIgnored(Flag.EnvironmentName(name), name, ofVariable, path);
            }
        }
    }

    private static Dictionary<string, OptionValue> ReadConfigFile(string path, Func<string, string> readFile, List<string> errors, UnknownNames unknown)
    {
        try
        {
            return DocumentOptions.Read(ConfigFile.Read(path, readFile(path), errors), OptionOrigin.File, errors, unknown);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            errors.Add($"--config-file {path}: {e.Message}");
            return [];
        }
    }

    /// <summary>etcd's numbers are unsigned, so they may also exceed a <see cref="long"/>.</summary>
    private static bool Exceeds(string text, long max) =>
        FlagText.TryParseNumber(text, out long number) ? number > max : ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    private static void SetOption(Flag flag, NodeOptions options, string text, string place, List<string> errors, List<string> warnings)
    {
        try
        {
            flag.Set(options, text);
            warnings.AddRange(flag.Warnings?.Invoke(text).Select(warning => $"{place}: {warning}") ?? []);
        }
        catch (FlagFormatException e)
        {
            string displayedText = flag.IsSecret ? Flag.Mask : text;
            errors.Add($"{place} '{displayedText}': {e.Message}.");
        }
    }

    private static void CheckFixedFlags(OptionSources sources, ClusterOptions cluster, List<string> errors, List<string> warnings)
    {
        foreach (FixedFlag flag in FixedFlags.Flags)
        {
            OptionValue? value = sources.Find([flag.Name], warnings);
            if (value is not null && !flag.Accepts(value.Text))
            {
                (flag.IsRefused ? errors : warnings).Add($"{value.Place}: {flag.Reason}");
                if (flag.AsksForDiscovery)
                {
                    cluster.DiscoverySettings = [.. cluster.DiscoverySettings, value.Place];
                    cluster.AsksForDnsDiscovery |= flag.Name == "discovery-srv";
                }
            }
        }
    }
}

/// <summary>Defaults that depend on other options.</summary>
internal static class NodeOptionsDefaults
{
    private const string DataDirSuffix = ".webetcd";

    /// <summary>How long revisions are kept by default. Without compaction, a store would reach its quota after a while.</summary>
    private static readonly TimeSpan DefaultRetention = TimeSpan.FromHours(1);

    public static void Complete(NodeOptions options, IReadOnlySet<string> setFlags, List<EffectiveOption> effective)
    {
        TlsSecretFlags.Complete(options, setFlags, effective);
        AdvertisedDefaults.Complete(options, setFlags, effective);
        options.Log.IsFormatChosen = setFlags.Contains("log-format");
        if (options.ClientTls.RequiresCertificate && !options.Member.ServesGateway)
        {
            // etcd serves no keys there, so the operator has not meant to open a way around the certificates.
            IEnumerable<Uri> onlyForHttp = options.Member.ListenClientHttpUrls.Except(options.Member.ListenClientUrls);
            options.Member.HealthOnlyUrls = [.. onlyForHttp.Where(url => !UrlText.IsEncrypted(url))];
        }

        options.Member.ListenClientUrls = [.. options.Member.ListenClientUrls.Union(options.Member.ListenClientHttpUrls)];
        if (!setFlags.Contains("data-dir"))
        {
            options.Storage.DataDir = options.Member.Name + DataDirSuffix;
            effective.Add(new EffectiveOption("data-dir", options.Storage.DataDir, OptionOrigin.Default));
        }

        if (!setFlags.Contains("auto-compaction-retention") && options.Compaction.Mode == CompactionMode.Periodic)
        {
            options.Compaction.RetentionPeriod = DefaultRetention;
            options.Compaction.KeepsSmallHistory = true;
            effective.Add(new EffectiveOption("auto-compaction-retention", "1h, and all of a small history", OptionOrigin.Default));
        }

        if (!setFlags.Contains("initial-cluster") && !options.Join.IsOn)
        {
            options.Cluster.InitialCluster = options.Member.InitialAdvertisePeerUrls.Select(url => new InitialMember(options.Member.Name, url)).ToArray();
            string text = string.Join(',', options.Cluster.InitialCluster.Select(member => $"{member.Name}={member.PeerUrl.OriginalString}"));
            effective.Add(new EffectiveOption("initial-cluster", text, OptionOrigin.Default));
        }
    }
}

/// <summary>The sources of a value by priority: flags, environment, appsettings.json. A configuration file replaces flags and environment, as in etcd.</summary>
internal sealed class OptionSources(
    IReadOnlyDictionary<string, string> flags, IReadOnlyDictionary<string, string?> env, IReadOnlyDictionary<string, OptionValue>? file, IReadOnlyDictionary<string, OptionValue> settings)
{
    /// <summary>
    /// Returns the value of an option under any of its names; null if the option is not set. As in etcd, an empty environment variable does not set it.
    /// </summary>
    public OptionValue? Find(IEnumerable<string> names, List<string> warnings)
    {
        OptionValue? firstValue = null;
        foreach (OptionValue value in FindAll(names))
        {
            if (firstValue is null)
            {
                firstValue = value;
            }
            else if (firstValue.Origin == OptionOrigin.Flag && value.Origin == OptionOrigin.Environment)
            {
                warnings.Add($"{value.Place} has no effect, since {firstValue.Place} is given.");
            }
        }

        return firstValue;
    }

    private IEnumerable<OptionValue> FindAll(IEnumerable<string> names) => (file is null ? FindInFlagsAndEnvironment(names) : FindInDocument(file, names)).Concat(FindInDocument(settings, names));

    private static IEnumerable<OptionValue> FindInDocument(IReadOnlyDictionary<string, OptionValue> document, IEnumerable<string> names) =>
        names.Select(name => document.GetValueOrDefault(name)).OfType<OptionValue>();

    private IEnumerable<OptionValue> FindInFlagsAndEnvironment(IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            if (flags.TryGetValue(name, out string? text))
            {
                yield return new OptionValue(text, "--" + name, OptionOrigin.Flag);
            }
        }

        foreach (string name in names.Select(Flag.EnvironmentName))
        {
            if (env.TryGetValue(name, out string? text) && !string.IsNullOrEmpty(text))
            {
                yield return new OptionValue(text, name, OptionOrigin.Environment);
            }
        }
    }
}

/// <summary>The names of all options, in all sources.</summary>
internal static class KnownOptions
{
    public const string ConfigFile = "config-file";

    /// <summary>For each name of an option, whether the command line may have it without a value.</summary>
    public static readonly IReadOnlyDictionary<string, bool> AllowsNoValue = ReadAllowsNoValue();

    // Loops instead of LINQ: this runs at each start, before anything is compiled.
    private static Dictionary<string, bool> ReadAllowsNoValue()
    {
        Dictionary<string, bool> allowsNoValue = new(StringComparer.Ordinal) { [ConfigFile] = false };
        foreach (Flag flag in ServerFlags.Flags)
        {
            allowsNoValue.Add(flag.Name, flag.IsSwitch);
            foreach (string alias in flag.Aliases)
            {
                allowsNoValue.Add(alias, flag.IsSwitch);
            }
        }

        foreach (FixedFlag flag in FixedFlags.Flags)
        {
            allowsNoValue.Add(flag.Name, flag.IsSwitch);
        }

        return allowsNoValue;
    }
}

/// <param name="Options">The valid options; null if there is an error, or if help or version was requested.</param>
internal sealed record NodeOptionsResult(NodeOptions? Options, IReadOnlyList<string> Errors, IReadOnlyList<string> Warnings, bool ShowHelp, bool ShowVersion)
{
    public static string HelpText => LazyHelp.Value;

    private static readonly Lazy<string> LazyHelp = new(FlagHelp.Write);
}

internal static class FlagHelp
{
    public static string Write()
    {
        StringBuilder text = new();
        text.Append($"""
            Usage: webetcd [flags]
                   webetcd --config-file path
                   webetcd COMMAND [--help]

            {CommandList.Table}

            Each flag is also an environment variable: --data-dir is ETCD_DATA_DIR. Flags take precedence over variables, and
            these over the WebEtcd section of appsettings.json. A YAML file with flag names as keys, given with --config-file,
            replaces flags and variables.

            """);
        foreach (IGrouping<string, Flag> section in ServerFlags.Flags.GroupBy(flag => flag.Section))
        {
            text.Append('\n').Append(section.Key).Append(":\n");
            foreach (Flag flag in section)
            {
                text.Append(flag.Usage);
            }
        }

        text.Append("\n  --help\n    Show this text.\n  --version\n    Show the versions of WebEtcd and of its .NET runtime.\n");
        return text.ToString();
    }
}
