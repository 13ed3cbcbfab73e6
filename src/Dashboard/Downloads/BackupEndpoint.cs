using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Downloads;

/// <summary>
/// Downloads a backup in the format of <c>etcdctl snapshot save</c>. Sends its length first, so that the browser shows the progress and detects an incomplete file.
/// </summary>
internal static class BackupEndpoint
{
    private const int ChecksumBytes = 32;

    public static void MapBackup(this IEndpointRouteBuilder endpoints) => endpoints.MapGet(PageLinks.Backup, SendAsync).ExcludeFromDescription();

    private static async Task SendAsync(HttpContext http)
    {
        CancellationToken aborted = http.RequestAborted;
        try
        {
            // Otherwise a page of another site could start many downloads.
            if (http.Request.Headers["Sec-Fetch-Site"] == "cross-site")
            {
                throw new EtcdException(StatusCode.PermissionDenied, "Backups can be downloaded from the dashboard's own pages only.");
            }

            var user = PageUser.Of(http);
            PageServices services = http.RequestServices.GetRequiredService<PageServices>();
            IMaintenanceService maintenance = services.IsReadOnly ? throw new EtcdException(PageServices.ReadOnly) : services.Get<IMaintenanceService>();
            CallContext call = user.Call(aborted);
            if (!await http.RequestServices.GetRequiredService<ICallerService>().MayActAsRootAsync(call))
            {
                throw new EtcdException(StatusCode.PermissionDenied, PageServices.BackupIsForRoot);
            }

            await using IAsyncEnumerator<SnapshotResponse> parts = maintenance.SnapshotAsync(new SnapshotRequest(), call).GetAsyncEnumerator(aborted);
            if (await parts.MoveNextAsync())
            {
                DateTimeOffset now = http.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow();
                http.Response.ContentType = "application/octet-stream";
                http.Response.ContentLength = parts.Current.Blob.Length + (long)parts.Current.RemainingBytes + ChecksumBytes;
                http.Response.Headers.ContentDisposition = string.Create(CultureInfo.InvariantCulture, $"attachment; filename=\"webetcd-{now:yyyyMMdd-HHmmss}.db\"");
                do
                {
                    await http.Response.Body.WriteAsync(parts.Current.Blob.Memory, aborted);
                }
                while (await parts.MoveNextAsync());
            }
        }
        catch (EtcdException) when (http.Response.HasStarted)
        {
            // The browser must see that the file is incomplete.
            http.Abort();
        }
        catch (EtcdException error)
        {
            await Download.RefuseAsync(http, error);
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            // Cancelled in the browser.
        }
    }
}
