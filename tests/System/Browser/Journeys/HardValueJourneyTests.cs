using System.Net;
using System.Text;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>No stored value or key ends a node with the smallest memory limit, breaks a page, or shows a secret unasked.</summary>
[Collection(BrowserCollection.Name)]
public sealed class HardValueJourneyTests(ChromiumFixture chromium)
{
    private const string Password = "a long word";
    private const int MaxPageCharacters = 2_000_000;

    private static readonly string[] Flags = ["--memory-limit=256MiB", "--bcrypt-cost=4"];

    /// <summary>These show the newest changes, so they are opened after each value.</summary>
    private static readonly string[] Lists = ["/ui", "/ui/changes?prefix=app/NAME/", "/ui/changes?prefix=app/NAME/&since=1&as=text", "/ui/keys?prefix=app/NAME/"];

    private static readonly string[] Routes = ["/api/v1/search/app/NAME/?text=needle", "/api/v1/busiest/app/NAME/"];

    private static CancellationToken Running => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_page_and_route_survives_the_hard_values()
    {
        await using RealNode node = await RealNode.StartAsync(Flags);
        await using Visitors visitors = await Visitors.SignInAsync(chromium, node);
        foreach ((string name, Func<int, byte[]> version) in HardValues.Ordinary.Concat(HardValues.Crafted).Concat(HardValues.Secrets))
        {
            string key = $"app/{name}/value";
            await visitors.PutAsync(Encoding.UTF8.GetBytes(key), version(1));
            long revision = await visitors.PutAsync(Encoding.UTF8.GetBytes(key), version(2));
            string[] lists =
            [
                .. Lists, .. Routes, $"/ui/changes?prefix={key}&open={revision}.0", $"/ui/diff?prefix={key}&from={revision - 1}",
                $"/ui/busiest?prefix={key}",
            ];
            await visitors.ReadAsync(lists.Select(address => address.Replace("NAME", name)), hidesSecrets: true);
            await visitors.TryReplacementAsync($"app/{name}/");

            // An open key shows its secrets, unless it is a Kubernetes Secret.
            string[] details = [$"/ui/keys?key={key}", $"/ui/keys?key={key}&as=hex", $"/ui/keys?key={key}&versions=all"];
            await visitors.ReadAsync(details, hidesSecrets: HardValues.Secrets.ContainsKey(name));
        }

        // Searches and rows read their values only in a live page.
        await visitors.ShowAsync("/ui/keys?prefix=app/&find=needle&scope=folder", ".hit", HardValues.Ordinary.Count + HardValues.Crafted.Count + HardValues.Secrets.Count);
        await visitors.ShowAsync("/ui/busiest?period=10m", "main h1", 1);
    }

    [Fact]
    public async Task Every_page_survives_long_keys_and_each_link_leads_to_its_key()
    {
        await using RealNode node = await RealNode.StartAsync([.. Flags, "--max-request-bytes=4000000"]);
        await using Visitors visitors = await Visitors.SignInAsync(chromium, node);
        string deep = "app/deep/" + HardValues.Repeat("a/", 3000);
        await visitors.PutAsync(Encoding.UTF8.GetBytes(deep + "x"), "deep"u8.ToArray());
        await visitors.PutAsync(Encoding.UTF8.GetBytes("app/slashes" + HardValues.Repeat("/", 100_000) + "x"), "v"u8.ToArray());
        for (int i = 0; i < 6; i++)
        {
            await visitors.PutAsync([.. "app/long/"u8, .. Enumerable.Repeat((byte)0xff, 1_000_000), (byte)('0' + i)], Encoding.UTF8.GetBytes($"value {i}"));
        }

        string[] pages =
        [
            .. Lists.Select(address => address.Replace("NAME", "long")), "/ui/keys?prefix=app/", "/ui/keys?prefix=" + deep, "/ui/changes",
            "/ui/diff?prefix=app/&from=1", "/ui/busiest", "/ui/storage?space=app/long/", "/ui/raft", "/ui/leases?show=locks",
        ];
        await visitors.ReadAsync(pages, hidesSecrets: true);
        await visitors.ShowAsync("/ui/keys?prefix=app/long/&find=long&scope=folder", ".hit", 6);
        await visitors.ShowAsync("/ui/keys?prefix=app/long/", ".entry__value", 6);

        Window window = visitors.Limited;
        IPage page = window.Page;
        await page.Locator("a.entry").Nth(4).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("value 4");
        IAPIResponse file = await page.Context.APIRequest.GetAsync((await page.Locator(".sheet a[download]").GetAttributeAsync("href"))!);
        Assert.Equal("value 4", await file.TextAsync());
        await window.GoAsync(page.Url);
        await EditAsync(page, "field.value += '!'");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("value 4!");
        await Expect(page.Locator(".entry__value")).ToHaveTextAsync(["value 0", "value 1", "value 2", "value 3", "value 4!", "value 5"]);

        await window.GoAsync("/ui");
        await page.Locator("a.recent__key").First.ClickAsync();
        await Expect(page.Locator(".change__detail")).ToContainTextAsync("value 4!");

        await window.GoAsync("/ui/keys?prefix=" + deep);
        await page.Locator("a.entry").ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("deep");
    }

