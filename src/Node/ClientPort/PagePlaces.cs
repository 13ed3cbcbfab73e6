using WebEtcd.Http2;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.ClientPort;

/// <summary>Counts each page of the dashboard for as long as its live connection lasts, and refuses a page for which there is no memory.</summary>
internal static class PagePlaces
{
    // Call it behind the REST API, whose paths contain keys. The router ignores case, and a slash at the end.
    public static void UsePagePlaces(this IApplicationBuilder app) => app.Use(static next => http =>
        http.Request.Path.Value.AsSpan().TrimEnd('/').Equals("/_blazor", StringComparison.OrdinalIgnoreCase)
        && http.Features.Get<IConnectionMemory>() is ConnectionCharge charge
            ? ServePageAsync(http, charge, next)
            : next(http));

    private static async Task ServePageAsync(HttpContext http, ConnectionCharge charge, RequestDelegate next)
    {
        MemoryGate gate = HttpBuffers.MemoryOf(http).Gate;
        if (!gate.TryPass() || !charge.TryOpenPage())
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await http.Response.WriteAsync("This member has no memory for a further page.", http.RequestAborted);
            return;
        }

        try
        {
            await next(http);
        }
        finally
        {
            charge.ClosePage();
        }
    }
}
