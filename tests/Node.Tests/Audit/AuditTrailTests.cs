using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Audit.AuditedNode;

namespace WebEtcd.Node.Tests.Audit;

/// <summary>Which calls are logged, and the contents of their lines.</summary>
public sealed class AuditTrailTests
{
    [Fact]
    public async Task A_change_has_one_line_with_user_address_and_keys()
    {
        await using AuditedNode audited = await StartAsync();
        PutResponse put = await audited.Node.Keys.PutAsync(new PutRequest { Key = Bytes("/config/x"), Value = Bytes("v") }, Caller);
        JsonElement line = Assert.Single(await audited.LinesAsync());
        Assert.Equal(
            ["time", "address", "way", "client", "method", "key", "revision", "result"],
            line.EnumerateObject().Select(field => field.Name));
        Assert.Equal(("10.0.0.7", "grpc", "tester/1", "Put", "/config/x", "ok"), (Text(line, "address"), Text(line, "way"), Text(line, "client"), Text(line, "method"), Text(line, "key"), Text(line, "result")));
        Assert.Equal(put.Header.Revision, line.GetProperty("revision").GetInt64());
        Assert.InRange(line.GetProperty("time").GetDateTimeOffset(), DateTimeOffset.UtcNow.AddMinutes(-1), DateTimeOffset.UtcNow.AddMinutes(1));
    }

