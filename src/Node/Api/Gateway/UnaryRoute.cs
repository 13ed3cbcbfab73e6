using System.Diagnostics;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>A path with one request and one response.</summary>
internal class UnaryRoute<TRequest, TResponse>(
    RouteDescription description,
    Func<TRequest, CallContext, ValueTask<TResponse>> call,
    GatewayApiOptions options,
    ILogger logger) : GatewayRoute(description)
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage<TResponse>, new()
{
    /// <summary>Set for <see cref="LongCalls"/>.</summary>
    public CancellationToken Stopping { get; init; }

    public override MessageDescriptor Request => new TRequest().Descriptor;

    public override MessageDescriptor Response => new TResponse().Descriptor;

    public override async Task InvokeAsync(HttpContext http)
    {
        GatewayCall? gatewayCall = null;
        CountedCall? countedCall = null;
        using Activity? span = Counter?.StartSpan(http);
        StatusCode code = StatusCode.Canceled;
        try
        {
            gatewayCall = GatewayCall.Open(http, GatewayCall.Gateway, stopping: Stopping);
            TRequest request = await RequestBody.DecodeAsync<TRequest>(http, options, gatewayCall.Context);
            countedCall = Counter?.Begin();
            countedCall?.CountReceived(request);
            await LeaderRequirement.CheckAsync(gatewayCall.Context, http);
            await RespondAsync(http, request, gatewayCall.Context, countedCall);
            code = StatusCode.Ok;
        }
        catch (Exception e) when (!http.Response.HasStarted)
        {
            EtcdError? error = GatewayFailure.Of(e, http, gatewayCall, logger);
            code = error?.Code ?? StatusCode.Canceled;
            countedCall?.End(code);
            if (error is not null)
            {
                await GatewayResponse.WriteErrorAsync(http, error);
            }
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has closed the connection.
        }
        catch (Exception e) when (e is EtcdException or OperationCanceledException)
        {
            // Part of the response has been sent. Close the connection, so that the client notices that the response is incomplete.
            http.Abort();
        }
        finally
        {
            countedCall?.End(StatusCode.Ok);
            RequestSpans.SetRpcResult(span, code);
            gatewayCall?.Dispose();
        }
    }

    protected virtual async ValueTask RespondAsync(HttpContext http, TRequest request, CallContext context, CountedCall? countedCall)
    {
        TResponse response = await HttpBuffers.AdmitResponseAsync(http, call, request, context);
        countedCall?.CountSent(response);
        countedCall?.End(StatusCode.Ok);
        await GatewayResponse.WriteAsync(http, response, http.RequestAborted);
    }

    protected override async Task ExchangeAsync(StreamExchange exchange)
    {
        TRequest request = await exchange.NextAsync<TRequest>(exchange.Context.Cancellation) ?? new TRequest();
        TResponse response = await HttpBuffers.AdmitResponseAsync(exchange.Http, call, request, exchange.Context);
        exchange.Count?.CountSent(response);
        using var output = JsonOutput.Rent();
        output.WriteMessage(response);
        await exchange.Output.SendAsync(output.WrittenMemory, exchange.Context.Cancellation);
    }
}
