using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Options;

/// <summary>docs/reference/flags.md matches the code, and no flag of etcd is missing.</summary>
[Trait(Needs.Trait, Needs.Etcd)]
public sealed partial class FlagDocumentTests
{
    private const string WriteVariable = "WEBETCD_WRITE_DOCS";
    private const string Head = """
        # Flags

        Every flag is also an environment variable (`--data-dir` is `ETCD_DATA_DIR`) and a key of the YAML file of `--config-file`, where the TLS flags may appear in etcd's
        sections `client-transport-security` and `peer-transport-security`. Beside such a file, flags and variables have no effect, and a safety setting among them prevents the start. This page is generated from
        the code (`WEBETCD_WRITE_DOCS=1`), and a test compares the two.

        """;

    [Fact]
    public void The_page_matches_the_code()
    {
        string path = Path.Combine(SolutionFolder.Path, "docs", "reference", "flags.md");
        string expected = Page();
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            File.WriteAllText(path, expected);
        }

        Assert.True(
            File.Exists(path) && File.ReadAllText(path) == expected,
            $"docs/reference/flags.md is not what the code says: run this test with {WriteVariable}=1 to write it");
    }

    [Fact]
    public async Task Every_flag_of_the_real_etcd_is_known()
    {
        ProcessTextOutput etcd = await Process.RunAndCaptureTextAsync(RealEtcd.Require("etcd"), ["--help"]);
        string help = etcd.StandardOutput + etcd.StandardError;
        string[] names = [.. FlagName().Matches(help).Select(match => match.Groups[1].Value).Distinct()];
        Assert.True(names.Length > 100, help);
        HashSet<string> known = [.. ServerFlags.Flags.SelectMany(flag => flag.Names), .. FixedFlags.Flags.Select(flag => flag.Name), "config-file", "version", "help"];
        Assert.Empty(names.Where(name => !known.Contains(name)));
    }

    private static string Page()
    {
        var text = new StringBuilder(Head);
        foreach (IGrouping<string, Flag> section in ServerFlags.Flags.GroupBy(flag => flag.Section))
        {
            text.Append($"\n## {section.Key}\n\n| flag | default | meaning |\n|---|---|---|\n");
            foreach (Flag flag in section)
            {
                string aliases = string.Concat(flag.Aliases.Select(alias => $", `--{alias}`"));
                text.Append($"| `--{flag.Name}`{aliases} | {(string.IsNullOrEmpty(flag.Default) ? "" : $"`{flag.Default}`")} | {flag.Help.Replace("<", "&lt;", StringComparison.Ordinal)} |\n");
            }
        }

        text.Append("\n## Flags of etcd without effect\n\nThese flags are accepted. A value that the server does not support logs a warning with the reason:\n");
        text.Append($"{Names(FixedFlags.Flags.Where(flag => flag is { IsRefused: false, AsksForDiscovery: false }))}.\n\n");
        text.Append($"An unsupported value of these is an error: {Names(FixedFlags.Flags.Where(flag => flag.IsRefused))}.\n\n");
        text.Append("These are an error for a member without data, and otherwise log a warning: ");
        text.Append($"{Names(FixedFlags.Flags.Where(flag => flag.AsksForDiscovery))}.\n");
        return text.ToString();
    }

    private static string Names(IEnumerable<FixedFlag> flags) => string.Join(", ", flags.Select(flag => $"`--{flag.Name}`"));

    [GeneratedRegex(@"^ {2}--([a-z0-9-]+)", RegexOptions.Multiline)]
    private static partial Regex FlagName();
}
