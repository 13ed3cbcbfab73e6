using System.Text.RegularExpressions;

namespace WebEtcd.Node.Options;

/// <summary>Messages name options as flags, but a node with --config-file ignores flags. So they also show the lines for the file.</summary>
internal static partial class ConfigFileAdvice
{
    /// <summary>Adds the line of each option that the message names, and that is not in the file yet.</summary>
    public static string AddTo(string message, NodeOptions options)
    {
        if (options.ConfigFile is not { } file)
        {
            return message;
        }

        string[] lines =
        [
            .. FlagName().Matches(message)
                .Select(match => match.Value)
                .Where(name => name != "config-file" && KnownOptions.AllowsNoValue.ContainsKey(name))
                .Except(options.Effective().Where(option => option.Origin == OptionOrigin.File).Select(option => option.Name))
                .Select(name => LineOf(name, "true")),
        ];
        return lines.Length == 0
            ? message
            : $"{message} With --config-file, write an option as a line of {file}: {string.Join(", ", lines)}.";
    }

    /// <summary>Describes a flag or a variable beside the file.</summary>
    public static IgnoredSetting ForIgnored(string place, string name, string value, string file)
    {
        string problem = $"{place} has no effect, since --config-file is given.";
        string line = LineOf(name, value);
        return new(name, value, $"{problem} Its line in {file} is {line}.", $"{problem} Add {line} to {file}, or remove {place}.");
    }

    /// <summary>Only the value of a switch is repeated, because other values can be secret.</summary>
    private static string LineOf(string name, string value) => $"'{name}: {(KnownOptions.AllowsNoValue[name] ? value : "VALUE")}'";

    [GeneratedRegex("(?<=--)[a-z][a-z0-9-]*")]
    private static partial Regex FlagName();
}
