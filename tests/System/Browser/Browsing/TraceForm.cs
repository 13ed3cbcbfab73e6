using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>The card "Trace a request" of an open page.</summary>
internal sealed class TraceForm(IPage page)
{
    public ILocator Card => page.Locator(".trace");

    public ILocator Fact(string label) => Card.Locator($"dt:text-is('{label}') + dd");

    /// <summary>Returns the sentences of all steps, also the folded ones, when no more will come. The request must differ from the last one.</summary>
    public async Task<List<string>> TraceAsync(string request, string? key = null)
    {
        ILocator choice = Card.GetByRole(AriaRole.Button, new() { Name = request, Exact = true });
        await choice.ClickAsync();
        await Expect(choice).ToHaveAttributeAsync("aria-pressed", "true");
        if (key is not null)
        {
            await Card.Locator("input[name=trace-key]").FillAsync(key);
        }

        await Card.Locator("button[type=submit]").ClickAsync();
        await Expect(Fact("Request")).ToHaveTextAsync(request, new() { IgnoreCase = true });
        await Expect(Card.Locator(".trace__state")).ToBeEmptyAsync();
        if (await Card.Locator(".trace__fold[aria-expanded=false]").CountAsync() > 0)
        {
            await Card.Locator(".trace__fold").ClickAsync();
            await Expect(Card.Locator(".trace__fold")).ToHaveAttributeAsync("aria-expanded", "true");
        }

        return [.. await Card.Locator(".step__text").AllTextContentsAsync()];
    }
}
