using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api;

/// <summary>
/// Admits the pages whose answers are being made. Such a page keeps the values that it has open while it waits for anything else.
/// It also takes a hundred times as long as a put, which would otherwise wait in the pool's queue behind a whole crowd of pages.
/// </summary>
internal sealed class PageLoads(Ledger ledger)
{
    public Task AdmitAsync(HttpContext http, RequestDelegate next) => IsPage(http.Request) ? LoadAsync(http, next) : next(http);

    /// <summary>HEAD renders a page too.</summary>
    private static bool IsPage(HttpRequest request) =>
        (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) && request.Path.StartsWithSegments("/ui");

    private async Task LoadAsync(HttpContext http, RequestDelegate next)
    {
        using Grant? grant = await EnterAsync(http);
        if (grant is null)
        {
            return;
        }

        // A download or a slow client must not keep other pages waiting.
        http.Response.OnStarting(() =>
        {
            grant.Dispose();
            return Task.CompletedTask;
        });
        await ledger.Threads.RenderAsync(() => next(http), http.RequestAborted);
    }

    /// <summary>Returns null if it has refused the request.</summary>
    private async Task<Grant?> EnterAsync(HttpContext http)
    {
        // The cookies are not checked yet. They only tell the browsers at one address apart.
        CallContext caller = new()
        {
            Origin = new CallOrigin(ChangeSource.Dashboard, $"{http.Connection.RemoteIpAddress}"),
            Token = http.Request.Headers.Cookie,
            Cancellation = http.RequestAborted,
        };
        try
        {
            return await ledger.Grants.EnterAsync(http.Request.Query.ContainsKey("key") ? WorkKind.PageOfKey : WorkKind.Page, caller);
        }
        catch (EtcdException error)
        {
            await PlainRefusals.WriteAsync(http, error);
            return null;
        }
    }
}
