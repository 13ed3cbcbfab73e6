using System.Text.Json;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Logic.Messages;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>Applies <see cref="Negotiations"/>. It runs after the checks of the login, so that strangers cannot use up the limit.</summary>
internal static class NegotiationLimit
{
    /// <summary>SignalR keeps the address and the headers of a first poll. <see cref="Negotiations.BytesEach"/> covers this many characters.</summary>
    public const int CoveredCharacters = 4096;

    public static Task AdmitAsync(HttpContext http, RequestDelegate next)
    {
        EndpointMetadataCollection? metadata = http.GetEndpoint()?.Metadata;
        if (metadata?.GetMetadata<NegotiateMetadata>() is not null)
        {
            return NegotiateAsync(http, next);
        }

        if (metadata?.GetMetadata<HubMetadata>() is null)
        {
            return next(http);
        }

        // SignalR keeps the items of a first poll, but not its features.
        http.Items[typeof(HubCaller)] = FindCaller(http);
        return IsLarge(http.Request) && !HttpBuffers.MemoryOf(http).Gate.TryPass()
            ? RefuseAsync(http, new EtcdException(MemoryErrors.NearlyFull))
            : next(http);
    }

    /// <summary>The caller of the request with which a connection has begun.</summary>
    public static HubCaller CallerOf(HttpContext http) => (HubCaller)http.Items[typeof(HubCaller)]!;

    private static HubCaller FindCaller(HttpContext http) => http.Items[IMessageMemory.UserItem] is string { Length: > 0 } user
        ? new HubCaller(user, Address: null)
        : new HubCaller(User: null, http.Features.Get<IForwardedClient>()?.Address ?? http.Connection.RemoteIpAddress?.ToString());

    private static async Task NegotiateAsync(HttpContext http, RequestDelegate next)
    {
        Negotiations negotiations = HttpBuffers.MemoryOf(http).Negotiations;
        Negotiations.Negotiation negotiation;
        try
        {
            negotiation = negotiations.Add(FindCaller(http));
        }
        catch (EtcdException error)
        {
            await RefuseAsync(http, error);
            return;
        }

        // Only its answer names the connection that SignalR has prepared.
        Stream body = http.Response.Body;
        using MemoryStream answer = new();
        http.Response.Body = answer;
        try
        {
            await next(http);
        }
        finally
        {
            http.Response.Body = body;
        }

        ReadOnlyMemory<byte> json = answer.GetBuffer().AsMemory(0, (int)answer.Length);
#pragma warning disable RS0030 // The text is SignalR's own short answer.
        if (json.Span is [(byte)'{', ..] && JsonElement.Parse(json.Span).TryGetProperty("connectionId", out JsonElement id))
#pragma warning restore RS0030
        {
            negotiations.Name(negotiation, id.GetString()!);
        }

        await body.WriteAsync(json, http.RequestAborted);
    }

    private static Task RefuseAsync(HttpContext http, EtcdException error)
    {
        http.Response.Headers.RetryAfter = $"{Negotiations.Lifetime.TotalSeconds}";
        return PlainRefusals.WriteAsync(http, error);
    }

    private static bool IsLarge(HttpRequest request) =>
        (request.QueryString.Value?.Length ?? 0) + request.Headers.Sum(static header => header.Key.Length + header.Value.ToString().Length)
        > CoveredCharacters;
}
