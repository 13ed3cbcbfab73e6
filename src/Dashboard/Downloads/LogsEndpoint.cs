using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Logs;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Downloads;

/// <summary>Downloads all lines that match the query of the Logs page as a text file.</summary>
internal static class LogsEndpoint
{
    private const int MaxLines = 100_000;

    public static void MapLogsFile(this IEndpointRouteBuilder endpoints) => endpoints.MapGet(PageLinks.LogsFile, SendAsync).ExcludeFromDescription();

    private static async Task SendAsync(HttpContext http)
    {
        IQueryCollection parameters = http.Request.Query;
        var address = LogsAddress.Parse(parameters["level"], parameters["text"], parameters["span"], parameters["until"], parameters["member"]);
        DateTimeOffset now = http.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow();
        if (address.Range.Problem(now) is { } problem)
        {
            await Download.RefuseAsync(http, StatusCodes.Status400BadRequest, problem);
            return;
        }

        try
        {
            var user = PageUser.Of(http);
            IClusterLogService logs = http.RequestServices.GetRequiredService<PageServices>().Get<IClusterLogService>();

            // Without a time range, the file has all lines that the nodes keep.
            ClusterLogQuery query = address.QueryOf(MaxLines, now);
            ClusterLogPage page = await logs.ReadAsync(query.Lines.HasTime ? query : query with { Lines = query.Lines with { Since = DateTimeOffset.UnixEpoch } }, user.Call(http.RequestAborted));
            ClusterView cluster = http.RequestServices.GetRequiredService<IClusterObserver>().Current;
            string text = LogFile.Of(page.Lines, cluster.Members.Count > 1 ? member => MemberNames.Of(cluster, member) : null);
            await Download.SendTextAsync(http, "text/plain", Download.FileName("log", address.Range.End(now) ?? now, "txt"), text);
        }
        catch (EtcdException error)
        {
            await Download.RefuseAsync(http, error);
        }
    }
}
