using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>
/// A value that was typed in a row. As in the editor, saving keeps the lease and overwrites no other change unnoticed.
/// A warning makes a new instance, so a button can override only the warning that it was rendered with.
/// </summary>
/// <param name="Revision">The revision that saving replaces: the one that the row showed, or the one that a warning has named.</param>
internal sealed record RowEdit(byte[] Key, string Text, long Revision)
{
    /// <summary>Why the last attempt saved nothing; null before it.</summary>
    public string? Problem { get; private init; }

    /// <summary>The <see cref="Problem"/> is only a warning, which saving this instance overrides.</summary>
    public bool IsWarned { get; private init; }

    /// <summary>The text of the button that saves this instance.</summary>
    public string SaveText => Overwrites ? "Overwrite with mine" : IsWarned ? "Save anyway" : "Save";

    // The revision is that of another user's change.
    private bool Overwrites { get; init; }

    private bool MayBreakSyntax { get; init; }

    private ByteString Value => ByteString.CopyFromUtf8(Text);

    /// <summary>Returns the text of a value for the field of a row; null unless it is one short line without a secret.</summary>
    /// <param name="value">The whole value, as a list may show it.</param>
    public static string? LineOf(ReadOnlyMemory<byte> value)
    {
        if (value.Length > ValuePreview.MaxBytes || !KeyText.IsText(value.Span) || HiddenValue.IsIn(value.Span)
            || KubernetesYaml.IsStartOfObject(value, isWhole: true))
        {
            return null;
        }

        // A text field drops line breaks, and hides other control characters.
        string text = Encoding.UTF8.GetString(value.Span);
        return text.EnumerateRunes().Any(letter => Rune.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format)
            ? null
            : text;
    }

    /// <summary>The text as a list may show it.</summary>
    public string TextInList(Masks masks) =>
        EdgeSpaces.Show(ShownText.Of(masks.Of(new KeyValue { Key = ByteString.CopyFrom(Key), Value = Value })!.Value.ToStringUtf8()));

    /// <summary>Whether the key has this text as its value; false if it cannot be read.</summary>
    public async Task<bool> IsStoredAsync(RowServices services, CallContext call)
    {
        KeyEditor editor = new(services.Keys, services.Ledger);
        await editor.LoadAsync(Key, call);
        return Value.Equals(editor.Current?.Value);
    }

    /// <summary>Returns the change, or this edit with a <see cref="Problem"/>; neither if the key has this value already.</summary>
    public async Task<(KeyUndo? Change, RowEdit? Unsaved)> SaveAsync(RowServices services, CallContext call)
    {
        KeyEditor editor = new(services.Keys, services.Ledger);
        await editor.LoadAsync(Key, call);
        if (editor.ReadError is null)
        {
            if (Value.Equals(editor.Current?.Value))
            {
                return (null, null);
            }

            if ((editor.Current?.ModRevision ?? 0) != Revision)
            {
                return (null, await WarnOfChangeAsync(editor.Current, services, call));
            }

            if (!MayBreakSyntax && editor.Current is { } kv && await WarnOfSyntaxAsync(kv, services.Ledger, call) is { } warned)
            {
                return (null, warned);
            }

            if (await editor.RestoreAsync(Key, Value, lease: 0, call))
            {
                return (editor.LastChange, null);
            }
        }

        return (editor.ReadError ?? editor.Error) is { } error
            ? (null, this with { Problem = ErrorText.Of(error), IsWarned = false })
            : (null, await WarnOfChangeAsync(editor.Conflict?.Theirs, services, call));
    }

    private async Task<RowEdit?> WarnOfSyntaxAsync(KeyValue current, Ledger ledger, CallContext call)
    {
        try
        {
            return await ledger.InterpretAsync(() => SyntaxBreak.Of(Key, current.Value.Memory, Value.Memory), call) is { Format: var format }
                ? this with { Problem = $"This is no longer valid {SyntaxLanguage.Name(format)}.", IsWarned = true, MayBreakSyntax = true }
                : null;
        }
        catch (EtcdException error)
        {
            return this with { Problem = ErrorText.Of(error.Error), IsWarned = false };
        }
    }

    private async Task<RowEdit> WarnOfChangeAsync(KeyValue? theirs, RowServices services, CallContext call)
    {
        string author = OriginText.Person(await KeyUndo.LastAuthorAsync(services.Browser, Key, call));
        string verb = theirs is null ? "deleted" : "changed";
        string warning = $"{author} has {verb} this key meanwhile.{DescribeValue(theirs, services.Masks)}";
        return this with { Revision = theirs?.ModRevision ?? 0, Problem = warning, IsWarned = true, Overwrites = true };
    }

    // The unsaved text covers the value of the row, so only the warning can show it.
    private static string DescribeValue(KeyValue? kv, Masks masks) =>
        kv is null ? ""
        : masks.Of(kv)!.Value.Equals(kv.Value) && LineOf(kv.Value.Memory) is { } line ? $" Its value is now “{line}”."
        : " Its new value is shown only in the open key.";
}

/// <param name="Keys">Reads values with their secrets, because undo writes them back.</param>
internal sealed record RowServices(IKeyValueService Keys, IKeyBrowserService Browser, Ledger Ledger, Masks Masks);