    [Theory]
    [InlineData("indented")]
    [InlineData("quotes")]
    [InlineData("hex")]
    public async Task A_value_at_the_limits_of_the_editor_is_saved(string kind)
    {
        byte[] value = kind switch
        {
            "indented" => Encoding.UTF8.GetBytes(HardValues.Lists(100, 22_000, 7)),
            "quotes" => Encoding.UTF8.GetBytes(HardValues.Repeat(new string('"', 255) + "\n", 8192)[..^1] + "7"),
            _ => [.. new byte[(1 << 20) - 1], 7],
        };
        await using RealNode node = await RealNode.StartAsync([.. Flags, "--max-request-bytes=3000000"]);
        using HttpClient http = new() { BaseAddress = node.Address };
        using ByteArrayContent content = new(value);
        (await http.PutAsync("/api/v1/keys/value", content, Running)).EnsureSuccessStatusCode();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/keys?key=value");
        await EditAsync(window.Page, "const at = field.value.lastIndexOf('7'); field.setRangeText('8', at, at + 1)");
        await Expect(window.Page.Locator("code-editor")).ToHaveCountAsync(0, new() { Timeout = (float)Testing.Patience.Long.TotalMilliseconds });
        value[value.AsSpan().LastIndexOfAny((byte)7, (byte)'7')]++;
        byte[] saved = await http.GetByteArrayAsync("/api/v1/keys/value", Running);
        Assert.True(value.SequenceEqual(saved));
    }

    private static async Task EditAsync(IPage page, string change)
    {
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit", Exact = true }).ClickAsync();
        await page.Locator("code-editor textarea").EvaluateAsync($$"""
            field => {
              {{change}};
              field.dispatchEvent(new Event("change", { bubbles: true }));
              field.form.requestSubmit();
            }
            """);
    }

    /// <summary>Root and a user who is limited to app/. Each has two tabs, and makes two requests at once.</summary>
    private sealed class Visitors(HttpClient root, HttpClient limited, Window[] windows) : IAsyncDisposable
    {
        public Window Limited => windows[1];

        public static async Task<Visitors> SignInAsync(ChromiumFixture chromium, RealNode node)
        {
            using HttpClient http = new() { BaseAddress = node.Address };
            foreach ((string call, object body) in new (string, object)[]
            {
                ("user/add", new { name = "root", password = Password }),
                ("user/grant", new { user = "root", role = "root" }),
                ("role/add", new { name = "app" }),
                ("role/grant", new { name = "app", perm = new { permType = "READWRITE", key = "app/"u8.ToArray(), range_end = "app0"u8.ToArray() } }),
                ("user/add", new { name = "alice", password = Password }),
                ("user/grant", new { user = "alice", role = "app" }),
                ("enable", new { }),
            })
            {
                (await http.PostAsJsonAsync("/v3/auth/" + call, body, Running)).EnsureSuccessStatusCode();
            }

            (Window rootWindow, HttpClient root) = await SignInAsync(chromium, node, "root");
            (Window limitedWindow, HttpClient limited) = await SignInAsync(chromium, node, "alice");
            return new Visitors(root, limited, [rootWindow, limitedWindow, await rootWindow.OpenTabAsync(), await limitedWindow.OpenTabAsync()]);
        }

