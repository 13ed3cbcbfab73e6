using System.Globalization;
using System.Text;
using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>
/// Chooses the node for the browser tests: the one at WEBETCD_UNDER_TEST if that is set (tests write to it,
/// and one of them deletes everything), else a new real node.
/// </summary>
internal static class NodesUnderTest
{
    private static Uri? Remote => Environment.GetEnvironmentVariable("WEBETCD_UNDER_TEST") is { Length: > 0 } address ? new Uri(address) : null;

    public static async Task<INodeUnderTest> StartAsync() => Remote is { } address ? new RemoteNode(address) : await RealNode.StartAsync();

    /// <inheritdoc cref="RealNode.StartBusyAsync"/>
    public static async Task<INodeUnderTest> StartBusyAsync() =>
        Remote is { } address ? await new RemoteNode(address).BeginWritingAsync() : await RealNode.StartBusyAsync();
}

/// <summary>A node whose dashboard is tested, over HTTP only.</summary>
internal interface INodeUnderTest : IAsyncDisposable
{
    /// <summary>Scheme, host and port, without a slash at the end.</summary>
    Uri Address { get; }

    Task PutAsync(string key, string value, long lease = 0);

    Task DeleteAsync(string key);

    Task ClearAsync();

    Task<long> GrantAsync(long seconds);
}

/// <summary>A real <c>webetcd</c> process on an empty data directory, which is killed and deleted at the end.</summary>
internal sealed class RealNode : INodeUnderTest
{
    private readonly TestDirectory _directory;
    private readonly ServerNode _process;
    private readonly RemoteNode _api;

    private RealNode(TestDirectory directory, ServerNode process)
    {
        _directory = directory;
        _process = process;
        _api = new RemoteNode(new Uri(process.Ports.ClientUrl));
    }

    public Uri Address => _api.Address;

    /// <summary>Starts a node and waits until it accepts writes.</summary>
    public static async Task<RealNode> StartAsync(params string[] flags)
    {
        TestDirectory directory = new();
        return new RealNode(directory, await ServerNode.StartAsync(ServerProgram.Target(), directory["data"], flags));
    }

    /// <summary>
    /// Starts a node with a <see cref="BackgroundWriter"/>, for journeys that edit. Not for those that need an empty store, exact revisions or a sign-in.
    /// </summary>
    public static async Task<RealNode> StartBusyAsync()
    {
        RealNode node = await StartAsync();
        try
        {
            await node._api.BeginWritingAsync();
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    public Task PutAsync(string key, string value, long lease = 0) => _api.PutAsync(key, value, lease);

    public Task DeleteAsync(string key) => _api.DeleteAsync(key);

    public Task ClearAsync() => _api.ClearAsync();

    public Task<long> GrantAsync(long seconds) => _api.GrantAsync(seconds);

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _api.DisposeAsync();
        }
        finally
        {
            await _process.DisposeAsync();
            _directory.Dispose();
        }
    }
}

/// <summary>A running node, used over its REST API.</summary>
internal sealed class RemoteNode(Uri address) : INodeUnderTest
{
    private readonly HttpClient _http = new() { BaseAddress = address };
    private BackgroundWriter? _writer;

    public Uri Address { get; } = address;

    /// <summary>Starts a <see cref="BackgroundWriter"/>, which ends with this object.</summary>
    public async Task<RemoteNode> BeginWritingAsync()
    {
        _writer = await BackgroundWriter.StartAsync(this);
        return this;
    }

    public Task PutAsync(string key, string value, long lease = 0) =>
        PostAsync("/v3/kv/put", new { key = Base64(key), value = Base64(value), lease = lease.ToString(CultureInfo.InvariantCulture) });

    public Task DeleteAsync(string key) => PostAsync("/v3/kv/deleterange", new { key = Base64(key) });

    public Task ClearAsync() => PostAsync("/v3/kv/deleterange", new { key = "AA==", range_end = "AA==" });

    public async Task<long> GrantAsync(long seconds)
    {
        JsonElement lease = await PostAsync("/v3/lease/grant", new { TTL = seconds.ToString(CultureInfo.InvariantCulture) });
        return long.Parse(lease.GetProperty("ID").GetString()!, CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        using (_http)
        {
            if (_writer is not null)
            {
                await _writer.DisposeAsync();
            }
        }
    }

    private async Task<JsonElement> PostAsync(string path, object body)
    {
        // Keeps the case of the names: "ttl" instead of "TTL" would be ignored, and the lease would end at once.
        using HttpResponseMessage response = await _http.PostAsJsonAsync(path, body, JsonSerializerOptions.Default);
        response.EnsureSuccessStatusCode();
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
