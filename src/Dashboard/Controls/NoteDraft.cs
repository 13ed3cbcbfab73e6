using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Controls;

/// <summary>The text of a <see cref="NoteField"/>. The form that writes owns it, and clears it for its next write.</summary>
public sealed class NoteDraft
{
    public string Text
    {
        get;
        set
        {
            field = value ?? "";
            Check(field);
        }
    } = "";

    /// <summary>Why the text in the browser cannot be a note. The field shows it, and the form must not write meanwhile.</summary>
    public string? Problem { get; private set; }

    public bool IsValid => Problem is null;

    /// <summary>Judges a text that is still being typed.</summary>
    public void Check(string typed) => Problem = ChangeNote.Check(typed.AsSpan().Trim(' ').ToString())?.Message;

    public void Clear() => Text = "";
}
