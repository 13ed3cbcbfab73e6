using System.Text.RegularExpressions;
using WebEtcd.Node.Options;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Options;

/// <summary><see cref="FlagMatrix"/> is complete, and the gate runs the tests that it names.</summary>
public sealed partial class FlagMatrixTests
{
    private const string SystemFolder = "System";

    /// <summary>The beginnings of the names of the system tests in the gate, after the name of each part.</summary>
    private static readonly string[] GatePrefixes =
    [
        .. Quoted().Matches(GateParts().Match(Read(".ci/parts")).Value)
            .SelectMany(part => part.Groups[1].Value.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Skip(1)),
    ];

    [Fact]
    public void Each_flag_has_one_row_and_each_row_a_flag()
    {
        string[] flags = [.. ServerFlags.Flags.Select(flag => flag.Name)];
        string[] rows = [.. FlagMatrix.Rows.Select(row => row.Flag)];

        AssertNone(flags.Except(rows).Select(flag => $"--{flag} needs a row in {nameof(FlagMatrix)}"));
        AssertNone(rows.Except(flags).Select(flag => $"--{flag} has a row, but is no flag"));
        Assert.Distinct(rows);
    }

    [Fact]
    public void Each_row_has_either_tests_or_a_reason() => AssertNone(FlagMatrix.Rows
        .Where(row => (row.Tests.Length == 0) == string.IsNullOrWhiteSpace(row.Reason))
        .Select(row => $"--{row.Flag} needs either tests or a reason"));

    [Fact]
    public void Each_named_test_uses_its_flag_and_runs_in_the_gate() =>
        AssertNone(FlagMatrix.Rows.SelectMany(row => row.Tests.Select(test => FindProblem(test, row.Flag))).OfType<string>());

    [Theory]
    [InlineData("System/FlagEffects/NoTests.The_quota_refuses_writes", "quota-backend-bytes", "does not exist")]
    [InlineData("System/FlagEffects/StorageFlagTests.The_quota", "quota-backend-bytes", "does not exist")]
    [InlineData("System/FlagEffects/SharedTlsFlagTests.StartAllPlacesAsync", "cert-file", "does not exist")]
    [InlineData("System/FlagEffects/StorageFlagTests.The_quota_refuses_writes", "wal-dir", "does not use")]
    [InlineData("System/FlagEffects/MemberFlagTests.The_token_decides_the_cluster_ID", "initial-cluster", "does not use")]
    [InlineData("System/Tls/WithdrawalTests.A_withdrawn_certificate_loses_its_connection_and_its_successor_works", "tls-secret-file", "is not in the gate")]
    public void A_wrong_row_is_found(string test, string flag, string problem) =>
        Assert.Contains(problem, FindProblem(test, flag), StringComparison.Ordinal);

    private static void AssertNone(IEnumerable<string> problems)
    {
        string text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }

    /// <summary>The gate runs all tests outside <c>tests/System</c>, including the slow ones that <c>dotnet test</c> leaves out.</summary>
    private static string? FindProblem(string test, string flag)
    {
        string[] path = test.Split('/');
        if (path[0] == SystemFolder && !GatePrefixes.Any(prefix => string.Join('.', path[1..]).StartsWith(prefix, StringComparison.Ordinal)))
        {
            return $"{test} is not in the gate: add it to gate_parts in .ci/parts";
        }

        string file = $"tests/{test[..test.LastIndexOf('.')]}.cs";
        string source = File.Exists(Path.Combine(SolutionFolder.Path, file)) ? Read(file) : "";
        ILookup<string, string> members = Member().Matches(Comment().Replace(source, "")).ToLookup(
            member => member.Groups["name"].Value, member => member.Value);
        string method = test[(test.LastIndexOf('.') + 1)..];
        if (!members[method].Any(TestAttribute().IsMatch))
        {
            return $"{test} does not exist, or is skipped";
        }

        IEnumerable<string> names = ServerFlags.Flags.FirstOrDefault(known => known.Name == flag)?.Names ?? [flag];
        return UsedFlag().Matches(SourceOf(method, members)).Any(used => names.Contains(used.Groups[1].Value))
            ? null
            : $"{test} does not use --{flag}";
    }

    /// <summary>Returns the source of a test, with that of the constants and helpers of its file that it uses.</summary>
    private static string SourceOf(string method, ILookup<string, string> members)
    {
        List<string> used = [method];
        for (int i = 0; i < used.Count; i++)
        {
            IEnumerable<string> words = members[used[i]].SelectMany(text => Word().Matches(text)).Select(word => word.Value);
            used.AddRange([.. words.Where(members.Contains).Except(used)]);
        }

        return string.Concat(used.SelectMany(name => members[name]));
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(SolutionFolder.Path, file)).ReplaceLineEndings("\n");

    [GeneratedRegex(@"^gate_parts=\(.*?^\)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex GateParts();

    [GeneratedRegex("\"([^\"]*)\"")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"^ *//.*\n", RegexOptions.Multiline)]
    private static partial Regex Comment();

    /// <summary>A member of a class: its attributes, its declaration, and the lines up to the next attribute or declaration.</summary>
    [GeneratedRegex(@"(^    \[\w.*\n)*^    (public|private) [^=\n]*?(?<name>\w+)(\(| =).*\n((?!    (\[\w|public|private)).*\n)*", RegexOptions.Multiline)]
    private static partial Regex Member();

    /// <summary>Without arguments, which could skip the test or make it explicit.</summary>
    [GeneratedRegex(@"\[(Fact|Theory)\]")]
    private static partial Regex TestAttribute();

    [GeneratedRegex(@"--([a-z][a-z0-9-]*)")]
    private static partial Regex UsedFlag();

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();
}
