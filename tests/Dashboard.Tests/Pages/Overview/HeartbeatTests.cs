using Bunit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Overview;

/// <summary>Which keys Recent changes lists, and what it reads for them. Each revision is a minute after the one before.</summary>
public sealed class HeartbeatTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();
    private readonly SteppingTime _time = new();
    private readonly CountedChanges _changes;
    private RecentReader? _reader;

    public HeartbeatTests()
    {
        _changes = new CountedChanges(_context.Changes);
        _context.Services.AddSingleton<TimeProvider>(_time).AddSingleton<IChangeLogService>(_changes);
    }

    [Theory]
    [InlineData(6, 12, "last")]
    [InlineData(6, 13, "last")]
    [InlineData(5, 12, "last")]
    [InlineData(5, 13, "last keys")]
    public async Task More_changes_are_read_only_if_the_first_ones_hold_too_few_keys(int keys, int changes, string reads)
    {
        for (int i = 0; i < changes; i++)
        {
            _context.Store.Put($"k{i % keys}", "v");
        }

        Assert.Equal(keys, (await ReadAsync()).Split(' ').Length);
        Assert.Equal(reads, _changes.TakeReads());
    }

    [Fact]
    public async Task A_key_that_fills_the_last_changes_hides_no_other()
    {
        _context.Store.Put("old", "v");
        for (int i = 0; i < 12; i++)
        {
            _context.Store.Put("slow", "v");
        }

        Assert.Equal("slow old", await ReadAsync());
    }

    [Fact]
    public async Task A_change_of_configuration_comes_first_after_an_hour_of_heartbeats()
    {
        _context.Store.Put("config", "v");
        for (int minute = 0; minute < 61; minute++)
        {
            Beat(12);
            _time.Step(TimeSpan.FromMinutes(1));
            Assert.Equal("config b11 b10 b9 b8 b7 +", await ReadAsync());
            Assert.Equal("last others", _changes.TakeReads());
        }

        Assert.Equal("config", _context.Open<OverviewPage>("/ui").WaitForElement(".recent__key").TextContent);
    }

    [Theory]
    [InlineData(2, 0, "Replace: 2 keys in app/")]
    [InlineData(11, 0, "Replace: 11 keys in app/")]
    [InlineData(500, 0, "Replace: many keys, such as app/499")]
    [InlineData(500, 1, "Replace: many keys, such as app/499")]
    [InlineData(1, 0, "app/0")]
    public void A_bulk_operation_is_one_row_with_its_note(int keys, int busyKeys, string row)
    {
        _context.Store.Put("config", "v");
        string client = RunMark.Create(RunKind.Replace, _context.Store.Revision).Word;
        foreach (string[] step in Enumerable.Range(0, keys).Select(i => $"app/{i}").Chunk(100))
        {
            _context.Store.Write(revision => [.. PutsOf(step, revision)]);
            (_context.Store.Clients[_context.Store.Revision], _context.Store.Notes[_context.Store.Revision]) = (client, "OPS-7");
        }

        if (busyKeys > 0)
        {
            Beat(busyKeys);
        }

        IRenderedComponent<RecentChanges> card = _context.Render<RecentChanges>();
        Assert.Equal([row, "config", .. BusyKeys(busyKeys)], card.WaitForElements(".recent__key").Select(key => key.TextContent));
        Assert.Equal(keys > 1, card.Find(".recent__what").TextContent.Contains("OPS-7", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, 0, "app/2|app/1|app/0|config", "last")]
    [InlineData(4, 0, "4 keys in app/|config", "last")]
    [InlineData(11, 0, "11 keys in app/|config", "last")]
    [InlineData(11, 1, "later|many keys, such as app/10|config", "last keys")]
    [InlineData(300, 0, "many keys, such as app/299|config", "last keys")]
    public void A_revision_with_more_than_three_keys_is_one_row(int keys, int laterPuts, string rows, string reads)
    {
        _context.Store.Put("config", "v");
        _context.Store.Write(revision => [.. PutsOf([.. Enumerable.Range(0, keys).Select(i => $"app/{i}")], revision)]);
        Array.ForEach(new string[laterPuts], _ => _context.Store.Put("later", "v"));

        IRenderedComponent<RecentChanges> card = _context.Render<RecentChanges>();
        Assert.Equal(rows, string.Join('|', card.WaitForElements(".recent__key").Select(key => key.TextContent)));
        Assert.Equal(reads, _changes.TakeReads());
        Assert.Equal(keys > 3, card.FindAll("a[href='ui/changes?since=3&until=3']").Count == 1);
    }

    [Theory]
    [InlineData(0, "last keys")]
    [InlineData(1, "last others")]
    public async Task One_search_finds_the_rows_of_six_large_revisions(int busyKeys, string reads)
    {
        foreach (char folder in "abcdefg")
        {
            _context.Store.Write(revision => [.. PutsOf([.. Enumerable.Range(0, 20).Select(i => $"{folder}/{i}")], revision)]);
        }

        Beat(busyKeys);

        Assert.Equal("g/19 f/19 e/19 d/19 c/19 b/19" + (busyKeys > 0 ? " +" : ""), await ReadAsync());
        Assert.Equal(reads, _changes.TakeReads());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_bulk_operation_that_is_not_read_in_full_has_no_count(bool isCompacted)
    {
        _context.Store.Put("config", "v");
        string client = RunMark.Create(RunKind.Replace, _context.Store.Revision).Word;
        _context.Store.Write(revision => [.. PutsOf(["app/0", "app/1"], revision)]);
        _context.Store.Clients[_context.Store.Revision] = client;
        Array.ForEach(new string[isCompacted ? 0 : 12], _ => _context.Store.Put("later", "v"));
        if (isCompacted)
        {
            _context.Store.Compact(_context.Store.Revision);
        }

        IEnumerable<string> rows = _context.Render<RecentChanges>().WaitForElements(".recent__key").Select(key => key.TextContent);
        Assert.Contains("Replace: several keys, such as app/1", rows);
    }

    [Theory]
    [InlineData(1, 5, false)]
    [InlineData(1, 6, true)]
    [InlineData(6, 1, true)]
    public async Task A_link_leads_to_Busiest_only_if_a_busy_key_has_no_row(int others, int busy, bool hasLink)
    {
        Enumerable.Range(0, others).ToList().ForEach(i => _context.Store.Put($"k{i}", "v"));
        Beat(busy);
        Assert.Equal(hasLink, (await ReadAsync()).EndsWith('+'));
        _context.Store.Put("newest", "v");
        Assert.Equal("ui/busiest", _context.Render<RecentChanges>().Find(".recent__busy").GetAttribute("href"));
    }

    [Fact]
    public async Task Other_keys_without_a_row_lead_nowhere()
    {
        Enumerable.Range(0, 7).ToList().ForEach(i => _context.Store.Put($"k{i}", "v"));
        Assert.Equal("k6 k5 k4 k3 k2 k1", await ReadAsync());
    }

    [Fact]
    public async Task Between_two_searches_the_last_changes_update_the_rows()
    {
        _context.Store.Put("a", "v");
        _context.Store.Put("b", "v");
        Beat(12);
        await ReadAsync();
        _changes.TakeReads();

        _time.Step(TimeSpan.FromMilliseconds(999));
        _context.Store.Put("a", "v");
        Assert.StartsWith("a b b11 ", await ReadAsync(), StringComparison.Ordinal);
        Beat(12);
        Assert.StartsWith("a b b11 ", await ReadAsync(), StringComparison.Ordinal);
        _context.Changes.BusyKeys.Add("b");
        _context.Store.Put("b", "v");
        Assert.StartsWith("a b b11 ", await ReadAsync(), StringComparison.Ordinal);
        Beat(12);
        Assert.StartsWith("a b11 ", await ReadAsync(), StringComparison.Ordinal);
        Assert.Equal("last last last last", _changes.TakeReads());

        Assert.False(_reader!.IsSearchDue(_time.GetUtcNow()));
        _time.Step(TimeSpan.FromMilliseconds(1));
        Assert.True(_reader.IsSearchDue(_time.GetUtcNow()));
        await ReadAsync();
        Assert.Equal("last others", _changes.TakeReads());
        Assert.False(_reader.IsSearchDue(_time.GetUtcNow().AddHours(1)));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_change_that_was_buried_between_two_searches_appears_although_the_writes_have_ended()
    {
        Beat(12);
        IRenderedComponent<OverviewPage> page = _context.Open<OverviewPage>("/ui");
        lock (_context.Store.Gate)
        {
            _context.Store.Put("config", "v");
            Beat(13);
        }

        page.WaitForAssertion(() => Assert.Equal("b12", page.Find(".recent__key").TextContent));

        _time.Step(TimeSpan.FromSeconds(1));
        page.WaitForAssertion(() => Assert.Equal("config", page.Find(".recent__key").TextContent));
    }

    [Theory]
    [InlineData("", 3, true)]
    [InlineData("?busy=hide", 1, false)]
    public void Changes_hides_busy_keys_only_with_its_filter(string query, int rows, bool offersFilter)
    {
        _context.Store.Put("config", "v");
        Beat(2);
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes" + query);
        page.WaitForAssertion(() => Assert.Equal(rows, page.FindAll(".change__key").Count));
        Assert.Equal(offersFilter, page.FindAll(".changes__bar a[href='ui/changes?busy=hide']").Count == 1);
    }

    [Fact]
    public void A_list_that_the_filter_has_emptied_says_so()
    {
        Beat(1);
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes?busy=hide");
        Assert.Equal("ui/changes", page.WaitForElement(".empty a").GetAttribute("href"));
    }

    [Theory]
    [InlineData("&busy=hide", "No changed key other than a busy one has")]
    [InlineData("x", "No changed key has")]
    public void An_empty_search_does_not_deny_the_busy_keys(string query, string sentence)
    {
        Beat(1);
        string text = _context.Open<ChangesPage>("/ui/changes?contains=b0" + query).WaitForElement(".empty").TextContent;
        Assert.Contains(sentence, text, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private string[] BusyKeys(int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(i => $"b{i}")];
        _context.Changes.BusyKeys.UnionWith(keys);
        return keys;
    }

    private IEnumerable<Event> PutsOf(string[] keys, long revision) =>
        keys.SelectMany(key => _context.Store.Put(new PutRequest { Key = ByteString.CopyFromUtf8(key) }, revision));

    private void Beat(int keys) => Array.ForEach(BusyKeys(keys), key => _context.Store.Put(key, ""));

    /// <summary>Returns the keys of the rows, and a plus if busy keys are left out.</summary>
    private async Task<string> ReadAsync()
    {
        _reader ??= new RecentReader(_changes, _context.Services.GetRequiredService<PageServices>().GetHistory());
        RecentList list = (await _reader.ReadAsync(_time.GetUtcNow(), CallContext.None))!;
        return string.Join(' ', list.Rows.Select(row => row.Name)) + (list.OmitsBusyKeys ? " +" : "");
    }

    private sealed class CountedChanges(IChangeLogService inner) : IChangeLogService
    {
        private readonly List<string> _reads = [];

        public long CompactRevision => inner.CompactRevision;

        public string TakeReads()
        {
            string reads = string.Join(' ', _reads);
            _reads.Clear();
            return reads;
        }

        public ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
        {
            _reads.Add(query.ExcludesBusyKeys ? "others" : query.OnlyNewestOfKeys ? "keys" : "last");
            return inner.ListAsync(query, context);
        }

        public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) => inner.RevisionAtAsync(time, context);

        public ChangeOrigin? OriginOf(long revision) => inner.OriginOf(revision);
    }
}
