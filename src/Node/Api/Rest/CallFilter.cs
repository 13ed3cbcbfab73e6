using System.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary>
/// Does what all routes of <c>/api/v1</c> share: it counts the call, checks leader, sign-in, the names of parameters, conditional
/// headers and unused bodies, and sends errors as problems. It runs before the parameters of a handler are bound, which an endpoint filter would not.
/// </summary>
/// <param name="spans">Null while tracing is off.</param>
internal sealed class CallFilter(
    NameHints hints,
    IHostApplicationLifetime lifetime,
    ILogger<CallFilter> logger,
    INodeHealth node,
    ICallerService callers,
    RequestSpans? spans = null)
{
    public void AddTo(IEndpointConventionBuilder routes) => routes.Finally(endpoint =>
    {
        RequestDelegate handler = endpoint.RequestDelegate!;
        var rules = RouteRules.Of(endpoint.Metadata);
        string route = ((RouteEndpointBuilder)endpoint).RoutePattern.RawText!;
        endpoint.RequestDelegate = http => InvokeAsync(http, handler, rules, route);
    });

    private async Task InvokeAsync(HttpContext http, RequestDelegate handler, RouteRules rules, string route)
    {
        GatewayCall? gatewayCall = null;
        RestCall? call = null;
        using Activity? span = spans?.StartRest(route, http.Request);
        string? problemCode = RequestSpans.Aborted;
        try
        {
            CutDeletion.Refuse(http);
            bool hasPassword = BasicAuthentication.IsUsed(http.Request);
            CancellationToken stopping = rules.EndsWhenServerStops ? lifetime.ApplicationStopping : default;
            gatewayCall = GatewayCall.Open(http, acceptsPassword: hasPassword, stopping: stopping);
            await LeaderRequirement.CheckAsync(gatewayCall.Context, node);
            if (callers.IsAuthenticationEnabled)
            {
                if (hasPassword)
                {
                    BasicAuthentication.Check(http.Request);
                }

                // No route is exempt. This also verifies a password before the body is read, and before the audit log needs the name.
                await callers.RequireSignInAsync(gatewayCall.Context);
            }

            call = new RestCall(http, http.Features.GetRequiredFeature<UndecodedPath>(), gatewayCall.Context);
            if (rules.IsDescribed)
            {
                call.RefuseBareSlash();
            }

            if (rules.KnownParameters is { } known)
            {
                call.Query.AllowParameters(known);
            }

            ConditionalHeaders.Refuse(call, rules.UnsupportedConditions, rules.KnownParameters);
            if (rules.RefusesBody)
            {
                await UnusedBody.RequireBlankAsync(call);
            }
            else if (HttpMethods.IsDelete(http.Request.Method))
            {
                await UnusedBody.RefuseDryRunAsync(call);
            }

            http.Features.Set(call);
            await handler(http);
            problemCode = null;
        }
        catch (Exception e) when (!http.Response.HasStarted)
        {
            if (ProblemOf(e, http, gatewayCall) is { } problem)
            {
                problemCode = problem.Code;
                Problem explained = call is null ? problem : await hints.ExplainAsync(problem, call, rules.SuggestsKeys);
                await ProblemResponse.WriteAsync(http, explained);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ConnectionResetException or ConnectionAbortedException)
        {
            // The client has disconnected, or the server stops. A client that reconnects continues its watch after its last event.
        }
        finally
        {
            RequestSpans.SetRestResult(span, http.Response, problemCode);
            gatewayCall?.Dispose();
        }
    }

    private Problem? ProblemOf(Exception exception, HttpContext http, GatewayCall? gatewayCall) => exception is ProblemException known
        ? known.Problem
        : GatewayFailure.Of(exception, http, gatewayCall, logger) is { } error ? ServiceProblems.Of(error) : null;
}
