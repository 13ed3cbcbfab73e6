using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Headers, positions and boundary values of <c>/api/v1</c>, on a complete node.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class RestDetailsTests : IAsyncLifetime
{
    private ListeningNode _node = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await ListeningNode.StartAsync();
        _client = new HttpClient { BaseAddress = new Uri($"http://{_node.Plain}/api/v1/"), Timeout = Patience.Long };
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _node.DisposeAsync();
    }

    [Fact]
    public async Task No_response_with_keys_or_values_may_be_stored()
    {
        await PutAsync("a/b");
        string[] reads = ["keys/a/b", "keys/a", "keys", "export/a", "search?text=b", "changes", "changes?follow", "watch", "leases"];
        foreach (string read in reads)
        {
            using HttpResponseMessage response = await _client.GetAsync(read, HttpCompletionOption.ResponseHeadersRead);

            Assert.Equal((read, "no-store"), (read, response.Headers.CacheControl?.ToString()));
        }
    }

    [Fact]
    public async Task A_watch_that_is_shorter_than_a_heartbeat_ends_with_the_current_revision()
    {
        await PutAsync("idle");
        await PutAsync("busy");

        // On a busy machine, a watch may not have caught up when it ends.
        using CancellationTokenSource patience = new(Patience.Long);
        string stream;
        do
        {
            stream = await _client.GetStringAsync("watch/idle?revision=3&timeout=1", patience.Token);
        }
        while (stream == "id: 2\n\n");

        Assert.Equal("id: 2\n\nid: 3\n\n", stream);
    }

    [Fact]
    public async Task A_stream_of_changes_may_begin_at_the_zero_time()
    {
        using StreamReader lines = new(await _client.GetStreamAsync("changes?follow&since=0001-01-01T00:00:00Z"));

        Assert.Equal("id: 0", await lines.ReadLineAsync().Soon());
    }

    [Theory]
    [InlineData(-77, "-4d", "ffffffffffffffb3")]
    [InlineData(long.MinValue, "-8000000000000000", "8000000000000000")]
    [InlineData(long.MaxValue, "7fffffffffffffff", "7FFFFFFFFFFFFFFF")]
    public async Task A_lease_is_found_by_the_spelling_of_etcdctl_and_by_that_of_the_hub(long id, string usual, string other)
    {
        await _node.Get<ILeaseService>().GrantAsync(new LeaseGrantRequest { ID = id, TTL = 600 }, CallContext.None);

        foreach (string text in (string[])[usual, other])
        {
            Assert.Equal(usual, JsonElement.Parse(await _client.GetStringAsync($"leases/{text}")).GetProperty("lease").GetString());
        }

        Assert.All(["0", "-0", "-8000000000000001", "-ffffffffffffffb3"], static text => Assert.Throws<ProblemException>(() => LeaseText.Parse(text)));
    }

    [Fact]
    public async Task The_description_has_response_headers_streams_and_binary_values()
    {
        JsonElement paths = JsonElement.Parse(await _client.GetStringAsync("/swagger/v1/swagger.json")).GetProperty("paths");

        string NamesOf(string path, params string[] steps) => string.Join(' ', steps
            .Aggregate(paths.GetProperty($"/api/v1/{path}"), static (parent, step) => parent.GetProperty(step))
            .EnumerateObject().Select(static member => member.Name));

        Assert.Equal("text/plain application/octet-stream", NamesOf("keys/{key}", "put", "requestBody", "content"));
        Assert.Equal("text/plain application/octet-stream", NamesOf("keys/{key}", "get", "responses", "200", "content"));
        Assert.Equal("application/json text/event-stream", NamesOf("changes", "get", "responses", "200", "content"));
        Assert.StartsWith("ETag Etcd-Revision ", NamesOf("keys/{key}", "get", "responses", "304", "headers"), StringComparison.Ordinal);
        Assert.Equal("Etcd-Revision Etcd-Read-Revision", NamesOf("keys/{key}", "get", "responses", "404", "headers"));
        Assert.Equal("Etcd-Run", NamesOf("runs/{id}/undo", "post", "responses", "200", "headers"));
    }

    private async Task PutAsync(string key) =>
        await _node.Get<IKeyValueService>().PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key) }, CallContext.None);
}
