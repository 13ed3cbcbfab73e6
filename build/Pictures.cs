#:package Microsoft.Playwright
#:property JsonSerializerIsReflectionEnabledByDefault=true
// Playwright serializes by reflection, which programs of one file leave out by default.
// Takes the pictures of the README; build/pictures builds the node and starts this program.
using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

if (args is not [string program, string folder, .. string[] names])
{
    Console.Error.WriteLine("usage: build/pictures [FOLDER [NAME...]]");
    return 2;
}

string? chromium = Environment.GetEnvironmentVariable("WEBETCD_CHROMIUM")
    ?? new[] { "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome" }.FirstOrDefault(File.Exists);
if (chromium is null)
{
    Console.Error.WriteLine("build/pictures: needs Chromium. Install it, or set WEBETCD_CHROMIUM to its path.");
    return 1;
}

try
{
    await RunAsync();
    return 0;
}
catch (Exception error) when (error is HttpRequestException or InvalidOperationException or TimeoutException or PlaywrightException)
{
    // An unhandled exception would leave the nodes running.
    Console.Error.WriteLine($"build/pictures: {error.Message}");
    return 1;
}

async Task RunAsync()
{
    using Cluster cluster = new(program);
    await cluster.StartAsync();
    await Content.WriteChangesAsync(cluster);
    await cluster.WatchAsync("checkout", "/config/checkout/", nodes: 3);
    await cluster.WatchAsync("gateway", "/config/", nodes: 2);
    using CancellationTokenSource stop = new();
    Task traffic = Content.KeepBusyAsync(cluster, stop.Token);

    using IPlaywright playwright = await Playwright.CreateAsync();
    await using IBrowser browser = await playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
    {
        ExecutablePath = chromium,
        Args = ["--no-sandbox", "--disable-gpu", "--disable-background-networking"],
    });
    Console.WriteLine("Writing for a minute, so that the charts have something to show.");
    await Task.Delay(TimeSpan.FromMinutes(1));
    await TakeAsync(browser, cluster, "overview", "ui");

    // These keys would take the rows of the heartbeats on the Overview.
    await Content.WriteOthersAsync(cluster);
    await TakeAsync(browser, cluster, "keys", "ui/keys?prefix=/config/checkout/&key=/config/checkout/limits.json");
    await TakeAsync(browser, cluster, "wal", "ui/storage");
    await TakeAsync(browser, cluster, "trace", await cluster.FindFollowerAsync() + "ui/trace", height: 1400, TracePutAsync);
    await cluster.KillLeaderAsync();
    await TakeAsync(browser, cluster, "elections", "ui/cluster", height: 1400);
    await stop.CancelAsync();
    await traffic;
}

// With an action, the picture has only the element that the action returns.
async Task TakeAsync(
    IBrowser browser, Cluster cluster, string name, string page, int height = 800, Func<IPage, Task<ILocator>>? action = null)
{
    if (names.Length > 0 && !names.Contains(name))
    {
        return;
    }

    foreach (ColorScheme theme in new[] { ColorScheme.Light, ColorScheme.Dark })
    {
        await using IBrowserContext context = await browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = new Uri(cluster.Address, page).GetLeftPart(UriPartial.Authority),
            ColorScheme = theme,
            ReducedMotion = ReducedMotion.Reduce,
            ViewportSize = new ViewportSize { Width = 1280, Height = height },
            DeviceScaleFactor = 1.5f,
            TimezoneId = "Europe/Oslo",
        });
        IPage window = await context.NewPageAsync();
        await window.GotoAsync("ui/login");
        await window.FillAsync("input[name=name]", "ann");
        await window.FillAsync("input[name=password]", Cluster.Password);
        await window.ClickAsync("button[type=submit]");
        await window.WaitForSelectorAsync("html[data-live]");
        await window.GotoAsync(page);
        await window.WaitForSelectorAsync("html[data-live]");

        // Until the numbers and drawings that follow the first view have arrived.
        await Task.Delay(TimeSpan.FromSeconds(4));
        await ThrowIfTroubledAsync(window, name);
        string path = Path.Combine(folder, $"{name}-{theme.ToString().ToLowerInvariant()}.png");
        ILocator? part = action is null ? null : await action(window);
        await File.WriteAllBytesAsync(path, await (part?.ScreenshotAsync() ?? window.ScreenshotAsync()));
        Console.WriteLine($"{path}: {new FileInfo(path).Length / 1024} KiB");
    }
}

