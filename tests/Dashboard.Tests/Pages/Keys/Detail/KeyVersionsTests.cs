using System.Text;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class KeyVersionsTests
{
    private static readonly byte[] Key = Encoding.UTF8.GetBytes("k");

    private readonly FakeStore _store = new();
    private readonly FakeKeyBrowserService _browser;
    private readonly FakeKeyValueService _keys;
    private readonly KeyVersions _versions;

    public KeyVersionsTests()
    {
        _browser = new FakeKeyBrowserService(_store);
        _keys = new FakeKeyValueService(_store);
        _versions = new KeyVersions(_browser, _keys);
        _store.Put("k", "one");
        _store.Put("k", "two");
    }

    [Fact]
    public async Task The_list_stays_while_it_is_read_again()
    {
        await _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        _store.Put("k", "three");
        _browser.HoldsRevisions = new TaskCompletionSource();
        Task reading = _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        Assert.Equal(2, _versions.Changes!.Count);
        _browser.HoldsRevisions.SetResult();
        await reading;
        Assert.Equal(3, _versions.Changes.Count);
        Assert.Equal("three", _versions.Value!.Value.ToStringUtf8());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_late_answer_for_an_earlier_choice_is_dropped(bool isError)
    {
        await _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        TaskCompletionSource slow = new();
        _keys.BeforeRange = _ => slow.Task;
        Task earlier = _versions.ChooseAsync(Key, new VersionChoice(2, 0), CallContext.None);
        _keys.BeforeRange = null;
        await _versions.ChooseAsync(Key, new VersionChoice(3, 0), CallContext.None);
        _keys.Failure = isError ? EtcdErrors.Compacted : null;
        slow.SetResult();
        await earlier;
        Assert.Equal("two", _versions.Value!.Value.ToStringUtf8());
        Assert.Null(_versions.Error);
    }

    [Fact]
    public async Task A_version_that_is_chosen_while_the_list_is_read_stays()
    {
        await _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        _browser.HoldsRevisions = new TaskCompletionSource();
        Task reading = _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        await _versions.ChooseAsync(Key, new VersionChoice(2, 0), CallContext.None);
        _browser.HoldsRevisions.SetResult();
        await reading;
        Assert.Equal("one", _versions.Value!.Value.ToStringUtf8());
    }

    [Fact]
    public async Task Only_a_new_version_and_a_compaction_outdate_the_list()
    {
        await _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        _store.Put("other", "x");
        Assert.False(await _versions.IsOutdatedAsync(Key, CallContext.None));
        _store.Delete("k");
        Assert.True(await _versions.IsOutdatedAsync(Key, CallContext.None));
        await _versions.LoadAsync(Key, VersionChoice.Newest, CallContext.None);
        _store.Compact(3);
        Assert.True(await _versions.IsOutdatedAsync(Key, CallContext.None));
    }
}
