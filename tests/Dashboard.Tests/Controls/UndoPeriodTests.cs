using System.Text;
using Bunit;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Controls;

public sealed class UndoPeriodTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["vault/"u8.ToArray()] });

    [Theory]
    [InlineData("open", "You can undo this")]
    [InlineData("vault/a vault/b", "This dashboard cannot undo the deletion, because")]
    [InlineData("vault/a open", "This dashboard cannot undo the deletion of 1 key under --ui-mask-prefix. For the others: You can undo")]
    public void No_undo_is_promised_for_a_masked_key(string keys, string text)
    {
        IRenderedComponent<UndoPeriod> period = _context.Render<UndoPeriod>(
            parameters => parameters.Add(each => each.Keys, keys.Split(' ').Select(Encoding.UTF8.GetBytes)));
        Assert.StartsWith(text, period.Find(".undo-period").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void The_dialog_of_a_masked_key_says_so()
    {
        _context.Store.Put("vault/a", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=vault/a");
        page.WaitForAssertion(() => page.FindAll(".panel button").First(button => button.TextContent.Contains("Delete", StringComparison.Ordinal)).Click());
        Assert.Contains("cannot undo", page.WaitForElement(".undo-period").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
