using System.Text;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Browse;

public sealed class PreviewTests
{
    [Fact]
    public async Task The_table_shows_values_and_who_changed_them()
    {
        await using DashboardContext context = new();
        context.Services.AddSingleton<TimeProvider>(new InstantQueries());
        context.Store.Put("a", "first\n  second");
        context.Store.Put("b", "2");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys");
        page.WaitForAssertion(() => Assert.Equal(["first second", "2"], page.FindAll(".entry__value").Select(value => value.TextContent)), DashboardContext.Patience);
        Assert.Equal([" by ann", " by bob"], page.FindAll(".entry__who").Select(who => who.TextContent));
        context.Store.Put("b", "3");
        page.WaitForAssertion(() => Assert.Equal("3", page.FindAll(".entry__value")[1].TextContent), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Only_values_near_the_visible_rows_are_read()
    {
        await using DashboardContext context = new();
        for (int i = 0; i < 2500; i++)
        {
            context.Store.Put($"k{i:d4}", "v");
        }

        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys");
        page.WaitForAssertion(() => Assert.Equal("2\u202F500 keys", page.Find(".keys__foot > span").TextContent), DashboardContext.Patience);
        Assert.InRange(context.Browser.PreviewedKeys, 1, 100);
        IRenderedComponent<KeyTable> table = page.FindComponent<KeyTable>();
        await table.InvokeAsync(() => table.Instance.Show(2000, 30));
        page.WaitForAssertion(() => Assert.Equal(150, page.FindAll(".entry__value").Count), DashboardContext.Patience);
        Assert.InRange(context.Browser.PreviewedKeys, 150, 400);
    }

    [Fact]
    public async Task Masked_values_stay_masked()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["hidden/"u8.ToArray()] });
        context.Store.Put("hidden/a", "confidential");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=hidden/");
        page.WaitForAssertion(() => Assert.Equal("masked", page.Find(".entry__value").TextContent), DashboardContext.Patience);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("a", "one\r\n\ttwo ", "one two␣", "Value")]
    [InlineData("a", " \tdb\r\n", "␣⇥db↵", "Value")]
    [InlineData("a", "  ", "␣␣", "Value")]
    [InlineData("a", "pay\u202Efdp.exe", "pay<U+202E>fdp.exe", "Value")]
    [InlineData("a", "", "empty", "Note")]
    [InlineData("a", "\0\u0001", "binary", "Note")]
    [InlineData("/db/password", "hunter2", "••••••", "Secret")]
    [InlineData("/registry/secrets/x", "{}", "••••••", "Secret")]
    [InlineData("a", "{\"user\":\"app\",\"password\":\"hunter2\"}", "••••••", "Secret")]
    [InlineData("a", "postgres://app:hunter2@db/x", "••••••", "Secret")]
    [InlineData("a", """["postgres:\/\/app:hunter2@db"]""", "••••••", "Secret")]
    [InlineData("a", "-----BEGIN RSA PRIVATE KEY-----\nMII", "••••••", "Secret")]
    [InlineData("a", "https://example.com:80/a@b", "https://example.com:80/a@b", "Value")]
    [InlineData("a", "k8s\0\n\t\n\u0002v1\u0012\u0003Pod", "Pod (v1)", "Note")]
    public void A_preview_is_one_line_without_secrets(string key, string value, string text, string kind)
    {
        var preview = ValuePreview.Of(Secrets.HideStart(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), isWhole: true), isWhole: true);
        Assert.Equal((text, kind), (preview.Text, preview.Kind.ToString()));
    }

    [Fact]
    public void A_cut_value_ends_between_two_characters()
    {
        byte[] value = "grüße"u8.ToArray();
        Assert.Equal("gr…", ValuePreview.Of(value[..3], isWhole: false).Text);
        Assert.Equal("grü…", ValuePreview.Of(value[..4], isWhole: false).Text);
    }

    [Fact]
    public async Task Only_changes_in_the_folder_are_reported()
    {
        FakeStore store = new();
        store.Put("/config/a", "1");
        FolderListing listing = new(new FakeKeyBrowserService(store), new SlowTime());
        await listing.OpenAsync(KeysAddress.OfFolder("/config/"u8.ToArray()), CallContext.None);
        Assert.False(listing.FollowsChanges);
        store.Put("/live/b", "2");
        await listing.CheckAsync(new FakeChangeLogService(store), CallContext.None);
        Assert.False(listing.HasChanged);
        store.Put("/config/c", "3");
        await listing.CheckAsync(new FakeChangeLogService(store), CallContext.None);
        Assert.True(listing.HasChanged);
        await listing.RepeatAsync(CallContext.None);
        Assert.False(listing.HasChanged);
    }

    /// <summary>A clock on which each step takes a second.</summary>
    private sealed class SlowTime : TimeProvider
    {
        private long _timestamp;

        public override long GetTimestamp() => _timestamp += TimestampFrequency;
    }

    [Theory]
    [InlineData(400, true)]
    [InlineData(4000, true)]
    [InlineData(4096, false)]
    public async Task A_value_is_judged_by_more_bytes_than_its_row_shows(int distance, bool isHidden)
    {
        await using DashboardContext context = new();
        string filler = new('x', distance);
        context.Store.Put("json", $$"""{"value":"hunter2{{filler}}","name":"SIGNING_KEY"}""");
        context.Store.Put("yaml", $"x-db: &p hunter2\nnote: {filler}\npassword: *p");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys");
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".entry__value").Count));
        int length = isHidden ? HiddenValue.Dots.Length : ValuePreview.MaxBytes + 1;
        Assert.All(page.FindAll(".entry__value"), value => Assert.Equal(length, value.TextContent.Length));
    }

    [Theory]
    [InlineData("API_KEY", 26)]
    [InlineData("HOST", QueuePlace.ValueBytesShown)]
    public async Task The_value_of_a_candidate_is_judged_before_it_is_cut(string name, int shownBytes)
    {
        await using DashboardContext context = new();
        context.Store.Put("boss/1", $$"""{"value":"{{new string('x', 400)}}","name":"{{name}}"}""", lease: 1);
        IQueueBrowserService queues = context.Services.GetRequiredService<PageServices>().Get<IQueueBrowserService>();
        QueuePage page = await queues.ListAsync(new QueueQuery(default, null, 1, 1), CallContext.None);
        Assert.Equal(shownBytes, page.Queues[0].Places[0].Value.Length);
    }
}
