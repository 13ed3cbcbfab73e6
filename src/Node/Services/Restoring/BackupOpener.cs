using System.Runtime.CompilerServices;
using WebEtcd.Node.Backups;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Services.Restoring;

/// <summary>
/// Unpacks and decrypts a backup for a running node. A plain local file is read in place. Any other backup is copied into a scratch file
/// without a name, so a killed node leaves nothing behind.
/// </summary>
/// <param name="name">The name of the backup in errors.</param>
/// <param name="findKey">Returns the key for an encrypted backup; null if there is no key.</param>
internal sealed class BackupOpener(string name, ScratchFiles scratch, Func<BackupKey?> findKey)
{
    private const long BytesBetweenSpaceChecks = 4L << 20;

    /// <summary>Refuses a backup that is not encrypted: anyone who can write to the place of the backups could have put it there.</summary>
    public bool RequiresEncryption { get; init; }

    /// <exception cref="IOException">The backup cannot be read, is incomplete, has another key, or is too large for the disk.</exception>
    public async Task<IDiskFile> OpenAsync(Stream stored, CancellationToken cancellation)
    {
        try
        {
            using var packed = new PackedBackup(name, scratch) { CheckCopy = RequireSpace };
            Stream content = await packed.OpenAsync(stored, cancellation);
            byte[] header = new byte[BackupCipher.HeaderBytes];
            header = header[..await StoredBytes.ReadAsync(content, header, cancellation)];
            if (BackupCipher.IsHeader(header))
            {
                BackupKey key = findKey() ?? throw new IOException($"{name} is encrypted: enter its key.");
                return await CopyAsync([], BackupEncryption.DecryptAsync(content, header, key, name, cancellation));
            }

            if (RequiresEncryption)
            {
                throw new IOException($"{name} is not encrypted, although --backup-key-file is set. If you trust the file, upload it.");
            }

            return content is FileStream local && !packed.IsPacked
                ? new NamedCopy(BackupFile.Open(local.Name), name)
                : await CopyAsync(header, ReadAsync(content, cancellation));
        }
        catch (InvalidDataException error)
        {
            throw new IOException($"{name} is compressed, and cannot be unpacked: {error.Message}", error);
        }
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Stream content, [EnumeratorCancellation] CancellationToken cancellation)
    {
        byte[] buffer = new byte[BackupCipher.ChunkBytes];
        while (await StoredBytes.ReadAsync(content, buffer, cancellation) is > 0 and int read)
        {
            yield return buffer.AsMemory(0, read);
        }
    }

    private async Task<IDiskFile> CopyAsync(byte[] start, IAsyncEnumerable<ReadOnlyMemory<byte>> rest)
    {
        IDiskFile copy = scratch.Create();
        try
        {
            copy.Write(0, start);
            long offset = start.Length;
            long nextSpaceCheck = 0;
            await foreach (ReadOnlyMemory<byte> part in rest)
            {
                if (offset >= nextSpaceCheck)
                {
                    nextSpaceCheck = offset + BytesBetweenSpaceChecks;
                    RequireSpace(offset);
                }

                copy.Write(offset, part.Span);
                offset += part.Length;
            }

            return new NamedCopy(copy, name);
        }
        catch
        {
            copy.Dispose();
            throw;
        }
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
