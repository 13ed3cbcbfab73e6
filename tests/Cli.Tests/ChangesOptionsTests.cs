using System.Text.Json;

namespace WebEtcd.Cli.Tests;

public sealed class ChangesOptionsTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 31, 9, 30, 0, TimeSpan.FromHours(2));

    [Fact]
    public void Times_are_in_the_time_zone_of_the_terminal()
    {
        var options = ChangesOptions.Parse(["--prefix", "/config", "--since=08:00", "-f", "--user", "ann", "--endpoint", "10.0.0.7:2379"], Now);
        Assert.Empty(options.Errors);
        Assert.Equal(("/config", "true", "2030-01-31T06:00:00.000Z", "ann"), (options.Query["key"], options.Query["prefix"], options.Query["since"], options.Query["user"]));
        Assert.Equal((true, null, new Uri("http://10.0.0.7:2379")), (options.FollowsNewChanges, options.MaxChanges, options.Members[0]));
        Assert.Equal(100, ChangesOptions.Parse([], Now).MaxChanges);
    }

    [Theory]
    [InlineData("--since=08:00", "--until=18:00")]
    [InlineData("--until=18:00", "--since=08:00")]
    public void An_end_later_today_is_not_taken_for_yesterday(string first, string second) =>
        Assert.Equal("2030-01-31T16:00:00.000Z", ChangesOptions.Parse([first, second], Now).Query["until"]);

    [Theory]
    [InlineData("09:00", "The end is read as tomorrow, 2030-02-01 09:00:00 +02:00")]
    [InlineData("30 Jan", "The end is read as 2031-01-30 00:00:00 +02:00")]
    [InlineData("18:00", "")]
    [InlineData("2030-02-01 09:00", "")]
    public void An_end_that_moves_to_a_later_day_gets_a_warning(string until, string warning) =>
        Assert.Equal(warning, string.Concat(ChangesOptions.Parse(["--since=10m", $"--until={until}"], Now).Warnings).Split('.')[0]);

    [Theory]
    [InlineData("08:00", false)]
    [InlineData("31 Dec", false)]
    [InlineData("2029-12-31 04:00", false)]
    [InlineData("90m", true)]
    [InlineData("08:00 UTC", true)]
    [InlineData("2029-12-31 04:00 +09:00", true)]
    [InlineData("@1896102000", true)]
    [InlineData("20300131-140005", true)]
    public void Only_a_local_time_needs_the_zone_of_TZ(string time, bool isAccepted)
    {
        var options = ChangesOptions.Parse(["--since", time], Now, TimeZoneInfo.Utc, unknownZone: "KST-9");

        Assert.Equal(isAccepted ? 0 : 1, options.Errors.Count);
        Assert.All(options.Errors, error => Assert.Contains("TZ=KST-9 cannot be loaded. Add its offset", error, StringComparison.Ordinal));
        Assert.Equal(isAccepted, options.Warnings.Exists(warning => warning.Contains("printed in UTC", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("", true)]
    [InlineData("UTC", true)]
    [InlineData(":Etc/UTC", true)]
    [InlineData("UTC0", true)]
    [InlineData("GMT+00:00", true)]
    [InlineData("Asia/Seoul", false)]
    [InlineData("KST-9", false)]
    [InlineData("UTC+9", false)]
    [InlineData("GMT0BST", false)]
    [InlineData(":/no/such/file", false)]
    public void A_zone_that_has_fallen_back_to_UTC_is_unknown(string? variable, bool isKnown)
    {
        Assert.Equal(isKnown ? null : variable, TerminalZone.FindUnknown(variable, TimeZoneInfo.Utc));
        Assert.Null(TerminalZone.FindUnknown(variable, TimeZoneInfo.CreateCustomTimeZone("loaded", TimeSpan.Zero, null, null)));
    }

    [Fact]
    public void Key_filters_changes_and_key_file_is_for_the_certificate()
    {
        var options = ChangesOptions.Parse(["--key", "/a", "--cacert", "ca", "--cert", "c", "--key-file", "k"], Now);
        Assert.Empty(options.Errors);
        Assert.Equal(("/a", new ClientTls("ca", "c", "k")), (options.Query["key"], options.Tls));
    }

    [Theory]
    [InlineData("--user ann", null, "ann")]
    [InlineData("--user a:b --login root:x", "root:x", "a:b")]
    [InlineData("--user root:x", "root:x", null)]
    [InlineData("--user root --password x", "root:x", null)]
    public void User_filters_changes_unless_it_has_a_password(string arguments, string? login, string? filter)
    {
        var options = ChangesOptions.Parse(arguments.Split(' '), Now);
        Assert.Empty(options.Errors);
        Assert.Equal((login, filter), (options.Login, options.Query.GetValueOrDefault("user")));
    }

    [Fact]
    public void A_time_is_accepted_as_the_server_prints_it() =>
        Assert.Equal("2030-01-27T08:22:00.000Z", ChangesOptions.Parse(["--since", "2030-01-27 08:22 UTC"], Now).Query["since"]);

    [Theory]
    [InlineData("--cert", "c")]
    [InlineData("--since", "soon")]
    [InlineData("--limit", "0")]
    [InlineData("-w", "yaml")]
    [InlineData("--sinse", "1h")]
    [InlineData("since", null)]
    [InlineData("--prefix", null)]
    public void Invalid_arguments_are_named(string name, string? value) =>
        Assert.Contains(name, Assert.Single(ChangesOptions.Parse(value is null ? [name] : [name, value], Now).Errors), StringComparison.Ordinal);

    [Fact]
    public void A_change_is_one_line_with_escaped_control_characters()
    {
        string line = ChangeLine.Of(
            JsonElement.Parse("""{"revision":17,"kind":"update","key":"config/\u001b[2J","time":"2030-01-31T07:30:00Z","user":"ann","address":"10.0.0.7","way":"rest","client":"curl/8"}"""),
            TimeZoneInfo.Utc);
        Assert.Equal("2030-01-31 07:30:00  ann          update  config/\\u001b[2J  (revision 17, rest, curl/8 from 10.0.0.7)", line);
        var noted = JsonElement.Parse("""{"revision":3,"kind":"delete","key":"a","note":"银行\u001b"}""");
        Assert.EndsWith("(revision 3)  # 银行\\u001b", ChangeLine.Of(noted, TimeZoneInfo.Utc), StringComparison.Ordinal);
        Assert.Contains("time unknown", ChangeLine.Of(JsonElement.Parse("""{"revision":3,"kind":"delete","key64":"/w=="}"""), TimeZoneInfo.Utc), StringComparison.Ordinal);
    }
}
