using System.Text;
using WebEtcd.Shared.Findings;
using WebEtcd.Testing;

namespace WebEtcd.Shared.Tests.Findings;

/// <summary>The catalogue of findings is consistent, and docs/reference/findings.md matches it.</summary>
public sealed class FindingCodesTests
{
    private const string WriteVariable = "WEBETCD_WRITE_DOCS";
    private const string Head = """
        # Finding codes

        Each [finding](../monitoring.md) has a code, which stays the same in later versions.
        Its subject is the name of the member that it is about, or empty if it is about the cluster.
        Programs and alert routes should match these two, because titles change.
        In the codes, *place* means backup location, *copy* means standby cluster, and *authority* means CA.

        This page is generated from the code (`WEBETCD_WRITE_DOCS=1`), and a test compares the two.

        | code | subject | meaning |
        |---|---|---|

        """;

    private static readonly FindingCode[] s_codes =
    [
        .. typeof(FindingCodes).GetProperties().Select(property => (FindingCode)property.GetValue(null)!)
            .OrderBy(code => code.Name, StringComparer.Ordinal),
    ];

    [Fact]
    public void Names_are_unique_and_fit_into_labels_and_addresses()
    {
        Assert.Distinct(s_codes.Select(code => code.Name));
        Assert.All(s_codes, code => Assert.Matches("^[a-z]+(-[a-z]+)*$", code.Name));
    }

    [Fact]
    public void A_code_is_hidden_only_by_codes_that_exist() =>
        Assert.Empty(s_codes.SelectMany(code => code.HiddenBy).Except(s_codes.Select(code => code.Name)));

    [Fact]
    public void Each_check_is_made_bad_by_its_codes() => Assert.Equal(
        [
            "alarms: fenced no-space other-alarm stores-differ",
            "backups: backup-cut backup-failed backup-gone backup-in-future backup-overdue backup-place-shared backups-have-lost-writes "
            + "backups-of-lost-cluster continuous-backup-behind continuous-backup-damaged continuous-backup-fills-disk "
            + "continuous-backup-gap continuous-backup-unchecked continuous-backup-undeleted foreign-backups-kept",
            "clocks: clocks-differ",
            "connections: connection-broken",
            "files: data-damaged data-displaced data-unverified",
            "hashes: histories-differ stores-differ",
            "leader: leader-commits-late member-behind no-leader no-quorum",
            "member-lists: member-lists-differ",
            "members: member-release-too-old member-unreachable no-quorum",
            "notifications: notification-failed",
            "space: addresses-run-out disk-nearly-full key-memory-nearly-full no-space store-nearly-full",
            "writes: disk-hangs write-flood writes-slow",
        ],
        s_codes.SelectMany(code => code.Checks, (code, check) => (Check: check, code.Name))
            .GroupBy(pair => pair.Check, (check, pairs) => $"{check}: {string.Join(' ', pairs.Select(pair => pair.Name))}")
            .Order(StringComparer.Ordinal));

    [Fact]
    public void The_page_matches_the_code()
    {
        var page = new StringBuilder(Head);
        foreach (FindingCode code in s_codes)
        {
            string subject = code.Scope is FindingScope.ThisMember or FindingScope.Member ? "member" : "";
            page.Append($"| `{code.Name}` | {subject} | {code.Meaning} |\n");
        }

        string path = Path.Combine(SolutionFolder.Path, "docs", "reference", "findings.md");
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            File.WriteAllText(path, page.ToString());
        }

        Assert.True(
            File.ReadAllText(path) == page.ToString(),
            $"docs/reference/findings.md is outdated: run this test with {WriteVariable}=1 to write it");
    }
}
