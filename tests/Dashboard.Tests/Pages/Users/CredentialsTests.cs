using Bunit;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Users;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Users;

public sealed class CredentialsTests
{
    private static readonly AccessOverview Alice = new(true, false, "alice", [new UserAccess("alice", true, [])], []);

    [Fact]
    public async Task A_new_token_is_shown_once_and_can_be_revoked()
    {
        await using DashboardContext context = new();
        IRenderedComponent<TokenList> page = context.Render<TokenList>(list => list
            .Add(tokens => tokens.Result, new ActionResult())
            .Add(p => p.Overview, Alice).Add(p => p.IsAdding, true));
        await page.Find("[name=token-name]").InputAsync(new() { Value = "deploy" });
        await page.Find("[name=token-folder]").InputAsync(new() { Value = "/app" });
        await page.FindAll(".choices__choice").Single(choice => choice.TextContent == "can read").ClickAsync();
        await page.FindAll(".choices__choice").Single(choice => choice.TextContent == "7 days").ClickAsync();
        await page.Find("form").SubmitAsync();
        Assert.Contains(FakeCredentials.Secret, page.Markup, StringComparison.Ordinal);
        Assert.True(context.Credentials.Tokens is [{ User: "alice", IsReadOnly: true, ExpiresAt: not null }]);

        page.Find("dialog[data-shown-once]:has([data-close])").TriggerEvent("onclose", EventArgs.Empty);
        page.Render(list => list.Add(p => p.IsAdding, false));
        Assert.DoesNotContain(FakeCredentials.Secret, page.Markup, StringComparison.Ordinal);
        Assert.Contains("/app/", page.Find(".row--token").TextContent, StringComparison.Ordinal);

        await page.Find(".row--token button").ClickAsync();
        await page.Find("dialog .button--danger").ClickAsync();
        Assert.Empty(context.Credentials.Tokens);
    }

    [Fact]
    public async Task The_dialog_says_why_a_token_is_refused()
    {
        await using DashboardContext context = new();
        context.Credentials.Refusal = CredentialErrors.TooManyTokens;
        IRenderedComponent<NewTokenDialog> dialog = context.Render<NewTokenDialog>(form => form.Add(p => p.Overview, Alice));
        await dialog.Find("[name=token-name]").InputAsync(new() { Value = "deploy" });
        await dialog.Find("form").SubmitAsync();
        Assert.StartsWith("The user has 100 tokens", dialog.Find("[role=alert]").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_own_password_changes_only_if_it_is_repeated()
    {
        await using DashboardContext context = new();
        IRenderedComponent<OwnPassword> form = context.Render<OwnPassword>(card => card.Add(p => p.User, "alice"));
        await form.Find("[name=current]").ChangeAsync(new() { Value = "old" });
        await form.Find("[name=password]").ChangeAsync(new() { Value = "new" });
        await form.Find("form").SubmitAsync();
        Assert.Null(context.Credentials.Change);

        await form.Find("[name=repeat]").ChangeAsync(new() { Value = "new" });
        await form.Find("form").SubmitAsync();
        Assert.True(context.Credentials.Change is { CurrentPassword: "old", NewPassword: "new" });
    }

    [Fact]
    public void A_change_names_user_and_token()
    {
        ChangeOrigin origin = new(1, ChangeSource.Rest, "alice", "10.0.0.7", "curl/8") { Token = "deploy" };
        Assert.Equal("by alice with token deploy", OriginText.By(origin));
        Assert.Equal("with token deploy, curl/8 from 10.0.0.7", OriginText.How(origin));
    }

    [Theory]
    [InlineData("x", 72, false)]
    [InlineData("x", 73, true)]
    [InlineData("é", 37, true)]
    public void A_password_beyond_the_limit_of_bcrypt_is_refused_in_its_form(string letter, int count, bool isRefused)
    {
        string text = string.Concat(Enumerable.Repeat(letter, count));
        Assert.Equal(isRefused, new NewPassword { First = text, Second = text }.Problem is not null);
    }
}
