using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Engines;

/// <summary>The everyday tasks in the engines that the other journeys do not use.</summary>
public sealed class EngineJourneyTests : IDisposable
{
    private const string Password = "root-password";
    private const string Editor = "textarea[name=value]";

    // WebDriver has no log of a page's errors.
    private const string CollectErrors = """
        const report = (text) => { document.documentElement.dataset.errors += `${text}\n`; };
        document.documentElement.dataset.errors = "";
        window.addEventListener("error", (event) => report(event.message));
        window.addEventListener("unhandledrejection", (event) => report(event.reason));
        window.addEventListener("securitypolicyviolation", (event) => report(event.violatedDirective));
        window.console.error = report;
        """;

    private const string Rewind = """
        const slider = document.querySelector("[data-scrub]");
        slider.value = 0;
        slider.dispatchEvent(new Event("input", { bubbles: true }));
        """;

    private const string DescribeRows = """
        const isCut = (name) => name.scrollHeight > name.clientHeight + 5;
        return [...document.querySelectorAll("tr[data-row]")]
          .map((row) => `${row.offsetHeight} ${isCut(row.querySelector(".entry__name")) ? "cut" : "whole"}`).join(", ");
        """;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    [Theory]
    [InlineData(Engine.Firefox)]
    [InlineData(Engine.WebKit)]
    public async Task A_user_signs_in_edits_a_key_and_sees_an_election(Engine engine)
    {
        using var driver = DriverProcess.Start(engine);
        using DriverWindow window = new(driver);
        await window.OpenAsync();
        using TestDirectory directory = new();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        Uri node = await Eventually.GetAsync("a follower", () => FindFollowerAsync(playground));
        await EnableAuthenticationAsync(node);

        await window.GoAsync(new Uri(node, "/ui/keys?prefix=app/"));
        await window.TypeAsync("input[name=name]", "root");
        await window.TypeAsync("input[name=password]", Password + DriverWindow.Enter);
        await window.ExpectAsync("html[data-live]");
        await window.RunAsync(CollectErrors);

        await EditAKeyAsync(window, node);
        await ReadLongNamesAsync(window, node);
        await ShootAsync(window, $"{engine}-keys");
        await SeeAnElectionAsync(window);
        await ShootAsync(window, $"{engine}-cluster");
        Assert.Equal("", (await window.RunAsync("return document.documentElement.dataset.errors"))?.ToString());
    }

    public void Dispose() => _http.Dispose();

    private static async Task SeeAnElectionAsync(DriverWindow window)
    {
        await window.ClickAsync("nav a", "Cluster");
        await window.ClickAsync(".lessons__more");
        await window.ClickAsync(".lessons__start", "Cut off the leader");
        await window.ExpectAsync(".replay[data-film*='It was cut off from']");
        await window.ExpectAsync("#episode-title", "became leader");

        // On a busy machine other elections follow. A chosen one stays, and waits for the slider.
        await window.ClickAsync(".episodes__item[aria-current]");
        await window.RunAsync(Rewind);
        await window.ExpectAsync("[data-line]", "cut off from");
        await window.ExpectAsync(".replay__then .link[data-state=broken] .link__cut");
        await window.ExpectAsync("[data-replayed-role]", "follower");

        // With spacing, WebKit paints the outline of each letter over its neighbour.
        JsonNode? spacing = await window.RunAsync("return getComputedStyle(document.querySelector('.node__role')).letterSpacing");
        Assert.Equal("normal", spacing?.ToString());
    }

    private static async Task ShootAsync(DriverWindow window, string name)
    {
        if (Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS") is not { Length: > 0 } folder)
        {
            return;
        }

        foreach (string theme in new[] { "dark", "light" })
        {
            await window.ClickAsync($".theme-choice[value={theme}]");
            await window.ExpectAsync($"html[data-theme={theme}]");
            await window.RunAsync("document.getAnimations().filter((item) => item.transitionProperty).forEach((item) => item.finish())");
            await File.WriteAllBytesAsync(Path.Combine(folder, $"{name}-{theme}.png"), await window.ShootAsync());
        }
    }

    private async Task ReadLongNamesAsync(DriverWindow window, Uri node)
    {
        const string Name = "spring.datasource.hikari.connection-timeout";
        foreach (string key in new[] { Name + "?ttl=600", string.Join('.', Enumerable.Repeat(Name, 3)) })
        {
            using StringContent value = new("1700");
            using HttpResponseMessage response = await _http.PutAsync(new Uri(node, "/api/v1/keys/app/" + key), value);
            response.EnsureSuccessStatusCode();
        }

        await window.ExpectAsync("tbody[data-total='3']");
        await window.ClickAsync($"[data-key='app/{Name}'] .entry");
        await window.ExpectAsync($"[data-key='app/{Name}']:has(.entry__lease) .entry[aria-current]");
        Assert.Equal("32 whole, 32 cut, 32 whole", (await window.RunAsync(DescribeRows))?.ToString());
    }

    private async Task EditAKeyAsync(DriverWindow window, Uri node)
    {
        await window.ClickAsync("a.button", "New key");
        await window.ReplaceAsync("input[name=key]", "app/timeout");
        await window.TypeAsync(Editor, "45");
        await window.ClickAsync("button", "Create key");
        await ExpectValueAsync("45");

        await window.ClickAsync("[data-key='app/timeout'] .keytable__editable[data-text='45']");
        await window.ReplaceAsync(".rowedit__input", "4500" + DriverWindow.Enter);
        await ExpectValueAsync("4500");

        await window.ClickAsync(".panel__bar button", "Edit");
        await window.ReplaceAsync(Editor, "read=5" + DriverWindow.Enter + "write=9");
        await window.ClickAsync(".writing__foot button", "Save");
        await ExpectValueAsync("read=5\nwrite=9");

        await window.ExpectAsync(".undo__effect", "4500");
        await window.ClickAsync(".undo button", "Undo");
        await ExpectValueAsync("4500");

        async Task ExpectValueAsync(string value)
        {
            await window.ExpectAsync(".panel > .sheet", value);
            Assert.Equal("app/timeout", (await window.RunAsync("return document.querySelector('.panel__title').textContent"))?.ToString());
            Assert.Equal(value, await _http.GetStringAsync(new Uri(node, "/api/v1/keys/app/timeout")));
        }
    }

    private async Task<Uri?> FindFollowerAsync(PlaygroundProcess playground)
    {
        try
        {
            JsonNode status = await PostAsync(playground.Address(1), "maintenance/status", "{}");
            Uri follower = playground.Address(status["leader"]?.ToString() == status["header"]?["member_id"]?.ToString() ? 2 : 1);
            await _http.GetStringAsync(new Uri(follower, "/readyz"));
            return status["leader"] is null ? null : follower;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task EnableAuthenticationAsync(Uri node)
    {
        await PostAsync(node, "auth/user/add", $$"""{"name":"root","password":"{{Password}}"}""");
        await PostAsync(node, "auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync(node, "auth/enable", "{}");
        string login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"root:{Password}"));
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", login);
    }

    private async Task<JsonNode> PostAsync(Uri node, string path, string json)
    {
        using StringContent body = new(json, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await _http.PostAsync(new Uri(node, $"/v3/{path}"), body);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
    }
}
