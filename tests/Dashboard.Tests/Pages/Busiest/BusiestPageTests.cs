using System.Text.RegularExpressions;
using Bunit;
using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Busiest;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Busiest;

public sealed partial class BusiestPageTests : IAsyncDisposable
{
    private const string Link = "/ui/busiest";

    private readonly DashboardContext _context = new();

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    [Fact]
    public void A_rewritten_key_says_how_often_what_changed_and_who_wrote_it()
    {
        Rewrite(_context, "/config/state");
        IRenderedComponent<BusiestPage> page = _context.Open<BusiestPage>(Link);
        page.WaitForAssertion(
            () => Assert.Equal("3 862 times, only last-sync changed · by ann (curl/8.5.0 from 10.0.0.7)", TextOf(page, ".busy__repeat")),
            DashboardContext.Patience);
    }

    [Fact]
    public void A_key_that_was_written_once_is_not_compared_with_versions_before_the_period()
    {
        Rewrite(_context, "/config/once");
        Rewrite(_context, "/config/state");
        _context.Load.SetKeys("/config/once", "/config/state");
        IReadOnlyList<BusyKey> keys = _context.Load.Report.Keys;
        _context.Load.Report = _context.Load.Report with { Keys = [keys[0] with { Load = new WriteLoad(1, 100, 0) }, keys[1]] };
        IRenderedComponent<BusiestPage> page = _context.Open<BusiestPage>(Link);
        page.WaitForAssertion(() => Assert.Contains("last-sync", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal("Once · by ann (curl/8.5.0 from 10.0.0.7)", TextOf(page, ".busy__repeat"));
    }

    [Fact]
    public async Task Masked_values_are_not_compared()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/config/"u8.ToArray()] });
        Rewrite(context, "/config/state");
        IRenderedComponent<BusiestPage> page = context.Open<BusiestPage>(Link);
        page.WaitForAssertion(
            () => Assert.Equal("3 862 times · by ann (curl/8.5.0 from 10.0.0.7)", TextOf(page, ".busy__repeat")), DashboardContext.Patience);
    }

    [Fact]
    public void The_link_of_a_client_keeps_the_view_and_selects_that_client()
    {
        _context.Load.SetKeys("/config/a");
        IRenderedComponent<BusiestPage> page = _context.Open<BusiestPage>(Link + "?period=1h&by=growth");
        string link = page.WaitForElement("[aria-label=Clients] a", DashboardContext.Patience).GetAttribute("href")!;
        BusiestQuery query = BusiestAddress.Parse(link).Query;
        Assert.Equal((BusiestPeriod.Hour, BusiestOrder.Growth), (query.Period, query.Order));
        Assert.Equal(new OriginFilter("ann", "10.0.0.7", ChangeSource.Rest, "curl/8.5.0"), query.Origin);
        Assert.Equal(BusiestPeriod.Hour, _context.Load.LastQuery!.Period);
    }

    [Fact]
    public void A_limit_is_added_with_a_unit_changed_and_removed()
    {
        IRenderedComponent<BusiestPage> page = _context.Open<BusiestPage>(Link);
        page.Find("#limits .card__head button").Click();
        Save(page, " /apps/billing ", "1.5 MiB", "");
        FolderLimit limit = Assert.Single(_context.Load.Limits).Limit;
        Assert.Equal("/apps/billing/"u8.ToArray(), limit.Folder.ToArray());
        Assert.Equal((1536 << 10, 0, true), (limit.MaxBytes, limit.MaxWritesPerSecond, limit.ReportsOnly));

        page.Find(".limit button").Click();
        Assert.Equal("1536 KiB", page.Find("input[name=bytes]").GetAttribute("value"));
        page.Find("input[name=reports-only]").Change(false);
        page.Find("form").Submit();
        Assert.False(Assert.Single(_context.Load.Limits).Limit.ReportsOnly);

        page.Find(".limit button").Click();
        page.Find(".limit__remove").Click();
        Assert.Empty(_context.Load.Limits);
        Assert.StartsWith("No folder has a limit", TextOf(page, ".limits__none"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "1M", "", "Enter a folder.")]
    [InlineData("/a/", "", "", "Enter a size, a number of writes per second, or both.")]
    [InlineData("/a/", "much", "", "Enter the size as")]
    [InlineData("/a/", "", "0.5", "Enter the writes per second as a whole number")]
    [InlineData("/config", "1M", "", "This folder has a limit already.")]
    [InlineData("/a/", "1M", "", "Upgrade n3 first.")]
    public void A_limit_that_cannot_be_set_says_why(string folder, string bytes, string rate, string problem)
    {
        _context.Load.AddExamples();
        _context.Load.Refusal = new EtcdError(StatusCode.FailedPrecondition, "etcdserver: upgrade n3 first");
        IRenderedComponent<LimitsCard> card = _context.Render<LimitsCard>();
        card.Find(".card__head button").Click();
        Save(card, folder, bytes, rate);
        Assert.StartsWith(problem, TextOf(card, ".field__problem"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(LimitCause.Size, true, "by the size limit (last on this member: curl); none delayed or refused by the rate limit on this member")]
    [InlineData(LimitCause.Rate, true, "by the rate limit on this member (last: curl)")]
    [InlineData(LimitCause.Rate, false, "by the rate limit on this member")]
    public async Task A_limit_says_which_part_has_refused_whom_and_since_when(LimitCause cause, bool isRoot, string counts)
    {
        await using DashboardContext context = isRoot ? new() : DashboardContext.ForLimitedUser();
        FolderLimit limit = new("a/"u8.ToArray(), 100, 5, ReportsOnly: false);
        DateTimeOffset since = new(2020, 3, 4, 9, 41, 0, TimeSpan.Zero);
        context.Load.Limits.Add(new LimitStatus(limit, 0, 1) { CountedSince = since, Refusals = [new(cause, 3, "curl")] });
        string text = TextOf(context.Render<LimitsCard>(), ".table__second");
        Assert.Matches("^Writes since .*09:41", text);
        Assert.EndsWith($": 3 refused {counts}", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_limit_that_has_changed_behind_its_dialog_is_shown_before_it_is_replaced(bool isRemoved)
    {
        FolderLimit opened = new("a/"u8.ToArray(), 1024, 5, ReportsOnly: false);
        _context.Load.Limits.Add(new LimitStatus(opened, 0, 0));
        IRenderedComponent<LimitsCard> card = _context.Render<LimitsCard>();
        card.Find(".limit button").Click();
        _context.Load.Limits[0] = new LimitStatus(opened with { MaxBytes = 4096, MaxWritesPerSecond = 9 }, 0, 0);
        _context.Load.Limits.RemoveAll(_ => isRemoved);

        card.Find("input[name=bytes]").Change("2 KiB");
        card.Find("form").Submit();
        Assert.Contains(isRemoved ? "was removed" : "size is now 4 KiB, and its rate 9.", TextOf(card, ".field__problem"), StringComparison.Ordinal);
        Assert.DoesNotContain(_context.Load.Limits, status => status.Limit.MaxBytes == 2048);

        card.Find("form").Submit();
        FolderLimit saved = Assert.Single(_context.Load.Limits).Limit;
        Assert.Equal((2048, isRemoved ? 5 : 9), (saved.MaxBytes, saved.MaxWritesPerSecond));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Report_only_is_kept_whether_the_dialog_or_another_user_has_set_it(bool isSetInDialog)
    {
        FolderLimit opened = new("a/"u8.ToArray(), 1024, 5, ReportsOnly: false);
        _context.Load.Limits.Add(new LimitStatus(opened, 0, 0));
        IRenderedComponent<LimitsCard> card = _context.Render<LimitsCard>();
        card.Find(".limit button").Click();
        _context.Load.Limits[0] = new LimitStatus(opened with { MaxBytes = 4096, ReportsOnly = !isSetInDialog }, 0, 0);

        card.Find("input[name=reports-only]").Change(isSetInDialog);
        card.Find("form").Submit();
        Assert.StartsWith("This limit was changed", TextOf(card, ".field__problem"), StringComparison.Ordinal);
        card.Find("form").Submit();

        Assert.True(Assert.Single(_context.Load.Limits).Limit.ReportsOnly);
    }

    [Theory]
    [InlineData(1024, 0, "1 KiB", "")]
    [InlineData(0, 5, "", "5")]
    public void The_field_of_an_unlimited_part_is_empty(long bytes, long rate, string bytesText, string rateText)
    {
        _context.Load.Limits.Add(new LimitStatus(new FolderLimit("a/"u8.ToArray(), bytes, rate, ReportsOnly: false), 0, 0));
        IRenderedComponent<LimitsCard> card = _context.Render<LimitsCard>();
        card.Find(".limit button").Click();
        Assert.Equal(bytesText, card.Find("input[name=bytes]").GetAttribute("value"));
        Assert.Equal(rateText, card.Find("input[name=rate]").GetAttribute("value"));
    }

    [Fact]
    public void Refusals_without_a_known_client_name_none()
    {
        FolderLimit limit = new("a/"u8.ToArray(), 100, 0, ReportsOnly: false);
        _context.Load.Limits.Add(new LimitStatus(limit, 0, 1) { Refusals = [new(LimitCause.Size, 3, "")] });
        Assert.EndsWith("3 refused by the size limit", TextOf(_context.Render<LimitsCard>(), ".table__second"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_users_than_root_see_limits_but_no_buttons_and_no_names_in_findings()
    {
        Finding[] findings = [new(FindingLevel.Warning, FindingCodes.WriteFlood, "Title", "Cause.", "Step.") { Names = "The key is /k." }];
        await using var limited = DashboardContext.ForLimitedUser();
        limited.Load.AddExamples();
        IRenderedComponent<LimitsCard> card = limited.Render<LimitsCard>();
        Assert.Equal("88 % used", TextOf(card, ".tag--warn"));
        Assert.Empty(card.FindAll("button"));
        Assert.Equal("Cause.", TextOf(limited.Render<ProblemCards>(cards => cards.Add(p => p.Findings, findings)), ".problem__cause"));
        Assert.Equal("Cause. The key is /k.", TextOf(_context.Render<ProblemCards>(cards => cards.Add(p => p.Findings, findings)), ".problem__cause"));
    }

    private static void Rewrite(DashboardContext context, string key)
    {
        for (int i = 0; i < 3; i++)
        {
            context.Store.Put(key, $$"""{"name":"a","last-sync":{{i}}}""");
        }

        context.Load.SetKeys(key);
    }

    private static void Save<T>(IRenderedComponent<T> page, string folder, string bytes, string rate)
        where T : IComponent
    {
        page.Find("input[name=folder]").Change(folder);
        page.Find("input[name=bytes]").Change(bytes);
        page.Find("input[name=rate]").Change(rate);
        page.Find("form").Submit();
    }

    private static string TextOf<T>(IRenderedComponent<T> page, string selector)
        where T : IComponent => Spaces().Replace(page.Find(selector).TextContent, " ").Trim();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
