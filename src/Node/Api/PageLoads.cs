using WebEtcd.Logic.Values;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api;

/// <summary>
/// Limits the pages whose answers are being made. Such a page keeps the values that it has open while it waits for anything else, and
/// no share counts it before it is live.
/// </summary>
internal static class PageLoads
{
    /// <summary>The history of a key holds three of its values.</summary>
    private const long BytesPerPage = 4 << 20;

    private const int LeastSeats = 8;

    public static RequestDelegate Limit(RequestDelegate next) => Limit(
        next,
        new FairGate("pages", static () => (int)Math.Max(LeastSeats, Interpretation.Memory.Of(Ceilings.Value) / BytesPerPage), TimeProvider.System));

    public static RequestDelegate Limit(RequestDelegate next, FairGate gate) =>
        http => PageRenders.IsPage(http.Request) ? LoadAsync(http, next, gate) : next(http);

    private static async Task LoadAsync(HttpContext http, RequestDelegate next, FairGate gate)
    {
        using Seat? seat = await EnterAsync(http, gate);
        if (seat is null)
        {
            return;
        }

        // A download or a slow client must not keep other pages waiting.
        http.Response.OnStarting(() =>
        {
            seat.Dispose();
            return Task.CompletedTask;
        });
        await next(http);
    }

    /// <summary>Returns null if it has refused the request.</summary>
    private static async Task<Seat?> EnterAsync(HttpContext http, FairGate gate)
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
            return await gate.EnterAsync(caller);
        }
        catch (EtcdException error)
        {
            await PlainRefusals.WriteAsync(http, error);
            return null;
        }
    }
}
