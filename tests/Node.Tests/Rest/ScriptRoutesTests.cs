using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Leases, export, import and the hints of errors, on the services of a complete member with users.</summary>
public sealed class ScriptRoutesTests : IAsyncLifetime
{
    private static readonly string Alice = "Basic " + Convert.ToBase64String("alice:apw"u8);
    private static readonly string Root = "Basic " + Convert.ToBase64String("root:rpw"u8);
    private AuthNode _node = null!;
    private WebApplication _app = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await TokenNode.StartAsync();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRestApiOf(_node);
        _app = builder.Build();
        _app.UseUndecodedPaths();
        _app.RequireDeclaredStatuses();
        _app.UseRestApi();
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task An_unfinished_run_is_listed_finished_and_undone()
    {
        // Together the values are too large for one request.
        Runs.RunBench bench = new(_node, await _node.LoginAsync("alice", "apw"));
        foreach (string name in new[] { "a", "b", "c" })
        {
            await bench.PutAsync(("/app/" + name, new string('v', 600_000)));
        }

        string id = (await bench.RunAsync(await bench.PlanCopyAsync("/app/", "/other/"), steps: 1)).Mark!.ToString();
        JsonElement run = Assert.Single((await SendAsync("GET", "runs", caller: Alice)).Json.GetProperty("runs").EnumerateArray());
        Assert.Equal($"{id} unfinished 1 3", $"{run.GetProperty("id")} {run.GetProperty("state")} {run.GetProperty("written")} {run.GetProperty("total")}");
        Assert.Equal(401, (await SendAsync("GET", "runs", caller: "")).Status);

        Answer dryRun = await SendAsync("POST", $"runs/{id}/finish?dryRun", caller: Alice);
        Assert.Equal("0", dryRun["written"]);
        Assert.Matches("""^\[{"key":"/other/b","action":"create","diff":\["\+v.*},{"key":"/other/c","action":"create","diff":""", dryRun["keys"]);
        Assert.StartsWith("""[{"folder":"/other/","action":"write","count":2}""", dryRun["folders"], StringComparison.Ordinal);
        Answer finished = await SendAsync("POST", $"runs/{id}/finish", caller: Alice);
        Assert.Equal("2", finished["written"]);
        Assert.Equal(("5", "6", "6"), (finished["revision"], finished["firstRevision"], finished["lastRevision"]));
        Assert.Equal("[]", (await SendAsync("GET", "runs"))["runs"]);
        Assert.Equal(404, (await SendAsync("POST", $"runs/{id}/finish")).Status);
        Assert.Equal(404, (await SendAsync("DELETE", $"runs/{id}")).Status);
        Assert.Equal("no_such_path", (await SendAsync("POST", "runs/1/undo"))["code"]);
        Assert.Equal("6", (await SendAsync("POST", $"runs/{id}/undo", caller: Alice))["written"]);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_dry_run_explains_its_steps_and_a_run_names_its_revisions()
    {
        string file = JsonSerializer.Serialize("abc".ToDictionary(name => $"{name}", _ => new string('v', 600_000)));
        Answer dryRun = await SendAsync("POST", "import/big?dryRun", file);
        JsonElement steps = dryRun.Json.GetProperty("steps");
        Assert.Equal("3 request", $"{steps.GetProperty("count")} {steps.GetProperty("reason")}");
        Assert.False(dryRun.Json.TryGetProperty("firstRevision", out _));

        Answer done = await SendAsync("POST", "import/big", file);
        Assert.Equal(("1", "2", "4"), (done["revision"], done["firstRevision"], done["lastRevision"]));
        Assert.False((await SendAsync("POST", "import/big", file)).Json.TryGetProperty("lastRevision", out _));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_lease_of_a_write_is_read_renewed_and_revoked_by_its_ID()
    {
        string lease = (await SendAsync("PUT", "keys/workers/1?ttl=600", "up"))["lease"];
        Answer read = await SendAsync("GET", $"leases/{lease}");
        Assert.Equal(("600", """[{"key":"workers/1"}]"""), (read["grantedTtl"], read["keys"]));
        Answer brief = await SendAsync("GET", $"leases/{lease}?keys=false");
        Assert.Equal(("600", false), (brief["grantedTtl"], brief.Json.TryGetProperty("keys", out _)));
        Assert.Equal("600", (await SendAsync("POST", $"leases/{lease}/renew"))["ttl"]);

        // alice may not read the key of the lease.
        Assert.Equal(403, (await SendAsync("GET", $"leases/{lease}", caller: Alice)).Status);
        Assert.Equal(403, (await SendAsync("DELETE", $"leases/{lease}", caller: Alice)).Status);

        Assert.Equal(lease, (await SendAsync("DELETE", $"leases/{lease}"))["revoked"]);
        Assert.Equal(404, (await SendAsync("GET", "keys/workers/1")).Status);
        foreach ((string method, string action) in new[] { ("GET", ""), ("POST", "/renew"), ("DELETE", "") })
        {
            Answer ended = await SendAsync(method, $"leases/{lease}{action}");
            Assert.Equal((404, "not_found"), (ended.Status, ended["code"]));
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_pages_of_leases_have_each_lease_once()
    {
        List<string> granted = [];
        for (int i = 0; i < 3; i++)
        {
            granted.Add((await SendAsync("POST", "leases?ttl=600"))["lease"]);
        }

        Answer first = await SendAsync("GET", "leases?limit=2");
        Answer last = await SendAsync("GET", $"leases?limit=2&cursor={first["next"]}");
        IEnumerable<string?> listed = new[] { first, last }
            .SelectMany(page => page.Json.GetProperty("leases").EnumerateArray())
            .Select(lease => lease.GetProperty("lease").GetString());
        Assert.Equal(granted.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
        Assert.False(last.Json.TryGetProperty("next", out _));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("json")]
    [InlineData("yaml")]
    [InlineData("env")]
    [InlineData("zip")]
    public async Task An_export_is_imported_into_another_folder_byte_for_byte(string format)
    {
        byte[] binary = [0, 0xff, 10];
        await SendAsync("PUT", "keys/old/name", "世界\n");
        await SendBytesAsync("PUT", "keys/old/sub/bytes", binary, Root);
        await SendAsync("PUT", "keys/older", "outside");

        Answer file = await SendAsync("GET", $"export/old?relative&format={format}");
        Assert.Equal("2", (await SendBytesAsync("POST", "import/new", file.Bytes, Root))["written"]);

        Assert.Equal("世界\n", (await SendAsync("GET", "keys/new/name")).Text);
        Assert.Equal(binary, (await SendAsync("GET", "keys/new/sub/bytes")).Bytes);
        Answer whole = await SendAsync("GET", $"export/old?format={format}");
        Assert.Equal("2", (await SendBytesAsync("POST", "import/old?dryRun", whole.Bytes, Root))["unchanged"]);
        Assert.Equal("2", (await SendBytesAsync("POST", "import/new?dryRun&from=old", whole.Bytes, Root))["unchanged"]);
        Assert.Equal("bad_file", (await SendBytesAsync("POST", "import/new?from=older", whole.Bytes, Root))["code"]);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_import_says_that_the_file_repeats_names() =>
        Assert.Equal("1", (await SendAsync("POST", "import/app?dryRun", "a: 1\n---\na: 2"))["repeated"]);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_replacement_lists_each_change_without_secrets_and_can_match_whole_words()
    {
        await SendAsync("PUT", "keys/app/db", "host: 10.0.0.1\nreplica: 10.0.0.12\npassword: |\n  hunter10.0.0.1\n");
        await SendAsync("PUT", "keys/app/other", "10.0.0.12");

        Answer dryRun = await SendAsync("POST", "replace/app?dryRun", """{"find":"10.0.0.1","with":"10.0.0.9"}""");
        Assert.Equal(
            """[{"from":"10.0.0.12","to":"10.0.0.92","values":2,"partOfWord":true},{"from":"••••••","to":"••••••","values":1,"partOfWord":true},"""
            + """{"from":"10.0.0.1","to":"10.0.0.9","values":1,"partOfWord":false}]""",
            dryRun["changes"]);
        Assert.Contains("+host: 10.0.0.9", dryRun["keys"], StringComparison.Ordinal);
        Assert.Equal("""[{"folder":"app/","action":"write","count":2}]""", dryRun["folders"]);
        Answer renamed = await SendAsync("POST", "replace/app?dryRun", """{"find":"password","with":"note"}""");
        Answer found = await SendAsync("GET", "search/app?text=10.0.0.1&wholeWord");
        Assert.Equal(["app/db"], KeysOf(found, "key"));
        Assert.DoesNotContain("hunter", dryRun.Text + renamed.Text + found.Text, StringComparison.Ordinal);

        await SendAsync("POST", "replace/app", """{"find":"10.0.0.1","with":"10.0.0.9","wholeWord":true}""");
        Assert.Equal("host: 10.0.0.9\nreplica: 10.0.0.12\npassword: |\n  hunter10.0.0.1\n", (await SendAsync("GET", "keys/app/db")).Text);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Names_are_found_by_fragments_only_on_request()
    {
        await SendAsync("PUT", "keys/app/cart/timeout", "timeout cart");
        await SendAsync("PUT", "keys/app/mail/timeout", "cart");
        Assert.Equal(["value"], KeysOf(await SendAsync("GET", "search?text=timeout+cart"), "in"));
        Assert.Equal(["name"], KeysOf(await SendAsync("GET", "search?text=timeout+cart&fragments"), "in"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_dry_run_returns_the_differences_without_secrets_and_writes_nothing()
    {
        const string File = "limit: 20\npassword: hunter2\nregion: eu";
        await SendAsync("PUT", "keys/app/limit", "10");
        await SendAsync("PUT", "keys/app/password", "hunter1");

        Answer dryRun = await SendAsync("POST", "import/app?dryRun&overwrite", File);
        Assert.Equal(
            """[{"key":"app/limit","action":"update","diff":["-10","+20"]},{"key":"app/password","action":"update","diff":["-••••••","+••••••"]},"""
            + """{"key":"app/region","action":"create","diff":["+eu"]}]""",
            dryRun["keys"]);
        Assert.Contains("-hunter1", (await SendAsync("POST", "import/app?dryRun&secrets", File)).Text, StringComparison.Ordinal);
        Assert.Equal(404, (await SendAsync("GET", "keys/app/region")).Status);

        Assert.Equal("1", (await SendAsync("POST", "import/app", File))["written"]);
        Assert.Equal("10", (await SendAsync("GET", "keys/app/limit")).Text);
        Assert.Equal("2", (await SendAsync("POST", "import/app?overwrite", File))["written"]);
        Assert.Equal("hunter2", (await SendAsync("GET", "keys/app/password")).Text);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("")]
    [InlineData("?dryRun")]
    public async Task A_file_with_a_value_that_is_too_large_writes_none_of_its_keys(string query)
    {
        Answer refused = await SendAsync("POST", "import/app" + query, $"a=1\nb={new string('x', 2 << 20)}");
        Assert.Equal((413, "too_large"), (refused.Status, refused["code"]));
        Assert.StartsWith("app/b is larger", refused["detail"], StringComparison.Ordinal);
        Assert.Equal(404, (await SendAsync("GET", "keys/app/a")).Status);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_import_counts_its_plan_until_it_is_answered()
    {
        const int ValueBytes = 100_000;
        MemoryShare responses = _node.Get<MemoryBudget>().Responses;
        WriteAdmission admission = _node.Get<WriteAdmission>();
        Assert.True(admission.TryAdmit(WriteAdmission.MinWindowBytes, out WriteTicket flood));
        Task<Answer> import = SendAsync("POST", "import/app", $"a={new string('x', ValueBytes)}");
        await Patience.UntilAsync(() => responses.UsedBytes > ValueBytes);
        admission.Release(flood);
        Assert.Equal("1", (await import)["written"]);
        await Patience.UntilAsync(() => responses.UsedBytes == 0);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_export_without_memory_for_its_text_names_the_zip_format()
    {
        await SendAsync("PUT", "keys/app/a", "1");
        MemoryBudget budget = _node.Get<MemoryBudget>();
        budget.Responses.Take(2 * budget.HeapBytes);
        Answer refused = await SendAsync("GET", "export/app?format=yaml");
        Assert.Equal((400, "bad_file"), (refused.Status, refused["code"]));
        Assert.Contains("zip format", refused["detail"], StringComparison.Ordinal);
        Assert.Equal(200, (await SendAsync("GET", "export/app?format=zip")).Status);
        budget.Responses.Release(2 * budget.HeapBytes);
        Assert.Equal("app:\n  a: \"1\"\n", (await SendAsync("GET", "export/app?format=yaml")).Text);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Export_and_import_have_the_rights_of_the_caller()
    {
        await SendAsync("PUT", "keys/private/a", "hidden");
        string readOnly = "Bearer " + (await _node.CreateTokenAsync("alice", isReadOnly: true)).Secret;

        Assert.Equal(403, (await SendAsync("GET", "export/private", caller: Alice)).Status);
        Assert.Equal(403, (await SendAsync("POST", "import/private?dryRun", "a: guess", Alice)).Status);
        Answer refused = await SendAsync("POST", "import?key=/app/", "a: 1", readOnly);
        Assert.Equal(403, refused.Status);
        Assert.EndsWith("This token is limited to reading.", refused["detail"], StringComparison.Ordinal);
        Assert.Equal("1", (await SendAsync("POST", "import?key=/app/", "a: 1", Alice))["written"]);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_search_finds_what_the_caller_may_read_and_hides_secrets()
    {
        await SendAsync("PUT", "keys//app/a", "at DB.old");
        await SendAsync("PUT", "keys//app/db.old", "1");
        await SendAsync("PUT", "keys//app/url", "postgres://app:hunter2@db.old");
        await SendAsync("PUT", "keys/private", "db.old");

        Answer found = await SendAsync("GET", "search?text=db.old", caller: Alice);
        Assert.Equal(["/app/db.old", "/app/a", "/app/url"], KeysOf(found, "key"));
        Assert.Contains("at DB.old", found.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", found.Text, StringComparison.Ordinal);
        Assert.Contains("hunter2", (await SendAsync("GET", "search?text=db.old&secrets")).Text, StringComparison.Ordinal);
        Assert.Equal(["/app/a"], KeysOf(await SendAsync("GET", "search?text=D.%5C.&regex&matchCase&in=values"), "key"));
        Assert.Equal(("True", "False"), ((await SendAsync("GET", "search?text=db&limit=3"))["more"], (await SendAsync("GET", "search?text=db&limit=4"))["more"]));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0, 200)]
    [InlineData(1, 413)]
    public async Task A_replacement_beyond_the_size_of_a_request_is_refused(int excessBytes, int status)
    {
        const int Grown = 1000;
        int valueBytes = (1536 * 1024) - "app/a".Length + excessBytes;
        await SendAsync("PUT", "keys/app/a", "x".PadRight(valueBytes - Grown + 1, '.'));

        Answer dryRun = await SendAsync("POST", "replace/app?dryRun", $$"""{"find":"x","with":"{{new string('y', Grown)}}"}""");

        Assert.Equal(status, dryRun.Status);
        Assert.Equal(status == 413, dryRun.Text.Contains("app/a would be larger than the 1572864 bytes", StringComparison.Ordinal));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_replacement_that_is_too_long_to_check_needs_a_decision_too()
    {
        string body = $$"""{"find":"x","with":"{{new string('y', 1000)}}"}""";
        await SendAsync("PUT", "keys/app/a", $"<a>{new string('x', 600)}</a>");

        JsonElement key = (await SendAsync("POST", "replace/app?dryRun", body)).Json.GetProperty("keys")[0];

        Assert.Equal(("xml", true), (key.GetProperty("breaks").GetString(), key.GetProperty("unchecked").GetBoolean()));
        Assert.Contains("too long to check as XML", (await SendAsync("POST", "replace/app", body))["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("RIFF0000WEBPVP8 ", "image/webp")]
    [InlineData("deep", "application/json")]
    public async Task A_value_gets_the_type_that_the_dashboard_recognizes(string value, string type)
    {
        await SendAsync("PUT", "keys/app/a", value == "deep" ? new string('[', 256) + new string(']', 256) : value);
        using HttpClient client = new() { BaseAddress = new Uri(_app.Urls.First()), DefaultRequestHeaders = { { "Authorization", Root } } };
        using HttpResponseMessage response = await client.GetAsync(new Uri("/api/v1/keys/app/a", UriKind.Relative));
        Assert.Equal(type, response.Content.Headers.ContentType?.MediaType);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_replacement_that_breaks_a_value_needs_a_decision()
    {
        const string Body = """{"find":"(\\d+)","with":"$1s","regex":true}""";
        await SendAsync("PUT", "keys/app/a", """{"wait":5}""");
        await SendAsync("PUT", "keys/app/b?ttl=600", "wait 5");
        await SendBytesAsync("PUT", "keys/app/c", [0, (byte)'5'], Root);
        await SendAsync("PUT", "keys/apple", "5");

        Answer dryRun = await SendAsync("POST", "replace/app?dryRun", Body);
        Assert.Equal(["update", "update", "binary"], KeysOf(dryRun, "action"));
        Assert.Equal(("1", "1", "json"), (dryRun["invalid"], dryRun["binary"], dryRun.Json.GetProperty("keys")[0].GetProperty("breaks").GetString()));
        Assert.Equal("becomes_invalid", (await SendAsync("POST", "replace/app", Body))["code"]);
        Assert.Equal("wait 5", (await SendAsync("GET", "keys/app/b")).Text);

        Assert.Equal(["keep", "update", "binary"], KeysOf(await SendAsync("POST", "replace/app?invalid=keep", Body), "action"));
        Assert.Equal("wait 5s", (await SendAsync("GET", "keys/app/b")).Text);
        Assert.Contains("\"lease\"", (await SendAsync("GET", "keys/app/b?prefix")).Text, StringComparison.Ordinal);
        Assert.Equal("2", (await SendAsync("POST", "replace/app?invalid=write", Body))["written"]);
        Assert.Equal("5", (await SendAsync("GET", "keys/apple")).Text);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("GET", "search", null, "bad_parameter")]
    [InlineData("GET", "search?text=(&regex", null, "bad_request")]
    [InlineData("POST", "replace", "{\"find\":\"a\"}", "bad_request")]
    [InlineData("POST", "import/a", "", "bad_file")]
    [InlineData("POST", "import/a", "{\"a\":", "bad_file")]
    [InlineData("POST", "import", "{\"header\":{\"cluster_id\":1},\"kvs\":[],\"more\":true}", "bad_file")]
    [InlineData("GET", "export/a?format=xml", null, "bad_parameter")]
    [InlineData("GET", "export/nothing", null, "not_found")]
    [InlineData("POST", "leases", null, "bad_parameter")]
    [InlineData("POST", "leases/7", null, "no_such_path")]
    [InlineData("GET", "leases/seven", null, "bad_lease")]
    public async Task Bad_input_is_named(string method, string path, string? body, string code) =>
        Assert.Equal(code, (await SendAsync(method, path, body))["code"]);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Errors_name_the_key_or_folder_that_was_probably_meant()
    {
        await SendAsync("PUT", "keys//app/db", "1");
        await SendAsync("PUT", "keys/shop/open", "1");

        Assert.EndsWith("use ?key=/app/db.", (await SendAsync("GET", "keys/app/db"))["detail"], StringComparison.Ordinal);
        Assert.Contains("Did you mean 'shop/open'", (await SendAsync("DELETE", "keys//shop/open"))["detail"], StringComparison.Ordinal);
        Assert.EndsWith("use shop/?prefix.", (await SendAsync("GET", "keys/shop"))["detail"], StringComparison.Ordinal);
        Assert.EndsWith("use ?key=/app/&prefix.", (await SendAsync("GET", "keys/app/"))["detail"], StringComparison.Ordinal);
        Assert.Contains("Did you mean '/app/'", (await SendAsync("GET", "keys/app/?prefix"))["hint"], StringComparison.Ordinal);

        string token = "Bearer " + (await _node.CreateTokenAsync("alice", "/app/")).Secret;
        string refusal = (await SendAsync("GET", "keys/app/db", caller: token))["detail"];
        Assert.Contains("limited to the folder '/app/'. Did you mean '/app/db'?", refusal, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task No_hint_reveals_a_key_that_the_caller_may_not_read()
    {
        await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("app/db") }, await _node.LoginAsync("root", "rpw"));
        Assert.Equal("There is no key '/app/db'.", (await SendAsync("GET", "keys//app/db", caller: Alice))["detail"]);
        Assert.DoesNotContain("hint", (await SendAsync("GET", "keys//app/?prefix", caller: Alice)).Text, StringComparison.Ordinal);
        Assert.Equal((await SendAsync("GET", "keys/app/none", caller: Alice)).Text, (await SendAsync("GET", "keys/app", caller: Alice)).Text);
    }

    private static IEnumerable<string?> KeysOf(Answer answer, string member) =>
        answer.Json.GetProperty("keys").EnumerateArray().Select(key => key.GetProperty(member).GetString());

    private Task<Answer> SendAsync(string method, string path, string? body = null, string? caller = null) =>
        SendBytesAsync(method, path, body is null ? null : Encoding.UTF8.GetBytes(body), caller ?? Root);

    private async Task<Answer> SendBytesAsync(string method, string path, byte[]? body, string caller)
    {
        using HttpClient client = new() { BaseAddress = new Uri(_app.Urls.First()), Timeout = Patience.Long };
        using HttpRequestMessage request = new(new HttpMethod(method), "/api/v1/" + path) { Content = body is null ? null : new ByteArrayContent(body) };
        request.Headers.TryAddWithoutValidation("Authorization", caller);
        using HttpResponseMessage response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return new Answer((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
    }

    private sealed record Answer(int Status, byte[] Bytes)
    {
        public string Text => Encoding.UTF8.GetString(Bytes);

        public JsonElement Json => JsonElement.Parse(Bytes);

        public string this[string name] => Json.TryGetProperty(name, out JsonElement member) ? member.ToString() : $"no {name} in {Text}";
    }
}
