using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>A path whose response is a stream of lines.</summary>
internal abstract class StreamRoute(RouteDescription description, GatewayApiOptions options, ILogger logger, CancellationToken stopping) : GatewayRoute(description)
{
    public override bool HasResponseStream => true;

    public override async Task InvokeAsync(HttpContext http)
    {
        RemoveBodyLimits(http);
        HttpStreamOutput output = new(http);
        GatewayCall? gatewayCall = null;
        try
        {
            gatewayCall = GatewayCall.Open(http, GatewayCall.Gateway, stopping: stopping);
            using var input = new JsonMessageReader(http.Request.BodyReader, options, gatewayCall.Context.Peer, http.Request.ContentLength);
            await RunAsync(new StreamExchange(http, input, output, gatewayCall.Context));
            await output.EndAsync();
        }
        catch (Exception e)
        {
            await SendErrorAsync(http, output, e, gatewayCall);
        }
        finally
        {
            gatewayCall?.Dispose();
        }
    }

    private async ValueTask SendErrorAsync(HttpContext http, HttpStreamOutput output, Exception exception, GatewayCall? gatewayCall)
    {
        if ((stopping.IsCancellationRequested ? EtcdErrors.Stopped : GatewayFailure.Of(exception, http, gatewayCall, logger)) is not { } error)
        {
            http.Abort();
            return;
        }

        if (!output.HasStarted)
        {
            // In etcd, the gateway itself reports malformed JSON, in the format of a unary call.
            await GatewayResponse.WriteErrorAsync(http, error, isStream: exception is not JsonDecodeException);
            return;
        }

        if (await EndOfStreamError.TrySendAsync(output, error, afterResponses: true, http.RequestAborted))
        {
            await output.EndAsync();
        }
        else
        {
            http.Abort();
        }
    }

    // Removes the limits on the whole body: a stream may be idle for hours, and its total size is not limited. Each message still has a size limit.
    private static void RemoveBodyLimits(HttpContext http)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
        {
            size.MaxRequestBodySize = null;
        }

        if (http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } requestRate)
        {
            requestRate.MinDataRate = null;
        }

        if (http.Features.Get<IHttpMinResponseDataRateFeature>() is { } responseRate)
        {
            responseRate.MinDataRate = null;
        }
    }
}

/// <summary>A path with one request and a stream of responses.</summary>
internal sealed class ServerStreamRoute<TRequest, TResponse>(
    RouteDescription description,
    Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> call,
    GatewayApiOptions options,
    ILogger logger,
    CancellationToken stopping) : StreamRoute(description, options, logger, stopping)
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage<TResponse>, new()
{
    public override MessageDescriptor Request => new TRequest().Descriptor;

    public override MessageDescriptor Response => new TResponse().Descriptor;

    protected override async Task ExchangeAsync(StreamExchange exchange)
    {
        CancellationToken cancellation = exchange.Context.Cancellation;
        TRequest request = await exchange.NextAsync<TRequest>(cancellation) ?? new TRequest();
        await foreach (TResponse response in call(request, exchange.Context).WithCancellation(cancellation))
        {
            await exchange.SendAsync(response);
        }
    }
}

/// <summary><c>/v3/lease/keepalive</c>: one response for each request, until the client ends its side of the stream.</summary>
internal sealed class KeepAliveRoute(
    RouteDescription description, ILeaseService leases, IServiceProvider services, GatewayApiOptions options, ILogger logger, CancellationToken stopping)
    : StreamRoute(description, options, logger, stopping)
{
    private readonly RenewalMemory _memory = options.Memory.Renewals;

    public override MessageDescriptor Request => LeaseKeepAliveRequest.Descriptor;

    public override MessageDescriptor Response => LeaseKeepAliveResponse.Descriptor;

    public override bool HasRequestStream => true;

    protected override Task ExchangeAsync(StreamExchange exchange) => LeaderRequirement.RunStreamAsync(
        exchange.Context, services, waiting => new Renewals(leases, exchange, _memory).RunAsync(exchange.Context, waiting));

    private sealed class Renewals(ILeaseService leases, StreamExchange exchange, RenewalMemory memory) : KeepAliveStream(memory)
    {
        private bool _hasRead;

        protected override async ValueTask<LeaseKeepAliveRequest?> ReadAsync(CancellationToken cancellation)
        {
            try
            {
                LeaseKeepAliveRequest? request = await exchange.NextAsync<LeaseKeepAliveRequest>(cancellation);
                _hasRead = true;
                return request;
            }
            catch (JsonDecodeException) when (_hasRead)
            {
                // Invalid JSON after the first message counts as the end of the input.
                return null;
            }
        }

        protected override ValueTask<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CallContext context) =>
            leases.KeepAliveAsync(request, context);

        protected override ValueTask WriteAsync(LeaseKeepAliveResponse response) => exchange.SendAsync(response);
    }
}
