using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Xunit.v3;
[assembly: WebEtcd.SystemTests.Browser.Browsing.QuietConsole]

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>
/// A browser window or tab that records the messages of its console. <see cref="QuietConsoleAttribute"/> fails
/// every test with messages that it has not announced with <see cref="Expect"/>.
/// </summary>
public sealed class Window : IAsyncDisposable
{
    private static readonly ConcurrentDictionary<string, ConcurrentBag<Window>> OfTests = [];

    // A page that is still loading data shows a line that ends with three dots.
    private const string IsSettled = "() => ![...document.querySelectorAll('main [role=status]')].some(line => line.textContent.trim().endsWith('…'))";

    // The former addresses of the Cluster page are replaced after its first render. The frame follows a round trip later.
    private const string HasFinalAddress = """
        () => !/\/ui\/(elections|members|playground)$/.test(location.pathname)
          && (document.querySelector(".skip-link")?.pathname ?? location.pathname) === location.pathname
        """;

    // The page "not found" comes between two addresses. So the second page starts afresh, and is known to be rendered when this text is gone.
    private const string ShowInCircuit = """
        async address => {
          const between = "ui/between-two-pages";
          const open = (next, isBetween) => new Promise(resolve => {
            const observer = new MutationObserver(() => {
              if (document.querySelector("main h1") && document.querySelector("main").textContent.includes(between) === isBetween) {
                observer.disconnect();
                resolve();
              }
            });
            observer.observe(document.body, { childList: true, subtree: true, characterData: true });
            Blazor.navigateTo(next);
          });
          await open(between, true);
          await open(address, false);
        }
        """;

    // Blazor writes nothing to the console when an error replaces a page, and that page would pass the checks of layout and accessibility.
    private const string ReportFailedPages = """
        new MutationObserver(() => {
          const heading = document.querySelector("main h1");
          if (heading?.textContent === "This page failed" && !heading.isReported) {
            heading.isReported = true;
            console.error(`This page failed: ${document.querySelector("main .notice--error")?.textContent}`);
          }
        }).observe(document, { childList: true, subtree: true });
        """;

    // A timeout names only what was missing. This tells a lost click from a lost connection or an error on the page.
    private const string DescribePage = """
        () => {
          const textOf = element => element?.innerText?.replace(/\s+/g, " ").slice(0, 1500) ?? "";
          return [
            `address: ${location.href.slice(0, 200)}`,
            `focus: ${document.activeElement?.localName} ${document.activeElement?.getAttribute("class") ?? ""}`,
            `messages: ${textOf(document.getElementById("messages"))}`,
            `page: ${textOf(document.querySelector(":modal") ?? document.querySelector("main") ?? document.body)}`,
          ].join("\n");
        }
        """;

    private static readonly TimeSpan DescriptionTimeout = TimeSpan.FromSeconds(5);

    private readonly IBrowserContext _context;
    private readonly Window? _parent;
    private readonly List<string> _complaints = [];
    private readonly List<string> _expected = [];

