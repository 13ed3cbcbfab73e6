using Bunit;
using WebEtcd.Dashboard.Controls;

namespace WebEtcd.Dashboard.Tests.Controls;

public sealed class FormDraftTests
{
    [Fact]
    public async Task A_form_has_no_draft_if_its_first_field_has_none()
    {
        BunitJSInterop browser = new() { Mode = JSRuntimeMode.Loose };
        browser.Setup<string[]?>("webetcd.takeDraft", "note").SetResult(["why", ""]);

        Assert.Null(await browser.JSRuntime.TakeDraftAsync(["value", "note"]));

        Assert.Equal("value", Assert.Single(browser.Invocations).Arguments[0]);
    }
}
