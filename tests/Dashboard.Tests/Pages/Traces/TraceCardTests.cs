using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Traces;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Traces;

public sealed class TraceCardTests
{
    [Fact]
    public async Task It_reads_by_default_and_writes_only_a_typed_key()
    {
        await using DashboardContext context = new();
        long revision = context.Store.Revision;
        IRenderedComponent<TraceCard> card = context.Render<TraceCard>();
        Submit(card, "", "The client sends a linearizable read");
        Click(card, "Put");
        Submit(card, "", "Enter the key to write.");
        Assert.Equal(revision, context.Store.Revision);
        Submit(card, "/new", "The client sends a put");
        Assert.Equal(revision + 1, context.Store.Revision);
    }

    [Fact]
    public async Task A_put_asks_before_it_replaces_a_value_that_it_has_not_written()
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1", 7);
        long revision = context.Store.Revision;
        IRenderedComponent<TraceCard> card = context.Render<TraceCard>();
        Click(card, "Put");
        Submit(card, "/a", "detaches it from its lease");
        Submit(card, "/a", "detaches it from its lease");
        Assert.Equal(revision, context.Store.Revision);
        Click(card, "Replace and trace");
        card.WaitForElement(".trace__summary");
        Submit(card, "/a", $"at revision {revision + 2}");
    }

    [Fact]
    public async Task A_key_that_is_created_while_the_members_start_to_record_is_not_replaced()
    {
        await using DashboardContext context = new();
        context.Services.AddSingleton<IRequestTracer>(new FakeRequestTracer(context.Keys) { OnStart = () => context.Store.Put("/a", "other", 7) });
        IRenderedComponent<TraceCard> card = context.Render<TraceCard>();
        Click(card, "Put");
        Submit(card, "/a", "detaches it from its lease");
        Assert.Equal(7, Assert.Single(context.Store.All()).Lease);
    }

    [Fact]
    public async Task The_only_node_is_not_called_default()
    {
        await using DashboardContext context = new();
        context.Observer.Publish(context.Observer.Current.With(1, member => member with { Name = "default" }));
        IRenderedComponent<TraceCard> card = context.Render<TraceCard>();
        Submit(card, "", "This node reads the key");
        Assert.DoesNotContain(card.FindAll(".step, .trace__summary, .legend"), part => part.TextContent.Contains("default", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Masked_values_and_secrets_are_not_shown()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/m/"u8.ToArray()] });
        IRenderedComponent<TraceCard> card = context.Render<TraceCard>();
        foreach (string key in new[] { "/m/a", "/db/password", "/open" })
        {
            context.Store.Put(key, "hunter2");
            Submit(card, key, "took longest");
            Assert.Equal(key == "/open", card.Markup.Contains("hunter2", StringComparison.Ordinal));
        }

        Submit(card, "/db/password", ">••••••<");
        Click(card, "Put");
        Submit(card, "/m/b", "you cannot change them here");
    }

    [Fact]
    public async Task Other_users_than_root_get_no_card()
    {
        await using var context = DashboardContext.ForLimitedUser();
        Assert.Empty(context.Render<TraceCard>().FindAll("form"));
    }

    private static void Click(IRenderedComponent<TraceCard> card, string text) =>
        card.FindAll("button").Single(button => button.TextContent == text).Click();

    private static void Submit(IRenderedComponent<TraceCard> card, string key, string expected)
    {
        card.Find("input[name=trace-key]").Change(key);
        card.Find("form").Submit();
        card.WaitForAssertion(() => Assert.Contains(expected, card.Markup, StringComparison.Ordinal));
    }
}