    private Window(IBrowserContext context, IPage page, Window? parent)
    {
        _context = context;
        _parent = parent;
        Page = page;
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning")
            {
                Complain($"{message.Text} ({message.Location})");
            }
        };
        page.PageError += (_, error) => Complain(error);
        OfTests.GetOrAdd(TestContext.Current.Test?.UniqueID ?? "", _ => []).Add(this);
    }

    public IPage Page { get; }

    public static async Task<Window> OpenAsync(IBrowserContext context)
    {
        await context.AddInitScriptAsync(ReportFailedPages);
        return new Window(context, await context.NewPageAsync(), null);
    }

    /// <summary>Removes and returns the windows of a test.</summary>
    internal static IReadOnlyCollection<Window> Forget(string testId) => OfTests.TryRemove(testId, out ConcurrentBag<Window>? windows) ? windows : [];

    /// <summary>Opens another tab, which expects the same messages.</summary>
    public async Task<Window> OpenTabAsync()
    {
        Window tab = new(_context, await _context.NewPageAsync(), this);
        tab.Expect([.. _expected]);
        return tab;
    }

    /// <summary>Opens an address and waits until the page is live.</summary>
    public async Task GoAsync(string path)
    {
        await Page.GotoAsync(path);
        await Page.Locator("html[data-live]").WaitForAsync(new LocatorWaitForOptions { State = WaitForSelectorState.Attached });
        await Page.Locator("main h1").WaitForAsync();
    }

    /// <summary>
    /// Opens an address as a link of the dashboard does, and waits for its data. This keeps the scripts and the live connection of the window, so it takes a
    /// fraction of the time of <see cref="GoAsync"/>. A window without a live page loads the address.
    /// </summary>
    public async Task ShowAsync(string path)
    {
        if (await Page.EvaluateAsync<bool>("'live' in document.documentElement.dataset"))
        {
            await Page.EvaluateAsync(ShowInCircuit, path).WaitAsync(Testing.Patience.Long, TestContext.Current.CancellationToken);
        }
        else
        {
            await GoAsync(path);
        }

        await Page.WaitForFunctionAsync(HasFinalAddress);
        await SettleAsync();
    }

    /// <summary>Waits until the page has loaded its data.</summary>
    public Task SettleAsync() => Page.WaitForFunctionAsync(IsSettled);

    /// <summary>Announces console messages of the browser by a part of their text, such as a response with status 404.</summary>
    public void Expect(params string[] parts)
    {
        lock (_complaints)
        {
            _expected.AddRange(parts);
        }
    }

    /// <summary>All console messages.</summary>
    public IReadOnlyList<string> Complaints()
    {
        lock (_complaints)
        {
            return [.. _complaints];
        }
    }

    /// <summary>The console messages that were not expected.</summary>
    public IReadOnlyList<string> Surprises()
    {
        lock (_complaints)
        {
            return [.. _complaints.Where(complaint => !IsExpected(complaint) || Array.Exists(Browsing.Complaints.Never, complaint.Contains))];
        }
    }

    /// <summary>Adds the last state of the window to the output of the test, which is shown if the test fails.</summary>
    public async ValueTask DisposeAsync()
    {
        string page = await DescribeAsync(DescriptionTimeout);
        TestContext.Current.TestOutputHelper?.WriteLine($"{page}\nconsole: {string.Join(" | ", Complaints().TakeLast(3))}");
        if (_parent is null)
        {
            await _context.DisposeAsync();
        }
        else
        {
            await Page.CloseAsync();
        }
    }

    /// <summary>Says what the page shows, or why that is not known.</summary>
    internal async Task<string> DescribeAsync(TimeSpan timeout)
    {
        try
        {
            return await Page.EvaluateAsync<string>(DescribePage).WaitAsync(timeout);
        }
        catch (Exception error) when (error is PlaywrightException or TimeoutException)
        {
            return $"The page cannot be read: {error.Message}";
        }
    }

    private bool IsExpected(string complaint) =>
        _expected.Exists(complaint.Contains)
        || complaint.Contains(Browsing.Complaints.Stalled, StringComparison.Ordinal)
        || Browsing.Complaints.FailedProbe.IsMatch(complaint);

    private void Complain(string text)
    {
        lock (_complaints)
        {
            _complaints.Add(text);
        }
    }
}

/// <summary>Console messages of the browser itself, which tests cause on purpose and no script can prevent.</summary>
internal static partial class Complaints
{
    /// <summary>A request for a missing address.</summary>
    public const string NotFound = "the server responded with a status of 404";

    /// <summary>
    /// The page has heard nothing for 10 s, and connects again. On a busy machine a check of axe can block a page that long, so no test
    /// fails for it. A unit test compares this time with the interval of the node's pings.
    /// </summary>
    public const string Stalled = "Server timeout elapsed without receiving a message from the server";

    /// <summary>The node stops, does not respond, or is missing. The script of the connection has several messages for this.</summary>
    public static readonly string[] NodeGone =
    [
        "net::ERR_CONNECTION_REFUSED",
        "net::ERR_CONNECTION_RESET",
        "net::ERR_CONNECTION_CLOSED",
        "net::ERR_CONNECTION_ABORTED",
        "net::ERR_SOCKET_NOT_CONNECTED",
        "net::ERR_EMPTY_RESPONSE",
        "net::ERR_CONTENT_LENGTH_MISMATCH",
        "net::ERR_INCOMPLETE_CHUNKED_ENCODING",

        // A node that stops or starts slowly gives this answer at every path. A page asks for its own address, /_blazor and /readyz.
        "the server responded with a status of 503",
        "/_framework/blazor.web.js",
    ];

    /// <summary>Messages that are always errors of the page.</summary>
    public static readonly string[] Never =
    [
        "There was an error applying batch",
        "There was an unhandled exception on the current circuit",
    ];

    /// <summary>
    /// A page whose member has no leader asks the members that it cannot reach. On a busy machine a member can lose its leader at any time,
    /// so no test fails if a stopped member does not answer.
    /// </summary>
    [GeneratedRegex(@"^Failed to load resource: net::ERR_CONNECTION_REFUSED \(\S+/(livez|readyz):0:0\)$")]
    public static partial Regex FailedProbe { get; }
}

/// <summary>Fails a test if the console of one of its windows has a message that the test does not expect.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class QuietConsoleAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        string[] surprises = [.. Window.Forget(test.UniqueID).SelectMany(window => window.Surprises())];
        Assert.True(surprises.Length == 0, "the console complained: " + string.Join(" | ", surprises.Take(10)));
    }
}
