using WebEtcd.Http2;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Hosting.ClientPort;

/// <summary>Keeps the live connection of a page open on a member that has no memory for further connections.</summary>
internal static class PagePlaces
{
    public static void UsePagePlaces(this IApplicationBuilder app) => app.Use(static next => http =>
    {
        // A proxy may serve the pages below a path of its own.
        if (http.Request.Path.Value?.EndsWith("/_blazor", StringComparison.Ordinal) == true)
        {
            (http.Features.Get<IConnectionMemory>() as ConnectionCharge)?.AdmitPage();
        }

        return next(http);
    });
}
