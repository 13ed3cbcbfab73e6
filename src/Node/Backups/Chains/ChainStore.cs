using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>The continuous backups in a place. They have a folder of their own, which programs that list full backups do not see.</summary>
internal sealed class ChainStore(IBackupPlace place)
{
    public const string Folder = "changes";

    /// <summary>The place of the pieces and bases.</summary>
    public IBackupPlace Files { get; } = place.Inner(Folder);

    /// <summary>The place of the full backups.</summary>
    public IBackupPlace Place => place;

    public string AddressOf(ChainFile file) => Files.AddressOf(file.Name);

    public Task<StampedChains> ListAsync(CancellationToken cancellation) => ListAsync(place.ListAsync, cancellation);

    /// <param name="listBackups">Lists the place of the full backups.</param>
    public async Task<StampedChains> ListAsync(Func<CancellationToken, Task<IReadOnlyList<StoredFile>>> listBackups, CancellationToken cancellation)
    {
        // A base is written after its full backup. In this order, a base without a backup means that the backup was deleted.
        Dictionary<ChainFile, StoredFile> chainFiles = [];
        foreach (StoredFile stored in (await Files.ListAsync(cancellation)).OrderBy(file => file.Name, StringComparer.Ordinal))
        {
            if (ChainFile.Parse(stored.Name) is { } file)
            {
                chainFiles[file] = stored;
            }
        }

        return new StampedChains((await listBackups(cancellation)).DistinctBy(file => file.Name).ToDictionary(file => file.Name), chainFiles);
    }

    /// <summary>Saves a file and reads it back. Returns its size.</summary>
    /// <param name="header">The fields that the name does not contain.</param>
    /// <param name="body">Whole frames.</param>
    /// <param name="onRead">Called for each frame that was read back.</param>
    public async Task<long> SaveAsync(
        ChainFile file, PieceHeader header, IAsyncEnumerable<ReadOnlyMemory<byte>> body, BackupKey? key, Action? onRead, CancellationToken cancellation)
    {
        IAsyncEnumerable<ReadOnlyMemory<byte>> content = PieceFrames.EncloseAsync(WithPositions(header, file), body, cancellation);
        content = key is null ? content : BackupEncryption.EncryptAsync(content, key, key.NewSeriesHeader(), cancellation);
        long bytes = 0;
        await Files.SaveAsync(file.Name, content.Select(Count), stored => VerifyAsync(file, stored, key, onRead, cancellation), cancellation);
        return bytes;

        ReadOnlyMemory<byte> Count(ReadOnlyMemory<byte> part)
        {
            bytes += part.Length;
            return part;
        }
    }

    /// <inheritdoc cref="ReadBack.RetryAsync"/>
    public Task<bool?> RetryReadBackAsync(ChainFile file, BackupKey? key, TimeSpan? sinceUpload, CancellationToken cancellation) =>
        ReadBack.RetryAsync(Files, file.Name, sinceUpload, stored => VerifyAsync(file, stored, key, onRead: null, cancellation), cancellation);

    /// <summary>Returns the frames of a file, the header first.</summary>
    /// <exception cref="DamagedPieceException">The file is damaged or was renamed, or the key is wrong.</exception>
    /// <exception cref="FileNotFoundException">The file was merged or pruned since it was listed.</exception>
    public async IAsyncEnumerable<PieceFrame> ReadAsync(ChainFile file, BackupKey? key, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using Stream stored = await Files.OpenAsync(file.Name, cancellation);
        await foreach (PieceFrame frame in ReadAsync(file, stored, key, cancellation))
        {
            yield return frame;
        }
    }

    public Task DeleteAsync(IEnumerable<ChainFile> files, CancellationToken cancellation) =>
        Files.DeleteAllAsync([.. files.Select(file => file.Name)], cancellation);

    /// <summary>Deletes the unfinished files that a crash of this member has left. A member of another cluster may have the same ID.</summary>
    public Task DeleteUnfinishedAsync(ulong chain, ulong writer, CancellationToken cancellation) =>
        Files.DeleteUnfinishedAsync(name => ChainFile.Parse(name) is { } file && file.Chain == chain && file.Writer == writer, cancellation);

    private static PieceHeader WithPositions(PieceHeader header, ChainFile file) => new(header)
    {
        Chain = file.Chain,
        FromIndex = file.From.Index,
        FromRevision = file.From.Revision,
        ToIndex = file.To.Index,
        ToRevision = file.To.Revision,
    };

    private static bool Matches(ReadOnlyMemory<byte> message, ChainFile file)
    {
        try
        {
            PieceHeader header = PieceHeader.Parser.ParseFrom(message.Span);
            return header.Equals(WithPositions(header, file));
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    private async Task VerifyAsync(ChainFile file, Stream stored, BackupKey? key, Action? onRead, CancellationToken cancellation)
    {
        await foreach (PieceFrame _ in ReadAsync(file, stored, key, cancellation))
        {
            onRead?.Invoke();
        }
    }

    private async IAsyncEnumerable<PieceFrame> ReadAsync(
        ChainFile file, Stream stored, BackupKey? key, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string address = AddressOf(file);
        StoredBackup backup = file.IsEncrypted && key is not null
            ? new(address, isEncrypted => isEncrypted ? key : throw new DamagedPieceException($"{address} is damaged: it is not encrypted."))
            : new(address, key);
        IAsyncEnumerable<ReadOnlyMemory<byte>> content = backup.ReadAsync(stored, cancellation);
        await using IAsyncEnumerator<PieceFrame> frames = PieceFrames.ReadAsync(content, address, cancellation).GetAsyncEnumerator(cancellation);
        while (await MoveNextAsync())
        {
            yield return frames.Current.Kind != FrameKind.Header || Matches(frames.Current.Message, file)
                ? frames.Current
                : throw new DamagedPieceException($"{address} is damaged: its content does not match its file name.");
        }

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await frames.MoveNextAsync();
            }
            catch (IOException error) when (error.InnerException is CryptographicException)
            {
                throw new DamagedPieceException(error.Message, error);
            }
        }
    }
}
