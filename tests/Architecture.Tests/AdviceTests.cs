using System.Text.RegularExpressions;

namespace WebEtcd.Architecture.Tests;

/// <summary>A message that advises giving up data takes its words from <c>RecoverySteps</c>, which compare or save the data first.</summary>
public sealed partial class AdviceTests
{
    /// <summary>The other messages that speak of emptying a directory, and why each is safe.</summary>
    private static readonly (string File, string Words)[] Safe =
    [
        // They ask for a backup first.
        ("Cli/TakeOverCommand.cs", "empty data directories"),
        ("Dashboard/Pages/Follow/FollowPage.razor", "empty data directories"),
        ("Node/Standby/FollowFindings.cs", "empty data directories"),
        ("Node/Standby/FollowFindings.cs", "empty data directories"),

        // They are about a new member, or one whose disk is lost.
        ("Dashboard/Pages/Follow/FollowPage.razor", "empty data directory"),
        ("Node/Hosting/MemberStart.cs", "start without data"),
        ("Node/Joining/PredecessorRules.cs", "delete its volume"),
        ("Shared/Findings/MissingMemberSteps.cs", "empty data directory"),

        // They choose another directory, or move the data first.
        ("Node/Backups/Owners/PlaceFindings.cs", "empty directory"),
        ("Node/Joining/RepairReasons.cs", "empty directory"),
        ("Node/Restores/SnapshotOptions.cs", "empty directory"),
        ("Storage/DataDirectory/ForeignFiles.cs", "empty directory"),
        ("Storage/DataDirectory/LogDirectory.cs", "empty directory"),

        // It deletes only an unfinished restore.
        ("Storage/DataDirectory/ForeignFiles.cs", "delete the '{RestoreName}' folder"),
        ("Storage/DataDirectory/ForeignFiles.cs", "start empty"),

        // They describe what has happened.
        ("Node/Joining/MembershipRules.cs", "empty data directory"),
    ];

    [Fact]
    public void No_other_message_advises_emptying_a_directory()
    {
        IEnumerable<(string, string)> found = Repository.Files
            .Where(file => file.StartsWith("src/", StringComparison.Ordinal) && Path.GetExtension(file) is ".cs" or ".razor")
            .Where(file => !file.StartsWith("src/Shared/Findings/RecoverySteps", StringComparison.Ordinal))
            .SelectMany(file => FindAdvice(Repository.Text(file)).Select(words => (file["src/".Length..], words)));

        Assert.Equal(string.Join('\n', Safe.Order()), string.Join('\n', found.Order()));
    }

    [Theory]
    [InlineData("\"Start the others with empty \"\n + $\"data directories.\"", true)]
    [InlineData("\"Then wipe its volume.\"", true)]
    [InlineData("\"Delete the data directory, and restart.\"", true)]
    [InlineData("$\"Remove {dataDirectory}, and restart.\"", true)]
    [InlineData("\"Empty its data directory.\"", true)]
    [InlineData("\"Run rm -rf on it.\"", true)]
    [InlineData("\"Do not delete its data.\"", false)]
    [InlineData("// A start with an empty data directory founds a cluster.", false)]
    public void The_search_finds_the_usual_wordings(string code, bool isFound) => Assert.Equal(isFound, FindAdvice(code).Any());

    private static IEnumerable<string> FindAdvice(string code) =>
        Emptying().Matches(Concatenation().Replace(Comment().Replace(code, ""), "")).Select(match => match.Value);

    [GeneratedRegex(@"^\s*//.*$|@\*.*\*@", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"""\s*\+\s*\$?""")]
    private static partial Regex Concatenation();

    [GeneratedRegex(
        @"\bempty (data )?(director(y|ies)|volumes?|disks?)\b|\bstart (empty|without data)\b|\brm -r"
            + @"|(?<!not |never )\b(delete|remove|empty|wipe|erase|discard|clear) "
            + @"((its|the|their|this|that|each|all) (\S+ )?(data|director(y|ies)|volumes?|disks?)\b|the '\S+' folder|\{\S*Directory\})",
        RegexOptions.IgnoreCase)]
    private static partial Regex Emptying();
}
