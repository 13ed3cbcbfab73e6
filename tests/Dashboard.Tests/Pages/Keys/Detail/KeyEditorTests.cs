using System.Text;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class KeyEditorTests
{
    private static readonly byte[] Key = "/k"u8.ToArray();
    private readonly FakeStore _store = new();
    private readonly FakeKeyValueService _keys;
    private readonly KeyEditor _editor;

    public KeyEditorTests()
    {
        _keys = new FakeKeyValueService(_store);
        _editor = new KeyEditor(_keys, Interpretation.Host.Ledger);
    }

    private static CallContext Call => new() { Cancellation = TestContext.Current.CancellationToken };

    private string? Stored => _store.All().FirstOrDefault(kv => kv.Key.Span.SequenceEqual(Key))?.Value.ToStringUtf8();

    [Fact]
    public async Task A_draft_is_saved_over_the_revision_that_was_read()
    {
        await OpenAsync("old", "new");
        Assert.True(await _editor.SaveAsync(Key, Call));
        Assert.Equal("new", Stored);
        Assert.False(_editor.Editing);
        Assert.Equal(2, _editor.Current!.Version);
    }

    [Fact]
    public async Task An_unchanged_draft_is_not_written()
    {
        await OpenAsync("old", "old");
        Assert.True(await _editor.SaveAsync(Key, Call));
        Assert.False(_editor.Editing);
        Assert.Equal(1, _editor.Current!.Version);
    }

    [Fact]
    public async Task Another_users_change_is_a_conflict_that_keeps_the_draft()
    {
        await OpenAsync("old", "mine");
        _store.Put("/k", "theirs");
        Assert.False(await _editor.SaveAsync(Key, Call));
        Assert.Equal("theirs", Stored);
        Assert.Equal("theirs", _editor.Conflict!.Theirs!.Value.ToStringUtf8());
        Assert.Equal("mine", _editor.Draft);
        Assert.True(_editor.Editing);
    }

    [Fact]
    public async Task Overwriting_replaces_only_the_revision_of_the_conflict()
    {
        await OpenAsync("old", "mine");
        _store.Put("/k", "theirs");
        await _editor.SaveAsync(Key, Call);
        _keys.BeforeTxn = () => _store.Put("/k", "theirs again");
        Assert.False(await _editor.OverwriteAsync(Key, Call));
        Assert.Equal("theirs again", _editor.Conflict!.Theirs!.Value.ToStringUtf8());
        Assert.True(await _editor.OverwriteAsync(Key, Call));
        Assert.Equal("mine", Stored);
    }

    [Fact]
    public async Task Taking_theirs_discards_the_draft()
    {
        await OpenAsync("old", "mine");
        _store.Put("/k", "theirs");
        await _editor.SaveAsync(Key, Call);
        _editor.TakeTheirs();
        Assert.False(_editor.Editing);
        Assert.Equal("theirs", _editor.Current!.Value.ToStringUtf8());
        Assert.Equal("theirs", Stored);
    }

    [Fact]
    public async Task Saving_after_a_conflict_overwrites_nothing()
    {
        await OpenAsync("old", "mine");
        _store.Put("/k", "theirs");
        await _editor.SaveAsync(Key, Call);

        // Both have changed the same line, so there is nothing to combine.
        await _editor.MergeAsync(Call);
        _editor.Draft = "mine again";
        Assert.False(await _editor.SaveAsync(Key, Call));
        Assert.Equal("theirs", Stored);
    }

    [Fact]
    public async Task A_key_that_was_deleted_meanwhile_can_be_created_again()
    {
        await OpenAsync("old", "mine");
        _store.Delete("/k");
        Assert.False(await _editor.SaveAsync(Key, Call));
        Assert.Null(_editor.Conflict!.Theirs);
        Assert.True(await _editor.OverwriteAsync(Key, Call));
        Assert.Equal("mine", Stored);
    }

    [Fact]
    public async Task A_lease_survives_an_edit()
    {
        _store.Put(Key, "old"u8.ToArray(), lease: 77);
        await _editor.LoadAsync(Key, Call);
        _editor.BeginEdit();
        _editor.Draft = "new";
        Assert.True(await _editor.SaveAsync(Key, Call));
        Assert.Equal(77, _editor.Current!.Lease);
    }

    [Fact]
    public async Task A_key_that_exists_is_not_created_again()
    {
        _store.Put("/k", "theirs");
        _editor.Draft = "mine";
        Assert.False(await _editor.CreateAsync(Key, Call));
        Assert.Equal("theirs", Stored);
        Assert.NotNull(_editor.Conflict!.Theirs);
    }

    [Fact]
    public async Task Only_the_revision_that_was_read_is_deleted()
    {
        await OpenAsync("old", "");
        _editor.CancelEdit();
        _store.Put("/k", "newer");
        Assert.False(await _editor.DeleteAsync(Key, Call));
        Assert.Equal("newer", Stored);
        _editor.TakeTheirs();
        Assert.True(await _editor.DeleteAsync(Key, Call));
        Assert.Null(Stored);
    }

    [Fact]
    public async Task A_binary_value_is_edited_in_hex()
    {
        byte[] value = [0, 1, 0xfe, 0xff];
        _store.Put(Key, value);
        await _editor.LoadAsync(Key, Call);
        _editor.BeginEdit();
        Assert.True(_editor.DraftIsHex);
        _editor.Draft += " 0";
        Assert.False(await _editor.SaveAsync(Key, Call));
        Assert.NotNull(_editor.DraftProblem);
        _editor.Draft += "7";
        Assert.True(await _editor.SaveAsync(Key, Call));
        Assert.Equal([.. value, 7], _editor.Current!.Value.ToByteArray());
    }

    [Fact]
    public async Task A_server_error_keeps_the_draft()
    {
        await OpenAsync("old", "mine");
        _keys.Failure = EtcdErrors.NoSpace;
        Assert.False(await _editor.SaveAsync(Key, Call));
        Assert.Equal(EtcdErrors.NoSpace, _editor.Error);
        Assert.Equal("mine", _editor.Draft);
        Assert.True(_editor.Editing);
    }

    [Fact]
    public async Task A_reload_never_replaces_the_draft()
    {
        await OpenAsync("old", "mine");
        _store.Put("/k", "theirs");
        await _editor.LoadAsync(Key, Call);
        Assert.True(_editor.Outdated);
        Assert.Equal("old", Encoding.UTF8.GetString(_editor.Current!.Value.Span));
    }

    private async Task OpenAsync(string value, string draft)
    {
        _store.Put("/k", value);
        await _editor.LoadAsync(Key, Call);
        _editor.BeginEdit();
        _editor.Draft = draft;
    }
}
