using System.Globalization;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Access;

/// <summary>A user who is limited to one prefix can do everything with the keys there and nothing with others, and the page gives the reason.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LimitedUserActTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task Folders_are_copied_within_their_reach()
    {
        await using LimitedUser user = await LimitedUser.StartAsync(chromium);
        IPage page = user.Window.Page;
        await user.Window.GoAsync("/ui/copy?from=/app/a/&to=/app/b/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Copy 2 keys" }).ClickAsync();
        await Expect(page.Locator("main .notice")).ToContainTextAsync("2 keys copied");
        await user.Window.GoAsync("/ui/keys?prefix=/app/b/&key=/app/b/two");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("2");
        foreach ((string route, string what) in new[]
        {
            ("?from=/app/a/&to=/other/", "/other/one."),
            ("?from=/other/&to=/app/c/", "every key that starts with /other/."),
            ("?from=/app/a/&to=/other/&rename=1&overwrite=1", "/other/one."),
        })
        {
            await user.Window.GoAsync("/ui/copy" + route);
            await Expect(page.Locator("main .notice")).ToContainTextAsync("Your roles do not let you read " + what);
            await Expect(page.Locator("main table")).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task Transactions_show_only_keys_with_permission()
    {
        await using LimitedUser user = await LimitedUser.StartAsync(chromium);
        IPage page = user.Window.Page;
        await user.Window.GoAsync("/ui/txn?if=version%20%3E%20/app/conf%200&then=put%20/app/conf%20third&then=get-prefix%20/app/a/");
        await RunAsync(page);
        await Expect(page.Locator(".txn-result h2")).ToContainTextAsync("Then ran");
        await Expect(page.Locator(".txn-result")).ToContainTextAsync("/app/a/two");

        // One key of others is enough for a refusal: in a condition, in the branch that does not run, or in a deletion.
        foreach (string query in new[] { "?if=version%20%3E%20/other/zebra/1%200&then=put%20/app/conf%20fourth", "?then=put%20/app/conf%20fourth&else=get%20/other/zebra/1", "?then=put%20/app/conf%20fourth&then=put%20/other/new%20x" })
        {
            await user.Window.GoAsync("/ui/txn" + query);
            await RunAsync(page);
            await Expect(page.Locator("main .notice--error")).ToContainTextAsync("Your roles do not allow this");
            await Expect(page.Locator(".txn-result")).ToHaveCountAsync(0);
        }

        await user.Window.GoAsync("/ui/txn?then=delete-prefix%20/other/");
        await RunAsync(page);
        await Expect(page.Locator("main .notice--error")).ToContainTextAsync("Your roles do not allow this");
        await Expect(page.Locator("dialog[open]:not(#palette)")).ToHaveCountAsync(0);
        await user.Window.GoAsync("/ui/keys?prefix=/app/&key=/app/conf");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("third");
    }

    [Fact]
    public async Task A_lease_is_granted_shown_and_revoked_beside_leases_of_other_users()
    {
        await using LimitedUser user = await LimitedUser.StartAsync(chromium);
        IPage page = user.Window.Page;
        await user.Window.GoAsync("/ui/leases");
        await Expect(page.Locator("main .notice")).ToContainTextAsync("You may not list all leases.");
        await page.GetByRole(AriaRole.Link, new() { Name = "Grant a lease" }).ClickAsync();
        await page.Locator("input[name=ttl]").FillAsync("600");
        await page.Locator("input[name=id]").FillAsync("beef");
        await page.GetByRole(AriaRole.Button, new() { Name = "Grant lease", Exact = true }).ClickAsync();
        await Expect(page.Locator(".row--lease .row__name")).ToHaveTextAsync(["beef"]);
        await page.ReachAsync("/ui/leases?lease=beef");
        await page.GetByRole(AriaRole.Button, new() { Name = "Renew lease beef" }).ClickAsync();
        await Expect(page.Locator("main .result")).ToContainTextAsync("Lease beef is renewed.");
        await page.GetByRole(AriaRole.Button, new() { Name = "Revoke lease beef" }).ClickAsync();
        await page.Locator("dialog.dialog").GetByRole(AriaRole.Button, new() { Name = "Revoke" }).ClickAsync();
        await Expect(page.Locator("main .result")).ToContainTextAsync("Lease beef is revoked.");
        await user.Window.GoAsync("/ui/leases?lease=" + user.ForeignLease.ToString("x", CultureInfo.InvariantCulture));
        await Expect(page.Locator("main [role=alert]")).ToContainTextAsync("Your roles do not allow this");
        await Expect(page.Locator(".row--lease")).ToHaveCountAsync(0);
    }

    private static Task RunAsync(IPage page) => page.GetByRole(AriaRole.Button, new() { Name = "Run transaction", Exact = true }).ClickAsync();
}
