using System.Diagnostics;

namespace WebEtcd.Bench.Circuits;

/// <summary>Opens dashboards, and keeps them alive until they are closed.</summary>
internal sealed class OpenPages : IAsyncDisposable
{
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(5);

    private readonly List<OpenPage> _pages = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http;
    private readonly bool _compressed;
    private readonly IReadOnlyList<string> _addresses;
    private Task _pinging = Task.CompletedTask;

    private OpenPages(HttpClient http, IReadOnlyList<string> addresses, bool compressed) => (_http, _addresses, _compressed) = (http, addresses, compressed);

    public int Count => _pages.Count;

    public IReadOnlyList<OpenPage> All => _pages;

    /// <summary>Opens the dashboards one after the other, and waits until each dashboard is live.</summary>
    /// <exception cref="IOException">A dashboard does not become live.</exception>
    public static Task<OpenPages> OpenAsync(HttpClient http, int count, string? onlyRoute, bool compressed) =>
        OpenAsync(http, count, [.. PageRoutes.All.Select((_, number) => PageRoutes.AddressFor(number, onlyRoute))], compressed);

    /// <summary>Opens dashboards that show these addresses in turn.</summary>
    /// <exception cref="IOException">A dashboard does not become live.</exception>
    public static async Task<OpenPages> OpenAsync(HttpClient http, int count, string[] addresses, bool compressed)
    {
        var pages = new OpenPages(http, addresses, compressed);
        pages._pinging = pages.KeepAliveAsync();
        await pages.OpenMoreAsync(count);
        return pages;
    }

    /// <summary>Opens more dashboards until there are <paramref name="count"/>.</summary>
    public async Task OpenMoreAsync(int count)
    {
        while (_pages.Count < count)
        {
            OpenPage page = await OpenPage.OpenAsync(_http, _addresses[_pages.Count % _addresses.Count], _compressed);
            lock (_pages)
            {
                _pages.Add(page);
            }
        }
    }

    /// <summary>Starts to count the received updates.</summary>
    public PageTraffic StartCounting() => new(Stopwatch.GetTimestamp(), [.. _pages.Select(page => (page, page.Batches, page.Bytes))]);

    /// <summary>Breaks all connections without closing the pages.</summary>
    public async Task BreakConnectionAsync()
    {
        await _stop.CancelAsync();
        await _pinging;
        foreach (OpenPage page in _pages)
        {
            await page.BreakConnectionAsync();
        }
        _pages.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _pinging;
        foreach (OpenPage page in _pages)
        {
            await page.DisposeAsync();
        }
        _pages.Clear();
        _stop.Dispose();
    }

    private async Task KeepAliveAsync()
    {
        using var timer = new PeriodicTimer(PingInterval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token))
            {
                OpenPage[] pages;
                lock (_pages)
                {
                    pages = [.. _pages];
                }
                foreach (OpenPage page in pages)
                {
                    await page.PingAsync();
                }
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The pages are being closed.
        }
    }
}

/// <summary>The pages that the dashboards show in turn.</summary>
internal static class PageRoutes
{
    public static IReadOnlyList<(string Name, string Address)> All { get; } =
    [
        ("overview", "/ui"),
        ("metrics", "/ui/metrics"),
        ("watch", "/ui/changes?as=text"),
        ("raft", "/ui/raft"),
        ("keys", "/ui/keys"),
    ];

    /// <summary>The address for a dashboard with this number.</summary>
    /// <param name="onlyRoute">The name of a page or an address for all dashboards; null to spread them over all pages.</param>
    public static string AddressFor(int number, string? onlyRoute) => onlyRoute is null
        ? All[number % All.Count].Address
        : All.FirstOrDefault(route => route.Name == onlyRoute).Address ?? onlyRoute;
}

/// <summary>Counts the updates that open dashboards have received since it was created.</summary>
internal sealed class PageTraffic(long began, IReadOnlyList<(OpenPage Page, long Batches, long Bytes)> startCounts)
{
    /// <summary>Returns the average render batches and KiB that a page received in a second, for each address.</summary>
    public IReadOnlyList<(string Route, double BatchesPerSecond, double KiBPerSecond)> AveragePerPage()
    {
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        return [.. startCounts.GroupBy(item => item.Page.Route).Select(group => (
            group.Key,
            group.Average(item => item.Page.Batches - item.Batches) / seconds,
            group.Average(item => item.Page.Bytes - item.Bytes) / seconds / 1024))];
    }

    /// <summary>Checks that each dashboard is live and receives updates.</summary>
    /// <param name="patience">Some pages have updates only every few seconds. Missing updates are an error only after this time.</param>
    /// <exception cref="IOException">A page ended, or received nothing.</exception>
    public void RequireLive(TimeSpan patience)
    {
        foreach ((OpenPage? page, long batches, long _) in startCounts)
        {
            if (page.Problem is { } problem)
            {
                throw new IOException($"{page.Route} ended: {problem}");
            }
            if (page.Batches == batches && Stopwatch.GetElapsedTime(began) >= patience)
            {
                throw new IOException($"{page.Route} is open but received no updates");
            }
        }
    }
}
