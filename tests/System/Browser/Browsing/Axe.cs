using System.Text.Json;
using Deque.AxeCore.Commons;
using Microsoft.Playwright;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>
/// Checks a page with axe. The pages have no frames, so axe runs directly in the page. This is several times as fast as merging partial results in
/// a second page, as axe's package for Playwright does.
/// </summary>
internal static class Axe
{
    private static readonly string Script = new BundledAxeScriptProvider().GetScript() + "\n;void 0;";

    // Only violations are requested: the results of successful checks are many times as long.
    // The frame is left out if this document has had the same frame scanned, in the same theme, size and dialog. The rest of the document stays in the scan,
    // because axe applies its rules for whole pages, such as that of the title, only then.
    private const string Look = """
        async onlyColors => {
          if (document.querySelector("iframe, frame")) {
            throw new Error("this page has a frame, into which axe does not look");
          }
          const frame = ".frame__side > * > *, .playbar > *";
          const markup = [...document.querySelectorAll(frame)].map(part => part.outerHTML.replace(/ (href|aria-current)="[^"]*"/g, ""));
          const look = [onlyColors, getComputedStyle(document.body).backgroundColor, innerWidth, innerHeight, !!document.querySelector("dialog[open]")];
          const state = JSON.stringify([look, markup]);
          const scanned = window.scannedFrames ??= new Set();
          const context = scanned.has(state) ? { exclude: [frame] } : document;
          scanned.add(state);
          const found = await axe.run(context, {
            runOnly: onlyColors
              ? { type: "rule", values: ["color-contrast", "link-in-text-block"] }
              : { type: "tag", values: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"] },
            resultTypes: ["violations"],
            selectors: false,
          });
          return JSON.stringify({
            applied: found.passes.length + found.incomplete.length,
            violations: found.violations.map(v => `${v.id}: ${v.help}: ${v.nodes.slice(0, 3).map(n => n.html).join(" | ")}`),
          });
        }
        """;

    /// <summary>Fails if axe finds a violation in the current state of the page.</summary>
    public static async Task AssertCleanAsync(this Window window, string what, bool onlyColors = false)
    {
        await window.SettleAsync();
        if (!await window.Page.EvaluateAsync<bool>("typeof axe === 'object'"))
        {
            await window.Page.EvaluateAsync(Script);
        }

        JsonElement found = JsonSerializer.Deserialize<JsonElement>(await window.Page.EvaluateAsync<string>(Look, onlyColors));
        string[] violations = [.. found.GetProperty("violations").EnumerateArray().Select(violation => violation.GetString()!)];
        Assert.True(violations.Length == 0, $"{what}:\n{string.Join('\n', violations)}");
        Assert.True(found.GetProperty("applied").GetInt32() > (onlyColors ? 0 : 10), $"{what}: axe looked at next to nothing");
    }

    /// <summary>Does the same in the light and in the dark theme, which differs only in its colors.</summary>
    public static async Task AssertCleanInBothThemesAsync(this Window window, string what)
    {
        await window.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = ColorScheme.Light });
        string light = await GroundAsync(window);
        await window.AssertCleanAsync(what + ", light");
        await window.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = ColorScheme.Dark });
        Assert.NotEqual(light, await GroundAsync(window));
        await window.AssertCleanAsync(what + ", dark", onlyColors: true);
    }

    /// <summary>
    /// Checks one theme, for a state that many pages show with the same styles: half of them are checked in each theme.
    /// A long run checks both.
    /// </summary>
    public static async Task AssertCleanInOneThemeAsync(this Window window, string what)
    {
        if (LongRun.IsChosen)
        {
            await window.AssertCleanInBothThemesAsync(what);
            return;
        }

        bool isDark = what.Sum(letter => letter) % 2 == 0;
        await window.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = isDark ? ColorScheme.Dark : ColorScheme.Light });
        await window.AssertCleanAsync(what + (isDark ? ", dark" : ", light"));
    }

    private static Task<string> GroundAsync(Window window) => window.Page.EvaluateAsync<string>("getComputedStyle(document.body).backgroundColor");
}
