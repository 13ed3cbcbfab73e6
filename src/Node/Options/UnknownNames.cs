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
        string hint = HintOf(nearest);
        if (DocumentOptions.IsSection(value.Section))
        {
            errors.Add(problem + hint);
        }
        else
        {
            ignored.Add(new(nearest, value.Text ?? "{...}", $"{problem} and has no effect{hint}", problem + hint));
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

    private static string? FindIntended(string name) =>
        FlagSpelling.FindMistyped(name.ToLowerInvariant().Replace('_', '-'), KnownOptions.AllowsNoValue.Keys);

    private static string HintOf(string? name) => name is null ? "." : $"; did you mean {name}?";

    /// <summary>The variables that Kubernetes sets for a Service whose name begins with etcd.</summary>
    [GeneratedRegex("^[A-Z0-9_]+_(SERVICE_HOST=|SERVICE_PORT[A-Z0-9_]*=|PORT=[a-z]+://|PORT_[0-9]+_[A-Z_]+=)")]
    private static partial Regex ServiceLink();

    private void ReportVariable(string name, string text, string? file)
    {
        // Old releases of etcd have ETCD_PEER_CA_FILE, which differs from the variable of a revocation list in two letters.
        string? intended = FindIntended(name[EnvironmentPrefix.Length..]);
        if (name.EndsWith("_CA_FILE", StringComparison.Ordinal) && intended?.EndsWith("-crl-file", StringComparison.Ordinal) == true)
        {
            intended = null;
        }

        string problem = $"{name} is no known variable";
        string hint = HintOf(intended is null ? null : Flag.EnvironmentName(intended));
        string step = file is null ? "Correct its name, or remove it." : $"Set {intended} in {file}, or remove the variable.";
        ignored.Add(new(text.Length == 0 ? null : intended, text, $"{problem} and has no effect{hint}", $"{problem}{hint} {step}"));
    }
}
