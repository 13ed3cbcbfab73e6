using System.Globalization;
using Microsoft.JSInterop;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>
/// The values that were typed in rows of any folder and are not saved. The browser owns the field of a row (rows.js),
/// and keeps each text as a draft until it is saved or discarded. Call one method at a time, in the user's order.
/// </summary>
public sealed class RowEdits(IJSRuntime script)
{
    private const string DraftPrefix = "row:";
    private const int MaxOwnWrites = 1000;

    private readonly List<RowEdit> _edits = [];

    // For each key, the revisions between which only this page has written it.
    private readonly Dictionary<string, (long First, long Last)> _ownWrites = new(StringComparer.Ordinal);

    internal event Action? Changed;

    /// <summary>Raised with the key before it is written.</summary>
    internal event Action<byte[]>? Saving;

    /// <summary>Whether the browser shows the field of a row. The list holds still meanwhile, because a row that moves out of sight loses its field.</summary>
    internal bool HasOpenField { get; set; }

    internal IReadOnlyList<RowEdit> Waiting => _edits;

    /// <summary>Reads what the browser has sent; null if it is malformed.</summary>
    internal static RowEdit? Parse(string name, string text, string revision) =>
        KeyText.TryParse(name, out _) is { Length: > 0 } key
        && long.TryParse(revision, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? new RowEdit(key, text, number)
            : null;

    internal RowEdit? Find(byte[] key) => _edits.Find(edit => edit.Key.AsSpan().SequenceEqual(key));

    /// <summary>Returns the change; null if nothing was written. A text that was not saved waits with its problem.</summary>
    internal async Task<KeyUndo?> SaveAsync(RowEdit edit, RowServices services, CallContext call)
    {
        Saving?.Invoke(edit.Key);

        // A row can be edited again before it shows the last save. That save is no change of another user.
        string name = KeyText.Format(edit.Key);
        bool hasOwn = _ownWrites.TryGetValue(name, out (long First, long Last) own);
        bool followsOwn = hasOwn && !edit.IsWarned && own.First <= edit.Revision && edit.Revision <= own.Last;
        (KeyUndo? change, RowEdit? unsaved) = await (followsOwn ? edit with { Revision = own.Last } : edit).SaveAsync(services, call);
        if (unsaved is not null)
        {
            Replace(edit.Key, unsaved);
            return null;
        }

        if (change is not null)
        {
            if (_ownWrites.Count >= MaxOwnWrites)
            {
                _ownWrites.Clear();
            }

            _ownWrites[name] = (followsOwn ? own.First : edit.Revision, change.Revision);
        }

        Discard(edit);
        return change;
    }

    /// <summary>Lets a text wait, unless its key has this value.</summary>
    internal async Task KeepAsync(RowEdit edit, RowServices services, CallContext call)
    {
        if (await edit.IsStoredAsync(services, call))
        {
            Discard(edit);
        }
        else if (Find(edit.Key)?.Text != edit.Text)
        {
            Replace(edit.Key, edit);
        }
    }

    /// <summary>Takes over the drafts of the browser.</summary>
    internal async Task ResumeAsync(RowServices services, CallContext call)
    {
        foreach (string[] draft in (await script.InvokeAsync<string[]?>("webetcd.listDrafts", DraftPrefix) ?? []).Chunk(3))
        {
            if (draft is [var name, var text, var revision] && Parse(name, text, revision) is { } edit)
            {
                await KeepAsync(edit, services, call);
            }
        }
    }

    /// <summary>Does not wait for the browser, which would delay the next save by a round trip.</summary>
    internal void Discard(RowEdit edit)
    {
        Replace(edit.Key, null);

        // If the call is lost, the browser keeps its draft, and the next page compares it with the key.
        script.Post("webetcdRows.forget", KeyText.Format(edit.Key), edit.Text);
    }

    private void Replace(byte[] key, RowEdit? edit)
    {
        _edits.RemoveAll(other => other.Key.AsSpan().SequenceEqual(key));
        if (edit is not null)
        {
            _edits.Add(edit);
        }

        Changed?.Invoke();
    }
}
