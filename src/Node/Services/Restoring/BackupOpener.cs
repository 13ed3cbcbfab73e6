using WebEtcd.Node.Backups;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Services.Restoring;

/// <summary>Opens a backup by the rules of a running node for keys and for disk space.</summary>
/// <param name="name">The name of the backup in errors.</param>
/// <param name="findKey">Returns the key for an encrypted backup; null if there is no key.</param>
internal sealed class BackupOpener(string name, ScratchFiles scratch, Func<BackupKey?> findKey)
{
    /// <summary>Refuses a backup that is not encrypted: anyone who can write to the place of the backups could have put it there.</summary>
    public bool RequiresEncryption { get; init; }

    /// <exception cref="IOException">The backup cannot be read, is incomplete, has another key, or is too large for the disk.</exception>
    public Task<IDiskFile> OpenAsync(Stream stored, CancellationToken cancellation) =>
        new StoredBackup(name, ChooseKey) { CheckCopy = RequireSpace }.UnpackAsync(stored, scratch, cancellation);

    private BackupKey? ChooseKey(bool isEncrypted)
    {
        if (isEncrypted)
        {
            return findKey() ?? throw new IOException($"{name} is encrypted: enter its key.");
        }

        return RequiresEncryption
            ? throw new IOException($"{name} is not encrypted, although --backup-key-file is set. If you trust the file, upload it.")
            : null;
    }

    /// <summary>The node goes on writing to this disk, so the copy takes at most half of its free space.</summary>
    private void RequireSpace(long copiedBytes)
    {
        if (scratch.FreeBytes < Math.Max(copiedBytes, StoredBackup.SpareBytes))
        {
            throw new IOException($"Reading {name} needs a temporary copy, which would take more than half of the free space of this member's disk.");
        }
    }
}
