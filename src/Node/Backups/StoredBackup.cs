using System.Runtime.CompilerServices;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups;

/// <summary>Reads a stored backup, and decrypts it if its first bytes show that it is encrypted.</summary>
/// <param name="address">The address of the backup, for error messages.</param>
/// <param name="key">The key for decryption; null if the user gave no key.</param>
internal sealed class StoredBackup(string address, BackupKey? key)
{
    /// <summary>Space to leave free on the disk: a backup that fills it would stop the node.</summary>
    public const long SpareBytes = 64L << 20;
    private const long BytesBetweenSpaceChecks = 16L << 20;

    /// <summary>Reads the decrypted content. Each part is valid until the next part is requested.</summary>
    /// <exception cref="IOException">The backup cannot be read, or the key is wrong.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Stream stored, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        byte[] start = new byte[BackupCipher.HeaderBytes];
        int length = await StoredBytes.ReadAsync(stored, start, cancellation);
        if (IsEncrypted(start.AsSpan(0, length)))
        {
            await foreach (ReadOnlyMemory<byte> part in BackupEncryption.DecryptAsync(stored, start[..length], key!, address, cancellation))
            {
                yield return part;
            }

            yield break;
        }

        yield return start.AsMemory(0, length);
        byte[] buffer = new byte[BackupCipher.ChunkBytes];
        while (await StoredBytes.ReadAsync(stored, buffer, cancellation) is > 0 and int read)
        {
            yield return buffer.AsMemory(0, read);
        }
    }

    /// <summary>Opens the backup as a file with random access. An unencrypted local file is read in place. For other backups, the result is a temporary copy.</summary>
    /// <param name="scratch">Holds the copy, which is deleted when the result is disposed.</param>
    /// <exception cref="IOException">The backup cannot be read, the key is wrong, or there is no space for a copy.</exception>
    public async Task<IDiskFile> OpenAsync(Stream stored, ScratchFiles scratch, CancellationToken cancellation)
    {
        if (stored is FileStream { CanSeek: true } local)
        {
            byte[] start = new byte[BackupCipher.HeaderBytes];
            int length = await StoredBytes.ReadAsync(local, start, cancellation);
            if (!IsEncrypted(start.AsSpan(0, length)))
            {
                return BackupFile.Open(local.Name);
            }

            local.Position = 0;
        }

        IDiskFile copy = scratch.Create();
        try
        {
            long offset = 0;
            long nextSpaceCheck = 0;
            await foreach (ReadOnlyMemory<byte> part in ReadAsync(stored, cancellation))
            {
                if (offset >= nextSpaceCheck)
                {
                    nextSpaceCheck = offset + BytesBetweenSpaceChecks;
                    RequireSpace(scratch, address);
                }

                copy.Write(offset, part.Span);
                offset += part.Length;
            }

            return new NamedCopy(copy, address);
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    /// <exception cref="IOException">A temporary copy must not grow any further.</exception>
    public static void RequireSpace(ScratchFiles scratch, string address)
    {
        if (scratch.FreeBytes < SpareBytes)
        {
            throw new IOException($"Reading {address} needs a temporary copy, and the disk has no space for it.");
        }
    }

    private bool IsEncrypted(ReadOnlySpan<byte> start) => (BackupCipher.IsHeader(start), key) switch
    {
        (true, null) => throw new IOException($"{address} is encrypted: give its key with --key-file."),
        // Otherwise anyone with write access to the directory or bucket could replace an encrypted backup with a forged backup.
        (false, not null) => throw new IOException($"{address} is not encrypted, although a key is given. To accept it, omit --key-file."),
        (bool isEncrypted, _) => isEncrypted,
    };
}

/// <summary>A temporary copy that has the original's address in error messages.</summary>
internal sealed class NamedCopy(IDiskFile copy, string address) : IDiskFile
{
    public string Path => address;

    public long Length => copy.Length;

    public int Read(long offset, Span<byte> buffer) => copy.Read(offset, buffer);

    public void Write(long offset, ReadOnlySpan<byte> data) => copy.Write(offset, data);

    public void SetLength(long length) => copy.SetLength(length);

    public void Sync() => copy.Sync();

    public void Dispose() => copy.Dispose();
}
