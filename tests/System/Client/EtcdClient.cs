using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Client;

/// <summary>A gRPC client of one member, which sends every request once.</summary>
internal sealed class EtcdClient : IDisposable
{
    private readonly HttpClient _http;

    public EtcdClient(string endpoint, SslClientAuthenticationOptions? tls = null)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = false, ConnectTimeout = TimeSpan.FromSeconds(5) };
        handler.SslOptions = tls ?? handler.SslOptions;
        _http = new HttpClient(handler) { BaseAddress = new Uri(endpoint), Timeout = Timeout.InfiniteTimeSpan };
    }

    public string Token
    {
        set
        {
            _http.DefaultRequestHeaders.Remove("token");
            _http.DefaultRequestHeaders.Add("token", value);
        }
    }

    /// <summary>Sends the metadata <c>hasleader</c> with all later calls.</summary>
    public void RequireLeader() => _http.DefaultRequestHeaders.Add("hasleader", "true");

    public void SendUserAgent(string program) => _http.DefaultRequestHeaders.Add("User-Agent", program);

    public Task<Answer<PutResponse>> PutAsync(PutRequest request, TimeSpan timeout) => CallAsync("etcdserverpb.KV/Put", request, PutResponse.Parser, timeout);

    public Task<Answer<RangeResponse>> RangeAsync(RangeRequest request, TimeSpan timeout) => CallAsync("etcdserverpb.KV/Range", request, RangeResponse.Parser, timeout);

    public Task<Answer<DeleteRangeResponse>> DeleteAsync(DeleteRangeRequest request, TimeSpan timeout)
        => CallAsync("etcdserverpb.KV/DeleteRange", request, DeleteRangeResponse.Parser, timeout);

    public Task<Answer<TxnResponse>> TxnAsync(TxnRequest request, TimeSpan timeout) => CallAsync("etcdserverpb.KV/Txn", request, TxnResponse.Parser, timeout);

    public Task<Answer<CompactionResponse>> CompactAsync(CompactionRequest request, TimeSpan timeout)
        => CallAsync("etcdserverpb.KV/Compact", request, CompactionResponse.Parser, timeout);

    public Task<Answer<StatusResponse>> StatusAsync(TimeSpan timeout) => CallAsync("etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, timeout);

    public Task<Answer<HashKVResponse>> HashKvAsync(long revision, TimeSpan timeout)
        => CallAsync("etcdserverpb.Maintenance/HashKV", new HashKVRequest { Revision = revision }, HashKVResponse.Parser, timeout);

    public Task<Answer<MoveLeaderResponse>> MoveLeaderAsync(ulong target, TimeSpan timeout)
        => CallAsync("etcdserverpb.Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = target }, MoveLeaderResponse.Parser, timeout);

    /// <summary>Sends a request once, and waits for the response until the timeout.</summary>
    /// <param name="method"><c>package.Service/Method</c>.</param>
    public async Task<Answer<T>> CallAsync<T>(string method, IMessage request, MessageParser<T> parser, TimeSpan timeout)
        where T : class, IMessage<T>
    {
        using var patience = new CancellationTokenSource(timeout);
        try
        {
            using HttpRequestMessage message = Request(method, new ByteArrayContent(GrpcFrame.Of(request)));
            using HttpResponseMessage response = await _http.SendAsync(message, HttpCompletionOption.ResponseContentRead, patience.Token);
            return await TakeAsync(response, parser, patience.Token);
        }
        catch (HttpRequestException e) when (e.HttpRequestError is HttpRequestError.ConnectionError)
        {
            return Answer<T>.NotSent(e.Message);
        }
        catch (OperationCanceledException)
        {
            return Answer<T>.Lost($"no answer within {timeout.TotalMilliseconds} ms");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return Answer<T>.Lost(e.InnerException is { } cause ? $"{e.Message} {cause.Message}" : e.Message);
        }
    }

    /// <summary>Opens a bidirectional stream.</summary>
    public EtcdStream Open(string method, CancellationToken cancellation)
    {
        var content = new StreamedContent();
        return new EtcdStream(content, _http.SendAsync(Request(method, content), HttpCompletionOption.ResponseHeadersRead, cancellation), cancellation);
    }

    public void Dispose() => _http.Dispose();

    private static HttpRequestMessage Request(string method, HttpContent content)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, "/" + method)
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        return request;
    }

    private static async Task<Answer<T>> TakeAsync<T>(HttpResponseMessage response, MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        byte[]? payload = await GrpcFrame.ReadAsync(body, cancellation);
        (StatusCode? code, string? text) = GrpcStatus.Of(response);
        return code switch
        {
            null => Answer<T>.Lost($"HTTP {(int)response.StatusCode} without a gRPC status"),
            StatusCode.Ok when payload is not null => Answer<T>.Ok(parser.ParseFrom(payload)),
            StatusCode.Ok => Answer<T>.Lost("the answer holds no message"),
            _ => Answer<T>.Error(code.Value, text),
        };
    }
}

