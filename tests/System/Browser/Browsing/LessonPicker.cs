using Microsoft.Playwright;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>The lessons on the Cluster page of a playground.</summary>
internal static class LessonPicker
{
    /// <summary>A lesson waits until all nodes have started and follow a leader.</summary>
    private const float PatienceMs = 180_000;

    public static async Task StartLessonAsync(this IPage page, string title)
    {
        ILocator lesson = page.Locator(".lessons__start", new() { HasText = title });
        if (!await lesson.IsVisibleAsync())
        {
            await page.GetByRole(AriaRole.Button, new() { Name = "More lessons" }).ClickAsync();
        }

        // While it waits for a disabled button, Playwright tries other scroll positions, and leaves the page at the last one.
        await lesson.ClickAsync(new() { Timeout = PatienceMs, Scroll = ScrollMode.None });
    }
}
