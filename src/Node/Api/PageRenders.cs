using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Api;

/// <summary>
/// Lets half of the pool's threads render pages. A page takes a hundred times as long as a put, which would otherwise wait in the pool's
/// queue behind a whole crowd of them. A render gives its slot back at its first wait, so a slow one delays no other.
/// </summary>
internal static class PageRenders
{
    /// <summary>HEAD renders a page too.</summary>
    public static bool IsPage(HttpRequest request) =>
        (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) && request.Path.StartsWithSegments("/ui");

    public static RequestDelegate Limit(RequestDelegate next)
    {
        SemaphoreSlim slots = new(Math.Max(1, PoolThreads.Count / 2));
        return http => IsPage(http.Request) ? RenderAsync(http) : next(http);

        async Task RenderAsync(HttpContext http)
        {
            await slots.WaitAsync(http.RequestAborted);
            Task rendering;
            try
            {
                rendering = next(http);
            }
            finally
            {
                slots.Release();
            }

            await rendering;
        }
    }
}
