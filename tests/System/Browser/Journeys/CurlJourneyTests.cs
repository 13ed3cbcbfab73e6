using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using WebEtcd.Shared.Values;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The curl command of each view returns what the view shows, with TLS, users and a base path.</summary>
[Collection(BrowserCollection.Name)]
public sealed class CurlJourneyTests(ChromiumFixture chromium)
{
    private const string BasePath = "/ops/etcd";
    private const string Password = "correct horse";
    private const string Folder = "/Anna's $HOME \"订单\" `id` [1-2] 100%/";
    private const string Limited = "o'brien $USER";

    private static readonly string InQuery = Uri.EscapeDataString(Folder);

    [Theory]
    [InlineData("root")]
    [InlineData(Limited)]
    public async Task Each_command_returns_what_its_page_shows(string user)
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4", $"--ui-base-path={BasePath}");
        await using ReverseProxy proxy = await ReverseProxy.StartAsync(node.Address, BasePath);
        long lease = await FillAsync(node);
        using HttpClient root = await EnableUsersAsync(node);
        await using Window window = await chromium.OpenAsync(proxy.BelowPath, 1366, 650);
        IPage page = window.Page;
        await page.GotoAsync("ui/login");
        await page.Locator("input[name=name]").FillAsync(user);
        await page.Locator("input[name=password]").FillAsync(Password);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(page.Locator(".session__user")).ToHaveTextAsync(user);
        CurlDialog curl = new(page, Password, $"--cacert '{proxy.AuthorityFile}'");

