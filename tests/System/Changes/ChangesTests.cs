using System.Text.Json;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;

namespace WebEtcd.SystemTests.Changes;

/// <summary>The list of changes, over the API.</summary>
public sealed class ChangesTests(KeysNode node) : IClassFixture<KeysNode>
{
    [Fact]
    public async Task A_change_has_a_time_an_address_a_source_and_a_client()
    {
        DateTimeOffset before = DateTimeOffset.UtcNow.AddSeconds(-1);
        (await node.Client.PutAsync("/keys/who/a", "1", ("User-Agent", "tester/1"))).Ok();
        await node.Client.GatewayAsync("/v3/kv/deleterange", $$"""{"key":"{{Convert.ToBase64String("who/a"u8)}}"}""");
        JsonElement[] changes = await ListAsync("/changes/who/?prefix");
        Assert.Equal(["delete", "create"], changes.Select(change => change.GetProperty("kind").GetString()));
        JsonElement created = changes[1];
        Assert.Equal(("who/a", "127.0.0.1", "rest", "tester/1"), (Text(created, "key"), Text(created, "address"), Text(created, "way"), Text(created, "client")));
        Assert.InRange(created.GetProperty("time").GetDateTimeOffset(), before, DateTimeOffset.UtcNow.AddSeconds(1));
    }

    [Fact]
    public async Task A_note_belongs_to_one_write_of_a_connection()
    {
        await using WebEtcd.Client.EtcdClient etcd = new(node.Server.Ports.ClientUrl);
        (await node.Client.PutAsync("/keys/why/a", "1", ("Etcd-Note", "OPS-12: 50% slower"))).Ok();
        (await node.Client.PutAsync("/keys/why/a", "2")).Ok();
        WebEtcd.Client.IEtcdClient view = etcd.WithNote("银行 %41");
        await view.PutAsync("why/a", "3");
        await view.DeleteAsync("why/a");
        ((IDisposable)view).Dispose();
        await etcd.PutAsync("why/a", "4");

        Assert.Equal(
            [null, "银行 %41", "银行 %41", null, "OPS-12: 50% slower"],
            (await ListAsync("/changes/why/a")).Select(change => change.TryGetProperty("note", out JsonElement note) ? note.GetString() : null));
        Assert.Single(await ListAsync("/changes/why/a?note=ops-12"));
        Assert.Throws<ArgumentException>(() => etcd.WithNote("two\nlines"));
    }

