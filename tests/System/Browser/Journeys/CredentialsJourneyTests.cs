using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>A new user copies the commands of the pages into a shell: on an empty node, and then with authentication on.</summary>
[Collection(BrowserCollection.Name)]
public sealed class CredentialsJourneyTests(ChromiumFixture chromium)
{
    private const string Password = "it's a $ecret";

    [Fact]
    public async Task Commands_run_as_they_are_copied()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the commands run in bash, without a terminal");
        string etcdctl = ServerProgram.EtcdTool("etcdctl");
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui");
        Assert.Contains("\"key\":\"hello\"", await RunAsync(page, "curl"), StringComparison.Ordinal);
        await Expect(page.Locator(".first-steps")).ToContainTextAsync("Browse 1 key");
        await node.PutAsync("/app/../it's {a}", "odd");

        string[][] setup = [["user", "add", $"root:{Password}"], ["user", "grant-role", "root", "root"], ["auth", "enable"]];
        await page.GotoAsync("about:blank");
        foreach (string[] arguments in setup)
        {
            Assert.Equal(0, (await CommandRun.OfAsync(etcdctl, [$"--endpoints={node.Address.Authority}", .. CommandStep.TimeLimits, .. arguments])).ExitCode);
        }

        await page.GotoAsync("/ui/help");
        await SignInAsync(window, Password);
        await HelpAsync(page);
        await KeyCommandsAsync(window);
        await TransactionAsync(window);
        await TokenAsync(window);

        await window.GoAsync("/ui/users?show=password");
        await window.SettleAsync();
        await page.Locator("input[name=current]").FillAsync(Password);
        await page.Locator("input[name=password]").FillAsync("next");
        await page.Locator("input[name=repeat]").FillAsync("next");
        await page.GetByRole(AriaRole.Button, new() { Name = "Change password" }).ClickAsync();
        await Expect(page.Locator(".sign-in__form")).ToBeVisibleAsync();
        await SignInAsync(window, "next");
    }

    private static async Task SignInAsync(Window window, string password)
    {
        await window.Page.Locator("input[name=name]").FillAsync("root");
        await window.Page.Locator("input[name=password]").FillAsync(password);
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(window.Page.Locator(".session__user")).ToHaveTextAsync("root");
    }

    private static async Task HelpAsync(IPage page)
    {
        (string Caption, string Output)[] commands =
        [
            ("write", "\"revision\""), ("read", "blue"), ("list a folder", "\"value\":\"blue\""),
            ("write a key that expires after a minute", "\"ttl\":60"), ("write only if the key is new", "config/owner"),
            ("who changed what", "\"user\":\"root\""), ("delete", "\"deleted\":1"), ("write with etcdctl", "OK"), ("list with etcdctl", "green"),
        ];
        foreach ((string caption, string output) in commands)
        {
            Assert.Contains(output, await RunAsync(page, caption), StringComparison.Ordinal);
        }

        Assert.Contains("id: ", await RunAsync(page, "watch a folder", " -G -d timeout=1"), StringComparison.Ordinal);
    }

    private static async Task KeyCommandsAsync(Window window)
    {
        await window.GoAsync("/ui/keys?prefix=/app/../&key=" + Uri.EscapeDataString("/app/../it's {a}"));
        Assert.Equal("odd", await RunAsync(window.Page, "curl"));
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "curl", Exact = true }).ClickAsync();
        Assert.Equal("odd", await RunAsync(window.Page, "key read"));
        Assert.EndsWith("odd\n", await RunAsync(window.Page, "etcdctl"), StringComparison.Ordinal);
    }

    private static async Task TransactionAsync(Window window)
    {
        await window.GoAsync("/ui/txn?if=value%20=%20hello%20world&then=put%20/app/it%27s%20$HOME&then=get-prefix%20");
        Assert.Matches("\"succeeded\":true.*/app/it's\",\"value\":\"\\$HOME", await RunAsync(window.Page, "curl"));
        Assert.Matches("(?s)SUCCESS.*/app/it's\n\\$HOME", await RunAsync(window.Page, "etcdctl"));
        await window.GoAsync("/ui/txn?if=lease%20=%20hello%200&then=get%20hello");
        Assert.Contains("\"succeeded\":true", await RunAsync(window.Page, "curl"), StringComparison.Ordinal);
    }

    /// <summary>Five clicks, from any page to the copied token.</summary>
    private static async Task TokenAsync(Window window)
    {
        IPage page = window.Page;
        await page.Locator(".nav a[href='ui/users']").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "New token…" }).ClickAsync();
        await Expect(page.Locator("input[name=token-name]")).ToBeFocusedAsync();
        await page.Keyboard.TypeAsync("deploy");
        await page.Locator("input[name=token-folder]").FillAsync("/app");
        await window.AssertCleanInBothThemesAsync("the form for a token");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create token" }).ClickAsync();
        string token = await CopyAsync(page, "token");

        Assert.Contains("/app/it's", await RunAsync(page, "curl"), StringComparison.Ordinal);
        Assert.Contains("/app/it's", await RunAsync(page, "etcdctl"), StringComparison.Ordinal);
        string curl = await CopyAsync(page, "curl");
        await page.GetByRole(AriaRole.Button, new() { Name = "Done" }).ClickAsync();
        await Expect(page.Locator("dialog.dialog")).ToHaveCountAsync(0);
        await Expect(page.Locator(".row--token")).ToContainTextAsync("from 127.0.0.1");
        Assert.DoesNotContain(token, await page.ContentAsync(), StringComparison.Ordinal);
        await window.AssertCleanInBothThemesAsync("the list of tokens");

        await page.GetByRole(AriaRole.Button, new() { Name = "Revoke deploy" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Revoke token" }).ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("Token deploy is revoked.");
        Assert.Contains("bad_token", await ShellAsync(curl), StringComparison.Ordinal);
    }

    private static async Task<string> CopyAsync(IPage page, string caption) =>
        (await page.GetByRole(AriaRole.Button, new() { Name = $"Copy the {caption} line", Exact = true }).GetAttributeAsync("data-copy"))!;

    private static async Task<string> RunAsync(IPage page, string caption, string more = "") => await ShellAsync(await CopyAsync(page, caption) + more);

    /// <summary>Without a terminal, curl and etcdctl ask for the password on standard input.</summary>
    private static async Task<string> ShellAsync(string command)
    {
        string path = $"PATH={Path.GetDirectoryName(ServerProgram.EtcdTool("etcdctl"))}:{Environment.GetEnvironmentVariable("PATH")}";
        CommandRun run = await CommandRun.OfAsync(
            "setsid", ["--wait", "env", path, "no_proxy=*", "bash", "-c", CommandStep.ExportTimeLimits + command], Password + "\n");
        Assert.True(run.ExitCode == 0, $"{command}\n{run.Output}{run.Errors}");
        return run.Output;
    }
}
