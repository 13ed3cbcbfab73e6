using Microsoft.JSInterop;
using WebEtcd.Dashboard.Navigation;

namespace WebEtcd.Dashboard.Controls;

/// <summary>Reads and deletes the draft of a form, which the browser keeps field by field (drafts.js).</summary>
internal static class FormDraft
{
    /// <summary>Removes the draft from the browser, and returns it; null if the first field has none.</summary>
    /// <param name="names">The names of all fields.</param>
    /// <returns>The note and the format of the first field, and the text of each field; null for a field without a draft.</returns>
    public static async Task<(string Note, string? Format, string?[] Texts)?> TakeDraftAsync(this IJSRuntime script, string[] names)
    {
        if (await TakeAsync(names[0]) is not [string text, string note, .. var format])
        {
            return null;
        }

        string[]?[] others = await Task.WhenAll(names.Skip(1).Select(TakeAsync));
        script.Post("webetcd.releaseDraft", [.. names]);
        return (note, format.FirstOrDefault(), [text, .. others.Select(other => other?[0])]);

        async Task<string[]?> TakeAsync(string name) => await script.InvokeAsync<string[]?>("webetcd.takeDraft", name);
    }

    /// <summary>Deletes a draft that was saved or discarded.</summary>
    public static void DropDraft(this IJSRuntime script, string[] names) => script.Post("webetcd.dropDraft", [.. names]);
}
