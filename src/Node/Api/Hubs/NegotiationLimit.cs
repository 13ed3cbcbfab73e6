using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;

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
            try
            {
                HttpBuffers.MemoryOf(http).Negotiations.Add();
            }
            catch (EtcdException error)
            {
                return PlainRefusals.WriteAsync(http, error);
            }
        }
        else if (metadata?.GetMetadata<HubMetadata>() is not null && IsLarge(http.Request) && !HttpBuffers.MemoryOf(http).Gate.TryPass())
        {
            return PlainRefusals.WriteAsync(http, new EtcdException(MemoryErrors.NearlyFull));
        }

        return next(http);
    }

    private static bool IsLarge(HttpRequest request) =>
        (request.QueryString.Value?.Length ?? 0) + request.Headers.Sum(static header => header.Key.Length + header.Value.ToString().Length)
        > CoveredCharacters;
}
