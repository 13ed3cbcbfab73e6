using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Rest.Routing;

namespace WebEtcd.Node.Tests.Rest;

internal static class DeclaredStatuses
{
    /// <summary>Gives the status 500 to a success that its route does not declare for OpenAPI. A generated client takes it for an error too.</summary>
    public static void RequireDeclaredStatuses(this IApplicationBuilder app) => app.Use((http, next) =>
    {
        http.Response.OnStarting(() =>
        {
            int status = http.Response.StatusCode;
            if (status < 400 && !http.GetEndpoint()!.Metadata.OfType<RestResponse>().Any(declared => declared.Status == status))
            {
                http.Response.StatusCode = StatusCodes.Status500InternalServerError;
            }

            return Task.CompletedTask;
        });
        return next(http);
    });
}