// The first traces include the time in which the nodes compile their code.
static async Task<ILocator> TracePutAsync(IPage window)
{
    ILocator card = window.Locator(".trace");
    await card.Locator("button:text-is('Put')").ClickAsync();
    await card.Locator("input[name=trace-value]").FillAsync("off");
    await card.Locator("input[name=trace-key]").FillAsync("/features/gift-cards");
    await card.GetByText("Put and trace").ClickAsync();
    foreach (string button in new[] { "Replace and trace", "Put and trace", "Put and trace" })
    {
        await card.GetByText(button).ClickAsync();
        await Task.Delay(TimeSpan.FromSeconds(2));
    }

    await card.Locator(".trace__result + .trace__state:empty").WaitForAsync(new() { State = WaitForSelectorState.Attached });
    return card;
}

// A busy machine makes disks slow and members late. Only the page Cluster is meant to show a failure, and only a past one.
static async Task ThrowIfTroubledAsync(IPage window, string name)
{
    const string Warnings = ".trouble, .problem, .news__item, .safety, .events__item--warn, .events__item--bad, .node__note--warn, [data-slow]";
    IReadOnlyList<string> warnings = await window.Locator(Warnings).AllTextContentsAsync();
    string health = await window.Locator(".serving__word").InnerTextAsync();
    if (warnings.Count > 0 || health != "Healthy")
    {
        string shown = string.Join("; ", warnings.Prepend(health)).ReplaceLineEndings(" ");
        throw new InvalidOperationException($"The picture '{name}' would show a warning ({shown}). Try again on an idle machine.");
    }
}

/// <summary>Three nodes on this machine, with authentication on.</summary>
internal sealed class Cluster(string program) : IDisposable
{
    public const string Password = "pictures";
    private const int FirstPort = 13080;
    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-pictures").FullName;
    private readonly Process?[] _nodes = new Process?[3];
    private readonly List<IDisposable> _watches = [];

    /// <summary>The first node that runs.</summary>
    public Uri Address => AddressOf(Array.FindIndex(_nodes, node => node is { HasExited: false }));

    public async Task StartAsync()
    {
        for (int node = 0; node < _nodes.Length; node++)
        {
            Start(node);
        }

        using HttpClient http = new() { BaseAddress = Address };
        for (int tries = 0; !await IsReadyAsync(http); tries++)
        {
            await Task.Delay(250);
            if (tries > 240)
            {
                throw new TimeoutException($"The nodes have no leader after a minute. Their logs are in {_directory}.");
            }
        }

        await PostAsync(http, "v3/auth/role/add", """{"name":"root"}""");
        foreach (string user in new[] { "root", "ann", "ben", "deploy" })
        {
            await PostAsync(http, "v3/auth/user/add", $$"""{"name":"{{user}}","password":"{{Password}}"}""");
            await PostAsync(http, "v3/auth/user/grant", $$"""{"user":"{{user}}","role":"root"}""");
        }

        await PostAsync(http, "v3/auth/enable", "{}");
    }

    public async Task<HttpClient> SignInAsync(string user, Uri? node = null)
    {
        HttpClient http = new() { BaseAddress = node ?? Address };
        JsonNode answer = await PostAsync(http, "v3/auth/authenticate", $$"""{"name":"{{user}}","password":"{{Password}}"}""");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", answer["token"]!.GetValue<string>());
        return http;
    }

    /// <summary>Lets a program watch a folder on the first nodes, until the cluster ends.</summary>
    public async Task WatchAsync(string name, string folder, int nodes)
    {
        for (int node = 0; node < nodes; node++)
        {
            HttpClient http = await SignInAsync("deploy", AddressOf(node));
            http.DefaultRequestHeaders.UserAgent.ParseAdd(name);
            _watches.AddRange(await http.GetStreamAsync($"api/v1/watch?key={folder}&prefix"), http);
        }
    }

    public async Task<Uri> FindFollowerAsync() => AddressOf(await FindLeaderAsync() == 0 ? 1 : 0);

    /// <summary>Kills the leader, waits for the next one, and starts the killed node again.</summary>
    public async Task KillLeaderAsync()
    {
        int leader = await FindLeaderAsync();
        _nodes[leader]!.Kill();
        await _nodes[leader]!.WaitForExitAsync();
        await Task.Delay(TimeSpan.FromSeconds(6));
        Start(leader);
        await Task.Delay(TimeSpan.FromSeconds(8));
    }

