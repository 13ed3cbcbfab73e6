using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Spans;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Spans;

/// <summary>The spans of a whole member's APIs, as a listener gets them that samples all.</summary>
[Collection(TracedNode.Collection)]
public sealed class RequestSpansTests : IAsyncLifetime
{
    private const string Trace = "0af7651916cd43dd8448eb211c80319c";
    private const string Caller = "b7ad6b7169203331";
    private const string Parent = $"00-{Trace}-{Caller}-01";
    private const string Secret = "hunter2";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-spans-");
    private readonly ActivitySource _source = new(RequestSpans.SourceName);
    private readonly ActivityListener _listener = new();
    private readonly Channel<Activity> _spans = Channel.CreateUnbounded<Activity>();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private WebApplication _app = null!;
    private NodeRuntime _node = null!;
    private GrpcTestClient _grpc = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static PutRequest Put => new() { Key = AuthNode.Bytes(Secret), Value = AuthNode.Bytes(Secret) };

    public async ValueTask InitializeAsync()
    {
        _listener.ShouldListenTo = source => source == _source;
        _listener.Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded;
        _listener.ActivityStopped = span => _spans.Writer.TryWrite(span);
        ActivitySource.AddActivityListener(_listener);

        string[] flags = [$"--data-dir={_folder.FullName}", "--listen-peer-urls=http://127.0.0.1:0", "--election-timeout=10000"];
        NodeOptions options = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>()).Options!;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.ListenOnClientPort([new IPEndPoint(IPAddress.Loopback, 0)], new ClientPortOptions());
        builder.Services.AddNode(options).AddApis(options).AddSingleton(new RequestSpans(_source));
        _app = builder.Build();
        _node = await Task.Run(_app.Services.GetRequiredService<NodeRuntime>).Soon();
        _app.MapApis(options.Proxy, _ => { });
        await _app.StartAsync(Cancellation).Soon();
        _http.BaseAddress = new Uri(_app.Urls.First());
        _grpc = new GrpcTestClient(new IPEndPoint(IPAddress.Loopback, _http.BaseAddress.Port));
    }

    public async ValueTask DisposeAsync()
    {
        _grpc.Dispose();
        _http.Dispose();
        await _app.StopAsync(CancellationToken.None);
        _node.Dispose();
        await _app.DisposeAsync();
        _listener.Dispose();
        _source.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("gRPC", "traceparent", "etcdserverpb.KV/Put")]
    [InlineData("gateway", "traceparent", "etcdserverpb.KV/Put")]
    [InlineData("gateway", "Grpc-Metadata-Traceparent", "etcdserverpb.KV/Put")]
    [InlineData("REST", "traceparent", "PUT /api/v1/keys/{key}")]
    public async Task A_put_continues_the_trace_and_shows_its_steps(string api, string header, string name)
    {
        await (api switch
        {
            "gRPC" => _grpc.UnaryAsync("/etcdserverpb.KV/Put", Put, PutResponse.Parser, (header, Parent)),
            "gateway" => SendAsync(HttpMethod.Post, "/v3/kv/put", $$"""{"key":"{{Put.Key.ToBase64()}}"}""", header),
            _ => SendAsync(HttpMethod.Put, $"/api/v1/keys/{Secret}", Secret, header),
        });

        Activity span = await NextAsync();
        Assert.Equal((name, ActivityKind.Server, ActivityStatusCode.Unset), (span.DisplayName, span.Kind, span.Status));
        Assert.Equal((Trace, Caller), (span.TraceId.ToString(), span.ParentSpanId.ToString()));
        Assert.Contains(span.Events, step => step.Name == "WAL sync");
        Assert.Contains(span.Events, step => step.Name == "apply");
        string tags = api == "REST"
            ? "http.request.method=PUT http.route=/api/v1/keys/{key} url.scheme=http http.response.status_code=200"
            : "rpc.system=grpc rpc.service=etcdserverpb.KV rpc.method=Put rpc.system.name=grpc rpc.grpc.status_code=0 rpc.response.status_code=OK";
        Assert.Equal(tags, string.Join(' ', span.TagObjects.Select(tag => $"{tag.Key}={tag.Value}")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_error_leaves_its_code_and_not_its_text()
    {
        await SendAsync(HttpMethod.Get, $"/api/v1/keys/{Secret}");
        Activity rest = await NextAsync();
        await SendAsync(HttpMethod.Post, "/v3/kv/put", $$"""{"key":"{{Secret}}!"}""");
        Activity gateway = await NextAsync();
        await _grpc.CallAsync("/etcdserverpb.KV/Put", GrpcTestClient.Frame(new PutRequest()), ("token", Secret));
        Activity grpc = await NextAsync();

        Assert.Equal(404, rest.GetTagItem("http.response.status_code"));
        Assert.Equal("key_not_found", rest.GetTagItem("error.type"));
        Assert.All([gateway, grpc], span => Assert.Equal(3, span.GetTagItem("rpc.grpc.status_code")));
        Assert.All([gateway, grpc], span => Assert.Equal("INVALID_ARGUMENT", span.GetTagItem("rpc.response.status_code")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_request_that_its_client_abandons_is_no_success()
    {
        using (var client = new TcpClient("127.0.0.1", _http.BaseAddress!.Port))
        {
            // The server asks for the body when the handler has begun to read it.
            byte[] head = "PUT /api/v1/keys/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n"u8.ToArray();
            await client.GetStream().WriteAsync(head, Cancellation);
            await client.GetStream().ReadExactlyAsync(new byte[1], Cancellation).AsTask().Soon();
        }

        Activity span = await NextAsync();

        Assert.NotNull(span.GetTagItem("error.type"));
        Assert.NotEqual(200, span.GetTagItem("http.response.status_code"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Probes_and_streams_get_no_span()
    {
        foreach (string path in (string[])["/health", "/livez", "/readyz", "/metrics", "/version", "/api/v1/watch?timeout=1"])
        {
            await SendAsync(HttpMethod.Get, path);
        }

        await _grpc.CallAsync($"/{HealthBinding.Name}/Check", GrpcTestClient.Frame([]));
        await _grpc.CallAsync("/etcdserverpb.Lease/LeaseKeepAlive", []);
        await _grpc.UnaryAsync("/etcdserverpb.KV/Put", Put, PutResponse.Parser);

        Assert.Equal("etcdserverpb.KV/Put", (await NextAsync()).DisplayName);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("nonsense", 3, false, false)]
    [InlineData(Parent, 3, true, true)]
    [InlineData(Parent, 5000, true, false)]
    public void Invalid_or_large_headers_are_ignored(string parent, int stateLength, bool continues, bool keepsState)
    {
        HeaderDictionary headers = new() { ["traceparent"] = parent, ["tracestate"] = "a=".PadRight(stateLength, 'b') };

        using Activity span = new RequestSpans(_source).StartRpc("service", "method", headers)!;

        Assert.Equal((continues, keepsState), (span.TraceId.ToString() == Trace, span.TraceStateString is not null));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("https", "https")]
    [InlineData(Secret, "http")]
    public void The_scheme_is_one_of_two_words(string sent, string recorded)
    {
        DefaultHttpContext http = new() { Request = { Method = "GET", Scheme = sent } };

        using Activity span = new RequestSpans(_source).StartRest("route", http.Request)!;

        Assert.Equal(recorded, span.GetTagItem("url.scheme"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Many_writes_of_one_request_add_a_limited_number_of_steps()
    {
        using Activity span = new RequestSpans(_source).StartRpc("service", "method", new HeaderDictionary())!;

        for (int write = 0; write < WriteSteps.MaxEvents; write++)
        {
            await _app.Services.GetRequiredService<IKeyValueService>().PutAsync(Put, CallContext.None);
        }

        Assert.Equal(WriteSteps.MaxEvents, span.Events.Count());
    }

    private async Task SendAsync(HttpMethod method, string path, string? body = null, string header = "traceparent")
    {
        using HttpRequestMessage request = new(method, path) { Content = body is null ? null : new StringContent(body) };
        request.Headers.Add(header, Parent);
        using HttpResponseMessage response = await _http.SendAsync(request, Cancellation);
    }

    /// <summary>Returns the next span that would be exported, and checks that it has no text of its request.</summary>
    private async Task<Activity> NextAsync()
    {
        Activity span = await _spans.Reader.ReadAllAsync(Cancellation).FirstAsync(span => span.Recorded, Cancellation).AsTask().Soon();
        string tags = string.Join(' ', span.TagObjects.Concat(span.Events.SelectMany(step => step.Tags)));
        Assert.DoesNotContain(Secret, $"{span.DisplayName} {span.StatusDescription} {tags}", StringComparison.Ordinal);
        return span;
    }
}
