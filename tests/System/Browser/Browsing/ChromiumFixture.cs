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

    private static string? Program => Environment.GetEnvironmentVariable("WEBETCD_CHROMIUM") ?? Places.FirstOrDefault(File.Exists);

    public async ValueTask InitializeAsync()
    {
        if (Program is null)
        {
            return;
        }

        Assertions.SetDefaultExpectTimeout(Patience);
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions { ExecutablePath = Program, Args = Flags });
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
        RequireBrowser();
        IBrowserContext context = await _browser!.NewContextAsync(new BrowserNewContextOptions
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

    /// <summary>Starts another Chromium, which verifies certificates with the authorities of a home directory. All hosts lead to loopback.</summary>
    public async Task<Window> OpenWithHomeAsync(Uri address, string home)
    {
        RequireBrowser();
        IBrowserContext context = await _playwright!.Chromium.LaunchPersistentContextAsync(Path.Combine(home, "profile"), new()
        {
            ExecutablePath = Program,
            Args = [.. Flags, "--no-proxy-server", "--host-resolver-rules=MAP * 127.0.0.1"],
            Env = new Dictionary<string, string> { ["HOME"] = home, ["PATH"] = Environment.GetEnvironmentVariable("PATH") ?? "" },
            BaseURL = address.ToString(),
            ReducedMotion = ReducedMotion.Reduce,
        });
        context.SetDefaultTimeout(Patience);
        return await Window.OpenAsync(context);
    }

    private void RequireBrowser()
    {
        if (_browser is null)
        {
            const string Reason = "needs Chromium: install the package chromium, or set WEBETCD_CHROMIUM to its path";
            Assert.True(Environment.GetEnvironmentVariable("WEBETCD_REQUIRE_BROWSER") != "1", Reason);
            Assert.Skip(Reason);
        }
    }
}

/// <summary>All browser tests share one Chromium and run one after the other, so that their timing does not depend on each other.</summary>
[CollectionDefinition(Name)]
public sealed class BrowserCollection : ICollectionFixture<ChromiumFixture>
{
    public const string Name = "browser";
}
