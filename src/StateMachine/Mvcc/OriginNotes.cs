using WebEtcd.Shared.Protos.Origins;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>The number of origins with a note, and their heap. Other origins repeat so often that they need no count.</summary>
internal readonly record struct NoteSize(long Count, long Bytes)
{
    /// <summary>The row, its slot in the block, and the headers and padding of the note's two objects.</summary>
    private const int RowBytes = 152;

    public static NoteSize Of(OriginRow row) => row.Note.IsEmpty ? default : new NoteSize(1, RowBytes + row.Note.Length);

    public static NoteSize Sum(IEnumerable<NoteSize> sizes) => sizes.Aggregate(default(NoteSize), static (sum, size) => sum.Plus(size));

    public NoteSize Plus(NoteSize other) => new(Count + other.Count, Bytes + other.Bytes);
}

/// <summary>
/// Counts the notes of one block. Each note makes another row, so it also lets these rows share the texts of their author,
/// which <see cref="NoteSize"/> leaves out.
/// </summary>
internal sealed class OriginNotes
{
    private readonly HashSet<string> _texts = [];

    public NoteSize Size { get; private set; }

    /// <summary>Replaces texts only by equal ones, so other threads may read the row meanwhile.</summary>
    public void Add(OriginRow row)
    {
        if (row.Note.IsEmpty)
        {
            return;
        }

        row.User = Share(row.User);
        row.Address = Share(row.Address);
        row.Client = Share(row.Client);
        row.Token = Share(row.Token);
        Size = Size.Plus(NoteSize.Of(row));
    }

    private string Share(string text)
    {
        if (_texts.TryGetValue(text, out string? shared))
        {
            return shared;
        }

        _texts.Add(text);
        return text;
    }
}
