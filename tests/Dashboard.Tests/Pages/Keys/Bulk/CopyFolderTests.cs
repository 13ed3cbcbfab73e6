using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

public sealed class CopyFolderTests
{
    private const string Address = "/ui/copy?from=/old/&to=/new/";

    [Fact]
    public async Task The_dry_run_is_shown_before_the_click()
    {
        await using DashboardContext context = new();
        context.Store.Put("/old/a", "1");
        context.Store.Put("/old/b", "2");
        context.Store.Put("/new/b", "there");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(Address);
        page.WaitForAssertion(() => Assert.Equal(["1 new", "1 exists, kept"], page.FindAll(".bulk__fates button").Select(button => button.TextContent)));
        Assert.Contains("1 B of values", page.Find(".bulk__run").TextContent, StringComparison.Ordinal);
        Assert.Equal(2, page.FindAll("tbody tr").Count);
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("1 key copied.", page.Find(".notice__title").TextContent));
        Assert.Contains(context.Store.All(), kv => kv.Key.ToStringUtf8() == "/new/a");
    }

    [Fact]
    public async Task A_changed_form_disables_the_run_until_the_next_dry_run()
    {
        await using DashboardContext context = new();
        context.Store.Put("/old/a", "1");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(Address);
        page.WaitForAssertion(() => Assert.False(page.Find(".bulk__run .button").HasAttribute("disabled")));
        page.Find("input[name=bulk-target]").Input("/newer/");
        Assert.True(page.Find(".bulk__run .button").HasAttribute("disabled"));
        page.Find(".bulk__form").Submit();
        page.WaitForAssertion(() => Assert.False(page.Find(".bulk__run .button").HasAttribute("disabled")));
    }

    [Fact]
    public async Task A_change_of_the_form_during_the_run_leaves_the_address()
    {
        await using DashboardContext context = new();
        context.Store.Put("/old/a", "1");
        TaskCompletionSource start = new();
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(Address);
        page.WaitForAssertion(() => Assert.False(page.Find(".bulk__run .button").HasAttribute("disabled")));
        context.RunLog.BeforeList = () => start.Task;
        Task run = page.Find(".bulk__run .button").ClickAsync(new());
        page.WaitForAssertion(() => Assert.True(page.Find("input[name=bulk-target]").HasAttribute("disabled")));

        // The browser has sent this event before the field was disabled.
        await page.Find("input[name=bulk-target]").ChangeAsync(new() { Value = "/other/" });

        Assert.DoesNotContain("other", context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
        start.SetResult();
        await run;
    }

    [Fact]
    public async Task Masked_values_are_not_copied_as_masks()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/old/secret"u8.ToArray()] });
        context.Store.Put("/old/secret", "hunter2");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(Address);
        page.WaitForAssertion(() => Assert.True(page.Find(".bulk__run .button").HasAttribute("disabled")));
        Assert.Contains("not allowed", page.Find(".differences .tag").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_only_dashboard_shows_the_dry_run_only()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        context.Store.Put("/old/a", "1");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(Address);
        page.WaitForAssertion(() => Assert.True(page.Find(".bulk__run .button").HasAttribute("disabled")));
    }

    [Theory]
    [InlineData("", new[] { "/config/live/a" })]
    [InlineData("&any=1", new[] { "/config/live/a", "/config/liveuction/a" })]
    public async Task A_name_means_its_folder_unless_any_prefix_is_chosen(string option, string[] copies)
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/prod/a", "1");
        context.Store.Put("/config/production/a", "1");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/copy?from=/config/prod&to=/config/live&rename=1" + option);
        page.WaitForAssertion(() => Assert.Equal(copies, page.FindAll("tbody td:first-child").Select(cell => cell.TextContent)), DashboardContext.Patience);
    }

    [Fact]
    public async Task Without_a_target_the_page_explains_itself()
    {
        await using DashboardContext context = new();
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/copy?from=/old/");
        Assert.Contains("The dry run writes nothing", page.Markup, StringComparison.Ordinal);
        Assert.Equal("/old/", page.Find("input[name=copy-from]").GetAttribute("value"));
    }

    [Theory]
    [InlineData("?from=/old/&to=/old/")]
    [InlineData("?from=/old/&to=/old/c/")]
    [InlineData("?from=/old/c/&to=/old/")]
    public async Task A_copy_cannot_overwrite_its_own_sources(string query)
    {
        await using DashboardContext context = new();
        context.Store.Put("/old/c/a", "1");
        context.Store.Put("/old/c/c/a", "2");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/copy" + query);
        Assert.Contains("would overwrite keys that are being copied", page.WaitForElement(".notice--error").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_names_the_unreadable_prefix()
    {
        await using DashboardContext context = new();
        context.Keys.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(Address);
        page.WaitForAssertion(() => Assert.Contains("Your roles do not let you read every key that starts with /old/.", page.Find(".notice--error").TextContent, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_refusal_of_all_keys_asks_for_a_folder()
    {
        await using DashboardContext context = new();
        context.Keys.Failure = EtcdErrors.PermissionDenied;
        KeyReader reader = new(context.Keys);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => reader.ReadAsync(KeyScope.Of([]), keysOnly: true, kv => kv, CallContext.None));
        Assert.Equal("Your roles do not let you read all keys. Choose a folder that you may read.", refusal.Message);
    }
}
