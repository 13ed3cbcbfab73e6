using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>A value that has no effect, because its name is misspelled or because --config-file replaces its source.</summary>
/// <param name="Option">The option that it was probably meant for, by any of its names; null if none is likely.</param>
/// <param name="Warning">The message if the node starts anyway.</param>
/// <param name="Refusal">The message if it does not, with the step to take.</param>
internal sealed record IgnoredSetting(string? Option, string Text, string Warning, string Refusal)
{
    /// <summary>The option that the messages suggest. It is only a guess, so it can spare a refusal, but never causes one.</summary>
    public string? Hinted { get; init; }
}

/// <summary>
/// Reports ignored values. Such a value is a warning. It is an error if it would have changed a flag of the kind
/// <see cref="FlagKind.Safety"/>, since the node would be less safe than intended.
/// </summary>
internal sealed class IgnoredSettings(List<string> errors, List<string> warnings)
{
    private const string DataDir = "data-dir";

    private readonly List<(Flag Flag, IgnoredSetting Setting)> _undecided = [];

    public void Add(IgnoredSetting setting)
    {
        if (FindFlag(setting.Option) is { Kind: FlagKind.Safety } flag)
        {
            _undecided.Add((flag, setting));
        }
        else
        {
            warnings.Add(setting.Warning);
        }
    }

    /// <summary>Reports the values of safety options. Call it when the options have their defaults.</summary>
    /// <param name="isImage">In the container image, whose own variable is only a default.</param>
    public void Decide(NodeOptions options, bool isImage)
    {
        bool IsSet(EffectiveOption? option) => option is { Value.Length: > 0 } && !UnusedEtcdData.IsDefault(option, isImage);

        foreach ((Flag flag, IgnoredSetting setting) in _undecided)
        {
            EffectiveOption? effective = FindEffective(options, flag);
            bool isSet = IsSet(effective) || IsSet(FindEffective(options, FindFlag(setting.Hinted)));
            if (isSet || MeansDefault(flag, setting.Text, (flag.IsSecret ? flag.Default : effective?.Value) ?? ""))
            {
                warnings.Add(setting.Warning);
            }
            else if (flag.Name == DataDir)
            {
                errors.Add($"{setting.Refusal} If this node has run before, its data is in {options.Storage.DataDir}: move it first.");
            }
            else
            {
                errors.Add(setting.Refusal);
            }
        }
    }

    private static Flag? FindFlag(string? name) => ServerFlags.Flags.FirstOrDefault(flag => flag.Names.Contains(name));

    private static EffectiveOption? FindEffective(NodeOptions options, Flag? flag) =>
        options.Effective().LastOrDefault(option => option.Name == flag?.Name);

    private static bool MeansDefault(Flag flag, string text, string defaultText) => flag switch
    {
        { EmptyIsDefault: true } when text.Length == 0 => true,
        { IsSwitch: true } => FlagText.TryParseBoolean(text, out bool isOn) && isOn == FlagText.ParseBoolean(defaultText),
        { IsDuration: true } => FlagText.TryParseDuration(text, out TimeSpan time) && time == FlagText.ParseDuration(defaultText),
        { Name: DataDir } => FullPathOf(text) == FullPathOf(defaultText),
        _ => text == defaultText,
    };

    /// <summary>A file can have a zero character, which no path has.</summary>
    private static string FullPathOf(string path) =>
        path.Contains('\0', StringComparison.Ordinal) ? path : Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
}
