using System.Globalization;
using System.Text;
using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>Values are returned unchanged, with a content type that no browser executes.</summary>
public sealed class ValueTests(KeysNode node) : IClassFixture<KeysNode>
{
    [Theory]
    [InlineData("t/json", "{\"a\":[1,2]}\n", "application/json")]
    [InlineData("t/half.json", "{\"a\":", "text/plain; charset=utf-8")]
    [InlineData("t/number", "5", "text/plain; charset=utf-8")]
    [InlineData("t/empty", "", "text/plain; charset=utf-8")]
    [InlineData("t/some.yaml", "a: 1", "application/yaml; charset=utf-8")]
    [InlineData("t/some.toml", "a = 1", "application/toml; charset=utf-8")]
    [InlineData("t/umlaut", "[\"K\u00c3\u00b6ln\"]", "application/json; charset=utf-8")]
    [InlineData("t/page.html", "<!doctype html><script>alert(1)</script>", "text/plain; charset=utf-8")]
    [InlineData("t/drawing.svg", "<svg xmlns='http://www.w3.org/2000/svg' onload='alert(1)'/>", "text/plain; charset=utf-8")]
    [InlineData("t/code.js", "alert(1)", "text/plain; charset=utf-8")]
    [InlineData("t/picture.png", "\u0089PNG\r\n\u001a\n...", "image/png")]
    [InlineData("t/bytes", "\0\u0001\u00ff", "application/octet-stream")]
    public async Task A_value_comes_back_as_it_was_under_a_harmless_type(string key, string value, string type)
    {
        byte[] bytes = Encoding.Latin1.GetBytes(value);
        (await node.Client.SendAsync("PUT", "/keys/" + key, bytes, ("Content-Type", "text/html"))).Ok();
        KeysAnswer answer = (await node.Client.GetAsync("/keys/" + key)).Ok();
        Assert.Equal(bytes, answer.Body);
        Assert.Equal(type, answer.Headers["Content-Type"]);
        Assert.Equal("nosniff", answer.Headers["X-Content-Type-Options"]);
        Assert.Contains("sandbox", answer.Headers["Content-Security-Policy"], StringComparison.Ordinal);
        Assert.Equal("same-origin", answer.Headers["Cross-Origin-Resource-Policy"]);
        Assert.Equal(bytes.Length.ToString(), (await node.Client.SendAsync("HEAD", "/keys/" + key)).Headers["Content-Length"]);
    }

    [Theory]
    [InlineData("True")]
    [InlineData("TRUE")]
    [InlineData("1")]
    public async Task A_list_is_asked_for_as_scripts_write_it_and_names_its_charset(string word)
    {
        (await node.Client.SendAsync("PUT", "/keys/cities/a", "Köln"u8.ToArray())).Ok();
        KeysAnswer answer = (await node.Client.GetAsync($"/keys/cities/?prefix={word}")).Ok();
        Assert.Contains("Köln", answer.Text, StringComparison.Ordinal);
        Assert.Equal("application/json; charset=utf-8", answer.Headers["Content-Type"]);
    }

    [Theory]
    [InlineData("""{"then":[{"op":"put","key":"city","value":"Malmö"}]}""", "save it as UTF-8")]
    [InlineData("""{"then":[{"op":"put","key":"city"}]}""", "must have value or value64.")]
    public async Task A_refused_transaction_names_the_cause(string latin1, string cause) =>
        Assert.Contains(cause, (await node.Client.SendAsync("POST", "/txn", Encoding.Latin1.GetBytes(latin1))).Text, StringComparison.Ordinal);

    [Fact]
    public async Task A_large_value_is_kept_and_one_that_is_too_large_is_refused()
    {
        byte[] large = new byte[1_500_000];
        new Random(1).NextBytes(large);
        (await node.Client.SendAsync("PUT", "/keys/large", large)).Ok();
        Assert.Equal(large, (await node.Client.GetAsync("/keys/large")).Body);
        KeysAnswer refused = await node.Client.SendAsync("PUT", "/keys/larger", new byte[1536 * 1024]);
        Assert.Equal((413, "too_large"), (refused.Status, refused.Problem));
    }

    [Theory]
    [InlineData("Content-Type", "multipart/form-data; boundary=x", 415)]
    [InlineData("Content-Encoding", "gzip", 415)]
    [InlineData("Content-Range", "bytes 5-9/10", 400)]
    public async Task A_body_that_is_not_the_value_is_refused(string header, string value, int status)
        => Assert.Equal(status, (await node.Client.SendAsync("PUT", "/keys/wrapped", [1], (header, value))).Status);

