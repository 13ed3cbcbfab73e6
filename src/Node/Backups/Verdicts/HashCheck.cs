using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>Checks the hash with which a full backup ends. A mismatch is a <see cref="WrongContentException"/>.</summary>
/// <param name="address">The address of the backup, for error messages.</param>
internal sealed class HashCheck(string address)
{
    private const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>The hash that a base has for the backup; null if there is no base.</summary>
    public ByteString? Expected { get; init; }

    /// <summary>Whether only <see cref="Expected"/> is compared, and not the content.</summary>
    public bool SkipsContent { get; init; }

    /// <summary>Reads a file from an offset to its end. Each part is valid until the next part is requested.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> PartsOf(IDiskFile file, long offset)
    {
        byte[] buffer = new byte[BackupCipher.ChunkBytes];
        while (file.Read(offset, buffer) is > 0 and int read)
        {
            offset += read;
            yield return buffer.AsMemory(0, read);
        }
    }

    /// <summary>Returns the parts of a backup, and throws after the last one.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> PassAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> content)
    {
        using var hasher = new BackupHasher();
        await foreach (ReadOnlyMemory<byte> part in content)
        {
            hasher.Append(part.Span);
            yield return part;
        }

        if (!SkipsContent && !hasher.IsValid())
        {
            throw new WrongContentException($"{address} is damaged: the hash at its end does not match its content.");
        }

        if (Expected is not null && !hasher.Tail.SequenceEqual(Expected.Span))
        {
            throw new WrongContentException($"{address} is not the full backup that the change files build on.");
        }
    }

    /// <summary>Checks an open backup, and disposes it if that fails.</summary>
    public async Task VerifyAsync(IDiskFile file, CancellationToken cancellation)
    {
        try
        {
            long offset = SkipsContent ? Math.Max(0, file.Length - HashBytes) : 0;
            await PassAsync(PartsOf(file, offset).ToAsyncEnumerable()).CountAsync(cancellation);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