        await CompareKeysAsync(window, curl);
        Assert.Contains("Add --cacert", curl.Text, StringComparison.Ordinal);
        await CompareChangesAsync(window, curl);
        await CompareStreamsAsync(window, curl, root, user);
        await CompareLeasesAsync(window, curl, lease, user);
        await CompareClusterAsync(window, curl);
    }

    [Fact]
    public async Task The_stream_of_elections_has_the_next_one()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 3 });
        await cluster.StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        await using Window window = await chromium.OpenAsync(new Uri(cluster.Members.First(member => member != leader).Ports.ClientUrl));
        await window.GoAsync("/ui/cluster");
        JsonNode[] elections = await new CurlDialog(window.Page, Password, "").FollowAsync("election stream", 1, leader.KillAsync);
        await Expect(window.Page.Locator(".episodes")).ToContainTextAsync($"leader in term {elections[0]["term"]}");
    }

    [Theory]
    [InlineData("app/a")]
    [InlineData("app/")]
    [InlineData("/app/../it's {a}/")]
    public async Task The_open_key_is_written_followed_and_read(string key)
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync(key, "1");
        using TestDirectory directory = new();
        await using Window window = await chromium.OpenAsync(node.Address, 390, 844);
        await window.GoAsync("/ui/keys?key=" + Uri.EscapeDataString(key));
        CurlDialog curl = new(window.Page, Password, "");
        string[] write = ["no_proxy=*", "bash", "-c", $"cd '{directory.Root}' && {await curl.CopyAsync("key write")} --fail"];

        // Without the file, nothing is written.
        Assert.NotEqual(0, (await CommandRun.OfAsync("env", write)).ExitCode);
        Assert.Equal("1", (await curl.RunAsync("key read")).ToString());

        await File.WriteAllTextAsync(directory["value.txt"], "2", TestContext.Current.CancellationToken);
        JsonNode put = Assert.Single(await curl.FollowAsync("key stream", 1, () => CommandRun.OfAsync("env", write)));
        Assert.Equal((key, "2"), ((string)put["key"]!, (string)put["value"]!));
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("2");
    }

    private static async Task CompareKeysAsync(Window window, CurlDialog curl)
    {
        await window.GoAsync($"ui/keys?prefix={InQuery}");
        JsonNode list = await curl.RunAsync("folder list");
        string[] entries = [.. Texts(list["folders"], "prefix").Concat(Texts(list["keys"], "key")).Order(StringComparer.Ordinal)];
        Assert.Equal(4, entries.Length);
        await Expect(window.Page.Locator(".entry__name")).ToHaveTextAsync(entries.Select(name => name[Folder.Length..]));

        foreach (string search in new[] { $"find=订单+a%26b&prefix={InQuery}&scope=folder", "find=%5E%5C%24%5Cd&regex=1&in=values" })
        {
            await window.ShowAsync("ui/keys?" + search);
            string[] found = Texts((await curl.RunAsync("search"))["keys"], "key");
            Assert.NotEmpty(found);
            await Expect(window.Page.Locator(".hit__name")).ToHaveTextAsync(found.Select(key => key[(key.LastIndexOf('/') + 1)..]));
        }
    }

    private static async Task CompareChangesAsync(Window window, CurlDialog curl)
    {
        string[] filters =
        [
            "", $"prefix={InQuery}&since=1h", $"key={InQuery}price", "contains=订单&kind=update&way=rest&address=127.0.", "since=3&until=4",
            $"prefix={InQuery}&at=4.0", "since=2020-01-31T14:00%2B01:00",
        ];
        foreach (string filter in filters)
        {
            await window.ShowAsync("ui/changes?" + filter);
            string[] keys = Texts((await curl.RunAsync("change list"))["changes"], "key");
            Assert.NotEmpty(keys);
            await Expect(window.Page.Locator(".change__key .mono")).ToHaveTextAsync(keys);
        }
    }

    private static async Task CompareStreamsAsync(Window window, CurlDialog curl, HttpClient root, string user)
    {
        IPage page = window.Page;
        await window.ShowAsync($"ui/keys?prefix={InQuery}");
        await page.GetByRole(AriaRole.Link, new() { Name = "Watch folder" }).ClickAsync();

        // The Keys page has a curl button too.
        await Expect(page.Locator("main h1")).ToHaveTextAsync("Changes and Watch");
        JsonNode[] puts = await curl.FollowAsync("live stream", 1, () => WriteAsync(("/other/new", "1"), (Folder + "new", "$2")));
        Assert.Equal([(Folder + "new", "$2")], puts.Select(put => ((string)put["key"]!, (string)put["value"]!)));
        await Expect(page.Locator(".change__key .mono").First).ToHaveTextAsync(Folder + "new");

        await window.ShowAsync($"ui/changes?prefix={InQuery}&kind=update&user=root");
        JsonNode[] updates = await curl.FollowAsync("live stream", 1, () => WriteAsync((Folder + "newer", "1"), (Folder + "new", "3")));
        await Expect(page.Locator(".change__key .mono")).ToHaveTextAsync(updates.Select(update => (string)update["key"]!));

        // The node would refuse the limited user a stream of all keys.
        await window.ShowAsync("ui/changes");
        await page.Locator(".change").First.WaitForAsync();
        Assert.Equal(user == Limited, await curl.CopyAsync("live stream") is null);
        Assert.Equal(user == Limited, curl.Text.Contains("needs permission", StringComparison.Ordinal));

        async Task WriteAsync(params (string Key, string Value)[] keys)
        {
            foreach ((string key, string value) in keys)
            {
                await PostAsync(root, "kv/put", new { key = Base64(key), value = Base64(value) });
            }
        }
    }

    private static async Task CompareLeasesAsync(Window window, CurlDialog curl, long lease, string user)
    {
        ILocator ids = window.Page.Locator(".row--lease .row__name");
        await window.ShowAsync("ui/leases");
        if (user == Limited)
        {
            await Expect(window.Page.Locator(".notice")).ToContainTextAsync("You may not list all leases.");
            Assert.Null(await curl.CopyAsync("lease list"));
        }
        else
        {
            await Expect(ids).ToHaveCountAsync(2);
            await Expect(ids).ToHaveTextAsync(Texts((await curl.RunAsync("lease list"))["leases"], "lease"));
        }

        await window.ShowAsync($"ui/leases?find={InQuery}");
        await Expect(ids).ToHaveCountAsync(1);
        await Expect(ids).ToHaveTextAsync(Texts((await curl.RunAsync("key list"))["keys"], "lease"));

        await window.ShowAsync($"ui/leases?find={lease}");
        await Expect(ids).ToHaveCountAsync(1);
        JsonNode found = await curl.RunAsync($"lease {QueueKey.Hex(lease)}");
        await Expect(window.Page.Locator(".row__keys a")).ToHaveTextAsync(Texts(found["keys"], "key"));
    }

    private static async Task CompareClusterAsync(Window window, CurlDialog curl)
    {
        await window.ShowAsync("ui/cluster");
        JsonNode member = Assert.Single((await curl.RunAsync("member list"))["members"]!.AsArray())!;
        await Expect(window.Page.Locator(".card--members")).ToContainTextAsync((string)member["name"]!);
        JsonNode election = Assert.Single((await curl.RunAsync("election list"))["elections"]!.AsArray())!;
        await Expect(window.Page.Locator("main")).ToContainTextAsync($"term {election["term"]}", new() { IgnoreCase = true });
    }

    private static string[] Texts(JsonNode? list, string field) => [.. list!.AsArray().Select(item => (string?)item![field]).OfType<string>()];

    /// <summary>Returns the lease of a key in the folder.</summary>
    private static async Task<long> FillAsync(RealNode node)
    {
        long lease = await node.GrantAsync(3000);
        await node.PutAsync(Folder + "price", "$4");
        await node.PutAsync(Folder + "price", "$5");
        await node.PutAsync(Folder + "a&b", "1");
        await node.PutAsync(Folder + "worker", "1", lease);
        await node.PutAsync(Folder + "sub/key", "1");
        await node.PutAsync("/other/price", "$6", await node.GrantAsync(3000));
        return lease;
    }

    /// <summary>Returns a client that is signed in as root.</summary>
    private static async Task<HttpClient> EnableUsersAsync(RealNode node)
    {
        HttpClient http = new() { BaseAddress = node.Address };
        await PostAsync(http, "auth/role/add", new { name = "folder" });
        var perm = new { permType = "READ", key = Base64(Folder), range_end = Base64(Folder[..^1] + "0") };
        await PostAsync(http, "auth/role/grant", new { name = "folder", perm });
        foreach ((string name, string role) in new[] { ("root", "root"), (Limited, "folder") })
        {
            await PostAsync(http, "auth/user/add", new { name, password = Password });
            await PostAsync(http, "auth/user/grant", new { user = name, role });
        }

        await PostAsync(http, "auth/enable", new { });
        JsonNode login = await PostAsync(http, "auth/authenticate", new { name = "root", password = Password });
        http.DefaultRequestHeaders.Add("Authorization", $"Bearer {login["token"]}");
        return http;
    }

    private static async Task<JsonNode> PostAsync(HttpClient http, string call, object body)
    {
        using HttpResponseMessage response = await http.PostAsJsonAsync("/v3/" + call, body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{call}: {text}");
        return JsonNode.Parse(text)!;
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
