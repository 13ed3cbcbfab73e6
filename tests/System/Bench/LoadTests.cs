using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Bench;

/// <summary>Each load sends to a real server the requests that its name says, and counts each response and each failure once.</summary>
public sealed class LoadTests : IAsyncLifetime
{
    private const int Keys = 600;

    private readonly TestDirectory _directory = new();
    private ServerNode _node = null!;

    public async ValueTask InitializeAsync() => _node = await ServerNode.StartAsync(ServerProgram.Target(), _directory["data"]);

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Every_load_is_answered_and_counted()
    {
        LoadReport written = await RunAsync(LoadKind.Put, total: Keys, sequential: true);
        Assert.Equal((Keys, 0), (written.Operations, written.Errors));
        Assert.Equal(Keys, await CountAsync());
        foreach (LoadKind kind in (LoadKind[])[LoadKind.Put, LoadKind.Range, LoadKind.List, LoadKind.Page, LoadKind.PageStream, LoadKind.Stream, LoadKind.Txn, LoadKind.Mixed])
        {
            LoadReport report = await RunAsync(kind, total: 40);
            Assert.True((report.Operations, report.Errors) == (40, 0), $"{kind}: {report.Operations} operations, {string.Join("; ", report.ErrorTexts.Keys)}");
        }

        LoadReport json = await RunAsync(LoadKind.Range, total: 40, json: true);
        Assert.Equal((40, 0), (json.Operations, json.Errors));
        Assert.Equal(Keys, await CountAsync());
    }

    /// <summary>An HTTP/2 frame holds 16 KiB.</summary>
    [Fact]
    public async Task A_value_can_be_longer_than_a_frame()
    {
        LoadReport report = await Load.RunAsync(Options(LoadKind.Put, total: 40) with { ValueSize = 50_000 });
        Assert.Equal((40, 0), (report.Operations, report.Errors));
    }

    [Fact]
    public async Task A_read_that_finds_nothing_is_a_failure()
    {
        LoadReport report = await RunAsync(LoadKind.Range, total: 10);
        Assert.Equal(0, report.Operations);
        Assert.Equal(10, report.Errors);
    }

    [Fact]
    public async Task Every_watcher_of_a_prefix_has_every_put()
    {
        LoadReport report = await Load.RunAsync(Options(LoadKind.Follow, total: 200) with { Watchers = 3 });
        Assert.True((report.Operations, report.Errors) == (600, 0), $"{report.Operations} events, {string.Join("; ", report.ErrorTexts.Keys)}");
    }

    [Fact]
    public async Task A_login_counts_with_the_right_password_only()
    {
        LoadOptions logins = Options(LoadKind.Login, total: 8);
        await RootUser.AddAsync(logins.Server);
        LoadReport good = await Load.RunAsync(logins with { User = RootUser.Login });
        Assert.Equal((8, 0), (good.Operations, good.Errors));
        LoadReport bad = await Load.RunAsync(logins with { User = (RootUser.Login.Name, "another") });
        Assert.Equal((0, 8), (bad.Operations, bad.Errors));
    }

    private async Task<int> CountAsync()
    {
        using HttpResponseMessage answer = await _node.Http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), new StringContent("""{"key":"AA==","range_end":"AA==","count_only":true}"""));
        return int.Parse(System.Text.Json.JsonElement.Parse(await answer.Content.ReadAsStringAsync()).GetProperty("count").GetString()!, System.Globalization.CultureInfo.InvariantCulture);
    }

    private Task<LoadReport> RunAsync(LoadKind kind, int total, bool sequential = false, bool json = false)
        => Load.RunAsync(Options(kind, total) with { Sequential = sequential, Json = json });

    private LoadOptions Options(LoadKind kind, int total) => new()
    {
        Load = kind,
        Server = new DnsEndPoint("127.0.0.1", _node.Ports.Client),
        Clients = 4,
        Connections = 2,
        Keys = Keys,
        Total = total,
        Seconds = 60,
    };
}
