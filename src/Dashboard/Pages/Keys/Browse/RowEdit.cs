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
    private readonly string _original;
    private string? _warnedText;

    private RowEdit(byte[] key, KeyEditor editor, Masks masks, string text) => (Key, _editor, _masks, _original, Text) = (key, editor, masks, text, text);

    public byte[] Key { get; }

    public string Text { get; set; }

    /// <summary>Why the last attempt saved nothing; null before it.</summary>
    public string? Problem { get; private set; }

    /// <summary>The saved change; null if the text was left as it was.</summary>
    public KeyUndo? Change => _editor.LastChange;

    /// <summary>Reads a key. Returns null unless its value is one short line of text that the list may show.</summary>
    /// <param name="keys">Reads values with their secrets, because undo writes them back.</param>
    public static async Task<RowEdit?> BeginAsync(byte[] key, IKeyValueService keys, Masks masks, CallContext call)
    {
        KeyEditor editor = new(keys);
        await editor.LoadAsync(key, call);
        return editor.Current is { } kv && FitsInRow(kv, masks)
            ? new RowEdit(key, editor, masks, kv.Value.ToStringUtf8())
            : null;
    }

    /// <summary>Returns false with a <see cref="Problem"/>. After a warning, saving the same text again overrides it.</summary>
    public async Task<bool> SaveAsync(IKeyBrowserService browser, CallContext call)
    {
        if (Text == _original && _editor.Conflict is null)
        {
            return true;
        }

        if (BreaksJson() && _warnedText != Text)
        {
            _warnedText = Text;
            Problem = "This is no longer valid JSON. Press Enter again to save it anyway.";
            return false;
        }

        if (_editor.Conflict is not null)
        {
            _editor.KeepEditing();
        }

        if (await _editor.RestoreAsync(Key, ByteString.CopyFromUtf8(Text), lease: 0, call))
        {
            return true;
        }

        Problem = _editor.Error is { } error
            ? ErrorText.Of(error)
            : $"{OriginText.Person(await KeyUndo.LastAuthorAsync(browser, Key, call))} has {(_editor.Conflict?.Theirs is null ? "deleted" : "changed")} this key meanwhile. "
                + DescribeValue(_editor.Conflict?.Theirs)
                + "Press Enter again to save your value anyway, or Escape to keep that change.";
        return false;
    }

    // The text field covers the value of the row, so only the warning can show it.
    private string DescribeValue(KeyValue? kv) =>
        kv is null ? ""
        : FitsInRow(kv, _masks) ? $"Its value is now “{kv.Value.ToStringUtf8()}”. "
        : "Its new value is shown only in the open key. ";

    private static bool FitsInRow(KeyValue kv, Masks masks) => !masks.IsMasked(kv.Key.Span) && masks.Of(kv)!.Value.Equals(kv.Value) && IsShortLine(kv);

    // A text field drops line breaks, and hides other control characters.
    private static bool IsShortLine(KeyValue kv) =>
        kv.Value.Length <= ValuePreview.MaxBytes
        && KeyText.IsText(kv.Value.Span)
        && !KubernetesYaml.IsStartOfObject(kv.Value.Memory, isWhole: true)
        && !kv.Value.ToStringUtf8().EnumerateRunes().Any(letter => Rune.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format);

    private bool BreaksJson() =>
        _original.TrimStart() is ['{' or '[', ..] && DraftCheck.Of(_original, ValueFormat.Json) is null && DraftCheck.Of(Text, ValueFormat.Json) is not null;
}
