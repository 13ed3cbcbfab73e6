using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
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
        page.WaitForAssertion(() => Assert.Equal("then put /a typing", page.Find("[type=hidden][data-draft]").GetAttribute("value")), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_secret_stays_out_of_the_address_and_is_written()
    {
        await using DashboardContext context = new();
        context.Store.Put("/db/password", "hunter1");
        IRenderedComponent<TxnPage> page = context.Open<TxnPage>("/ui/txn?if=value%20=%20/db/password%20hunter1&then=put%20/db/password%20x");
        page.Find("textarea[name=value]").Input("hunter2");
        page.Find("textarea[name=value]").Change("hunter2");
        NavigationManager navigation = context.Services.GetRequiredService<NavigationManager>();
        page.WaitForAssertion(() => Assert.Contains("hunter2", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.DoesNotContain("hunter2", navigation.Uri, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", page.Find(".txn__link button").GetAttribute("data-copy"), StringComparison.Ordinal);

        // The address that the page has already opened does not replace what was typed since.
        page.Render();
        page.Find("form").Submit();
        page.WaitForAssertion(() => Assert.Equal("hunter2", context.Store.All().Single().Value.ToStringUtf8()), DashboardContext.Patience);
    }

    [Theory]
    [InlineData("if value = /db/password hunter2", "If")]
    [InlineData("else put /db postgres://app:hunter2@db", "Else")]
    public void The_link_of_a_transaction_with_a_secret_cannot_run(string text, string part)
    {
        TxnDraft linked = TxnAddress.Parse("http://localhost/" + TxnAddress.Link(TxnDraft.Parse(text)));
        Assert.Equal($"{part}, line 1: Links contain no secrets. Enter this value again.", linked.Problem());
    }

    [Fact]
    public async Task A_transaction_that_is_too_long_for_a_link_warns_of_Kubernetes()
    {
        await using DashboardContext context = new();
        context.Store.Put("/kube/x", "k8s:enc:aescbc:v1:first:");
        context.JSInterop.Setup<string[]?>("webetcd.takeDraft", "txn").SetResult(["then put /kube/x " + new string('x', 7000), ""]);
        context.Open<TxnPage>("/ui/txn").WaitForElement(".kubernetes-warning", DashboardContext.Patience);
    }
}