    [Fact]
    public async Task The_past_of_a_key_is_read_by_revision()
    {
        long first = (await node.Client.PutAsync("/keys/past", "one")).Ok().Json.GetProperty("revision").GetInt64();
        (await node.Client.PutAsync("/keys/past", "two")).Ok();
        KeysAnswer answer = (await node.Client.GetAsync($"/keys/past?revision={first}")).Ok();
        Assert.Equal(("one", $"\"{first}\"", "1"), (answer.Text, answer.Headers["ETag"], answer.Headers["Etcd-Version"]));
        Assert.Equal((404, "key_not_found"), await OutcomeAsync($"/keys/past?revision={first - 1}"));

        await node.Client.GatewayAsync("/v3/kv/compaction", $$"""{"revision":{{first + 1}}}""");
        Assert.Equal((410, "compacted"), await OutcomeAsync($"/keys/past?revision={first}"));
        Assert.Equal("two", (await node.Client.GetAsync("/keys/past")).Text);
    }

    [Fact]
    public async Task Old_revisions_are_also_read_by_time()
    {
        using TestDirectory directory = new();
        await using ServerNode server = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        using KeysClient client = new(server.Ports.ClientUrl);
        (await client.PutAsync("/keys/t/a", "one")).Ok();
        string then = await TimeOfLastChangeAsync(client);
        await Eventually.TrueAsync("a later time", () => Task.FromResult(DateTimeOffset.UtcNow > DateTimeOffset.Parse(then, CultureInfo.InvariantCulture).AddMilliseconds(1)));
        (await client.PutAsync("/keys/t/a", "two")).Ok();
        (await client.PutAsync("/keys/t/b", "three")).Ok();
        string query = "revision=" + Uri.EscapeDataString(then);

        KeysAnswer value = (await client.GetAsync($"/keys/t/a?{query}")).Ok();
        Assert.Equal(("one", "2"), (value.Text, value.Headers["Etcd-Read-Revision"]));
        JsonElement list = (await client.GetAsync($"/keys/t/?prefix&{query}")).Ok().Json;
        Assert.Equal((2, 1), (list.GetProperty("revision").GetInt64(), list.GetProperty("count").GetInt64()));
        Assert.Equal(1, (await client.GetAsync($"/changes/t/?prefix&to={Uri.EscapeDataString(then)}")).Ok().Json.GetProperty("changes").GetArrayLength());
        using (EventStream stream = await client.WatchAsync($"/watch/t/?prefix&{query}"))
        {
            Assert.Equal("one", (await stream.NextAsync())!.Value.GetProperty("value").GetString());
        }

        KeysAnswer early = await client.GetAsync("/keys/t/a?revision=2001-01-01");
        Assert.Equal((404, "unknown_time"), (early.Status, early.Problem));
        Assert.Contains("times are known from", early.Text, StringComparison.Ordinal);
        await client.GatewayAsync("/v3/kv/compaction", """{"revision":4}""");
        KeysAnswer compacted = await client.GetAsync($"/keys/t/a?{query}");
        Assert.Equal((410, "compacted"), (compacted.Status, compacted.Problem));
        Assert.Contains("The oldest revision kept is 4", compacted.Text, StringComparison.Ordinal);

        // A reader that reconnects continues at its event, whatever the given time means by then.
        using EventStream resumed = await client.WatchAsync($"/watch/t/?prefix&{query}", "3");
        Assert.Equal("three", (await resumed.NextAsync())!.Value.GetProperty("value").GetString());
    }

    [Fact]
    public async Task A_key_with_a_time_to_live_has_a_lease_and_a_refused_one_leaves_none()
    {
        JsonElement written = (await node.Client.PutAsync("/keys/brief?ttl=60", "x")).Ok().Json;
        string lease = written.GetProperty("lease").GetString()!;
        Assert.Equal(60, written.GetProperty("ttl").GetInt64());
        Assert.Equal(lease, (await node.Client.GetAsync("/keys/brief")).Headers["Etcd-Lease"]);
        (await node.Client.PutAsync($"/keys/brief/too?lease={lease}", "x")).Ok();
        JsonElement leases = await node.Client.GatewayAsync("/v3/lease/leases", "{}");
        Assert.Equal(412, (await node.Client.PutAsync("/keys/brief?ttl=60", "y", ("If-None-Match", "*"))).Status);
        Assert.Equal(leases.GetProperty("leases").ToString(), (await node.Client.GatewayAsync("/v3/lease/leases", "{}")).GetProperty("leases").ToString());

        await node.Client.GatewayAsync("/v3/lease/revoke", $$"""{"ID":"{{Convert.ToInt64(lease, 16)}}"}""");
        Assert.Equal(404, (await node.Client.GetAsync("/keys/brief")).Status);
        Assert.Equal(404, (await node.Client.GetAsync("/keys/brief/too")).Status);
        Assert.Equal((404, "not_found"), await OutcomeAsync($"/keys/brief?lease={lease}", "PUT"));
    }

    private async Task<(int Status, string Problem)> OutcomeAsync(string target, string method = "GET")
    {
        KeysAnswer answer = await node.Client.SendAsync(method, target, method == "PUT" ? [] : null);
        return (answer.Status, answer.Problem);
    }

    private static async Task<string> TimeOfLastChangeAsync(KeysClient client) =>
        (await client.GetAsync("/changes?limit=1")).Ok().Json.GetProperty("changes")[0].GetProperty("time").GetString()!;
}