    public void Dispose()
    {
        _watches.ForEach(watch => watch.Dispose());
        foreach (Process node in _nodes.OfType<Process>())
        {
            if (!node.HasExited)
            {
                node.Kill();
                node.WaitForExit();
            }

            node.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
    }

    private static Uri AddressOf(int node) => new($"http://127.0.0.1:{FirstPort + (2 * node)}/");

    private static string PeerOf(int node) => $"http://127.0.0.1:{FirstPort + (2 * node) + 1}";

    private static async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            return (await http.GetAsync("readyz")).IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static async Task<JsonNode> PostAsync(HttpClient http, string path, string json)
    {
        using HttpResponseMessage response = await http.PostAsync(path, new StringContent(json, Encoding.UTF8, "application/json"));
        string answer = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonNode.Parse(answer)! : throw new InvalidOperationException($"{path}: {answer}");
    }

    private async Task<int> FindLeaderAsync()
    {
        for (int node = 0; node < _nodes.Length; node++)
        {
            using HttpClient http = await SignInAsync("root", AddressOf(node));
            JsonNode status = await PostAsync(http, "v3/maintenance/status", "{}");
            if (status["leader"]?.ToString() == status["header"]!["member_id"]!.ToString())
            {
                return node;
            }
        }

        throw new InvalidOperationException("There is no leader.");
    }

    private void Start(int node)
    {
        string name = $"n{node + 1}";
        string members = string.Join(',', Enumerable.Range(0, _nodes.Length).Select(other => $"n{other + 1}={PeerOf(other)}"));
        string address = AddressOf(node).ToString().TrimEnd('/');
        ProcessStartInfo start = new(Path.GetFullPath(program),
        [
            "--name", name, "--data-dir", Path.Combine(_directory, name), "--listen-client-urls", address, "--advertise-client-urls", address,
            "--listen-peer-urls", PeerOf(node), "--initial-advertise-peer-urls", PeerOf(node), "--initial-cluster", members,
            "--log-outputs", Path.Combine(_directory, name + ".log"), "--cluster-name", "staging", "--cluster-color", "blue",
        ]) { RedirectStandardOutput = true, RedirectStandardError = true };
        Process process = Process.Start(start)!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _nodes[node] = process;
    }
}

/// <summary>Keys and changes as a small shop would have them.</summary>
internal static class Content
{
    private static readonly (string User, string Key, string Value)[] Changes =
    [
        ("deploy", "/config/checkout/limits.json", """{"cart":50,"perMinute":600,"payment":{"timeout":"8s","retries":2}}"""),
        ("deploy", "/config/search/index", "products-v7"),
        ("deploy", "/features/new-checkout", "10 %"),
        ("ann", "/config/checkout/limits.json", """{"cart":80,"perMinute":600,"payment":{"timeout":"5s","retries":3}}"""),
        ("ben", "/config/search/index", "products-v8"),
        ("ben", "/features/new-checkout", "25 %"),
        ("ann", "/config/checkout/limits.json", """{"cart":80,"perMinute":900,"payment":{"timeout":"5s","retries":3}}"""),
    ];

    private static readonly (string User, string Key, string Value)[] Others =
    [
        ("deploy", "/config/checkout/currency", "EUR"),
        ("deploy", "/config/checkout/payment.yaml", "provider: stripe\nmethods:\n  - card\n  - invoice\n"),
        ("deploy", "/config/checkout/replicas", "4"),
        ("deploy", "/config/search/synonyms", "sofa, couch, settee"),
        ("deploy", "/config/mail/sender", "shop@example.com"),
        ("deploy", "/features/gift-cards", "on"),
        ("ben", "/config/checkout/replicas", "6"),
    ];

    public static Task WriteChangesAsync(Cluster cluster) => WriteAsync(cluster, Changes);

    public static Task WriteOthersAsync(Cluster cluster) => WriteAsync(cluster, Others);

    /// <summary>Writes heartbeats and reads until it is cancelled, with a slow wave, as a day's traffic has.</summary>
    public static async Task KeepBusyAsync(Cluster cluster, CancellationToken stopping)
    {
        HttpClient http = await cluster.SignInAsync("deploy");
        for (int i = 0; !stopping.IsCancellationRequested; i++)
        {
            try
            {
                (string key, string value) = i % 3 == 0
                    ? ($"/services/web/web-{i / 3 % 40}", $$"""{"address":"10.0.3.{{i / 3 % 40}}:8080","sessions":{{100 + (i % 83)}}}""")
                    : ($"/services/orders-db/members/pg-{i / 2 % 3}", $$"""{"state":"running","xlog_location":{{54_490_178 + (1433 * i)}}}""");
                await PutAsync(http, key, value);
                await http.GetStringAsync("api/v1/keys?key=/config/checkout/limits.json", stopping);
                await Task.Delay((int)(30 + (20 * Math.Sin(i / 60.0))), stopping);
            }
            catch (HttpRequestException)
            {
                // Its node was killed.
                http.Dispose();
                await Task.Delay(500, CancellationToken.None);
                http = await cluster.SignInAsync("deploy");
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        http.Dispose();
    }

    private static async Task WriteAsync(Cluster cluster, (string User, string Key, string Value)[] changes)
    {
        foreach ((string user, string key, string value) in changes)
        {
            using HttpClient http = await cluster.SignInAsync(user);
            await PutAsync(http, key, value);
        }
    }

    private static async Task PutAsync(HttpClient http, string key, string value) =>
        (await http.PutAsync("api/v1/keys?key=" + key, new StringContent(value))).EnsureSuccessStatusCode();
}
