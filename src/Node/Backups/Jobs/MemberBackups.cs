using System.Security.Cryptography;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>Saves and deletes the full backups of one member. One task calls it.</summary>
/// <param name="scratch">Holds a temporary copy while a backup is verified.</param>
internal sealed class MemberBackups(
    BackupSettings settings,
    IBackupPlace place,
    PlaceSurveyor surveyor,
    NoteKeeper notes,
    BackupKeyFile keyFile,
    ScratchFiles scratch,
    TimeProvider time,
    Random random)
{
    private const int MaxNameAttempts = 8;

    /// <summary>All attempts together stay within the time by which clocks may differ.</summary>
    private const int MaxSecondsPerAttempt = 5;

    /// <summary>The last backup, if its saving has failed and a bucket may have it nevertheless.</summary>
    private FailedBackup? _failed;

    public string Address => place.Address;

    private bool AreEncrypted => settings.KeyFile is not null;

    /// <summary>
    /// Finds a name that no other backup has, and notes it as this cluster's. Two clusters with the same member names and schedule
    /// would otherwise overwrite each other's file. Each writes its note before it looks, so at least one sees the other.
    /// </summary>
    public async Task<ClaimedName> ClaimAsync(CapturedBackup state, DateTimeOffset now, CancellationToken cancellation)
    {
        long storedBytes = AreEncrypted ? BackupEncryption.StoredBytesOf(state.Bytes) : state.Bytes;
        DateTimeOffset takenAt = now;
        for (int attempt = 0; attempt < MaxNameAttempts; attempt++)
        {
            string name = BackupName.Of(surveyor.Prefixes[0], takenAt, AreEncrypted);
            StoredNote? note = null;
            bool isTaken = false;
            try
            {
                isTaken = (await surveyor.LastBackup.ListAsync(cancellation)).Any(file => file.Name == name);
                if (!isTaken)
                {
                    note = await notes.ClaimAsync(name, state, storedBytes, cancellation);
                    isTaken = (await surveyor.Notes.ListAsync(cancellation)).Any(other => other.Note.Backup == name && other.Name != note.Name);
                }
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // A backup without a note is better than none. The pruning reports a place that cannot be listed.
            }

            var claim = new ClaimedName(name, takenAt, note?.Name);
            if (!isTaken)
            {
                return claim;
            }

            await ReleaseAsync(claim, cancellation);
            takenAt += TimeSpan.FromSeconds(note is null ? 1 : random.Next(1, MaxSecondsPerAttempt + 1));
        }

        throw new IOException(
            $"No file name is available for the backup: other backups in {Address} already use the timestamps of the next few seconds.");
    }

    /// <summary>
    /// Stores a backup and verifies it. After a failure in a bucket the note stays, because the pruning needs it to delete the file or
    /// the unfinished upload. Call <see cref="RetryReadBackAsync"/> before the next attempt.
    /// </summary>
    /// <exception cref="IOException">The backup cannot be written or read back, or is not valid.</exception>
    public async Task SaveAsync(ClaimedName claim, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellation)
    {
        string name = claim.Name;
        BackupKey? key = null;
        bool hasBegun = false;
        try
        {
            key = keyFile.Read();
            content = content.Select(Begin);
            content = key is null ? content : BackupEncryption.EncryptAsync(content, key, cancellation);
            surveyor.RecordUnread(name);
            await place.SaveAsync(name, content, stored => CheckAsync(name, key, stored, cancellation), cancellation);
        }
        catch (Exception error) when (hasBegun && place is not DirectoryPlace)
        {
            _failed = new FailedBackup(name, key, error is UnreadFileException ? time.GetTimestamp() : null);
            throw;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            surveyor.Forget(name);
            await ReleaseAsync(claim, cancellation);
            throw;
        }

        surveyor.RecordBackup(name);

        ReadOnlyMemory<byte> Begin(ReadOnlyMemory<byte> part)
        {
            hasBegun = true;
            return part;
        }
    }

    /// <summary>Reads the file of the last attempt, if that has failed. Returns whether it is a good backup after all.</summary>
    /// <exception cref="IOException">It still cannot be read. No other backup may be saved, or they would fill the bucket.</exception>
    public async Task<bool> RetryReadBackAsync(CancellationToken cancellation)
    {
        if (_failed is not (var name, var key, var uploadedAt))
        {
            return false;
        }

        TimeSpan? sinceUpload = uploadedAt is { } at ? time.GetElapsedTime(at) : null;
        bool? isIntact = await ReadBack.RetryAsync(place, name, sinceUpload, stored => CheckAsync(name, key, stored, cancellation), cancellation);
        _failed = null;
        if (isIntact == true)
        {
            surveyor.RecordBackup(name);
        }
        else if (isIntact == false)
        {
            surveyor.RecordDeleted(name);
        }

        return isIntact == true;
    }

    public string AddressOf(string name) => place.AddressOf(name);

    /// <summary>Refuses a backup that could fill the disk of the data directory: with the copy that its verification needs, or with its own file.</summary>
    /// <exception cref="IOException">There is too little space.</exception>
    public static void RequireSpace(IBackupPlace place, ScratchFiles scratch, bool isEncrypted, long backupBytes)
    {
        long neededBytes = StoredBackup.SpareBytes + (isEncrypted || place is not DirectoryPlace ? backupBytes : 0);

        // A directory that is short of space may be on the same disk.
        if (place is DirectoryPlace directory && directory.FreeBytes < neededBytes + backupBytes)
        {
            neededBytes += backupBytes;
        }

        if (scratch.FreeBytes < neededBytes)
        {
            throw new IOException($"The disk has no space to save and verify a backup: {neededBytes} bytes are needed.");
        }
    }

    /// <inheritdoc cref="RequireSpace(IBackupPlace, ScratchFiles, bool, long)"/>
    public void RequireSpace(long backupBytes) => RequireSpace(place, scratch, AreEncrypted, backupBytes);

    /// <summary>Deletes this member's old backups with their notes, and the unfinished files of an earlier process.</summary>
    /// <param name="savedAt">The time in the name of the backup that was just saved.</param>
    /// <returns>Whether an old backup stays until a later one has a base.</returns>
    public async Task<bool> PruneAsync(DateTimeOffset savedAt, CancellationToken cancellation)
    {
        string[] prefixes = surveyor.Prefixes;
        Ownership first = await surveyor.SurveyAsync(hasTimeout: true, cancellation);
        string[] old = OldBackupsOf(first);

        // One wrong listing could hide the chain or the note that makes a backup needed.
        Ownership second = old.Length > 0 ? await surveyor.SurveyAsync(hasTimeout: true, cancellation) : first;
        old = [.. old.Intersect(OldBackupsOf(second))];
        foreach (string name in old)
        {
            await place.DeleteAsync(name, cancellation);
            surveyor.RecordDeleted(name);
        }

        // Compares whole names: the files of member n1-a also begin with n1-, and its unfinished backup must not be deleted.
        await place.DeleteUnfinishedAsync(
            name => BackupName.TimeOfOwn(name, prefixes) is not null && second.OwnerOf(name) == Owner.Own, cancellation);
        string[] oldNotes = [.. PruningRules.FindOldNotes(second, prefixes, old)];
        await surveyor.Notes.DeleteAsync(oldNotes, cancellation);
        foreach (StoredNote stored in second.OwnNotes.Where(stored => oldNotes.Contains(stored.Name)))
        {
            surveyor.Forget(stored.Note.Backup!);
        }

        return SurplusOf(first).Concat(SurplusOf(second)).Except(old).Any();

        IEnumerable<string> SurplusOf(Ownership listing) => settings.FindOldBackups(listing, prefixes, settings.KeepCount, savedAt);

        string[] OldBackupsOf(Ownership listing)
        {
            string? lastBase = settings.IsContinuous ? PruningRules.FindLastBase(listing, prefixes, savedAt) : null;
            return [.. SurplusOf(listing).Where(name => name != lastBase)];
        }
    }

    /// <summary>Deletes the note of a backup that has left nothing. If that fails, a later pruning deletes it.</summary>
    private async Task ReleaseAsync(ClaimedName claim, CancellationToken cancellation)
    {
        try
        {
            await surveyor.Notes.DeleteAsync(claim.Note is null ? [] : [claim.Note], cancellation);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The caller reports the first error.
        }
    }

    /// <exception cref="WrongContentException">The stored file is not a valid backup.</exception>
    private async Task CheckAsync(string name, BackupKey? key, Stream stored, CancellationToken cancellation)
    {
        string address = place.AddressOf(name);
        var backup = new StoredBackup(address, isEncrypted => isEncrypted == (key is not null)
            ? key
            : throw new WrongContentException($"{address} does not begin with the data that was written to it."));
        try
        {
            using IDiskFile file = await backup.OpenAsync(stored, scratch, cancellation);
            BackupHash.Verify(file);
            new BackupReader(file).Summarize();
        }
        catch (Exception error) when (
            error is StorageException { InnerException: not IOException } or IOException { InnerException: CryptographicException })
        {
            throw new WrongContentException(error.Message, error);
        }
    }

    /// <param name="UploadedAt">The timestamp at which the bucket confirmed the upload; null if it has not.</param>
    private sealed record FailedBackup(string Name, BackupKey? Key, long? UploadedAt);
}

/// <param name="TakenAt">The time in the name.</param>
/// <param name="Note">The name of its note; null if that could not be saved.</param>
internal sealed record ClaimedName(string Name, DateTimeOffset TakenAt, string? Note);
