using System.Text;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Bodies and values as Windows saves them, and what an import drops.</summary>
public sealed class FileInputTests(SyncHost host) : IClassFixture<SyncHost>
{
    [Theory]
    [InlineData("utf-8", "", true)]
    [InlineData("utf-8", "\uFEFF", true)]
    [InlineData("utf-16", "\uFEFF", true)]
    [InlineData("utf-16BE", "\uFEFF", true)]
    [InlineData("utf-16", "", false)]
    [InlineData("utf-16BE", "", false)]
    [InlineData("utf-32", "\uFEFF", false)]
    public async Task All_routes_take_the_same_encodings(string encoding, string mark, bool isTaken)
    {
        (string Call, string Body)[] calls =
        [
            ("POST txn", """{"then":[{"op":"get","key":"a"}]}"""),
            ("POST replace?dryRun", """{"find":"a","with":"b"}"""),
            ("PUT limits/limited/", """{"maxBytes":"1MiB"}"""),
            ("POST import?dryRun", """{"a":"b"}"""),
        ];
        foreach ((string call, string body) in calls)
        {
            SyncAnswer answer = await host.SendBytesAsync(call, Encoding.GetEncoding(encoding).GetBytes(mark + body));

            Assert.Equal((call, isTaken ? 200 : 400, !isTaken), (call, answer.Status, answer.Text.Contains("save it as UTF-8", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_replacement_in_Latin1_writes_no_replacement_character()
    {
        await host.ResetAsync("a=old");

        SyncAnswer answer = await host.SendBytesAsync("POST replace", Encoding.Latin1.GetBytes("""{"find":"old","with":"Köln"}"""));

        Assert.Equal(("400 bad_request", "a=old"), (answer.Error, await host.AllAsync()));
    }

    [Theory]
    [InlineData("regex&text=(?m)%5Eport=80$", "port=80")]
    [InlineData("text=db%0Aport", "port=80")]
    [InlineData("regex&text=%5Ehost", "host=db")]
    public async Task A_search_sees_through_Windows_line_ends(string query, string excerpt)
    {
        await host.ResetAsync("a=\uFEFFhost=db\r\nport=80\r\n");

        Assert.Contains(excerpt, Assert.Single((await host.SendAsync($"GET search?{query}")).Keys), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_import_lists_the_empty_objects_that_it_drops()
    {
        await host.ResetAsync();

        Assert.Equal("""["router/tls"]""", (await host.SendAsync("POST import/edge?dryRun", "router:\n  port: 80\n  tls: {}\n"))["emptyObjects"]);
        Assert.Null((await host.SendAsync("POST import/edge", "port: 80\n"))["emptyObjects"]);
    }
}
