using System.Text.Json;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>The conditions of bulk operations: unchanged keys, and valid values.</summary>
public sealed class RunGuardsTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string Prune = "POST import//app?overwrite&prune";
    private const string File = """{"a":"new","b":"new","same":"1"}""";
    private const string Replacement = """{"find":"old","with":"new"}""";

    [Theory]
    [InlineData("/app/a=hotfix", "/app/a")]
    [InlineData("/app/a=old", "/app/a")]
    [InlineData("/app/b=created", "/app/b")]
    [InlineData("/app/extra=changed", "/app/extra")]
    [InlineData("/app/later=created", "/app/later")]
    [InlineData("/app/a", "/app/a")]
    [InlineData("/app/same", "/app/same")]
    [InlineData("/app/same=1", null)]
    [InlineData("/app/a=new", null)]
    [InlineData("/app/extra", null)]
    [InlineData("/other/a=1", null)]
    public async Task A_change_stops_the_request_if_it_would_be_overwritten(string change, string? named)
    {
        long planned = await host.ResetAsync("/app/a=old", "/app/extra=1", "/app/same=1");
        await (change.Contains('=', StringComparison.Ordinal) ? host.PutAsync(change) : host.Bench.DeleteAsync(change));
        string before = await host.AllAsync();

        SyncAnswer answer = await host.SendAsync($"{Prune}&unchangedSince={planned}", File);

        if (named is null)
        {
            Assert.StartsWith("/app/a=new /app/b=new /app/same=1", await host.AllAsync(), StringComparison.Ordinal);
            return;
        }

        Assert.Equal(("412 changed", before), (answer.Error, await host.AllAsync()));
        Assert.Equal([$"{named} changedSince"], answer.Keys);
        Assert.Contains($"since revision {planned}: {named}. ", answer["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20, 20_000, null)]
    [InlineData(20, 19_999, "Write fewer keys")]
    [InlineData(12, 19_000, null)]
    [InlineData(12, 18_999, "before later steps free space")]
    public async Task A_folder_limit_stops_a_request_of_several_steps_before_the_first(int keptKeys, int maxBytes, string? remedy)
    {
        // With its name and its overhead, each key takes 1,000 bytes. The rate ends a step after five puts.
        string value = new('v', 1000 - 64 - "/full/10".Length);
        await host.ResetAsync([.. Enumerable.Range(10, 9).Select(i => $"/full/{i}={value}")]);
        string before = await host.AllAsync();
        Assert.Equal(200, (await host.SendAsync("PUT limits//full/", $$"""{"maxBytes":{{maxBytes}},"maxWritesPerSecond":10}""")).Status);
        string file = JsonSerializer.Serialize(Enumerable.Range(30 - keptKeys, keptKeys).ToDictionary(i => $"{i}", _ => value));

        SyncAnswer plan = await host.SendAsync("POST import//full?overwrite&prune&dryRun", file);
        SyncAnswer answer = await host.SendAsync("POST import//full?overwrite&prune", file);
        await host.SendAsync("DELETE limits//full/");

        Assert.Equal(remedy is not null, plan["steps"]!.Contains("would have", StringComparison.Ordinal));
        Assert.Equal(remedy is null ? "200 " : "507 folder_full", answer.Error);
        Assert.Equal(remedy is not null, before == await host.AllAsync());
        Assert.Contains(remedy ?? "", answer["detail"] ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_limit_that_is_set_during_a_request_ends_it_with_the_revisions_that_it_has_written()
    {
        long before = await host.ResetAsync();
        int steps = 0;
        host.Bench.BeforeStep = _ => ++steps == 3 ? host.SendAsync("PUT limits//late/", """{"maxBytes":1300000}""") : Task.CompletedTask;
        string file = JsonSerializer.Serialize("abc".ToDictionary(name => $"{name}", _ => new string('v', 600_000)));

        SyncAnswer cut = await host.SendAsync("POST import//late", file);
        await host.SendAsync("DELETE limits//late/");

        Assert.Equal(("507 folder_full", $"{before + 1}", $"{before + 2}"), (cut.Error, cut["firstRevision"], cut["lastRevision"]));
    }

    [Fact]
    public async Task A_replacement_is_guarded_too_and_its_error_lists_all_keys()
    {
        long planned = await host.ResetAsync("/app/a=old");
        long now = await host.PutAsync([.. Enumerable.Range(1, 6).Select(static i => $"/app/{i}=old")]);

        SyncAnswer refused = await host.SendAsync($"POST replace//app?unchangedSince={planned}", Replacement);

        Assert.Equal(6, refused.Keys.Length);
        Assert.Contains("/app/5 and others.", refused["detail"], StringComparison.Ordinal);
        Assert.Equal("7", (await host.SendAsync($"POST replace//app?unchangedSince={now}", Replacement))["written"]);
    }

    [Fact]
    public async Task Only_keys_to_create_need_the_history_and_the_revision_must_exist()
    {
        long planned = await host.ResetAsync("/app/a=old", "/app/extra=1");
        await host.CompactAsync();

        Assert.Equal("400 bad_parameter", (await host.SendAsync($"{Prune}&unchangedSince=", File)).Error);
        Assert.Equal("400 bad_parameter", (await host.SendAsync($"{Prune}&unchangedSince=0", File)).Error);
        Assert.Equal("400 future_revision", (await host.SendAsync($"{Prune}&unchangedSince={planned + 2}", File)).Error);
        Assert.Equal("410 compacted", (await host.SendAsync($"{Prune}&unchangedSince={planned}", File)).Error);
        Assert.Equal("0", (await host.SendAsync($"POST import//app?unchangedSince={planned}", "{}"))["written"]);
        Assert.Equal("2", (await host.SendAsync($"{Prune}&unchangedSince={planned}", """{"a":"new"}"""))["written"]);
    }

    [Theory]
    [InlineData(Prune, File)]
    [InlineData("POST replace//app?secrets", Replacement)]
    [InlineData("POST restore//app?revision=EARLIER", null)]
    public async Task A_key_that_changes_after_the_check_is_skipped_and_never_gives_200(string call, string? body)
    {
        foreach (bool isGuarded in new[] { true, false })
        {
            long earlier = await host.ResetAsync("/app/a=new", "/app/b=new", "/app/same=1");
            long planned = await host.PutAsync("/app/a=old", "/app/b=old");
            host.Bench.BeforeStep = _ => host.PutAsync("/app/a=hotfix");

            SyncAnswer answer = await host.SendAsync(
                call.Replace("EARLIER", $"{earlier}", StringComparison.Ordinal) + (isGuarded ? $"&unchangedSince={planned}" : ""), body);

            Assert.Equal("/app/a=hotfix /app/b=new /app/same=1", await host.AllAsync());
            Assert.Equal((isGuarded ? "409 keys_skipped" : "200 ", "/app/a skipped"), (answer.Error, answer.Keys[0]));
            Assert.Equal($"{planned + 2}", answer["lastRevision"]);
            Assert.True(!isGuarded || answer["run"] == answer.Headers["Etcd-Run"], answer.Text);
        }
    }

    [Theory]
    [InlineData("POST import//app?overwrite", "If-Match:\"1\"", File, "Add unchangedSince=REVISION")]
    [InlineData("POST replace//app", "If-None-Match:*", Replacement, "Add unchangedSince=REVISION")]
    [InlineData("POST restore//app?revision=1", "If-Range:\"1\"", null, "Add unchangedSince=REVISION")]
    [InlineData("POST txn", "If-Match:\"1\"", """{"then":[{"op":"delete","key":"/app/a"}]}""", "conditions in 'if'")]
    [InlineData("PUT keys//app/a", "If-Unmodified-Since:Tue, 01 Jan 2019 00:00:00 GMT", "new", "If-Match with its ETag")]
    [InlineData("DELETE keys//app/a", "If-Modified-Since:Tue, 01 Jan 2019 00:00:00 GMT", null, "If-Match with its ETag")]
    [InlineData("DELETE leases/7", "If-Match:*", null, "Other writes have no condition")]
    public async Task A_write_refuses_a_condition_that_it_does_not_check(string call, string header, string? body, string way)
    {
        await host.ResetAsync("/app/a=old");

        SyncAnswer answer = await host.SendAsync(call, body, header: header);

        Assert.Equal(("400 bad_tag", "/app/a=old"), (answer.Error, await host.AllAsync()));
        Assert.Contains(way, answer["detail"], StringComparison.Ordinal);
        Assert.Equal(200, (await host.SendAsync("GET export//app", header: header)).Status);
    }

    [Theory]
    [InlineData("a", """{"a": 1, "b": 2}""", """{"a": 1 "b": 2}""", "json")]
    [InlineData("a", """{"a": 1}""", "", "json")]
    [InlineData("a", """{"apiVersion":"a.io/v1","kind":"A","metadata":{"name":"a"}}""", "{", "json")]
    [InlineData("a", "a: 1\nb: [2]\n", "a: 1\nb: [2\n", "yaml")]
    [InlineData("a", "a = 1\nb = 2\n", "a = 1\nb = x\n", "toml")]
    [InlineData("a", "<a><b/></a>", "<a><b></a>", "xml")]
    [InlineData("a.YML", "a: [1]", "a: [1", "yaml")]
    [InlineData("a.toml", "a = 1", "a = x", "toml")]
    [InlineData("a.xml", """{"a": 1}""", """{"a": }""", "json")]
    [InlineData("a", """{"a": 1}""", """{"a": 2}""", null)]
    [InlineData("a.yaml", """{"a": 1}""", "a: 1", null)]
    [InlineData("a.json", """{"a": {{ a }}}""", """{"a": {{ b }}}""", null)]
    [InlineData("a.json", """{"a": 1,}""", """{"a": 2,}""", null)]
    [InlineData("a.properties", "a=1\nb=2\n", "a=1\nb=x\n", null)]
    [InlineData("a", "text", "{", null)]
    public async Task An_import_does_not_turn_a_valid_value_into_an_invalid_one(string name, string before, string after, string? format)
    {
        await host.ResetAsync($"/app/{name}={before}");
        string file = JsonSerializer.Serialize(new Dictionary<string, string> { [name] = after, ["z"] = "1" });

        SyncAnswer plan = await host.SendAsync("POST import//app?overwrite&dryRun", file);
        SyncAnswer answer = await host.SendAsync("POST import//app?overwrite", file);

        Assert.Equal($"/app/{name} update{(format is null ? "" : $" breaks:{format}")}", plan.Keys[0]);
        Assert.Equal(
            format is null ? ("200 ", $"/app/{name}={after} /app/z=1") : ("409 becomes_invalid", $"/app/{name}={before}"),
            (answer.Error, await host.AllAsync()));
    }

    [Theory]
    [InlineData("&overwrite&prune&invalid=keep", "/app/a={} /app/b=2")]
    [InlineData("&overwrite&prune&invalid=write", "/app/a={ /app/b=2")]
    [InlineData("", "/app/a={} /app/b=2 /app/extra=1")]
    public async Task An_invalid_value_is_kept_or_written_on_request_and_never_pruned(string parameters, string after)
    {
        await host.ResetAsync("/app/a={}", "/app/extra=1");

        await host.SendAsync($"POST import?key=/app{parameters}", """{"a":"{","b":"2"}""");

        Assert.Equal(after, await host.AllAsync());
    }

    [Fact]
    public async Task A_new_key_that_looks_invalid_is_only_marked()
    {
        await host.ResetAsync();
        const string Templates = """{"a.json":"{{ a }}","b.json":"{/* b */}","c":"{{ c }}","d.xml":"<d>"}""";

        Assert.Equal(
            ["/app/a.json create looksInvalid:json", "/app/b.json create", "/app/c create", "/app/d.xml create looksInvalid:xml"],
            (await host.SendAsync(Prune + "&dryRun", Templates)).Keys);
        SyncAnswer written = await host.SendAsync(Prune + "&invalid=keep", Templates);
        Assert.Equal(("4", "/app/a.json create"), (written["written"], written.Keys[0]));
    }
}
