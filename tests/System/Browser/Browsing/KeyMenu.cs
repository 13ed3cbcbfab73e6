using Microsoft.Playwright;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>The menu of the open key.</summary>
internal static class KeyMenu
{
    /// <summary>An item of the menu, which may be closed.</summary>
    public static ILocator KeyAction(this IPage page, string text) => page.Locator("#key-menu").GetByText(text, new() { Exact = true });

    public static Task OpenKeyMenuAsync(this IPage page) => page.GetByRole(AriaRole.Button, new() { Name = "More actions" }).ClickAsync();

    public static async Task ChooseKeyActionAsync(this IPage page, string text)
    {
        await page.OpenKeyMenuAsync();
        await page.KeyAction(text).ClickAsync();
    }
}
