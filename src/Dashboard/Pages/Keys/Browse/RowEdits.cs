using System.Globalization;
using Microsoft.JSInterop;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>
/// The values that the user has typed in rows of any folder. Each stays until it is saved or discarded. The browser keeps a copy of each as a
/// draft, for a reload, another page and another member.
/// </summary>
public sealed class RowEdits(IJSRuntime script)
{
    private const string DraftPrefix = "row:";

    private readonly List<RowEdit> _edits = [];

    internal event Action? Changed;

    /// <summary>The edit whose field is shown; null for none.</summary>
    internal RowEdit? Open { get; private set; }

    /// <summary>The edits that have no field at the moment.</summary>
    internal IEnumerable<RowEdit> Waiting => _edits.Where(edit => edit != Open);

    internal static string DraftNameOf(RowEdit edit) => DraftPrefix + KeyText.Format(edit.Key);

    internal RowEdit? Find(byte[] key) => _edits.Find(edit => edit.Key.AsSpan().SequenceEqual(key));

    /// <summary>Shows the field of an edit, or none. The text of the previous field waits.</summary>
    internal void Show(RowEdit? edit)
    {
        if (Open is { IsChanged: false } && Open != edit)
        {
            _edits.Remove(Open);
        }

        if (edit is not null && !_edits.Contains(edit))
        {
            _edits.Add(edit);
        }

        Open = edit;
        Changed?.Invoke();
    }

    /// <summary>Returns the change; null if nothing was written.</summary>
    internal async Task<KeyUndo?> SaveAsync(RowEdit edit, IKeyBrowserService browser, CallContext call)
    {
        bool isSaved = await edit.SaveAsync(browser, call);

        // The user may have typed on meanwhile.
        if (isSaved && !edit.IsChanged)
        {
            await DiscardAsync(edit);
        }

        return isSaved ? edit.Change : null;
    }

    internal async Task DiscardAsync(RowEdit edit)
    {
        _edits.Remove(edit);
        Open = Open == edit ? null : Open;
        Changed?.Invoke();
        await script.InvokeVoidAsync("webetcd.dropDraft", DraftNameOf(edit));
    }

    /// <summary>Takes over the drafts of the browser.</summary>
    /// <param name="keys">Reads values with their secrets.</param>
    internal async Task ResumeAsync(IKeyValueService keys, Masks masks, CallContext call)
    {
        foreach (string[] draft in (await script.InvokeAsync<string[]?>("webetcd.listDrafts", DraftPrefix) ?? []).Chunk(3))
        {
            if (draft is [var name, var text, var note]
                && KeyText.TryParse(name, out _) is { Length: > 0 } key
                && long.TryParse(note, NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
                && await RowEdit.ResumeAsync(key, text, revision, keys, masks, call) is var edit
                && Find(key) is null)
            {
                _edits.Add(edit);
                await (edit.IsChanged ? Task.CompletedTask : DiscardAsync(edit));
                Changed?.Invoke();
            }
        }
    }
}
