using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

/// <summary>Leases in the editor of a key.</summary>
public sealed class LeaseDraftTests
{
    private static readonly byte[] Key = "k"u8.ToArray();
    private readonly FakeStore _store = new();
    private readonly FakeLeaseService _leases = new();
    private readonly FakeKeyValueService _keys;
    private readonly KeyEditor _editor;

    public LeaseDraftTests()
    {
        _keys = new FakeKeyValueService(_store);
        _editor = new KeyEditor(_keys, Interpretation.Host.Ledger, leases: _leases);
    }

    [Theory]
    [InlineData("90", 90L)]
    [InlineData("90s", 90L)]
    [InlineData(" 10 M ", 600L)]
    [InlineData("2h", 7200L)]
    [InlineData("1d", 86400L)]
    [InlineData("0", null)]
    [InlineData("-5", null)]
    [InlineData("soon", null)]
    [InlineData("", null)]
    public void A_time_to_live_can_have_a_unit(string text, long? seconds) => Assert.Equal(seconds, LeaseDraft.Seconds(text));

    [Fact]
    public async Task A_time_to_live_grants_a_lease()
    {
        await BeginAsync(lease: 0, LeaseChange.Expire, "10m");
        Assert.True(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Equal(600, _leases.SecondsLeft[_editor.Current!.Lease]);
        Assert.Equal(LeaseChange.Keep, _editor.Lease.Change);
    }

    [Fact]
    public async Task The_new_lease_of_an_unsaved_key_is_revoked()
    {
        await BeginAsync(lease: 0, LeaseChange.Expire, "10m");
        _store.Put("k", "theirs");
        Assert.False(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Empty(_leases.SecondsLeft);
    }

    [Fact]
    public async Task The_new_lease_stays_when_the_key_may_have_been_saved()
    {
        await BeginAsync(lease: 0, LeaseChange.Expire, "10m");
        _keys.Failure = EtcdErrors.Timeout;
        Assert.False(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Single(_leases.SecondsLeft);
    }

    [Fact]
    public async Task A_key_can_be_detached_and_attached_to_another_lease()
    {
        await BeginAsync(lease: 77, LeaseChange.Detach, "");
        Assert.True(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Equal(0, _editor.Current!.Lease);
        _editor.BeginEdit();
        (_editor.Lease.Change, _editor.Lease.Text) = (LeaseChange.Attach, "4d");
        Assert.True(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Equal(0x4d, _editor.Current!.Lease);
    }

    [Fact]
    public async Task An_invalid_time_to_live_is_not_saved()
    {
        await BeginAsync(lease: 0, LeaseChange.Expire, "soon");
        Assert.False(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Contains("10m", _editor.DraftProblem, StringComparison.Ordinal);
        Assert.Equal(1, _editor.Current!.Version);
    }

    private async Task BeginAsync(long lease, LeaseChange change, string text)
    {
        _store.Put(Key, "old"u8.ToArray(), lease);
        await _editor.LoadAsync(Key, CallContext.None);
        _editor.BeginEdit();
        (_editor.Lease.Change, _editor.Lease.Text) = (change, text);
    }
}
