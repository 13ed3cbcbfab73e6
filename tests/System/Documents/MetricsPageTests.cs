using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>docs/reference/metrics.md lists the metrics that a node serves under its own names.</summary>
public sealed partial class MetricsPageTests
{
    private const string WriteVariable = "WEBETCD_WRITE_DOCS";
    private const string Head = """
        # WebEtcd's own metrics

        `/metrics` serves these metrics in addition to [etcd's](monitoring.md#etcds-metrics).
        Audit log metrics require `--audit-log`, and metrics for a standby cluster (*copy*) require `--follow`.
        Metrics for unsaved changes and gaps require `--backup-continuous`.
        This page is generated from the code (`WEBETCD_WRITE_DOCS=1`), and a test compares the two.

        | metric | type | meaning |
        |---|---|---|

        """;

    [Fact]
    public async Task The_page_matches_the_metrics_of_a_node()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the documents are about WebEtcd");
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using TestDirectory directory = new();

        // The metrics of a copy exist even if its source never answers. In the shell's own network, nothing listens on that port.
        await IsolatedShell.RunAsync($"""
            webetcd --audit-log audit.log --follow http://localhost:12379 --backup-continuous --backup-dir backups &
            until curl --silent --fail --output '{directory["metrics"]}' localhost:2379/metrics; do kill -0 $! || exit 1; sleep 0.1; done
            """, TimeSpan.FromMinutes(3));
        IEnumerable<string> rows = OwnFamily().Matches(await File.ReadAllTextAsync(directory["metrics"], cancellation))
            .Select(family => $"| `{family.Groups["name"]}` | {family.Groups["type"]} | {family.Groups["help"]} |\n");
        string expected = Head + string.Concat(rows);

        string path = Path.Combine(SolutionFolder.Path, "docs", "reference", "metrics.md");
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            await File.WriteAllTextAsync(path, expected, cancellation);
        }

        string actual = await File.ReadAllTextAsync(path, cancellation);
        Assert.True(
            actual == expected,
            $"docs/reference/metrics.md is not what the code says: run this test with {WriteVariable}=1 to write it");
    }

    [GeneratedRegex(@"^# HELP (?<name>webetcd_\w+) (?<help>.*)\n# TYPE \k<name> (?<type>\w+)$", RegexOptions.Multiline)]
    private static partial Regex OwnFamily();
}
