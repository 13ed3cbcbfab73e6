using System.Collections.Concurrent;
using System.Text.Json;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>The notes in a place. They have a folder of their own, which programs that list full backups do not see. Thread-safe.</summary>
internal sealed class NoteStore(IBackupPlace place)
{
    public const string Folder = "clusters";
    private const string Suffix = ".json";
    private const int MaxBytes = 1 << 20;

    private readonly IBackupPlace _files = place.Inner(Folder);

    /// <summary>Each file is read once. Null for a damaged file.</summary>
    private readonly ConcurrentDictionary<StoredFile, ClusterNote?> _known = new();

    /// <summary>The member's note that was uploaded but not read back. One task saves notes.</summary>
    private (string Name, byte[] Content)? _unread;

    /// <summary>Returns the notes, the oldest first. A note that is damaged or refused is left out, so it proves nothing.</summary>
    public Task<IReadOnlyList<StoredNote>> ListAsync(CancellationToken cancellation) => ListAsync(onRefused: null, cancellation);

    /// <inheritdoc cref="ListAsync(CancellationToken)"/>
    public async Task<IReadOnlyList<StoredNote>> ListAsync(Action<Exception>? onRefused, CancellationToken cancellation)
    {
        StoredFile[] files = [.. (await _files.ListAsync(cancellation)).Where(IsNote).OrderBy(file => file.Name, StringComparer.Ordinal)];
        List<StoredNote> notes = [];
        foreach (StoredFile file in files)
        {
            try
            {
                if (!_known.TryGetValue(file, out ClusterNote? note))
                {
                    _known[file] = note = await ReadAsync(file, cancellation);
                }

                if (note is not null)
                {
                    notes.Add(new StoredNote(file.Name, note));
                }
            }
            catch (Exception error) when (PlaceErrors.IsRefusal(error))
            {
                // Notes stay for long, so a rule of the bucket may archive them. That must not stop backups or restores.
                onRefused?.Invoke(error);
            }
        }

        foreach (StoredFile gone in _known.Keys.Except(files))
        {
            _known.TryRemove(gone, out _);
        }

        return [.. notes.OrderBy(stored => stored.Note.TimeMs)];
    }

    /// <summary>Saves a note and reads it back.</summary>
    /// <param name="nonce">A random number, because members of two clusters may have the same ID and name.</param>
    public async Task<StoredNote> SaveAsync(ClusterNote note, uint nonce, CancellationToken cancellation)
    {
        string name = $"{note.Backup ?? $"member-{note.MemberId:x}"}.{nonce:x8}{Suffix}";
        byte[] content = JsonSerializer.SerializeToUtf8Bytes(note, NoteJson.Default.ClusterNote);
        bool isOfMember = note.Backup is null;
        if (isOfMember && _unread is { } unread)
        {
            // Otherwise a lasting failure would leave a note each minute.
            await ReadBack.RetryAsync(_files, unread.Name, stored => CheckAsync(unread.Name, unread.Content, stored, cancellation), cancellation);
            _unread = null;
        }

        try
        {
            IAsyncEnumerable<ReadOnlyMemory<byte>> parts = new ReadOnlyMemory<byte>[] { content }.ToAsyncEnumerable();
            await _files.SaveAsync(name, parts, stored => CheckAsync(name, content, stored, cancellation), cancellation);
        }
        catch (UnreadFileException) when (isOfMember)
        {
            _unread = (name, content);
            throw;
        }

        return new StoredNote(name, note);
    }

    public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellation) =>
        names.Count == 0 ? Task.CompletedTask : _files.DeleteAllAsync(names, cancellation);

    private static bool IsNote(StoredFile file) => file.Name.EndsWith(Suffix, StringComparison.Ordinal) && file.Bytes is > 0 and <= MaxBytes;

    private async Task CheckAsync(string name, byte[] content, Stream stored, CancellationToken cancellation)
    {
        byte[] found = new byte[content.Length + 1];
        int length = await StoredBytes.ReadAsync(stored, found, cancellation);
        if (!found.AsSpan(0, length).SequenceEqual(content))
        {
            throw new WrongContentException($"{_files.AddressOf(name)} does not contain the data that was written to it.");
        }
    }

    private async Task<ClusterNote?> ReadAsync(StoredFile file, CancellationToken cancellation)
    {
        try
        {
            await using Stream stored = await _files.OpenAsync(file.Name, cancellation);
            byte[] content = new byte[file.Bytes];
            int length = await StoredBytes.ReadAsync(stored, content, cancellation);
            return JsonSerializer.Deserialize(content.AsSpan(0, length), NoteJson.Default.ClusterNote);
        }
        catch (Exception error) when (error is JsonException or FileNotFoundException)
        {
            // Its member may have replaced the note since the listing.
            return null;
        }
    }
}
