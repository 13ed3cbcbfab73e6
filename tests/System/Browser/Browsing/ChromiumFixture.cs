using Microsoft.Playwright;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>One Chromium for all tests. Without one, tests are skipped, or fail with WEBETCD_REQUIRE_BROWSER=1.</summary>
public sealed class ChromiumFixture : IAsyncLifetime
{
    // The headless shell has the same engine, and opens a page in half the processor time.
    private static readonly string[] Places =
    [
        "/usr/bin/chromium-headless-shell",
        "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome", "/usr/bin/google-chrome-stable",
    ];

    private static readonly string[] Flags =
    [
        "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",

        // Pages are closed before optimized scripts pay back. Optimizing takes almost half of the processor time of axe.
        "--js-flags=--no-turbofan --no-maglev",
    ];

    // Longest wait in milliseconds, for slow machines.
    private static readonly float Patience = (float)Testing.Patience.Long.TotalMilliseconds;

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public async ValueTask InitializeAsync()
    {
        string? path = Environment.GetEnvironmentVariable("WEBETCD_CHROMIUM") ?? Places.FirstOrDefault(File.Exists);
        if (path is null)
        {
            return;
        }

        Assertions.SetDefaultExpectTimeout(Patience);
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions { ExecutablePath = path, Args = Flags });
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }

    /// <summary>Opens a new window; skips the test if there is no browser.</summary>
    public async Task<Window> OpenAsync(Uri address, int width = 1280, int height = 900, ColorScheme scheme = ColorScheme.Light)
    {
        if (_browser is null)
        {
            const string Reason = "needs Chromium: install the package chromium, or set WEBETCD_CHROMIUM to its path";
            Assert.True(Environment.GetEnvironmentVariable("WEBETCD_REQUIRE_BROWSER") != "1", Reason);
            Assert.Skip(Reason);
        }

        IBrowserContext context = await _browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = address.ToString(),
            ViewportSize = new ViewportSize { Width = width, Height = height },
            ColorScheme = scheme,
            ReducedMotion = ReducedMotion.Reduce,
            IgnoreHTTPSErrors = address.Scheme == Uri.UriSchemeHttps,
        });
        context.SetDefaultTimeout(Patience);
        return await Window.OpenAsync(context);
    }
}

/// <summary>All browser tests share one Chromium and run one after the other, so that their timing does not depend on each other.</summary>
[CollectionDefinition(Name)]
public sealed class BrowserCollection : ICollectionFixture<ChromiumFixture>
{
    public const string Name = "browser";
}
