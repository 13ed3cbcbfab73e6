using System.Collections.Concurrent;
using System.Text.Json;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>The notes in a place. They have a folder of their own, which programs that list full backups do not see. Thread-safe.</summary>
internal sealed class NoteStore(IBackupPlace place)
{
    public const string Folder = "clusters";

    /// <summary>Each failed download may take minutes, and a restore must not wait for hundreds of them.</summary>
    public const int MaxUnreadNotes = 3;

    private const string Suffix = ".json";
    private const int MaxBytes = 1 << 20;

    private readonly IBackupPlace _files = place.Inner(Folder);
    private readonly BackupFileReader _reader = new(new ChainStore(place), key: null);

    /// <summary>The files with a lasting verdict, which are not read again.</summary>
    private readonly ConcurrentDictionary<StoredFile, ReadNote> _known = new();

    /// <summary>The member's note that was uploaded but not read back. One task saves notes.</summary>
    private (string Name, byte[] Content)? _unread;

    /// <summary>Returns the notes, the oldest first. A note that is damaged or refused is left out, so it proves nothing.</summary>
    /// <exception cref="IOException">A note was not read. A member must not judge whose files these are without it.</exception>
    public async Task<IReadOnlyList<StoredNote>> ListAsync(CancellationToken cancellation)
    {
        // Notes stay for long, so a rule of the bucket may archive them. That must not stop backups.
        NoteListing listing = await ReadAllAsync(await _files.ListAsync(cancellation), maxUnread: 1, cancellation);
        return listing.Unusable.FirstOrDefault(verdict => verdict.HasFailed) is { } failed
            ? throw new UnusableFileException(file: null, failed)
            : listing.Notes;
    }

    /// <summary>Returns the notes that can be read, and the verdicts on the others. No error of the place is thrown.</summary>
    public async Task<NoteListing> ListReadableAsync(CancellationToken cancellation)
    {
        IReadOnlyList<StoredFile> files;
        try
        {
            files = await _files.ListAsync(cancellation);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new NoteListing([], [FileVerdict.OfUnread(_files.Address, error) with { IsOfFolder = true }]);
        }

        return await ReadAllAsync(files, MaxUnreadNotes, cancellation);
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
            // Otherwise a lasting failure would leave a note each minute. A note that is missing after that minute is lost.
            await ReadBack.RetryAsync(
                _files, unread.Name, ReadBack.MaxDelay, stored => CheckAsync(unread.Name, unread.Content, stored, cancellation), cancellation);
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

    private static bool IsNote(StoredFile file) => file.Name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <param name="maxUnread">After so many failed reads, the remaining notes are left out.</param>
    private async Task<NoteListing> ReadAllAsync(IReadOnlyList<StoredFile> listed, int maxUnread, CancellationToken cancellation)
    {
        StoredFile[] files = [.. listed.Where(IsNote).OrderBy(file => file.Name, StringComparer.Ordinal)];
        List<StoredNote> notes = [];
        List<FileVerdict> unusable = [];
        foreach (StoredFile file in files.TakeWhile(_ => unusable.Count(verdict => verdict.HasFailed) < maxUnread))
        {
            ReadNote read = _known.GetValueOrDefault(file) ?? await ReadAsync(file, cancellation);
            if (read.Verdict.IsLasting)
            {
                _known[file] = read;
            }

            if (read.Note is { } note)
            {
                notes.Add(new StoredNote(file.Name, note));
            }
            else if (read.Verdict.Kind != Verdict.Gone)
            {
                // A note that is gone was replaced by its member since the listing.
                unusable.Add(read.Verdict);
            }
        }

        foreach (StoredFile gone in _known.Keys.Except(files))
        {
            _known.TryRemove(gone, out _);
        }

        return new NoteListing([.. notes.OrderBy(stored => stored.Note.TimeMs)], unusable);
    }

    private async Task CheckAsync(string name, byte[] content, Stream stored, CancellationToken cancellation)
    {
        byte[] found = new byte[content.Length + 1];
        int length = await StoredBytes.ReadAsync(stored, found, cancellation);
        if (!found.AsSpan(0, length).SequenceEqual(content))
        {
            throw new WrongContentException($"{_files.AddressOf(name)} does not contain the data that was written to it.");
        }
    }

    private async Task<ReadNote> ReadAsync(StoredFile file, CancellationToken cancellation)
    {
        string address = _files.AddressOf(file.Name);
        string damage = $"{address} is damaged: it is not a backup note.";
        if (file.Bytes is 0 or > MaxBytes)
        {
            return new ReadNote(Note: null, new FileVerdict(Verdict.Damaged, address, damage));
        }

        try
        {
            return new ReadNote(await _reader.ReadAsync(_files, file.Name, ParseAsync, cancellation), new FileVerdict(Verdict.Intact, address));
        }
        catch (UnusableFileException failure)
        {
            return new ReadNote(Note: null, failure.Verdict);
        }

        async Task<ClusterNote> ParseAsync(Stream stored)
        {
            byte[] content = new byte[file.Bytes];
            int length = await StoredBytes.ReadAsync(stored, content, cancellation);
            try
            {
                return JsonSerializer.Deserialize(content.AsSpan(0, length), NoteJson.Default.ClusterNote) ?? throw new JsonException();
            }
            catch (JsonException error)
            {
                throw new WrongContentException(damage, error);
            }
        }
    }

    private sealed record ReadNote(ClusterNote? Note, FileVerdict Verdict);
}

/// <param name="Notes">The oldest first.</param>
/// <param name="Unusable">The notes that are damaged or were not read.</param>
internal sealed record NoteListing(IReadOnlyList<StoredNote> Notes, IReadOnlyList<FileVerdict> Unusable);
