using AngleSharp.Dom;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Storage;

/// <summary>A full store is repaired on the Storage page.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class FullStoreTests
{
    private const string EndAlarm = "End the NOSPACE alarm";

    private static readonly AlarmView[] s_others = [new(Fence.MemberId, "CORRUPT"), new(2, "CORRUPT")];

    [Fact]
    public async Task Root_ends_all_NOSPACE_alarms_and_no_other_also_without_room_and_on_a_standby()
    {
        await using DashboardContext context = new(members: 3);
        context.Services.AddSingleton<IFollowService>(new FakeFollow());
        context.Observer.Rewrite(view => view.With(1, member => member with { Store = member.Store with { QuotaBytes = 1000 } }));
        IRenderedComponent<StoragePage> page = OpenAlarmed(context);
        Assert.Contains("has reached its quota", page.Find(".notice--error").TextContent, StringComparison.Ordinal);
        Assert.False(Button(page, EndAlarm).HasAttribute("disabled"));

        await page.InvokeAsync(() => Button(page, EndAlarm).ClickAsync());

        Assert.Equal(s_others, context.Observer.Current.Alarms);
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".notice--error")));
        Assert.Contains("The NOSPACE alarm was ended.", page.Find(".result").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_alarm_that_is_seen_after_its_end_replaces_the_success()
    {
        await using DashboardContext context = new(members: 3);
        context.Services.AddSingleton<TimeProvider>(new SteppingTime());
        context.Observer.Rewrite(view => view with { Alarms = [new AlarmView(1, "NOSPACE")] });
        ClusterView alarmed = context.Observer.Current;
        IRenderedComponent<StoragePage> page = context.Open<StoragePage>("/ui/storage");
        Assert.DoesNotContain("etcdctl", page.Find(".notice--error").TextContent, StringComparison.Ordinal);
        await page.InvokeAsync(() => Button(page, EndAlarm).ClickAsync());

        foreach ((int seconds, bool hasAlarm, string result) in ((int, bool, string)[])[(5, false, "was ended"), (1, true, "was ended"), (2, true, "returned")])
        {
            context.Observer.Publish(alarmed.With(1, member => member with { ObservedAt = Views.Start.AddSeconds(seconds) }) with
            {
                Alarms = hasAlarm ? alarmed.Alarms : [],
            });
            page.WaitForAssertion(() => Assert.Equal(hasAlarm, page.Markup.Contains(EndAlarm, StringComparison.Ordinal)));
            page.WaitForAssertion(() => Assert.Contains(result, page.Find(".result").TextContent, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("user")]
    [InlineData("read-only")]
    [InlineData("no quorum")]
    public async Task The_alarm_is_shown_but_cannot_be_ended(string cause)
    {
        await using DashboardContext context = cause == "user"
            ? DashboardContext.ForLimitedUser()
            : new(members: 3, new DashboardRestrictions { IsReadOnly = cause == "read-only" });
        context.Observer.Rewrite(view =>
            view with { Members = [.. view.Members.Select(member => member with { Reachable = cause != "no quorum" || member.MemberId == 1 })] });
        Assert.True(Button(OpenAlarmed(context), EndAlarm).HasAttribute("disabled"));
    }

    [Fact]
    public async Task The_share_of_the_quota_names_the_bytes_that_it_counts()
    {
        await using DashboardContext context = new();
        context.Observer.Rewrite(view => view.With(
            1, member => member with { Store = member.Store with { SizeBytes = 800 << 10, SizeInUseBytes = 512 << 10, QuotaBytes = 1 << 20 } }));
        Assert.Matches(@"800\sKiB\s*512\sKiB in use, 50", context.Open<StoragePage>("/ui/storage").Find(".row__facts").TextContent);
    }

    [Fact]
    public async Task A_compaction_outdates_the_measured_space_until_it_is_measured_again()
    {
        await using DashboardContext context = new();
        context.Store.Put("k", "v");
        IRenderedComponent<StoragePage> page = context.Open<StoragePage>("/ui/storage?space=all");
        page.WaitForAssertion(() => Button(page, "Measure again"));
        Assert.Empty(page.FindAll("#space .notice"));

        context.Observer.Publish(context.Observer.Current.With(
            1, member => member with { Store = member.Store with { CompactRevision = member.Store.CompactRevision + 1 } }));
        Assert.Contains("outdated", page.WaitForElement("#space .notice").TextContent, StringComparison.Ordinal);

        await page.InvokeAsync(() => Button(page, "Measure again").ClickAsync());
        Assert.Empty(page.FindAll("#space .notice"));
    }

    private static IElement Button(IRenderedComponent<StoragePage> page, string text) =>
        Assert.Single(page.FindAll("button"), button => button.TextContent == text);

    private static IRenderedComponent<StoragePage> OpenAlarmed(DashboardContext context)
    {
        context.Observer.Rewrite(view => view with { Alarms = [new AlarmView(1, "NOSPACE"), .. s_others, new AlarmView(2, "NOSPACE")] });
        return context.Open<StoragePage>("/ui/storage");
    }
}