    [Fact]
    public async Task The_gateway_takes_a_note_in_raw_utf8_as_curl_sends_it()
    {
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false, RequestHeaderEncodingSelector = (_, _) => System.Text.Encoding.UTF8 });
        http.DefaultRequestHeaders.Add("Etcd-Note", "银行 é");
        using StringContent put = new($$"""{"key":"{{Convert.ToBase64String("raw"u8)}}"}""");
        using HttpResponseMessage response = await http.PostAsync(new Uri(node.Server.Ports.ClientUrl + "/v3/kv/put"), put);
        Assert.Equal("银行 é", Text(Assert.Single(await ListAsync("/changes/raw")), "note"));
    }

    [Fact]
    public async Task A_bad_note_stops_a_write_and_no_read()
    {
        (string, string) tooLong = ("Etcd-Note", new string('x', 257));
        string leases = (await node.Client.GetAsync("/leases")).Ok().Text;
        foreach ((string method, string target) in new[] { ("PUT", "/keys/bad/a"), ("PUT", "/keys/bad/a?ttl=600"), ("POST", "/import/bad/") })
        {
            KeysAnswer refusal = await node.Client.SendAsync(method, target, """{"a":"1"}"""u8.ToArray(), tooLong);
            Assert.Equal(400, refusal.Status);
            Assert.Contains("257 bytes", refusal.Text, StringComparison.Ordinal);
        }

        Assert.Empty(await ListAsync("/changes/bad/?prefix"));
        Assert.Equal(leases, (await node.Client.GetAsync("/leases", tooLong)).Ok().Text);
    }

    [Fact]
    public async Task Pages_and_filters_return_matching_changes()
    {
        for (int i = 0; i < 25; i++)
        {
            (await node.Client.PutAsync($"/keys/page/{i % 5}", "v", ("User-Agent", i % 2 == 0 ? "even" : "odd"))).Ok();
        }

        List<string> seen = [];
        string? next = null;
        do
        {
            JsonElement page = (await node.Client.GetAsync($"/changes/page/?prefix&limit=4&client=odd{(next is null ? "" : "&cursor=" + next)}")).Ok().Json;
            seen.AddRange(page.GetProperty("changes").EnumerateArray().Select(change => Text(change, "key")));
            next = page.TryGetProperty("next", out JsonElement cursor) ? cursor.GetString() : null;
        }
        while (next is not null);
        Assert.Equal(Enumerable.Range(0, 25).Where(i => i % 2 == 1).Reverse().Select(i => $"page/{i % 5}"), seen);
        Assert.Equal(5, (await ListAsync("/changes/page/3")).Length);
        Assert.Empty(await ListAsync("/changes/page/?prefix&until=1h"));
        Assert.Equal(25, (await ListAsync("/changes/page/?prefix&since=1h")).Length);
    }

    [Fact]
    public async Task Polls_as_the_reference_describes_them_get_each_change_once_during_writes()
    {
        string reference = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "rest-api.md"));
        Assert.Contains("pass the **first** page's `revision` plus one as `from`", reference, StringComparison.Ordinal);
        static long RevisionOf(JsonElement item) => item.GetProperty("revision").GetInt64();
        List<long> written = [], polled = [];
        async Task WriteAsync() => written.Add(RevisionOf((await node.Client.PutAsync($"/keys/poll/{written.Count % 3}", "v")).Ok().Json));
        for (int i = 0; i < 30; i++)
        {
            await WriteAsync();
        }

        // A write follows each page but the last of its poll, so the polls get shorter until one has a single page.
        for (long from = 1, before = -1; polled.Count > before;)
        {
            before = polled.Count;
            string target = $"/changes/poll/?prefix&limit=3&from={from}";
            JsonElement page = (await node.Client.GetAsync(target)).Ok().Json;
            from = RevisionOf(page) + 1;
            polled.AddRange(page.GetProperty("changes").EnumerateArray().Select(RevisionOf));
            while (page.TryGetProperty("next", out JsonElement cursor))
            {
                await WriteAsync();
                page = (await node.Client.GetAsync($"{target}&cursor={cursor}")).Ok().Json;
                polled.AddRange(page.GetProperty("changes").EnumerateArray().Select(RevisionOf));
            }
        }

        Assert.InRange(written.Count, 31, 60);
        Assert.Equal(written, polled.Order());
    }

    [Fact]
    public async Task A_stream_of_changes_has_their_origins()
    {
        (await node.Client.PutAsync("/keys/flow/a", "1", ("User-Agent", "first"))).Ok();
        using EventStream stream = await node.Client.WatchAsync("/changes/flow/?prefix&follow&since=1h&kind=create");
        (await node.Client.PutAsync("/keys/flow/a", "2", ("User-Agent", "second"))).Ok();
        (await node.Client.PutAsync("/keys/flow/b", "3", ("User-Agent", "third"))).Ok();
        Assert.Equal("first", Text((await stream.NextAsync())!.Value, "client"));
        Assert.Equal("third", Text((await stream.NextAsync())!.Value, "client"));

        // The filter has skipped the update of flow/a, so a deployment script must not count this stream.
        JsonElement watchers = (await node.Client.GetAsync("/watchers/flow/a")).Ok().Json.GetProperty("watchers");
        Assert.Equal(0, watchers.GetProperty("total").GetInt32());
    }

    [Theory]
    [InlineData("since=soon", "bad_parameter")]
    [InlineData("way=pigeon", "bad_parameter")]
    [InlineData("kind=rename", "bad_parameter")]
    [InlineData("cursor=x", "bad_cursor")]
    [InlineData("follow&until=1h", "bad_parameter")]
    [InlineData("sinse=1h", "bad_parameter")]
    public async Task Invalid_requests_are_refused_with_the_reason(string query, string code) =>
        Assert.Equal(code, (await node.Client.GetAsync($"/changes?{query}")).Problem);

    [Fact]
    public async Task The_command_prints_the_oldest_first()
    {
        (await node.Client.PutAsync("/keys/cli/a", "1")).Ok();
        (await node.Client.PutAsync("/keys/cli/b", "1")).Ok();
        CommandRun run = await CommandRun.OfAsync(
            ServerProgram.Target().File, [.. ServerProgram.Target().FirstArguments, "changes", "--prefix", "cli/", "--since", "1h", "--endpoint", node.Server.Ports.ClientUrl]);
        string[] lines = run.Output.Trim().Split('\n');
        Assert.Equal(2, lines.Length);
        Assert.Contains("create  cli/a", lines[0], StringComparison.Ordinal);
        Assert.Contains("create  cli/b", lines[1], StringComparison.Ordinal);
    }

    private static string Text(JsonElement change, string name) => change.GetProperty(name).GetString()!;

    private async Task<JsonElement[]> ListAsync(string target) => [.. (await node.Client.GetAsync(target)).Ok().Json.GetProperty("changes").EnumerateArray()];
}
