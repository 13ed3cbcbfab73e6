using Microsoft.AspNetCore.Http.Connections;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>Applies <see cref="Negotiations"/>. It runs after the checks of the login, so that strangers cannot use up the limit.</summary>
internal static class NegotiationLimit
{
    public static Task AdmitAsync(HttpContext http, RequestDelegate next)
    {
        if (http.GetEndpoint()?.Metadata.GetMetadata<NegotiateMetadata>() is not null)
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

        return next(http);
    }
}
