namespace WebEtcd.Node.Options;

/// <summary>An option in force, for the log and the dashboard.</summary>
/// <param name="Name">The flag's name, without dashes.</param>
/// <param name="Value">The value; asterisks in place of a secret.</param>
/// <param name="Place">Where it was set, such as --name or ETCD_NAME; empty for a default.</param>
internal sealed record EffectiveOption(string Name, string Value, OptionOrigin Origin, string Place = "");

/// <summary>A value with the place where it was set, which error messages name.</summary>
internal sealed record OptionValue(string Text, string Place, OptionOrigin Origin);

/// <summary>Where the value of an option comes from, by priority.</summary>
internal enum OptionOrigin
{
    Flag,

    /// <summary>An <c>ETCD_*</c> environment variable.</summary>
    Environment,

    /// <summary>The file of --config-file.</summary>
    File,

    /// <summary>The section <c>WebEtcd</c> of appsettings.json.</summary>
    Settings,

    Default,
}

/// <summary>The configuration in force as one line for the log: each option with value and origin. Secrets are masked.</summary>
internal static class EffectiveText
{
    public static string Of(NodeOptions options) => Of(options.Effective());

    /// <summary>The defaults take several kilobytes, so only the debug level lists them.</summary>
    public static string ForLog(NodeOptions options) => options.Log.Level <= LogLevel.Debug ? Of(options) : OfSetOptions(options);

    private static string OfSetOptions(NodeOptions options) =>
        Of(options.Effective().Where(option => option.Origin != OptionOrigin.Default)) is { Length: > 0 } setOptions ? setOptions : "defaults";

    private static string Of(IEnumerable<EffectiveOption> options) =>
        string.Join(", ", options.OrderBy(option => option.Name, StringComparer.Ordinal).Select(option => $"{option.Name}={option.Value} ({Name(option.Origin)})"));

    private static string Name(OptionOrigin origin) => origin switch
    {
        OptionOrigin.Flag => "flag",
        OptionOrigin.Environment => "environment",
        OptionOrigin.File => "config-file",
        OptionOrigin.Settings => "appsettings.json",
        _ => "default",
    };
}
