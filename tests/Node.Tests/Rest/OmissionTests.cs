using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Cli;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Tests.Runs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>
/// Each route and command that takes a folder or a period gives a complete answer, or says that it does not. A result is the status, followed by
/// the code of an error, or by the fields that tell of an omission.
/// </summary>
public sealed class OmissionTests(OmissionTests.Member member) : IClassFixture<OmissionTests.Member>
{
    private const string Replacement = """{"find":"old","with":"new"}""";
    private const string Denied = "403 permission_denied";

    private static readonly string[] Marks = ["emptyRange", "compactRevision", "partial", "hint"];

    /// <summary>For each call: no permission, partial permission, a misspelled folder, and full permission.</summary>
    private static readonly (string Call, string None, string Part, string Misspelled, string Full)[] FolderCalls =
    [
        ("GET keys?prefix", Denied, Denied, "200 hint", "200"),
        ("GET keys?prefix&delimiter=/", Denied, "200 partial", "200 hint", "200"),
        ("GET changes?prefix&from=6", Denied, "200 partial hint", "200 hint", "200"),
        ("GET search?text=absent", "200 partial hint", "200 partial hint", "200 hint", "200"),
        ("POST replace?dryRun", Denied, "200 partial hint", "200 hint", "200"),
        ("GET export?format=json", Denied, Denied, "404 not_found", "200"),
        ("GET busiest?period=1h", "200 partial hint", "200 partial hint", "200 hint", "200"),
        ("POST restore?dryRun", Denied, Denied, "404 not_found", "200"),

        // These take a folder that has no keys yet, or count what they have found.
        ("POST import?dryRun", Denied, Denied, "200", "200"),
        ("GET watch?prefix&timeout=1", Denied, Denied, "200", "200"),
        ("GET watchers?prefix", Denied, Denied, "200", "200"),
        ("GET limits?", "404 not_found", "404 not_found", "404 not_found", "200"),
    ];

