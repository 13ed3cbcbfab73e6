using System.Text;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Calls;

public sealed class MoveRuleTests
{
    private const string Process = "2a";

    [Theory]
    [InlineData(false, "", false, "", MoveRule.Always)]
    [InlineData(false, "", true, "/a/", MoveRule.Always)]
    [InlineData(true, "", false, "/", MoveRule.ByLink)]
    [InlineData(true, "", true, "", Process)]
    [InlineData(false, "/a/", true, "", MoveRule.ByLink)]
    [InlineData(false, "/a/", false, "/b/,/a/", Process)]
    [InlineData(false, "/a/", false, "/a", Process)]
    [InlineData(false, "/a/", false, "/a/b", MoveRule.ByLink)]
    [InlineData(false, "/a/,/b/", false, "/a/", MoveRule.ByLink)]
    public void A_page_moves_only_to_as_many_restrictions(bool isReadOnly, string masks, bool isOtherReadOnly, string otherMasks, string rule)
    {
        DashboardRestrictions page = new()
        {
            IsReadOnly = isReadOnly,
            MaskedPrefixes = [.. masks.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Encoding.UTF8.GetBytes)],
        };
        DashboardView other = new() { IsServed = true, IsReadOnly = isOtherReadOnly, MaskedPrefixes = otherMasks };
        Assert.Equal(rule, MoveRule.For(page, new MemberView { Dashboard = other, ProcessId = 42 }));
    }

    [Theory]
    [InlineData(false, MoveRule.Always)]
    [InlineData(true, MoveRule.ByLink)]
    public void Unreported_restrictions_count_as_none(bool isReadOnly, string rule) =>
        Assert.Equal(rule, MoveRule.For(new DashboardRestrictions { IsReadOnly = isReadOnly }, new MemberView()));

    [Fact]
    public void A_member_without_a_dashboard_is_no_target() =>
        Assert.Equal(MoveRule.Never, MoveRule.For(new DashboardRestrictions(), new MemberView { Dashboard = new DashboardView() }));

    [Fact]
    public void No_JSON_has_the_masked_prefixes() =>
        Assert.DoesNotContain("vault", System.Text.Json.JsonSerializer.Serialize(new DashboardView { MaskedPrefixes = "vault" }), StringComparison.Ordinal);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_page_of_another_member_can_read_which_process_answers()
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Observer.Rewrite(view => view.With(1, member => member with { ProcessId = 42 }));
        using HttpResponseMessage answer = await host.Client.GetAsync(new Uri("/ui/move", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Equal([Process], answer.Headers.GetValues(Assert.Single(answer.Headers.GetValues("Access-Control-Expose-Headers"))));
    }
}
