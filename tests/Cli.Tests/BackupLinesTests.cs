using System.Text.Json;

namespace WebEtcd.Cli.Tests;

public sealed class BackupLinesTests
{
    [Fact]
    public void Members_that_agree_about_the_continuous_backup_share_one_line() =>
        Assert.Equal(["  Continuous backup: Safe."], DoctorSummary.BackupLinesOf([AnswerOf("n1", "Safe."), AnswerOf("n2", "Safe.")]));

    [Fact]
    public void Members_that_disagree_about_the_continuous_backup_are_named() => Assert.Equal(
        ["  Continuous backup: Safe. (says n1, n3)", "  Continuous backup: Behind. (says n2)"],
        DoctorSummary.BackupLinesOf([AnswerOf("n1", "Safe."), AnswerOf("n2", "Behind."), AnswerOf("n3", "Safe.")]));

    private static DoctorAnswer AnswerOf(string member, string loss) =>
        new(new Uri("http://localhost:2379"), JsonElement.Parse($$"""{"member":"{{member}}","continuous_backup":"{{loss}}"}"""));
}
