using System.Text.RegularExpressions;
using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>Finds the option that an unknown name in a document or a variable was meant for, and reports the name.</summary>
internal sealed partial class UnknownNames(List<string> errors, IgnoredSettings ignored)
{
    private const string EnvironmentPrefix = "ETCD_";

    /// <param name="name">The name with the prefix of its section.</param>
    public void ReportInDocument(DocumentValue value, string name)
    {
        // A document has only names that are meant for the node, so a vague likeness counts there.
        string? nearest = FindIntended(name) ?? FlagSpelling.FindNearest(name, KnownOptions.AllowsNoValue.Keys);
        string problem = $"{value.Place} is no known option";
        string? hinted = FindHint(name, nearest);
        string hint = HintOf(hinted);
        if (DocumentOptions.IsSection(value.Section))
        {
            errors.Add(problem + hint);
        }
        else
        {
            ignored.Add(new(nearest, value.Text ?? "{...}", $"{problem} and has no effect{hint}", problem + hint) { Hinted = hinted });
        }
    }

    /// <param name="file">The configuration file that replaces the variables; null if there is none.</param>
    public void ReportVariables(IReadOnlyDictionary<string, string?> env, string? file)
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
            string text = env[name] ?? "";
            if (!ServiceLink().IsMatch($"{name}={text}"))
            {
                ReportVariable(name, text, file);
            }
        }
    }

    private static string AsFlag(string name) => name.ToLowerInvariant().Replace('_', '-');

    private static string? FindIntended(string name) => FlagSpelling.FindMistyped(AsFlag(name), KnownOptions.AllowsNoValue.Keys);

    private static string? FindHint(string name, string? nearest) => FlagSpelling.ChooseHint(AsFlag(name), nearest, KnownOptions.AllowsNoValue.Keys);

    private static string HintOf(string? name) => name is null ? "." : $"; did you mean {name}?";

    /// <summary>The variables that Kubernetes sets for a Service whose name begins with etcd.</summary>
    [GeneratedRegex("^[A-Z0-9_]+_(SERVICE_HOST=|SERVICE_PORT[A-Z0-9_]*=|PORT=[a-z]+://|PORT_[0-9]+_[A-Z_]+=)")]
    private static partial Regex ServiceLink();

    private void ReportVariable(string name, string text, string? file)
    {
        string? intended = FindIntended(name[EnvironmentPrefix.Length..]);
        string? hinted = FindHint(name[EnvironmentPrefix.Length..], intended);
        string problem = $"{name} is no known variable";
        string hint = HintOf(hinted is null ? null : Flag.EnvironmentName(hinted));
        string step = file is null ? "Correct its name, or remove it." : $"Set {hinted} in {file}, or remove the variable.";
        string? option = text.Length == 0 ? null : intended;
        string warning = name == RootPassword.IgnoredVariable ? $"{name} does not enable authentication." : $"{problem} and has no effect{hint}";
        ignored.Add(new(option, text, warning, $"{problem}{hint} {step}") { Hinted = hinted });
    }
}