    public static TheoryData<string, string, string, string> FolderCases =>
    [
        .. FolderCalls.SelectMany(static row => (TheoryDataRow<string, string, string, string>[])
        [
            new(row.Call, "shop", "/bank/", row.None),
            new(row.Call, "shop", "/shop/", row.Part),
            new(row.Call, "root", "shop/", row.Misspelled),
            new(row.Call, "root", "/shop/", row.Full),
        ]),
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(FolderCases))]
    public async Task An_answer_about_a_folder_says_what_it_leaves_out(string call, string user, string folder, string expected) =>
        Assert.Equal(expected, (await SendAsync($"{call}&key={folder}", user)).Result);

    [Fact]
    public async Task The_table_has_each_route_with_a_folder()
    {
        // The first call maps the routes.
        await SendAsync("GET keys", "root");
        IEnumerable<string> resources = member.App.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>()
            .Select(static route => route.RoutePattern.RawText!.Split('/'))
            .Where(static path => path[^1] == "{key}")
            .Select(static path => path[^2]);

        Assert.Equal(FolderCalls.Select(static row => row.Call.Split(' ', '?')[1]).Distinct().Order(), resources.Distinct().Order());
    }

    [Theory]
    [InlineData("GET changes?from=8&to=6", "200 emptyRange hint", "its end, revision 6, is before its start, revision 8")]
    [InlineData("GET changes?from=1798761600", "200 emptyRange hint", "A Unix time needs @")]
    [InlineData("GET changes?since=1h&until=2h", "200 emptyRange hint", "is before its start")]
    [InlineData("GET changes?since=2020-01-31&until=2020-01-31", "200 emptyRange hint", "begins and ends at 2020-01-31 00:00:00 UTC")]
    [InlineData("GET changes?since=2999-01-31", "200 emptyRange hint", "is in the future")]
    [InlineData("GET changes?from=8&until=2020-01-31", "200 emptyRange hint", "is before its start, revision 8")]
    [InlineData("GET changes?since=now&to=6", "200 emptyRange hint", "its end, revision 6")]
    [InlineData("GET watchers?revision=6&from=8", "400 bad_parameter", "'from'")]
    [InlineData("GET watch?revision=99999", "410 unknown_revision", "never reached")]
    [InlineData("GET changes?follow&from=99999", "410 unknown_revision", "never reached")]
    [InlineData("GET changes", "200 compactRevision hint", "before revision 6")]
    [InlineData("GET changes?limit=1", "200 compactRevision hint", "before revision 6")]
    [InlineData("GET changes?since=1h&kind=delete", "200 compactRevision hint", "before revision 6")]
    [InlineData("GET changes?from=5", "200 compactRevision hint", "before revision 6")]
    [InlineData("GET changes?to=3", "200 compactRevision hint", "before revision 6")]
    [InlineData("GET changes?follow&since=1h", "410 compacted", "compacted")]
    [InlineData("GET watch?revision=3", "410 compacted", "compacted")]
    [InlineData("GET keys?revision=3", "410 compacted", "compacted")]
    [InlineData("GET keys?revision=3&delimiter=/", "410 compacted", "compacted")]
    [InlineData("GET search?text=old&revision=3", "410 compacted", "compacted")]
    [InlineData("GET export?revision=3", "410 compacted", "compacted")]
    [InlineData("POST runs/replace-2-00000001/undo", "400 bad_request", "compacted")]
    [InlineData("GET changes?from=6&to=8", "200", "/shop/")]
    [InlineData("GET changes?since=now", "200", "\"changes\":[]")]
    [InlineData("GET changes?from=6&key=/shop/eu/", "200 hint", "'/shop/eu/' is a folder")]
    [InlineData("GET changes?from=6&key=/shpo/&prefix", "200 hint", "No key begins with '/shpo/'.")]
    [InlineData("GET changes?from=6&key=/shop/&prefix&user=nobody", "200", "\"changes\":[]")]
    [InlineData("POST replace?key=/bank/db", "200 hint", "'/bank/db' is a key, not a folder")]
    [InlineData("POST replace?key=bank", "200 hint", "Did you mean '/bank/'")]
    [InlineData("POST replace?key=/shop&dryRun", "200", "\"searched\":3")]
    public async Task An_answer_about_a_period_or_a_name_gives_its_reason(string call, string expected, string text)
    {
        Answer answer = await SendAsync(call, "root");

        Assert.Equal(expected, answer.Result);
        Assert.Contains(text, answer.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_poller_that_is_up_to_date_gets_only_the_revision()
    {
        long revision = (await SendAsync("GET changes?limit=1", "root")).Json.GetProperty("revision").GetInt64();
        foreach (string rest in (string[])["", $"&to={revision}", "&key=/later/&prefix", "&until=now"])
        {
            Assert.Equal($$"""{"revision":{{revision}},"changes":[]}""", (await SendAsync($"GET changes?from={revision + 1}{rest}", "root")).Text.Trim());
        }
    }

    [Theory]
    [InlineData("since", "until", "HH:mm")]
    [InlineData("since", "to", "HH:mm")]
    [InlineData("since", "until", "d MMM")]
    public async Task An_end_that_is_still_to_come_includes_the_present(string startName, string endName, string format)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string start = now.AddHours(-1).ToString(format, CultureInfo.InvariantCulture);
        string end = now.AddHours(format == "d MMM" ? 72 : 1).ToString(format, CultureInfo.InvariantCulture);

        Answer answer = await SendAsync($"GET changes?{startName}={start}&{endName}={end}", "root");

        Assert.NotEmpty(answer.Json.GetProperty("changes").EnumerateArray());
    }

    [Theory]
    [InlineData("until", "HH:mm", -3, true)]
    [InlineData("to", "HH:mm", -3, true)]
    [InlineData("until", "HH:mm", 3, false)]
    [InlineData("until", "yyyy-MM-dd HH:mm", 21, false)]
    public async Task An_end_that_is_read_as_tomorrow_gets_a_hint(string endName, string format, int hours, bool hasHint)
    {
        // In this zone it is about noon, so no day ends during the test.
        DateTimeOffset now = DateTimeOffset.UtcNow;
        DateTimeOffset time = now.AddHours(hours).ToOffset(TimeSpan.FromHours(12 - now.Hour));
        string end = Uri.EscapeDataString(time.ToString(format + "zzz", CultureInfo.InvariantCulture));

        Answer answer = await SendAsync($"GET changes?since=1h&{endName}={end}", "root");

        Assert.NotEmpty(answer.Json.GetProperty("changes").EnumerateArray());
        Assert.Equal(hasHint, answer.Text.Contains("The end is read as tomorrow", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Reversed_times_are_an_empty_range_although_they_mean_one_revision()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string bounds = FormattableString.Invariant($"from=@{now.ToUnixTimeSeconds() + 40}&to=@{now.ToUnixTimeSeconds() + 20}");

        Assert.Equal("200 emptyRange hint", (await SendAsync($"GET changes?{bounds}", "root")).Result);
    }

    [Fact]
    public async Task An_undo_says_whether_keys_stay_changed_and_names_no_hidden_one()
    {
        async Task<string> ReplaceAsync(string folder, string user) =>
            (await SendAsync($"POST replace{folder}", user)).Json.GetProperty("run").GetString()!;

        Assert.Equal("200", (await SendAsync($"POST runs/{await ReplaceAsync("", "shop")}/undo", "shop")).Result);
        Assert.Equal("200", (await SendAsync($"POST runs/{await ReplaceAsync("?key=/shop/eu", "root")}/undo", "shop")).Result);

        // The hidden keys come before the readable ones, and then after them.
        foreach (string folder in (string[])["", "?key=/shop"])
        {
            string run = await ReplaceAsync(folder, "root");
            Answer tenants = await SendAsync($"POST runs/{run}/undo", "shop");
            Assert.Equal("200 partial hint", tenants.Result);
            Assert.DoesNotMatch("bank|/us/", tenants.Text);
            Assert.Equal("200", (await SendAsync($"POST runs/{run}/undo", "root")).Result);
        }

        string overwritten = await ReplaceAsync("?key=/shop", "root");
        await member.PutAsync("/shop/us/db", "other");
        Answer left = await SendAsync($"POST runs/{overwritten}/undo", "root");
        await member.PutAsync("/shop/us/db", "old");
        Assert.Equal(("200 partial hint", 1), (left.Result, left.Json.GetProperty("left").GetInt32()));
    }

    [Theory]
    [InlineData("/shop/eu/other", false)]
    [InlineData("/other", true)]
    public async Task The_undo_of_a_transaction_is_partial_only_with_a_hidden_key(string second, bool isPartial)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.AddUserAsync("shop", "rpw");
        await node.GrantAsync("shop", (Permission.Types.Type.Readwrite, "/shop/eu/", "/shop/eu0"));
        IEnumerable<PutRequest> puts = ((string[])["/shop/eu/one", second]).Select(static key => new PutRequest { Key = AuthNode.Bytes(key) });
        await node.Keys.TxnAsync(new TxnRequest { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } }, CallContext.None);
        await node.EnableAsync();

        BulkPlan plan = await new RunBench(node, await node.LoginAsync("shop", "rpw")).PlanAsync(new RunRequest.UndoRevision(2));

        Assert.Equal(isPartial, plan.HasHiddenKeys);
    }

    [Fact]
    public async Task A_replacement_without_a_match_or_a_folder_stays_a_success()
    {
        Assert.Equal("200", (await SendAsync("POST replace?key=/shop/eu", "shop", """{"find":"absent","with":"new"}""")).Result);
        Assert.Equal("200 partial hint", (await SendAsync("POST replace", "guest")).Result);
        Assert.Equal(Denied, (await SendAsync("DELETE keys?key=/shop/&prefix", "shop")).Result);
    }

    [Theory]
    [InlineData("shop", "--prefix=/bank/", 1, "no role")]
    [InlineData("shop", "--prefix=/shop/ --limit=1", 0, "Keys that you may not read are left out.")]
    [InlineData("root", "--prefix=shop/", 0, "Did you mean '/shop/'")]
    [InlineData("root", "--key=/shop/", 0, "select its keys with 'prefix'")]
    [InlineData("root", "--since=1h --until=2h", 0, "The range is empty")]
    [InlineData("root", "--since=1h --kind=delete", 0, "before revision 6 has been compacted")]
    [InlineData("root", "--prefix=/bank/", 0, "before revision 6 has been compacted")]
    [InlineData("root", "--prefix=/many/", 0, "Only the newest 100 changes")]
    [InlineData("root", "--prefix=/many/ --limit=3", 0, null)]
    [InlineData("root", "--since=now", 0, null)]
    public async Task The_command_writes_omissions_to_standard_error(string user, string flags, int exitCode, string? remark)
    {
        using StringWriter output = new();
        using StringWriter errors = new();
        string[] arguments = ["--endpoints", member.App.Urls.Single(), "--login", $"{user}:rpw", .. flags.Split(' ')];
        Terminal terminal = new(output, errors) { Limits = new WaitLimits { Probe = Patience.Long, Outage = 2 * Patience.Long } };

        Assert.Equal(exitCode, await ChangesCommand.RunAsync(arguments, terminal, Cancellation));

        Assert.DoesNotContain("webetcd changes", output.ToString(), StringComparison.Ordinal);
        Assert.Equal(remark is null ? 0 : 1, errors.ToString().Count(static letter => letter == '\n'));
        Assert.Contains(remark ?? "", errors.ToString(), StringComparison.Ordinal);
    }

    private async Task<Answer> SendAsync(string call, string user, string replacement = Replacement)
    {
        string[] words = call.Split(' ', 2);
        using HttpClient client = new(new SocketsHttpHandler { UseProxy = false });
        using HttpRequestMessage request = new(new HttpMethod(words[0]), new Uri($"{member.App.Urls.Single()}/api/v1/{words[1]}"));
        request.Headers.Add("Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:rpw")));
        request.Content = words[1].Split('?')[0] switch
        {
            "replace" => new StringContent(replacement),
            "import" => new StringContent("""{"key":"value"}"""),
            "restore" => new ByteArrayContent(member.Backup),
            _ => null,
        };
        using HttpResponseMessage response = await client.SendAsync(request, Cancellation);
        return new Answer((int)response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation));
    }

    private sealed record Answer(int Status, string Text)
    {
        /// <summary>A stream of events counts as an empty object.</summary>
        public JsonElement Json => JsonElement.Parse(Text.StartsWith('{') ? Text : "{}");

        public string Result => Status >= 400
            ? $"{Status} {Json.GetProperty("code")}"
            : string.Join(' ', Marks.Where(mark => Json.TryGetProperty(mark, out _)).Prepend($"{Status}"));
    }

    /// <summary>The user shop may use only /shop/eu/, and guest nothing. The history before revision 6 is compacted.</summary>
    public sealed class Member : IAsyncLifetime
    {
        private AuthNode _node = null!;
        private CallContext _root = null!;

        internal WebApplication App { get; private set; } = null!;

        internal byte[] Backup { get; private set; } = [];

        public async ValueTask InitializeAsync()
        {
            _node = await AuthNode.StartAsync();
            await _node.AddUserAsync("guest", "rpw");
            await _node.AddUserAsync("shop", "rpw");
            await _node.GrantAsync("shop", (Permission.Types.Type.Readwrite, "/shop/eu/", "/shop/eu0"));
            await _node.EnableAsync();
            _root = await _node.LoginAsync("root", "rpw");
            await PutAsync("/shop/gone", "old");
            await _node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("/shop/gone") }, _root);
            foreach (string key in (string[])["/bank/db", "/shop/us/db", "/shop/eu/db", "/shop/eu/cache", "/shop/us/db"])
            {
                await PutAsync(key, "old");
            }

            await _node.Keys.CompactAsync(new CompactionRequest { Revision = 6, Physical = true }, _root);
            IEnumerable<PutRequest> many = Enumerable.Range(0, 101).Select(static number => new PutRequest { Key = AuthNode.Bytes($"/many/{number}") });
            await _node.Keys.TxnAsync(new TxnRequest { Success = { many.Select(static put => new RequestOp { RequestPut = put }) } }, _root);
            await _node.Get<ILimitService>().SetAsync(new FolderLimit("/shop/"u8.ToArray(), 1 << 20, 0, ReportsOnly: false), _root);
            await foreach (SnapshotResponse part in _node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), _root))
            {
                Backup = [.. Backup, .. part.Blob];
            }

            WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
            builder.Services.AddRestApiOf(_node);
            App = builder.Build();

            // The command asks for the cluster's ID, and this member has no observer.
            App.Use((http, next) => http.Request.Path == "/api/v1/cluster" ? http.Response.WriteAsync("""{"clusterId":"1"}""") : next(http));
            App.UseUndecodedPaths();
            App.UseRestApi();
            await App.StartAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await App.DisposeAsync();
            await _node.DisposeAsync();
        }

        internal async Task PutAsync(string key, string value) =>
            await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value) }, _root);
    }
}
