using System.Net;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Logs;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Logs;

public sealed class LogsHistoryTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public LogsHistoryTests() => _context.Services.AddSingleton<TimeProvider>(new FakeTimeProvider(Views.Start.AddDays(1)));

    [Fact]
    public void Restarts_and_dates_are_marked_between_the_lines()
    {
        _context.Logs.Run = 1;
        _context.Logs.Write(NodeLogLevel.Info, "before");
        _context.Logs.Run = 2;
        _context.Logs.Write(NodeLogLevel.Info, "after");
        IRenderedComponent<LogsPage> page = _context.Open<LogsPage>("/ui/logs");
        Assert.Equal(["1 March 2026", "after", "restarted", "before"], page.FindAll(".log__break, .log__text").Select(item => item.TextContent.Trim()));
    }

    [Fact]
    public void The_time_range_stays_when_the_level_changes()
    {
        for (int i = 0; i < 400; i++)
        {
            _context.Logs.Write(NodeLogLevel.Info, $"line {i}");
        }

        IRenderedComponent<LogsPage> page = _context.Open<LogsPage>("/ui/logs?span=15m&until=2026-03-01T12:05:40");
        Assert.Equal((Views.Start.AddSeconds(340 - 900), Views.Start.AddSeconds(340)), (_context.Logs.Asked?.Since, _context.Logs.Asked?.Until));
        Assert.Equal("line 340", page.Find(".log__text").TextContent.Trim());
        Assert.Empty(page.FindAll(".live"));
        Assert.Equal("ui/logs?level=warn&span=15m&until=2026-03-01T12%3A05%3A40", page.FindAll("nav[aria-label='Minimum level'] a")[2].GetAttribute("href"));
        Assert.Equal("ui/logs?span=15m&until=2026-03-01T12%3A00%3A41", page.Find(".log-older a").GetAttribute("href"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_file_has_all_lines_oldest_first_and_is_for_root()
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Callers.IsAuthenticationEnabled = false;
        host.Logs.Run = 1;
        host.Logs.Write(NodeLogLevel.Warn, "one", "System.IO.IOException: no space");
        host.Logs.Run = 2;
        host.Logs.Write(NodeLogLevel.Info, "two");
        host.Logs.Write(NodeLogLevel.Warn, "three");
        Uri address = new("/ui/logs.txt?level=warn", UriKind.Relative);
        const string Category = "WebEtcd.Node.Observation.NodeEvents";
        Assert.Equal(
            $"2026-03-01 12:00:00.000 WARN  {Category} one\nSystem.IO.IOException: no space\n--- restarted ---\n2026-03-01 12:00:02.000 WARN  {Category} three\n",
            await host.Client.GetStringAsync(address, Xunit.TestContext.Current.CancellationToken));
        host.Logs.Refusal = EtcdErrors.PermissionDenied;
        using HttpResponseMessage refused = await host.Client.GetAsync(address, Xunit.TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