    [Fact]
    public async Task Every_kind_of_deletion_names_the_keys()
    {
        await using AuditedNode audited = await StartAsync();
        IKeyValueService keys = audited.Node.Keys;
        long lease = (await audited.Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 1000 }, Caller)).ID;
        foreach (string name in new[] { "single", "range/1", "range/2", "txn/1", "txn/2", "txn/3", "nested" })
        {
            await keys.PutAsync(new PutRequest { Key = Bytes(name) }, Caller);
        }

        await keys.PutAsync(new PutRequest { Key = Bytes("leased"), Lease = lease }, Caller);
        int before = (await audited.LinesAsync()).Length;

        await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("single") }, Caller);
        await keys.DeleteRangeAsync(Range("range/", "range0"), Caller);
        await keys.TxnAsync(
            new TxnRequest
            {
                Success =
                {
                    new RequestOp { RequestPut = new PutRequest { Key = Bytes("new") } },
                    new RequestOp { RequestDeleteRange = Range("txn/1", "txn/3") },
                    new RequestOp { RequestTxn = new TxnRequest { Success = { new RequestOp { RequestDeleteRange = Range("nested", "nestee") } } } },
                    new RequestOp { RequestDeleteRange = Range("txn/3", "txn/4") },
                },
                Failure = { new RequestOp { RequestDeleteRange = Range("never", "") } },
            },
            Caller);
        await audited.Node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = lease }, Caller);

        JsonElement[] lines = (await audited.LinesAsync())[before..];
        Assert.Equal(
            ["single", "range/1,range/2", "txn/1,txn/2,nested,txn/3", "leased"],
            lines.Select(line => string.Join(',', line.GetProperty("deleted").EnumerateArray().Select(key => key.GetString()))));
        Assert.Equal(
            ["put new", "delete txn/1", "delete nested", "delete txn/3"],
            lines[2].GetProperty("ops").EnumerateArray().Select(op => $"{Text(op, "op")} {Text(op, "key")}"));
    }

    [Fact]
    public async Task Omitted_parts_of_a_line_are_counted()
    {
        await using AuditedNode audited = await StartAsync("--max-txn-ops=200");
        var puts = new TxnRequest();
        puts.Success.AddRange(Enumerable.Range(0, 130).Select(i => new RequestOp { RequestPut = new PutRequest { Key = Bytes($"many/{i:000}") } }));
        await audited.Node.Keys.TxnAsync(puts, Caller);
        await audited.Node.Keys.DeleteRangeAsync(Range("many/", "many0"), Caller);
        JsonElement[] lines = await audited.LinesAsync();
        Assert.Equal((100, 30), (lines[0].GetProperty("ops").GetArrayLength(), lines[0].GetProperty("ops_left_out").GetInt32()));
        Assert.Equal((100, 30), (lines[1].GetProperty("deleted").GetArrayLength(), lines[1].GetProperty("deleted_left_out").GetInt32()));
    }

    [Fact]
    public async Task An_expired_lease_names_the_deleted_keys()
    {
        await using AuditedNode audited = await StartAsync();
        long lease = (await audited.Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 1000 }, Caller)).ID;
        await audited.Node.Keys.PutAsync(new PutRequest { Key = Bytes("leased"), Lease = lease }, Caller);
        await audited.Node.ExpireLeasesAsync();
        JsonElement line = (await audited.LinesAsync())[^1];
        Assert.Equal(("lease-expiry", "LeaseRevoke", "leased"), (Text(line, "way"), Text(line, "method"), line.GetProperty("deleted")[0].GetString()));
    }

    [Fact]
    public async Task A_change_without_effect_counts_as_a_read()
    {
        await using AuditedNode audited = await StartAsync();
        await ReadAsync(audited);
        Assert.Empty(await audited.LinesAsync());
    }

    [Fact]
    public async Task Reads_and_watches_are_logged_if_configured()
    {
        await using AuditedNode audited = await StartAsync("--audit-log-reads");
        await ReadAsync(audited);
        Assert.Equal(
            ["Range", "Range", "RangeStream", "RangeStream", "Txn", "DeleteRange", "Txn", "Watch", "ListFolder", "MemberList", "Alarm", "ReadLog", "ReadLog"],
            (await audited.LinesAsync()).Select(line => Text(line, "method")));
    }

    [Theory]
    [InlineData(0, "then")]
    [InlineData(7, "else")]
    public async Task A_read_only_transaction_names_its_chosen_branch(long version, string chosen)
    {
        await using AuditedNode audited = await StartAsync("--audit-log-reads");
        var txn = new TxnRequest
        {
            Compare = { new Compare { Key = Bytes("none"), Target = Compare.Types.CompareTarget.Version, Version = version } },
            Success = { Get("then") },
            Failure = { Get("else") },
        };

        await audited.Node.Keys.TxnAsync(txn, Caller);

        JsonElement line = Assert.Single(await audited.LinesAsync());
        Assert.Equal([chosen], line.GetProperty("ops").EnumerateArray().Select(op => Text(op, "key")));
        Assert.False(line.TryGetProperty("deleted", out _));

        static RequestOp Get(string key) => new() { RequestRange = new RangeRequest { Key = Bytes(key) } };
    }

    [Fact]
    public async Task A_session_begun_without_a_quorum_is_logged_with_its_user()
    {
        await using AuditedNode audited = await StartAsync("--audit-log-reads");
        AuthNode node = audited.Node;
        await node.EnableAsync();
        node.LoseLeader();
        var login = new AuthenticateRequest { Name = "root", Password = "rpw" };
        string token = (await node.Auth.AuthenticateAsync(login, new CallContext { IsFromPage = true, AcceptsLocalState = true })).Token;
        var page = new CallContext { Token = token, IsFromPage = true, AcceptsLocalState = true };
        int before = (await audited.LinesAsync()).Length;

        await node.Keys.RangeAsync(new RangeRequest { Key = Bytes("k") }, page);
        node.RegainLeader();
        await node.Keys.PutAsync(new PutRequest { Key = Bytes("k") }, page);
        await RefusedAsync(() => node.Keys.PutAsync(new PutRequest { Key = Bytes("k") }, new CallContext { Token = token }));

        // Outside a page the token is not valid, so it names no user.
        Assert.Equal(
            ["root", "root", null],
            (await audited.LinesAsync())[before..].Select(line => line.TryGetProperty("user", out JsonElement user) ? user.GetString() : null));
    }

    [Fact]
    public async Task Refused_calls_are_logged()
    {
        await using AuditedNode audited = await StartAsync("--origin-addresses=false");
        await audited.Node.AddUserAsync("ann", "ann's password");
        await audited.Node.GrantAsync("ann", (Permission.Types.Type.Readwrite, "own", ""));
        await audited.Node.EnableAsync();
        CallContext ann = await audited.Node.LoginAsync("ann", "ann's password");
        CallContext root = await audited.Node.LoginAsync("root", "rpw");
        int before = (await audited.LinesAsync()).Length;

        await audited.Node.Keys.RangeAsync(new RangeRequest { Key = Bytes("own") }, ann);
        await RefusedAsync(() => audited.Node.Keys.RangeAsync(new RangeRequest { Key = Bytes("other") }, ann));
        await RefusedAsync(() => audited.Node.Keys.PutAsync(new PutRequest { Key = Bytes("other") }, ann));
        await RefusedAsync(() => audited.Node.Keys.PutAsync(new PutRequest { Key = Bytes("other") }, new CallContext { Token = "made-up.1" }));
        await RefusedAsync(() => audited.Node.Keys.PutAsync(new PutRequest { Key = Bytes("other") }, Caller));
        await RefusedAsync(() => audited.Node.Get<IMaintenanceService>().DefragmentAsync(new DefragmentRequest(), ann));
        await RefusedAsync(() => audited.Node.Auth.AuthenticateAsync(new AuthenticateRequest { Name = "ann", Password = "wrong" }, Caller));
        await RefusedAsync(() => audited.Node.Auth.AuthenticateAsync(new AuthenticateRequest { Name = "ann's password", Password = "ann" }, Caller));
        await WatchAsync(audited, "other", ann);

        // What an open page repeats by itself adds no line.
        var page = new CallContext { Token = ann.Token, IsAutomatic = true };
        await RefusedAsync(() => audited.Node.Keys.RangeAsync(new RangeRequest { Key = Bytes("other") }, page));
        await audited.Node.Auth.DisableAsync(new AuthDisableRequest(), root);

        JsonElement[] lines = (await audited.LinesAsync())[before..];
        Assert.Equal(
            [
                "ann Range PermissionDenied", "ann Put PermissionDenied", " Put InvalidAuthToken", " Put UserEmpty", "ann Defragment PermissionDenied", " Authenticate AuthFailed",
                " Authenticate AuthFailed", "ann Watch PermissionDenied", "root AuthDisable ok",
            ],
            lines.Select(line => $"{(line.TryGetProperty("user", out JsonElement user) ? user.GetString() : "")} {Text(line, "method")} {Text(line, "result")}"));
        Assert.Equal(("ann", true), (Text(lines[5], "name"), lines[6].GetProperty("unknown_name").GetBoolean()));
        Assert.DoesNotContain("address", await audited.TextAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_open_page_that_asks_for_watchers_adds_no_line()
    {
        await using AuditedNode audited = await StartAsync("--audit-log-reads");
        IClientInspector inspector = audited.Node.Get<IClientInspector>();
        var query = new KeyWatchersQuery([new WatchedRange("k"u8.ToArray(), [])]);
        await inspector.FindWatchersAsync(query, new CallContext { IsAutomatic = true });
        await inspector.FindWatchersAsync(query, Caller);
        Assert.Single(await audited.LinesAsync(), line => Text(line, "method") == "FindWatchers");
    }

    [Fact]
    public async Task A_lock_has_one_line()
    {
        await using AuditedNode audited = await StartAsync("--audit-log-reads");
        LockResponse taken = await audited.Node.Get<ILockService>().LockAsync(new LockRequest { Name = Bytes("door") }, Caller);
        await audited.Node.Get<ILockService>().UnlockAsync(new UnlockRequest { Key = taken.Key }, Caller);
        JsonElement[] lines = await audited.LinesAsync();
        Assert.Equal(["Lock", "Unlock"], lines.Select(line => Text(line, "method")));
        Assert.Equal(taken.Key.ToStringUtf8(), Text(lines[0], "key"));
        Assert.Equal(taken.Key.ToStringUtf8(), lines[1].GetProperty("deleted")[0].GetString());
    }

    /// <summary>A transaction with many operations that only reads.</summary>
    private static async Task ReadAsync(AuditedNode audited)
    {
        IKeyValueService keys = audited.Node.Keys;
        await keys.RangeAsync(new RangeRequest { Key = Bytes("a") }, Caller);
        (await audited.Node.Get<IRangeSource>().OpenRangeAsync(new RangeRequest { Key = Bytes("a") }, Caller)).Dispose();
        var all = new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") };
        (await audited.Node.Get<IRangeSource>().OpenRangeStreamAsync(all, Caller)).Dispose();
        await audited.Node.Get<IRangeSource>().ReadSingleChunkAsync(new RangeRequest { Key = Bytes("a") }, Caller);
        await keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = new RangeRequest { Key = Bytes("a") } } } }, Caller);
        await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("none") }, Caller);
        await keys.TxnAsync(
            new TxnRequest
            {
                Compare = { new Compare { Key = Bytes("none"), Target = Compare.Types.CompareTarget.Version, Version = 7 } },
                Success = { new RequestOp { RequestPut = new PutRequest { Key = Bytes("none") } } },
            },
            Caller);
        await WatchAsync(audited, "a", Caller);
        await audited.Node.Get<IKeyBrowserService>().ListFolderAsync(new FolderQuery(default, (byte)'/', default, null, 10), Caller);
        await audited.Node.Get<IClusterService>().MemberListAsync(new MemberListRequest(), Caller);
        await audited.Node.Get<IMaintenanceService>().AlarmAsync(new AlarmRequest(), Caller);
        foreach (ulong member in new ulong[] { 0, 7 })
        {
            await audited.Node.Get<IClusterLogService>().ReadAsync(new ClusterLogQuery(new LogQuery(NodeLogLevel.Info, "", 10), member), Caller);
        }
    }

    private static async Task WatchAsync(AuditedNode audited, string key, CallContext caller)
    {
        await using IWatchSession session = audited.Node.Get<IWatchService>().Open(caller);
        await session.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes(key) } }, CancellationToken.None);
        Assert.True((await session.Responses.ReadAsync().AsTask().Soon()).Created);
    }

    private static async Task RefusedAsync<T>(Func<ValueTask<T>> call) => await Assert.ThrowsAsync<EtcdException>(async () => await call());

    private static DeleteRangeRequest Range(string key, string end) => new() { Key = Bytes(key), RangeEnd = Bytes(end) };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static string Text(JsonElement line, string name) => line.GetProperty(name).GetString()!;
}
