using System.Globalization;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;

namespace WebEtcd.Node.Tests.Options;

public sealed class BackupPaceTests
{
    [Theory]
    [InlineData("6h", null, "2030-01-31 10:00", "2030-01-31 10:00")]
    [InlineData("6h", "2030-01-31 08:00", "2030-01-31 10:00", "2030-01-31 14:00")]
    [InlineData("6h", "2030-01-30 08:00", "2030-01-31 10:00", "2030-01-30 14:00")]
    [InlineData("03:00", null, "2030-01-31 10:00", "2030-02-01 03:00")]
    [InlineData("3:00", null, "2030-01-31 02:00", "2030-01-31 03:00")]
    [InlineData("03:00", "2030-01-30 03:00", "2030-01-31 10:00", "2030-01-31 03:00")]
    [InlineData("03:00", "2030-01-31 03:00", "2030-01-31 10:00", "2030-02-01 03:00")]
    public void The_next_one_follows_from_the_last(string text, string? last, string now, string next) =>
        Assert.Equal(At(next), BackupPace.Parse(text)!.Next(last is null ? null : At(last), At(now)));

    [Theory]
    [InlineData("daily")]
    [InlineData("5s")]
    [InlineData("25:00")]
    public void An_invalid_schedule_is_rejected(string text) => Assert.Throws<FlagFormatException>(() => BackupPace.Parse(text));

    [Fact]
    public void An_empty_schedule_means_never() => Assert.Null(BackupPace.Parse(""));

    private static DateTimeOffset At(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
}
