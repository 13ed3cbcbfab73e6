using System.Net;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Security;

public sealed class LoginTests
{
    private const string Wanted = "/ui/keys?prefix=/app/&key=%3Cb%3E";

    [Fact]
    public async Task A_request_without_a_session_redirects_to_the_login_with_its_address()
    {
        await using PageHost host = await PageHost.StartAsync();
        Assert.Equal("/ui/login?to=/ui/keys%3Fprefix%3D/app/%26key%3D%253Cb%253E", await LeadsToAsync(host, HttpMethod.Get, Wanted));
        Assert.Equal("/ui/login?to=/ui/keys%3Fprefix%3D%255Cx00", await LeadsToAsync(host, HttpMethod.Get, "/ui/keys?prefix=\\x00"));
        Assert.Equal("/ui/login", await LeadsToAsync(host, HttpMethod.Get, "/ui"));
        Assert.Equal("/ui/login", await LeadsToAsync(host, HttpMethod.Post, "/ui/keys"));
        Assert.Equal("/ui/login", await LeadsToAsync(host, HttpMethod.Get, "/ui//evil"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task After_the_login_the_requested_page_opens()
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Auth.Tokens["right"] = "token-1";
        string form = await host.Client.GetStringAsync(new Uri("/ui/login?to=" + Uri.EscapeDataString(Wanted), UriKind.Relative), TestContext.Current.CancellationToken);
        string carried = $"""<input type="hidden" name="to" value="{WebUtility.HtmlEncode(Wanted)}" />""";
        Assert.Contains(carried, form, StringComparison.Ordinal);

        using HttpResponseMessage refused = await SignInAsync(host, "wrong", Wanted);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        Assert.Contains(carried, await refused.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);

        using HttpResponseMessage welcome = await SignInAsync(host, "right", Wanted);
        Assert.Equal(HttpStatusCode.SeeOther, welcome.StatusCode);
        Assert.Equal(Wanted, welcome.Headers.Location?.OriginalString);
        Assert.Contains("webetcd-session-cdf818194e3a8c32=token-1", Assert.Single(welcome.Headers.GetValues("Set-Cookie")), StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("//evil")]
    [InlineData("/ui/../x")]
    [InlineData("https://evil/ui")]
    [InlineData("/ui\\x")]
    public async Task A_login_never_redirects_to_another_site(string to)
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Auth.Tokens["right"] = "token-1";
        string form = await host.Client.GetStringAsync(new Uri("/ui/login?to=" + Uri.EscapeDataString(to), UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.DoesNotContain("name=\"to\"", form, StringComparison.Ordinal);
        using HttpResponseMessage welcome = await SignInAsync(host, "right", to);
        Assert.Equal("/ui", welcome.Headers.Location?.OriginalString);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(null, "none")]
    [InlineData("signed-out", "none")]
    [InlineData("expired", "ended")]
    [InlineData("token-1", "valid")]
    public async Task The_login_tells_the_state_of_the_cookie_and_never_continues_by_itself(string? cookie, string session)
    {
        await using PageHost host = await StartAsync(cookie);
        host.Callers.SignedOut.Add("signed-out");
        string page = await host.Client.GetStringAsync(new Uri("/ui/login?to=/ui/leases", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Contains($"data-session=\"{session}\"", page, StringComparison.Ordinal);
        Assert.Equal(session == "valid", page.Contains("href=\"ui/leases\">Continue</a>", StringComparison.Ordinal));
        Assert.Equal(session != "valid", page.Contains("name=\"password\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_wrong_password_neither_continues_nor_ends_the_login_of_the_browser()
    {
        await using PageHost host = await StartAsync("token-1");
        using HttpResponseMessage refused = await SignInAsync(host, "wrong", Wanted);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        Assert.False(refused.Headers.Contains("Set-Cookie"));
        Assert.Empty(host.Callers.SignedOut);
        Assert.Contains("value=\"root\" required />", await refused.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("expired", "", "or is valid only on another member")]
    [InlineData("expired", "?changed", "Your password is changed.")]
    [InlineData("token-1", "?changed", "You are signed in as root.")]
    [InlineData("open", "", "Authentication is off")]
    [InlineData("deleted", "", "its user was deleted")]
    public async Task The_login_says_why_it_is_shown(string cookie, string query, string sentence)
    {
        await using PageHost host = await StartAsync(cookie);
        host.Callers.Names["open"] = "";
        host.Callers.Refusal = cookie == "deleted" ? EtcdErrors.PermissionDenied : EtcdErrors.InvalidAuthToken;
        string page = await host.Client.GetStringAsync(new Uri("/ui/login" + query, UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Contains(sentence, page, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("root", 0, false, true)]
    [InlineData("root", 0, true, false)]
    [InlineData("root", 60, false, false)]
    [InlineData("ann", 0, false, false)]
    public async Task A_sign_out_asks_only_before_it_may_stop_a_running_operation_of_the_user(string owner, int idleMinutes, bool confirms, bool asks)
    {
        await using PageHost host = await StartAsync("token-1");
        RunRecord run = new() { Mark = RunMark.Create(RunKind.Rename, 5).ToString(), Total = 9, MemberId = 2 };
        long timeMs = Views.Start.AddMinutes(-idleMinutes).ToUnixTimeMilliseconds();
        host.Store.Runs.Apply(new RunStep { Run = run }, written: 3, owner, token: "", timeMs);

        using FormUrlEncodedContent form = new([new(confirms ? "stop" : "to", "/ui/leases")]);
        using HttpResponseMessage answer = await host.Client.PostAsync(new Uri("/ui/logout", UriKind.Relative), form, TestContext.Current.CancellationToken);
        string page = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal(asks, page.Contains("3 of 9 keys renamed", StringComparison.Ordinal));
        Assert.Equal(asks, page.Contains("href=\"ui/leases\">Stay signed in", StringComparison.Ordinal));
        Assert.Equal((!asks, !asks), (host.Callers.IsSignedOut("token-1"), answer.Headers.Contains("Set-Cookie")));
    }

    private static async Task<PageHost> StartAsync(string? cookie)
    {
        PageHost host = await PageHost.StartAsync(time: new FakeTimeProvider(Views.Start));
        host.Callers.Names["token-1"] = "root";
        if (cookie is not null)
        {
            host.Client.DefaultRequestHeaders.Add("Cookie", $"webetcd-session-cdf818194e3a8c32={cookie}");
        }

        return host;
    }

    private static async Task<string?> LeadsToAsync(PageHost host, HttpMethod method, string address)
    {
        // Sent unchanged, because the client would normalize some addresses.
        Uri exact = new(host.Client.BaseAddress!.GetLeftPart(UriPartial.Authority) + address, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using HttpRequestMessage request = new(method, exact);
        using HttpResponseMessage answer = await host.Client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.Redirect, answer.StatusCode);
        return answer.Headers.Location?.OriginalString;
    }

    private static async Task<HttpResponseMessage> SignInAsync(PageHost host, string password, string to)
    {
        using FormUrlEncodedContent form = new([new("name", "root"), new("password", password), new("to", to)]);
        return await host.Client.PostAsync(new Uri("/ui/login", UriKind.Relative), form, TestContext.Current.CancellationToken);
    }
}
