using System.Net;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Security;

/// <summary>A member takes over a page of another member, whose address is http://127.0.0.1:2379.</summary>
public sealed class MoveTests
{
    private const string Old = "http://localhost:2379";
    private const string Page = """{"from":"n1","theme":"dark","user":"ann","drafts":[{"name":"key:k","text":"<b>half-written</b>","note":""}]}""";
    private const string Target = "/ui/keys?prefix=/app/";

    [Fact]
    public async Task The_user_stays_signed_in_and_the_text_stays_out_of_addresses()
    {
        await using PageHost host = await StartAsync();
        using HttpResponseMessage answer = await MoveAsync(host, Old, "ticket-1", Target);
        string content = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.False(answer.Headers.Contains("Set-Cookie"));
        Assert.Equal("webetcd-session-cdf818194e3a8c32=token-1", await CookieAfterAsync(host, answer));
        Assert.Null(await CookieAfterAsync(host, answer));
        Assert.Contains($"content=\"{WebUtility.HtmlEncode(Page)}\"", content, StringComparison.Ordinal);
        Assert.Contains($"content=\"{Target[1..]}\"", content, StringComparison.Ordinal);
        Assert.Null(answer.Headers.Location);
        Assert.DoesNotContain("token-1", content, StringComparison.Ordinal);

        using HttpResponseMessage replay = await MoveAsync(host, Old, "ticket-1", Target);
        Assert.Null(await CookieAfterAsync(host, replay));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("http://localhost:2379", "", true)]
    [InlineData("http://evil.example", "", false)]
    [InlineData("http://evil.example", "ticket-1", false)]
    [InlineData("http://localhost:8000", "ticket-1", false)]
    [InlineData("null", "ticket-1", false)]
    public async Task Without_a_ticket_of_the_sender_nobody_is_signed_in(string sender, string ticket, bool takesText)
    {
        await using PageHost host = await StartAsync();
        using HttpResponseMessage answer = await MoveAsync(host, sender, ticket, Target);
        Assert.Null(await CookieAfterAsync(host, answer));
        Assert.Equal(takesText, (await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)).Contains("half-written", StringComparison.Ordinal));
        Assert.Equal(takesText ? null : Target, answer.Headers.Location?.OriginalString);
    }

    /// <summary>A user of the cluster can get a ticket for a site of their own. It must neither sign in visitors of that site nor give them text to save.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_ticket_of_an_unknown_site_does_not_sign_in_and_its_text_returns_only_for_its_own_user()
    {
        await using PageHost host = await StartAsync();
        host.Callers.Names["token-2"] = "mallory";
        host.Tickets.Issued["own"] = new PagePass("http://evil.example", "token-2", "mallory");
        using HttpResponseMessage answer = await MoveAsync(host, "http://evil.example", "own", Target);
        Assert.Null(await CookieAfterAsync(host, answer));
        Assert.Contains("name=\"webetcd-user\" content=\"mallory\"", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_long_text_keeps_the_characters_at_the_ends_of_its_slices()
    {
        await using PageHost host = await StartAsync();
        string page = "\"" + string.Concat(Enumerable.Repeat("\U0001F600", 5000));
        using HttpResponseMessage answer = await MoveAsync(host, Old, "", Target, page);
        string content = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Contains($"name=\"webetcd-page\" content=\"{WebUtility.HtmlEncode(page)}\" />", content, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("multipart/form-data", 70, MoveForm.MaxFields, Old, HttpStatusCode.OK)]
    [InlineData("multipart/form-data", 71, 1, Old, HttpStatusCode.BadRequest)]
    [InlineData("multipart/form-data", 0, 1, Old, HttpStatusCode.BadRequest)]
    [InlineData("multipart/form-data", 1, MoveForm.MaxFields + 1, Old, HttpStatusCode.BadRequest)]
    [InlineData("multipart/form-data", 1, 1, null, HttpStatusCode.BadRequest)]
    [InlineData("multipart/mixed", 1, 1, Old, HttpStatusCode.BadRequest)]
    public async Task Only_a_multipart_form_with_few_fields_is_read(string type, int boundaryLength, int fields, string? sender, HttpStatusCode status)
    {
        await using PageHost host = await StartAsync();
        string boundary = new('b', boundaryLength);
        string field = $"--{boundary}\r\nContent-Disposition: form-data; name=page\r\n\r\nhalf-written\r\n";
        using HttpRequestMessage request = new(HttpMethod.Post, "/ui/move")
        {
            Content = new StringContent(string.Concat(Enumerable.Repeat(field, fields)) + $"--{boundary}--\r\n"),
        };
        request.Content.Headers.ContentType = new(type) { Parameters = { new("boundary", $"\"{boundary}\"") } };
        request.Headers.TryAddWithoutValidation("Origin", sender is null ? [] : [sender]);

        using HttpResponseMessage answer = await host.Client.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(status, answer.StatusCode);
        string content = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Contains(status == HttpStatusCode.OK ? "content=\"half-written\"" : "a multipart form", content, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(ReturnAddress.MostCharactersOfMove, true)]
    [InlineData(ReturnAddress.MostCharactersOfMove + 1, false)]
    public async Task An_address_and_a_ticket_are_read_up_to_their_limit(int length, bool isRead)
    {
        await using PageHost host = await StartAsync();
        (string ticket, string target) = (new string('t', length), Target.PadRight(length, 'a'));
        host.Tickets.Issued[ticket] = new PagePass(Old, "token-1", "ann");

        using HttpResponseMessage answer = await MoveAsync(host, Old, ticket, target);

        string content = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Contains($"name=\"webetcd-target\" content=\"{(isRead ? target[1..] : "ui")}\"", content, StringComparison.Ordinal);
        Assert.Equal(isRead, await CookieAfterAsync(host, answer) is not null);
    }

    [Fact]
    public async Task An_ended_session_is_not_taken_over()
    {
        await using PageHost host = await StartAsync();
        host.Callers.Names.Clear();
        using HttpResponseMessage answer = await MoveAsync(host, Old, "ticket-1", Target);
        Assert.Null(await CookieAfterAsync(host, answer));
        Assert.Contains("half-written", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("//evil.example")]
    [InlineData("https://evil.example/ui/keys")]
    [InlineData("/ui/logout")]
    public async Task A_move_never_opens_another_site(string target)
    {
        await using PageHost host = await StartAsync();
        using HttpResponseMessage answer = await MoveAsync(host, Old, "ticket-1", target);
        Assert.Contains("name=\"webetcd-target\" content=\"ui\"", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("of-root", true, null)]
    [InlineData("of-ann", true, "of-ann")]
    [InlineData("unknown", true, "token-1")]
    [InlineData("unknown", false, null)]
    public async Task A_move_replaces_only_a_cookie_that_is_known_to_be_invalid(string cookie, bool canCheck, string? token)
    {
        await using PageHost host = await StartAsync();
        (host.Callers.Names["of-root"], host.Callers.Names["of-ann"]) = ("root", "ann");
        host.Callers.Refusal = canCheck ? EtcdErrors.InvalidAuthToken : EtcdErrors.NoLeader;
        using HttpResponseMessage answer = await MoveAsync(host, Old, "ticket-1", Target);
        host.Client.DefaultRequestHeaders.Add("Cookie", $"webetcd-session-cdf818194e3a8c32={cookie}");

        Assert.Equal(token, (await CookieAfterAsync(host, answer))?.Split('=')[1]);
        Assert.DoesNotContain("of-root", host.Callers.SignedOut);
    }

    [Fact]
    public void A_receipt_lasts_a_minute_and_only_the_newest_ones_are_kept()
    {
        ManualTimers time = new();
        ArrivingLogins logins = new(time);
        string[] receipts = [.. Enumerable.Range(0, ArrivingLogins.MaxCount + 1).Select(_ => logins.Add("token"))];
        time.Advance(ArrivingLogins.Lifetime - TimeSpan.FromSeconds(1));
        Assert.Equal([null, "token"], receipts[..2].Select(logins.Take));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(logins.Take(receipts[2]));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("ann", HttpStatusCode.OK)]
    [InlineData("root", HttpStatusCode.Conflict)]
    public async Task A_page_connects_only_as_the_user_for_whom_it_was_rendered(string user, HttpStatusCode status)
    {
        await using PageHost host = await StartAsync();
        host.Client.DefaultRequestHeaders.Add("Cookie", "webetcd-session-cdf818194e3a8c32=token-1");
        Uri address = new($"/_blazor/negotiate?negotiateVersion=1&{PageGuard.UserField}={PageSession.MarkOf(user)}", UriKind.Relative);
        using HttpResponseMessage answer = await host.Client.PostAsync(address, null, TestContext.Current.CancellationToken);
        Assert.Equal(status, answer.StatusCode);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, "", "ui/login?to=/ui/keys%3Fprefix%3D/app/&amp;new=1")]
    [InlineData(true, "ticket-1", "ui/login?to=/ui/keys%3Fprefix%3D/app/&amp;new=1")]
    [InlineData(false, "", "")]
    public async Task Only_a_move_that_could_end_at_another_user_names_a_login(bool hasAuthentication, string ticket, string login)
    {
        await using PageHost host = await StartAsync();
        host.Callers.IsAuthenticationEnabled = hasAuthentication;
        using HttpResponseMessage answer = await MoveAsync(host, Old, ticket, Target);
        string content = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Contains($"name=\"webetcd-login\" content=\"{login}\"", content, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task That_login_has_its_form_although_the_browser_is_signed_in()
    {
        await using PageHost host = await StartAsync();
        host.Callers.Names["token-0"] = "<b>";
        host.Client.DefaultRequestHeaders.Add("Cookie", "webetcd-session-cdf818194e3a8c32=token-0");
        string content = await host.Client.GetStringAsync(new Uri("/ui/login?new=1", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Contains("name=\"password\"", content, StringComparison.Ordinal);
        Assert.Contains("signed in here as &lt;b&gt;.", content, StringComparison.Ordinal);
    }

    private static async Task<PageHost> StartAsync()
    {
        PageHost host = await PageHost.StartAsync();
        host.Callers.Names["token-1"] = "ann";
        host.Tickets.Issued["ticket-1"] = new PagePass(Old, "token-1", "ann");
        return host;
    }

    /// <summary>Sends the request with which the page of a move asks for its session. Returns the cookie that it gets; null for none.</summary>
    private static async Task<string?> CookieAfterAsync(PageHost host, HttpResponseMessage move)
    {
        string content = await move.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        string receipt = content.Split("name=\"webetcd-receipt\" content=\"") is [_, var rest] ? rest.Split('"')[0] : "";
        using FormUrlEncodedContent form = new([new(MoveEndpoint.ReceiptField, receipt)]);
        using HttpResponseMessage answer = await host.Client.PostAsync(new Uri("/ui/login", UriKind.Relative), form, TestContext.Current.CancellationToken);
        return answer.Headers.TryGetValues("Set-Cookie", out IEnumerable<string>? cookies) ? Assert.Single(cookies).Split(';')[0] : null;
    }

    private static async Task<HttpResponseMessage> MoveAsync(PageHost host, string sender, string ticket, string to, string page = Page)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, "/ui/move")
        {
            Content = new MultipartFormDataContent { { new StringContent(to), "to" }, { new StringContent(ticket), "ticket" }, { new StringContent(page), "page" } },
        };
        request.Headers.Add("Origin", sender);
        return await host.Client.SendAsync(request, TestContext.Current.CancellationToken);
    }
}
