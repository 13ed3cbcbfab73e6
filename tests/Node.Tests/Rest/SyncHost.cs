using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Tests.Runs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>A complete member with users and the REST API, whose bulk operations a test can pause. The tests of a class share it.</summary>
public sealed class SyncHost : IAsyncLifetime
{
    private readonly HttpClient _client = new();
    private WebApplication _app = null!;

    internal AuthNode Node { get; private set; } = null!;

    internal RunBench Bench { get; private set; } = null!;

    internal CallContext Root => Bench.Call;

    internal IServiceProvider Services => _app.Services;

    public async ValueTask InitializeAsync()
    {
        Node = await TokenNode.StartAsync();
        Bench = new RunBench(Node, await Node.LoginAsync("root", "rpw"));
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            // Earlier tests can make a backup larger than Kestrel's default limit of a body, which a node lifts.
            ClientPortExtensions.ApplyLimits(kestrel, new ClientPortOptions());
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        builder.Services.AddRestApiOf(Node).AddSingleton(Bench.Service);
        _app = builder.Build();
        _app.UseUndecodedPaths();
        _app.RequireDeclaredStatuses();
        _app.UseRestApi();
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _app.DisposeAsync();
        await Node.DisposeAsync();
    }

    /// <summary>Leaves only these keys, each given as NAME=VALUE. Returns the revision.</summary>
    internal async Task<long> ResetAsync(params string[] pairs)
    {
        Bench.BeforeStep = null;
        await Node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("\0"), RangeEnd = AuthNode.Bytes("\0") }, Root);
        return await PutAsync(pairs);
    }

    /// <summary>Returns the revision.</summary>
    internal async Task<long> PutAsync(params string[] pairs)
    {
        await Bench.PutAsync(pairs.Select(static pair => pair.Split('=', 2)).Select(static pair => (pair[0], pair[1])));
        return (await Node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("a") }, Root)).Header.Revision;
    }

    internal async Task PutLeasedAsync(string key, string value)
    {
        long lease = (await Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 3600 }, Root)).ID;
        await Node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value), Lease = lease }, Root);
    }

    /// <summary>Queues for a lock as etcd's clients do, with a new lease. Returns the key.</summary>
    internal async Task<string> LockAsync(string name, string value = "")
    {
        long lease = (await Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 3600 }, Root)).ID;
        string key = $"{name}/{QueueKey.Hex(lease)}";
        await Node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value), Lease = lease }, Root);
        return key;
    }

    internal async Task<byte[]> BackUpAsync()
    {
        using MemoryStream backup = new();
        await foreach (SnapshotResponse part in Node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), Root))
        {
            backup.Write(part.Blob.Span);
        }

        return backup.ToArray();
    }

    internal async Task CompactAsync() =>
        await Node.Keys.CompactAsync(new CompactionRequest { Revision = await PutAsync("/z=compacted") }, Root);

    internal async Task<string> AllAsync() => string.Join(' ', (await Bench.AllAsync()).Select(static pair => $"{pair.Key}={pair.Value}"));

    internal Task<SyncAnswer> SendAsync(string call, string? body = null, string? token = null, string? header = null) =>
        SendBytesAsync(call, body is null ? null : Encoding.UTF8.GetBytes(body), token, header);

    /// <param name="call">The method, a space, and the target after <c>/api/v1/</c>.</param>
    /// <param name="token">Null for root.</param>
    /// <param name="header">A name, a colon and a value.</param>
    internal async Task<SyncAnswer> SendBytesAsync(string call, byte[]? body, string? token = null, string? header = null)
    {
        string[] words = call.Split(' ');
        using HttpRequestMessage request = new(new HttpMethod(words[0]), $"{_app.Urls.First()}/api/v1/{words[1]}");
        request.Content = body is null ? null : new ByteArrayContent(body);
        request.Headers.TryAddWithoutValidation("Authorization", token ?? Root.Token);
        if (header?.Split(':', 2) is [var name, var value])
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));
        }

        using HttpResponseMessage response = await _client.SendAsync(request, TestContext.Current.CancellationToken);
        return new SyncAnswer(
            (int)response.StatusCode,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            response.Headers.Concat(response.Content.Headers).ToDictionary(static entry => entry.Key, static entry => entry.Value.First()));
    }
}

internal sealed record SyncAnswer(int Status, string Text, Dictionary<string, string> Headers)
{
    public JsonElement Json => JsonElement.Parse(Text);

    /// <summary>The status and the code of an error.</summary>
    public string Error => $"{Status} {this["code"]}";

    /// <summary>Each listed key with all its fields but the difference.</summary>
    public string[] Keys => Json.TryGetProperty("keys", out JsonElement keys)
        ? [.. keys.EnumerateArray().Select(static key => string.Join(' ', key.EnumerateObject().Where(static f => f.Name != "diff").Select(TextOf)))]
        : throw new InvalidOperationException(Text);

    public string? this[string name] => Json.TryGetProperty(name, out JsonElement value) ? value.ToString() : null;

    private static string TextOf(JsonProperty member) => member.Name is "key" or "action" ? $"{member.Value}" : $"{member.Name}:{member.Value}";
}
