using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>A short value that is edited in its row. As in the editor, saving keeps the lease and overwrites no other change unnoticed.</summary>
internal sealed class RowEdit
{
    private readonly KeyEditor _editor;
    private readonly Masks _masks;
    private string? _original;
    private string? _warnedText;
    private bool _isOutdated;

    private RowEdit(byte[] key, KeyEditor editor, Masks masks, string text, long revision)
    {
        (Key, _editor, _masks, Text, Revision) = (key, editor, masks, text, revision);
        _original = editor.Current?.Value.ToStringUtf8();
        _isOutdated = (editor.Current?.ModRevision ?? 0) != revision;
    }

    public byte[] Key { get; }

    public string Text { get; set; }

    /// <summary>The revision of the key when the user began to type.</summary>
    public long Revision { get; }

    /// <summary>Whether there is text that would be lost.</summary>
    public bool IsChanged => Text != _original || _editor.Conflict is not null;

    /// <summary>The text as a list may show it.</summary>
    public string ShownText => _masks.Of(new KeyValue { Key = ByteString.CopyFrom(Key), Value = ByteString.CopyFromUtf8(Text) })!.Value.ToStringUtf8();

    /// <summary>Why the last attempt saved nothing; null before it.</summary>
    public string? Problem { get; private set; }

    /// <summary>The <see cref="Problem"/> is only a warning, which the next attempt overrides.</summary>
    public bool IsWarned { get; private set; }

    /// <summary>The saved change; null if the text was left as it was.</summary>
    public KeyUndo? Change => _editor.LastChange;

    /// <summary>Reads a key. Returns null unless its value is one short line of text that the list may show.</summary>
    /// <param name="keys">Reads values with their secrets, because undo writes them back.</param>
    public static async Task<RowEdit?> BeginAsync(byte[] key, IKeyValueService keys, Masks masks, CallContext call)
    {
        KeyEditor editor = new(keys);
        await editor.LoadAsync(key, call);
        return editor.Current is { } kv && FitsInRow(kv, masks)
            ? new RowEdit(key, editor, masks, kv.Value.ToStringUtf8(), kv.ModRevision)
            : null;
    }

    /// <summary>Continues with a text that the browser has kept. If the key has changed since that revision, saving warns first.</summary>
    public static async Task<RowEdit> ResumeAsync(byte[] key, string text, long revision, IKeyValueService keys, Masks masks, CallContext call)
    {
        KeyEditor editor = new(keys);
        await editor.LoadAsync(key, call);
        return new RowEdit(key, editor, masks, text, revision);
    }

    /// <summary>Returns false with a <see cref="Problem"/>. After a warning, saving the same text again overrides it.</summary>
    public async Task<bool> SaveAsync(IKeyBrowserService browser, CallContext call)
    {
        string text = Text;
        if (!IsChanged)
        {
            return true;
        }

        if (_isOutdated)
        {
            _isOutdated = false;
            return await WarnOfChangeAsync(_editor.Current, browser, call);
        }

        if (_original is not null && _warnedText != text && SyntaxBreak.Of(_original, text) is { } format)
        {
            (_warnedText, Problem, IsWarned) = (text, $"This is no longer valid {SyntaxLanguage.Name(format)}.", true);
            return false;
        }

        if (_editor.Conflict is not null)
        {
            _editor.KeepEditing();
        }

        if (await _editor.RestoreAsync(Key, ByteString.CopyFromUtf8(text), lease: 0, call))
        {
            (_original, Problem, IsWarned) = (text, null, false);
            return true;
        }

        if (_editor.Error is { } error)
        {
            (Problem, IsWarned) = (ErrorText.Of(error), false);
            return false;
        }

        return await WarnOfChangeAsync(_editor.Conflict?.Theirs, browser, call);
    }

    private async Task<bool> WarnOfChangeAsync(KeyValue? theirs, IKeyBrowserService browser, CallContext call)
    {
        string author = OriginText.Person(await KeyUndo.LastAuthorAsync(browser, Key, call));
        (Problem, IsWarned) = ($"{author} has {(theirs is null ? "deleted" : "changed")} this key meanwhile.{DescribeValue(theirs)}", true);
        return false;
    }

    // The text field covers the value of the row, so only the warning can show it.
    private string DescribeValue(KeyValue? kv) =>
        kv is null ? ""
        : FitsInRow(kv, _masks) ? $" Its value is now “{kv.Value.ToStringUtf8()}”."
        : " Its new value is shown only in the open key.";

    private static bool FitsInRow(KeyValue kv, Masks masks) => !masks.IsMasked(kv.Key.Span) && masks.Of(kv)!.Value.Equals(kv.Value) && IsShortLine(kv);

    // A text field drops line breaks, and hides other control characters.
    private static bool IsShortLine(KeyValue kv) =>
        kv.Value.Length <= ValuePreview.MaxBytes
        && KeyText.IsText(kv.Value.Span)
        && !KubernetesYaml.IsStartOfObject(kv.Value.Memory, isWhole: true)
        && !kv.Value.ToStringUtf8().EnumerateRunes().Any(letter => Rune.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format);
}