/// <summary>The outcome of one request.</summary>
/// <param name="Outcome">What is known of its effect.</param>
/// <param name="Response">The response; null unless the outcome is Ok.</param>
/// <param name="Code">The gRPC status of the server; null if there was none.</param>
/// <param name="Text">The message of the server or of the transport.</param>
internal sealed record Answer<T>(Outcome Outcome, T? Response, StatusCode? Code, string Text)
    where T : class
{
    public bool IsOk => Outcome == Outcome.Ok;

    /// <summary>The response; fails the test if the call had no response.</summary>
    public T Value
    {
        get
        {
            Assert.True(IsOk, $"the request failed: {this}");
            return Response!;
        }
    }

    public static Answer<T> Ok(T response) => new(Outcome.Ok, response, StatusCode.Ok, "");

    public static Answer<T> Error(StatusCode code, string text) => new(HasNoEffect(code, text) ? Outcome.Refused : Outcome.Indeterminate, null, code, text);

    public static Answer<T> NotSent(string text) => new(Outcome.Refused, null, null, text);

    /// <summary>The request was sent, and its effect is unknown.</summary>
    public static Answer<T> Lost(string text) => new(Outcome.Indeterminate, null, null, text);

    public override string ToString() => $"{Outcome}, {Code}, {Text}{Response}";

    /// <summary>
    /// Errors of validation and of the state machine mean that nothing has changed. Errors of availability do not, and neither does a full quota:
    /// a write that exceeds it is applied and then reported with this error.
    /// </summary>
    private static bool HasNoEffect(StatusCode code, string text) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.FailedPrecondition or StatusCode.OutOfRange or StatusCode.AlreadyExists => true,
        StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.Unimplemented => true,
        StatusCode.ResourceExhausted => text.Contains("too many requests", StringComparison.Ordinal),
        _ => false,
    };
}

/// <summary>The known effect of a request.</summary>
internal enum Outcome
{
    /// <summary>The request succeeded.</summary>
    Ok,

    /// <summary>The request was rejected or never sent. It has no effect, now or later.</summary>
    Refused,

    /// <summary>There was no response, or one that leaves the effect open. The request may take effect once, at any time after its start.</summary>
    Indeterminate,
}

/// <summary>The calls of the Lease service.</summary>
internal static class LeaseCalls
{
    public static Task<Answer<LeaseGrantResponse>> LeaseGrantAsync(this EtcdClient client, long seconds)
        => client.CallAsync("etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { TTL = seconds }, LeaseGrantResponse.Parser, Patience.Long);

    public static Task<Answer<LeaseTimeToLiveResponse>> LeaseTimeToLiveAsync(this EtcdClient client, long lease)
        => client.CallAsync(
            "etcdserverpb.Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = lease, Keys = true }, LeaseTimeToLiveResponse.Parser, Patience.Long);

    public static EtcdStream OpenKeepAlive(this EtcdClient client, CancellationToken cancellation) => client.Open("etcdserverpb.Lease/LeaseKeepAlive", cancellation);
}

/// <summary>The calls of the Cluster service.</summary>
internal static class MembershipCalls
{
    /// <summary>Long enough for a membership change that waits for an election.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static Task<Answer<MemberListResponse>> MemberListAsync(this EtcdClient client)
        => client.CallAsync("etcdserverpb.Cluster/MemberList", new MemberListRequest { Linearizable = true }, MemberListResponse.Parser, Timeout);

    public static Task<Answer<MemberAddResponse>> MemberAddLearnerAsync(this EtcdClient client, string peerUrl)
        => client.CallAsync("etcdserverpb.Cluster/MemberAdd", new MemberAddRequest { IsLearner = true, PeerURLs = { peerUrl } }, MemberAddResponse.Parser, Timeout);

    public static Task<Answer<MemberPromoteResponse>> MemberPromoteAsync(this EtcdClient client, ulong id)
        => client.CallAsync("etcdserverpb.Cluster/MemberPromote", new MemberPromoteRequest { ID = id }, MemberPromoteResponse.Parser, Timeout);

    public static Task<Answer<MemberUpdateResponse>> MemberUpdateAsync(this EtcdClient client, ulong id, string peerUrl)
        => client.CallAsync("etcdserverpb.Cluster/MemberUpdate", new MemberUpdateRequest { ID = id, PeerURLs = { peerUrl } }, MemberUpdateResponse.Parser, Timeout);

    public static Task<Answer<MemberRemoveResponse>> MemberRemoveAsync(this EtcdClient client, ulong id)
        => client.CallAsync("etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = id }, MemberRemoveResponse.Parser, Timeout);
}