        public async Task<long> PutAsync(byte[] key, byte[] value)
        {
            using HttpResponseMessage login = await limited.PostAsJsonAsync("/v3/auth/authenticate", new { name = "alice", password = Password }, Running);
            using HttpRequestMessage put = new(HttpMethod.Post, "/v3/kv/put") { Content = JsonContent.Create(new { key, value }) };
            put.Headers.TryAddWithoutValidation("Authorization", (await FieldsOfAsync(login))["token"]!.ToString());
            using HttpResponseMessage answer = await limited.SendAsync(put, Running);
            return long.Parse((await FieldsOfAsync(answer))["header"]!["revision"]!.ToString());
        }

        public async Task ReadAsync(IEnumerable<string> addresses, bool hidesSecrets)
        {
            foreach (string address in addresses)
            {
                await Task.WhenAll(new[] { root, limited, root, limited }.Select(async http =>
                {
                    using HttpResponseMessage answer = await http.GetAsync(address, Running);
                    string text = await answer.Content.ReadAsStringAsync(Running);
                    Assert.True(answer.StatusCode == HttpStatusCode.OK, $"{address}: {answer.StatusCode}");
                    Check(address, text, hidesSecrets);
                }));
            }
        }

        public Task TryReplacementAsync(string folder) => Task.WhenAll(new[] { root, limited, root, limited }.Select(async http =>
        {
            using HttpResponseMessage answer =
                await http.PostAsJsonAsync($"/api/v1/replace/{folder}?dryRun&invalid=keep", new { find = "needle", with = "thread" }, Running);
            string text = await answer.Content.ReadAsStringAsync(Running);
            Assert.True(answer.StatusCode == HttpStatusCode.OK, $"{folder}: {text[..Math.Min(500, text.Length)]}");
            Check(folder, text, hidesSecrets: true);
        }));

        public Task ShowAsync(string address, string selector, int count) => Task.WhenAll(windows.Select(async window =>
        {
            await window.GoAsync(address);
            await Expect(window.Page.Locator(selector)).ToHaveCountAsync(count, new() { Timeout = (float)Testing.Patience.Long.TotalMilliseconds });
            await window.SettleAsync();
            Check(address, await window.Page.ContentAsync(), hidesSecrets: true);
        }));

        public async ValueTask DisposeAsync()
        {
            root.Dispose();
            limited.Dispose();
            foreach (Window window in windows[..2])
            {
                await window.DisposeAsync();
            }
        }

        private static void Check(string address, string text, bool hidesSecrets)
        {
            string[] forbidden = ["This page failed", "notice--error", "internal error", .. hidesSecrets ? [HardValues.Secret, HardValues.SecretInBase64] : (string[])[]];

            // Pages for root refuse the limited user.
            text = address == "/ui/raft" ? text.Replace("notice--error", "") : text;
            Assert.All(forbidden, word => Assert.False(text.Contains(word, StringComparison.Ordinal), $"{address} has {word}"));
            Assert.True(text.Length < MaxPageCharacters, $"{address} has {text.Length} characters");
        }

        private static async Task<System.Text.Json.Nodes.JsonObject> FieldsOfAsync(HttpResponseMessage answer) =>
            (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<System.Text.Json.Nodes.JsonObject>(Running))!;

        /// <summary>The client sends the cookie of the window to pages, and the password to the API.</summary>
        private static async Task<(Window, HttpClient)> SignInAsync(ChromiumFixture chromium, RealNode node, string name)
        {
            Window window = await chromium.OpenAsync(node.Address);
            await window.Page.GotoAsync("/ui/login");
            await window.Page.Locator("input[name=name]").FillAsync(name);
            await window.Page.Locator("input[name=password]").FillAsync(Password);
            await window.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
            await Expect(window.Page.Locator(".session__user")).ToHaveTextAsync(name);
            string cookies = string.Join("; ", (await window.Page.Context.CookiesAsync()).Select(cookie => $"{cookie.Name}={cookie.Value}"));
            return (window, new HttpClient(new Credentials(name, cookies)) { BaseAddress = node.Address });
        }
    }

    private sealed class Credentials(string name, string cookies) : DelegatingHandler(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath.StartsWith("/ui", StringComparison.Ordinal))
            {
                request.Headers.Add("Cookie", cookies);
            }
            else if (request.RequestUri.AbsolutePath.StartsWith("/api", StringComparison.Ordinal))
            {
                request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{Password}")));
            }

            return base.SendAsync(request, cancellationToken);
        }
    }
}
