using System.IO.Compression;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Backups;

/// <summary>Recognizes compressed backups by their first bytes. Unpacks gzip and zip, and names the other formats.</summary>
/// <param name="address">The address of the backup, for error messages.</param>
/// <param name="scratch">Holds a copy of a zip archive that can only be read from start to end.</param>
internal sealed class PackedBackup(string address, ScratchFiles scratch) : IDisposable
{
    /// <summary>Enough for the marks of all formats; that of tar comes last.</summary>
    private const int HeadBytes = 512;
    private const int TarMarkOffset = 257;
    private const int DatabaseMarkOffset = 16;
    private const int MaxLayers = 3;
    private const long MaxZipDirectoryBytes = 1 << 20;
    private readonly Stack<IDisposable> _opened = new();

    /// <summary>Whether <see cref="OpenAsync"/> has found a compressed file.</summary>
    public bool IsPacked { get; private set; }

    /// <summary>Called with the size of the copy of a zip archive before each write to it. Throws to refuse the copy.</summary>
    public Action<long>? CheckCopy { get; init; }

    /// <summary>
    /// Returns the unpacked content, which may be encrypted. For a seekable file that is not compressed, that is <paramref name="stored"/>
    /// itself. The result is valid until this object is disposed.
    /// </summary>
    /// <exception cref="IOException">The format cannot be unpacked, or an archive does not hold exactly one backup.</exception>
    /// <exception cref="InvalidDataException">The compressed data is damaged. Reads of the result throw this too.</exception>
    public async Task<Stream> OpenAsync(Stream stored, CancellationToken cancellation)
    {
        Stream content = stored;
        for (int layer = 0; layer <= MaxLayers; layer++)
        {
            byte[] head = await ReadHeadAsync(content, cancellation);
            content = Rewind(content, head);
            if (IsBackup(head))
            {
                return content;
            }

            if (head is [0x1F, 0x8B, ..])
            {
                content = Keep(new GZipStream(content, CompressionMode.Decompress, leaveOpen: true));
            }
            else if (head is [(byte)'P', (byte)'K', 3, 4, ..] or [(byte)'P', (byte)'K', 5, 6, ..])
            {
                content = await OpenEntryAsync(content.CanSeek ? content : await CopyAsync(content, cancellation), cancellation);
            }
            else if (OtherFormatOf(head) is { } format)
            {
                throw new IOException($"{address} {format}.");
            }
            else
            {
                // Other content is not unpacked any further: a small file could fill the disk.
                return IsPacked ? throw new IOException(
                    $"{address} is compressed, and is incomplete or does not contain a backup.") : content;
            }

            IsPacked = true;
        }

        throw new IOException($"{address} is compressed more than {MaxLayers} times: unpack it first.");
    }

    public void Dispose()
    {
        while (_opened.TryPop(out IDisposable? opened))
        {
            opened.Dispose();
        }
    }

    private static bool IsBackup(ReadOnlySpan<byte> head) =>
        BackupCipher.IsHeader(head) || (head.Length > DatabaseMarkOffset && head[DatabaseMarkOffset..] is [0xED, 0xDA, 0x0C, 0xED, ..]);

    private static string? OtherFormatOf(ReadOnlySpan<byte> head) => head switch
    {
        [0x28, 0xB5, 0x2F, 0xFD, ..] or [0x50, 0x2A, 0x4D, 0x18, ..] => "is compressed with zstd: unpack it first, with 'zstd -d'",
        [0xFD, (byte)'7', (byte)'z', (byte)'X', (byte)'Z', 0, ..] => "is compressed with xz: unpack it first, with 'xz -d'",
        [(byte)'B', (byte)'Z', (byte)'h', ..] => "is compressed with bzip2: unpack it first, with 'bzip2 -d'",
        [0x04, 0x22, 0x4D, 0x18, ..] => "is compressed with lz4: unpack it first, with 'lz4 -d'",
        [(byte)'7', (byte)'z', 0xBC, 0xAF, ..] => "is a 7z archive: unpack it first, with '7z x'",
        { Length: > TarMarkOffset } when head[TarMarkOffset..].StartsWith("ustar"u8) => "is a tar archive: unpack it first, with 'tar -xf'",
        _ => null,
    };

    private static async Task<byte[]> ReadHeadAsync(Stream content, CancellationToken cancellation)
    {
        byte[] head = new byte[HeadBytes];
        return head[..await StoredBytes.ReadAsync(content, head, cancellation)];
    }

    private Stream Rewind(Stream content, byte[] head)
    {
        if (!content.CanSeek)
        {
            return Keep(new RewoundStream(head, content));
        }

        content.Position = 0;
        return content;
    }

    /// <summary>Chooses the entry by its content: RKE, for example, packs the state of the cluster beside the backup.</summary>
    private async Task<Stream> OpenEntryAsync(Stream zip, CancellationToken cancellation)
    {
        // The runtime keeps the whole directory of an archive in memory.
        LimitedStream limited = Keep(new LimitedStream(zip, $"{address} is a zip archive with too many files: unpack it first."));
        limited.RemainingBytes = MaxZipDirectoryBytes;
        IReadOnlyList<ZipArchiveEntry> entries = Keep(new ZipArchive(limited, ZipArchiveMode.Read, leaveOpen: true)).Entries;
        limited.RemainingBytes = long.MaxValue;

        List<ZipArchiveEntry> backups = [];
        foreach (ZipArchiveEntry entry in entries)
        {
            if (entry.IsEncrypted)
            {
                throw new IOException($"{address} is a password-protected zip archive: unpack it first.");
            }

            await using Stream content = await entry.OpenAsync(cancellation);
            if (IsBackup(await ReadHeadAsync(content, cancellation)))
            {
                backups.Add(entry);
            }
        }

        return backups.Count == 1
            ? Keep(await backups[0].OpenAsync(cancellation))
            : throw new IOException($"{address} is a zip archive with {backups.Count} backups in it: unpack it first, and name the file to use.");
    }

    /// <summary>The directory of a zip archive is at its end. Without a copy on disk, the runtime would read the whole archive into memory.</summary>
    private async Task<Stream> CopyAsync(Stream content, CancellationToken cancellation)
    {
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Options = FileOptions.DeleteOnClose };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        FileStream copy = Keep(new FileStream(scratch.NewPath(), options));
        byte[] buffer = new byte[BackupCipher.ChunkBytes];
        while (await StoredBytes.ReadAsync(content, buffer, cancellation) is > 0 and int read)
        {
            CheckCopy?.Invoke(copy.Position);
            StoredBackup.RequireSpace(scratch, address);
            await copy.WriteAsync(buffer.AsMemory(0, read), cancellation);
        }

        return copy;
    }

    private T Keep<T>(T opened)
        where T : IDisposable
    {
        _opened.Push(opened);
        return opened;
    }

    /// <summary>Returns bytes that were already read from a stream, and then its rest. Does not own that stream.</summary>
    private sealed class RewoundStream(ReadOnlyMemory<byte> head, Stream rest) : ForwardStream
    {
        private ReadOnlyMemory<byte> _head = head;

        public override int Read(byte[] buffer, int offset, int count) =>
            _head.IsEmpty ? rest.Read(buffer, offset, count) : ReadHead(buffer.AsSpan(offset, count));

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _head.IsEmpty ? rest.ReadAsync(buffer, cancellationToken) : ValueTask.FromResult(ReadHead(buffer.Span));

        private int ReadHead(Span<byte> buffer)
        {
            int count = Math.Min(buffer.Length, _head.Length);
            _head.Span[..count].CopyTo(buffer);
            _head = _head[count..];
            return count;
        }
    }
}
