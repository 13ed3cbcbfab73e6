using Bunit;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Controls;

public sealed class ResultNoteTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failure_goes_with_its_form_only_if_the_form_has_shown_it(bool wasShown)
    {
        ActionResult result = new();
        result.OpenForm("form");
        result.Fail("Refused.", null, "form");
        Assert.True(result.IsAt("form"));
        Assert.False(result.IsAt(null));

        result.CloseForm("form", wasShown ? result.Serial : -1);
        Assert.Equal(!wasShown, result.IsAt(null));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_refused_save_stays_beside_its_button_after_the_key_is_read_again()
    {
        IRenderedComponent<KeysPage> page = OpenKey();
        Click(page, "Edit");
        page.WaitForElement("textarea").Change("mine");
        _context.Keys.Failure = EtcdErrors.NoSpace;
        page.Find("form.writing").Submit();
        page.WaitForElement(".writing__foot .notice--error");

        _context.Keys.Failure = null;
        _context.Store.Put("k", "theirs");
        page.WaitForElement(".writing .kept");
        Assert.Single(page.FindAll(".writing__foot .notice--error"));

        Click(page, "Cancel");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".writing, .notice--error")));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("changed")]
    [InlineData("deleted")]
    public void An_open_editor_says_what_has_happened_to_its_key(string change)
    {
        IRenderedComponent<KeysPage> page = OpenKey();
        Click(page, "Edit");
        page.WaitForElement("textarea").Change("mine");

        if (change == "deleted")
        {
            _context.Store.Delete("k");
        }
        else
        {
            _context.Store.Put("k", "theirs");
        }

        Assert.Contains($"has {change} this key since you started editing.", page.WaitForElement(".writing .kept").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void The_conflict_of_a_closed_delete_dialog_offers_no_overwrite()
    {
        IRenderedComponent<KeysPage> page = OpenKey();
        Click(page, "Delete key…");
        _context.Keys.BeforeTxn = () => _context.Store.Put("k", "theirs");
        page.WaitForElement("dialog .button--danger").Click();
        page.WaitForElement("dialog .notice--warning");

        page.Find(".panel dialog").TriggerEvent("onclose", EventArgs.Empty);
        page.WaitForAssertion(() => Assert.Equal("theirs", page.Find("pre.value").TextContent));
        Assert.Empty(page.FindAll(".conflict"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<KeysPage> OpenKey()
    {
        _context.Store.Put("k", "old");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        page.WaitForElement("pre.value");
        return page;
    }

    private static void Click(IRenderedComponent<KeysPage> page, string text) =>
        page.FindAll(".panel button").First(button => button.TextContent.StartsWith(text, StringComparison.Ordinal)).Click();
}
