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
            JsonDocument.Parse("""{"revision":17,"kind":"update","key":"config/\u001b[2J","time":"2030-01-31T07:30:00Z","user":"ann","address":"10.0.0.7","way":"rest","client":"curl/8"}""").RootElement,
            TimeZoneInfo.Utc);
        Assert.Equal("2030-01-31 07:30:00  ann          update  config/\\u001b[2J  (revision 17, rest, curl/8 from 10.0.0.7)", line);
        var noted = JsonElement.Parse("""{"revision":3,"kind":"delete","key":"a","note":"银行\u001b"}""");
        Assert.EndsWith("(revision 3)  # 银行\\u001b", ChangeLine.Of(noted, TimeZoneInfo.Utc), StringComparison.Ordinal);
        Assert.Contains("time unknown", ChangeLine.Of(JsonDocument.Parse("""{"revision":3,"kind":"delete","key64":"/w=="}""").RootElement, TimeZoneInfo.Utc), StringComparison.Ordinal);
    }
}
