using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

/// <summary>Drafts that were started on another node.</summary>
public sealed class DraftTests
{
    private static readonly byte[] Key = "k"u8.ToArray();
    private readonly FakeStore _store = new();
    private readonly KeyEditor _editor;

    public DraftTests()
    {
        _editor = new KeyEditor(new FakeKeyValueService(_store), Interpretation.Host.Ledger);
        _store.Put("k", "old");
    }

    [Fact]
    public async Task A_resumed_draft_replaces_its_base_revision()
    {
        _editor.ResumeEdit("mine", 2, isHex: false);
        await _editor.LoadAsync(Key, CallContext.None);
        Assert.False(_editor.Outdated);
        Assert.True(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Equal("mine", _editor.Current!.Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_resumed_draft_does_not_replace_a_newer_revision()
    {
        _store.Put("k", "theirs");
        await _editor.LoadAsync(Key, CallContext.None);
        _editor.ResumeEdit("mine", 2, isHex: false);
        Assert.True(_editor.Outdated);
        Assert.False(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Equal("theirs", _editor.Conflict!.Theirs!.Value.ToStringUtf8());
        Assert.Equal("mine", _editor.Draft);
    }

    [Fact]
    public async Task A_resumed_draft_of_a_deleted_key_keeps_the_end_of_each_line()
    {
        const string Stored = "a\r\nb\nc\r\n";
        _store.Put("k", Stored);
        _store.Delete("k");
        _editor.ResumeEdit("a\nb\nc\nd", 3, isHex: false, DraftFormat.Of(Stored, hasOrderMark: false));
        await _editor.LoadAsync(Key, CallContext.None);
        Assert.True(_editor.IsGone);
        Assert.False(await _editor.SaveAsync(Key, CallContext.None));
        Assert.True(await _editor.OverwriteAsync(Key, CallContext.None));
        Assert.Equal((Stored + "d", false), (_editor.Current!.Value.ToStringUtf8(), _editor.IsGone));
    }

    [Fact]
    public async Task Canceling_a_resumed_draft_shows_the_key()
    {
        _editor.ResumeEdit("mine", 2, isHex: false);
        await _editor.LoadAsync(Key, CallContext.None);
        _editor.CancelEdit();
        Assert.Equal("old", _editor.Current!.Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_resumed_hex_draft_stays_in_hex()
    {
        _editor.ResumeEdit("ff 00", 2, isHex: true);
        await _editor.LoadAsync(Key, CallContext.None);
        Assert.True(await _editor.SaveAsync(Key, CallContext.None));
        Assert.Equal([0xff, 0x00], _editor.Current!.Value.ToByteArray());
    }

    [Theory]
    [InlineData("17 text", true, 17, false)]
    [InlineData("0 hex", true, 0, true)]
    [InlineData("", false, 0, false)]
    [InlineData("x hex", false, 0, false)]
    public void The_note_of_a_draft_is_read_back(string text, bool known, long revision, bool hex)
    {
        Assert.Equal(known, DraftOrigin.TryParse(text, out DraftOrigin origin));
        if (known)
        {
            Assert.Equal(new DraftOrigin(revision, hex), origin);
            Assert.Equal(text, origin.ToString());
        }
    }
}
