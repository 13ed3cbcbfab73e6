using Bunit;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Transaction;

public sealed class TxnTypingTests
{
    [Fact]
    public async Task The_draft_contains_the_field_that_is_being_typed()
    {
        await using DashboardContext context = new();
        IRenderedComponent<TxnPage> page = context.Open<TxnPage>("/ui/txn?then=put%20/a%20old");
        page.Find("textarea[name=value]").Input("typing");
        page.WaitForAssertion(() => Assert.Equal("then put /a typing", page.Find("[data-draft=txn]").GetAttribute("value")), DashboardContext.Patience);
    }
}
