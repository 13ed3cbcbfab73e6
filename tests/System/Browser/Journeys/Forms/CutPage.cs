using System.Collections.Concurrent;
using System.Net;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>A window that reaches a real node over a link that can be cut.</summary>
internal sealed class CutPage(RealNode node, StallingLink link, Window window) : IAsyncDisposable
{
    public const string NothingSaved = "Nothing was saved";

    private readonly HttpClient _http = new() { BaseAddress = node.Address };

    public RealNode Node => node;

    public StallingLink Link => link;

    public Window Window => window;

    public IPage Page => window.Page;

    public ILocator Note => Page.Locator("#input-note");

    public ILocator NoteField => Page.Locator("input[name=note]");

    public ILocator Value => Page.Locator("textarea[name=value]");

    /// <summary>The addresses of all requests.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public static async Task<CutPage> OpenAsync(ChromiumFixture chromium, RealNode node)
    {
        StallingLink link = new(node.Address.Port);
        CutPage opened = new(node, link, await chromium.OpenAsync(link.Address));
        opened.Window.Expect(Complaints.NodeGone);
        opened.Page.Request += (_, request) => opened.Requests.Enqueue(request.Url);
        return opened;
    }

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public async Task EditAsync(string key, string value)
    {
        await node.PutAsync(key, value);
        await window.GoAsync("/ui/keys?key=" + key);
        await Button("Edit").ClickAsync();
        await Expect(Value).ToBeFocusedAsync();
    }

    /// <summary>Cuts the link once the node has confirmed all earlier actions.</summary>
    public async Task CutAsync()
    {
        await Page.WaitForFunctionAsync("() => webetcdActions.pendingSince() === undefined");
        link.Cut();
    }

    public Task NoticeAsync()
    {
        link.LetBrowserNotice();
        return Expect(Page.Locator("#connection")).ToBeVisibleAsync();
    }

    public Task RestoreAsync()
    {
        link.Restore();
        return Expect(Page.Locator("#connection")).ToBeHiddenAsync();
    }

    /// <summary>The value of a key; null without that key.</summary>
    public async Task<string?> StoredAsync(string key)
    {
        using HttpResponseMessage response = await _http.GetAsync(new Uri("/api/v1/keys/" + key, UriKind.Relative));
        return response.StatusCode == HttpStatusCode.NotFound ? null : await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    /// <summary>Calls the JSON gateway, and fails unless the call succeeds.</summary>
    public async Task<string> CallAsync(string path, object body)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync("/v3/" + path, body);
        string answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path} with {body}: {answer}");
        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        await window.DisposeAsync();
        link.Dispose();
        _http.Dispose();
    }
}
