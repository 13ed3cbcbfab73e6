using System.Runtime.CompilerServices;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups;

/// <summary>Reads a stored backup, and unpacks and decrypts it as its first bytes demand.</summary>
/// <param name="address">The address of the backup, for error messages.</param>
/// <param name="chooseKey">Gets whether the backup is encrypted, and then returns its key; otherwise null. Throws to refuse the backup.</param>
internal sealed class StoredBackup(string address, Func<bool, BackupKey?> chooseKey)
{
    /// <summary>Space to leave free on the disk: a backup that fills it would stop the node.</summary>
    public const long SpareBytes = 64L << 20;
    private const long BytesBetweenSpaceChecks = 4L << 20;

    /// <param name="key">The key of <c>--key-file</c>; null if the user gave no key.</param>
    public StoredBackup(string address, BackupKey? key)
        : this(address, isEncrypted => RequireMatch(address, key, isEncrypted))
    {
    }

    /// <summary>Called with the size of a temporary copy while it grows. Throws to refuse the copy.</summary>
    public Action<long>? CheckCopy { get; init; }

    /// <summary>Reads the decrypted content. Each part is valid until the next part is requested.</summary>
    /// <exception cref="IOException">The backup cannot be read, or the key is wrong.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Stream stored, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        byte[] start = new byte[BackupCipher.HeaderBytes];
        int length = await StoredBytes.ReadAsync(stored, start, cancellation);
        if (chooseKey(BackupCipher.IsHeader(start.AsSpan(0, length))) is { } key)
        {
            await foreach (ReadOnlyMemory<byte> part in BackupEncryption.DecryptAsync(stored, start[..length], key, address, cancellation))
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
            if (chooseKey(BackupCipher.IsHeader(start.AsSpan(0, length))) is null)
            {
                return new NamedCopy(BackupFile.Open(local.Name), address);
            }

            local.Position = 0;
        }

        return await CopyAsync(ReadAsync(stored, cancellation), scratch);
    }

    /// <summary>Writes the content of the backup to a temporary copy, which is deleted when the result is disposed.</summary>
    public async Task<IDiskFile> CopyAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> content, ScratchFiles scratch)
    {
        IDiskFile copy = scratch.Create();
        try
        {
            long offset = 0;
            long nextSpaceCheck = 0;
            await foreach (ReadOnlyMemory<byte> part in content)
            {
                if (offset >= nextSpaceCheck)
                {
                    nextSpaceCheck = offset + BytesBetweenSpaceChecks;
                    CheckCopy?.Invoke(offset);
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

    /// <summary>Like <see cref="OpenAsync"/>, for a backup that may be compressed.</summary>
    public Task<IDiskFile> UnpackAsync(Stream stored, ScratchFiles scratch, CancellationToken cancellation)
    {
        return UnpackAsync(stored, scratch, OpenCompleteAsync, cancellation);

        async Task<IDiskFile> OpenCompleteAsync(Stream content, Action<IDiskFile> requireComplete)
        {
            IDiskFile file = await OpenAsync(content, scratch, cancellation);
            try
            {
                requireComplete(file);
                return file;
            }
            catch
            {
                file.Dispose();
                throw;
            }
        }
    }

    /// <summary>Unpacks a backup that may be compressed, while <paramref name="use"/> reads it.</summary>
    /// <param name="use">Gets the content, which may be encrypted, and a check for the file that it makes of it.</param>
    /// <exception cref="IOException">The backup cannot be unpacked, or is incomplete.</exception>
    public async Task<T> UnpackAsync<T>(
        Stream stored, ScratchFiles scratch, Func<Stream, Action<IDiskFile>, Task<T>> use, CancellationToken cancellation)
    {
        using var packed = new PackedBackup(address, scratch) { CheckCopy = CheckCopy };
        try
        {
            return await use(await packed.OpenAsync(TimedUpload.Limit(stored, TimeProvider.System), cancellation), RequireComplete);
        }
        catch (InvalidDataException error)
        {
            throw new IOException($"{address} is compressed, and cannot be unpacked: {error.Message}", error);
        }

        // The runtime does not report that compressed data ends early.
        void RequireComplete(IDiskFile file)
        {
            if (packed.IsPacked && !BackupHash.HasWholeSectors(file))
            {
                throw new IOException(
                    $"{address} is compressed, and is incomplete or does not contain a backup: it unpacks to {file.Length} bytes.");
            }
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

    private static BackupKey? RequireMatch(string address, BackupKey? key, bool isEncrypted) => (isEncrypted, key) switch
    {
        (true, null) => throw new KeyMismatchException($"{address} is encrypted: give its key with --key-file."),
        // Otherwise anyone with write access to the directory or bucket could replace an encrypted backup with a forged backup.
        (false, not null) => throw new KeyMismatchException($"{address} is not encrypted, although a key is given. To accept it, omit --key-file."),
        _ => key,
    };
}

/// <summary>A file is encrypted and no key is given, or the reverse.</summary>
internal sealed class KeyMismatchException(string message) : IOException(message);

/// <summary>A file or its temporary copy, with the backup's address in error messages.</summary>
internal sealed class NamedCopy(IDiskFile copy, string address) : IDiskFile
{
    public string Path => address;

    public long Length => copy.Length;

    public PathMatch CompareWithPath() => PathMatch.Unknown;

    public int Read(long offset, Span<byte> buffer) => copy.Read(offset, buffer);

    public bool IsMissingInCache(long offset, int length) => false;

    public bool TryReadUncached(long offset, Span<byte> buffer) => false;

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

    public void Write(long offset, ReadOnlySpan<byte> data) => copy.Write(offset, data);

    public bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        Write(offset, data);
        return true;
    }

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => TryWrite(offset, data);

    public void SetLength(long length) => copy.SetLength(length);

    public void Allocate(long length) => SetLength(length);

    public bool TryFree(long offset, long length) => false;

    public void Sync() => copy.Sync();

    public void StartWriting(long offset, long length)
    {
    }

    public void WaitForWriting(long offset, long length)
    {
    }

    public void DropCache()
    {
    }

    public void Dispose() => copy.Dispose();
}
