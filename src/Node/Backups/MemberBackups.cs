using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups;

/// <summary>
/// The scheduled backups of one member. Several members can use the same directory or bucket, so file names begin with the member's name. Other files are not
/// touched.
/// </summary>
/// <param name="keyFile">File with the secret for encryption; null for no encryption. The file is read for each backup, so that it can be replaced.</param>
/// <param name="scratch">Holds a temporary copy while a backup is verified.</param>
internal sealed class MemberBackups(IBackupPlace place, string member, string? keyFile, ScratchFiles scratch)
{
    /// <summary>Reads the names of the cluster's members.</summary>
    public Func<IEnumerable<string>> MemberNames { get; init; } = static () => [];

    public string Address => place.Address;

    public bool AreEncrypted => keyFile is not null;

    private string[] Prefixes => BackupName.PrefixesOf(member, MemberNames());

    public string NameAt(DateTimeOffset time) => BackupName.Of(Prefixes[0], time, AreEncrypted);

    public async Task<IReadOnlyList<(StoredFile File, DateTimeOffset TakenAt)>> ListAsync(CancellationToken cancellation)
    {
        string[] prefixes = Prefixes;
        return
        [
            .. (await place.ListAsync(cancellation)).Select(file => (File: file, TakenAt: BackupName.TimeOfOwn(file.Name, prefixes)))
                .Where(backup => backup.TakenAt is not null)
                .Select(backup => (backup.File, TakenAt: backup.TakenAt!.Value))
                .OrderByDescending(backup => backup.TakenAt),
        ];
    }

    /// <summary>Stores a backup and verifies it. Returns its address.</summary>
    /// <exception cref="IOException">The backup cannot be written or read back.</exception>
    /// <exception cref="StorageException">The stored file is not a valid backup.</exception>
    public async Task<string> SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellation)
    {
        BackupKey? key = keyFile is null ? null : BackupKey.Read(keyFile);
        StoredBackup backup = new(place.AddressOf(name), key);
        await place.SaveAsync(name, key is null ? content : BackupEncryption.EncryptAsync(content, key, cancellation), CheckAsync, cancellation);
        return place.AddressOf(name);

        async Task CheckAsync(Stream stored)
        {
            using IDiskFile file = await backup.OpenAsync(stored, scratch, cancellation);
            BackupHash.Verify(file);
            new BackupReader(file).Summarize();
        }
    }

    /// <summary>Refuses a backup that could fill the disk of the data directory: with the copy that its verification needs, or with its own file.</summary>
    /// <exception cref="IOException">There is too little space.</exception>
    public void RequireSpace(long backupBytes)
    {
        long neededBytes = StoredBackup.SpareBytes + (AreEncrypted || place is not DirectoryPlace ? backupBytes : 0);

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

    /// <summary>
    /// Deletes all but the newest backups, and unfinished files of an earlier process. Backups with a later date neither count nor
    /// are deleted: they would displace every new backup, and if it is this clock that is wrong, they are the good ones.
    /// </summary>
    /// <param name="savedAt">
    /// The time that was passed to <see cref="NameAt"/> last. That backup is the newest one, so every later date is wrong.
    /// </param>
    public async Task PruneAsync(int keepCount, DateTimeOffset savedAt, CancellationToken cancellation)
    {
        IReadOnlyList<(StoredFile File, DateTimeOffset TakenAt)> backups = await ListAsync(cancellation);
        foreach ((StoredFile file, _) in backups.Where(backup => backup.TakenAt <= savedAt).Skip(keepCount))
        {
            await place.DeleteAsync(file.Name, cancellation);
        }

        // Compares whole names: the files of member n1-a also begin with n1-, and its unfinished backup must not be deleted.
        string[] prefixes = Prefixes;
        await place.DeleteUnfinishedAsync(name => BackupName.TimeOfOwn(name, prefixes) is not null, cancellation);
    }
}
