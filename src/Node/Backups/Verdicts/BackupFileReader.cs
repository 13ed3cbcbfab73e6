using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Storage;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>
/// Reads the files of a backup location, and judges each failure. Every method throws <see cref="UnusableFileException"/> with the
/// <see cref="Verdict"/> on a file that is not intact. Any other exception, such as an error of the local disk, is no verdict. Thread-safe.
/// </summary>
/// <param name="key">With a key, files that are not encrypted are refused, because they may be forged.</param>
internal sealed class BackupFileReader(ChainStore store, BackupKey? key)
{
    /// <summary>A wrong key must fail fast, also on a chain with thousands of files.</summary>
    public const int MaxKeyProbes = 3;

    /// <summary>True for a chain of which the key has opened a file, and false for one on which it has only been probed.</summary>
    private readonly ConcurrentDictionary<ulong, bool> _openedChains = new();

    public ChainStore Store => store;

    public bool HasOpened(ulong chain) => _openedChains.GetValueOrDefault(chain);

    /// <inheritdoc cref="PieceContent.ReadAsync"/>
    public IAsyncEnumerable<IMessage> ReadAsync(ChainFile file, CancellationToken cancellation) =>
        JudgeAsync(SubjectOf(file), PieceContent.ReadAsync(FramesOf(file, cancellation), file, store.AddressOf(file)), cancellation);

    /// <inheritdoc cref="PieceContent.ReadTimesAsync"/>
    public IAsyncEnumerable<IMessage> ReadTimesAsync(ChainFile file, CancellationToken cancellation) =>
        JudgeAsync(SubjectOf(file), PieceContent.ReadTimesAsync(FramesOf(file, cancellation)), cancellation);

    public async Task<PieceHeader> ReadHeaderAsync(ChainFile file, CancellationToken cancellation) =>
        (PieceHeader)await ReadTimesAsync(file, cancellation).FirstAsync(cancellation);

    /// <summary>Returns the <see cref="ChainLink">mark</see> that a file has for a revision; 0 for none.</summary>
    public async Task<long> ReadMarkAsync(ChainFile file, long revision, CancellationToken cancellation)
    {
        await foreach (IMessage message in ReadTimesAsync(file, cancellation))
        {
            long markMs = message is PieceHeader header ? ChainLink.MarkOf(revision, header) : ChainLink.MarkOf(revision, (OriginBlockRow)message);

            // The header has the marks of both ends, and the origins those between.
            if (markMs != 0 || revision <= file.From.Revision || revision >= file.To.Revision)
            {
                return markMs;
            }
        }

        return 0;
    }

    /// <summary>Reads a full backup to its end without a copy, and returns its verdict instead of throwing it.</summary>
    /// <param name="start">A base of the backup, whose chain may show that the key is right; null if it has none.</param>
    public async Task<FileVerdict> JudgeBackupAsync(string name, ChainFile? start, CancellationToken cancellation)
    {
        var subject = new Subject(store.Place.AddressOf(name), start);
        try
        {
            await ReadBackupAsync(subject, name, new HashCheck(subject.Address), cancellation).CountAsync(cancellation);
            return new FileVerdict(Verdict.Intact, subject.Address);
        }
        catch (UnusableFileException failure)
        {
            return failure.Verdict;
        }
    }

    /// <summary>Reads the full backup of a base to its end, without a copy.</summary>
    public async Task CheckBackupAsync(ChainFile start, PieceHeader header, CancellationToken cancellation)
    {
        var subject = new Subject(store.Place.AddressOf(start.Backup!), start);
        var check = new HashCheck(subject.Address) { Expected = header.BackupSha256 };
        await ReadBackupAsync(subject, start.Backup!, check, cancellation).CountAsync(cancellation);
    }

    /// <summary>Checks the full backup of a base as <see cref="CheckBackupAsync"/> does, and opens it for random access.</summary>
    /// <param name="checkCopy">See <see cref="StoredBackup.CheckCopy"/>.</param>
    public Task<IDiskFile> OpenBackupAsync(
        ChainFile start, PieceHeader header, bool skipsHashCheck, ScratchFiles scratch, Action<long>? checkCopy, CancellationToken cancellation) =>
        OpenBackupAsync(start.Backup!, (start, header.BackupSha256), skipsHashCheck, scratch, checkCopy, cancellation);

    /// <summary>Checks a full backup, and opens it for random access.</summary>
    /// <param name="start">Its base, and the hash that the base has for it; null if it has none.</param>
    public async Task<IDiskFile> OpenBackupAsync(
        string name,
        (ChainFile File, ByteString Hash)? start,
        bool skipsHashCheck,
        ScratchFiles scratch,
        Action<long>? checkCopy,
        CancellationToken cancellation)
    {
        var subject = new Subject(store.Place.AddressOf(name), start?.File);
        var check = new HashCheck(subject.Address) { Expected = start?.Hash, SkipsContent = skipsHashCheck };
        var backup = new StoredBackup(subject.Address, key) { CheckCopy = checkCopy };
        return store.Place is DirectoryPlace && key is null
            ? await ReadAsync(subject, store.Place, name, OpenInPlaceAsync, cancellation)
            : await CheckedCopy.WriteAsync(backup, ReadBackupAsync(subject, name, check, cancellation), scratch);

        async Task<IDiskFile> OpenInPlaceAsync(Stream stored)
        {
            IDiskFile file = await backup.OpenAsync(stored, scratch, cancellation);
            await check.VerifyAsync(file, cancellation);
            return file;
        }
    }

    /// <summary>Reads a file that needs no key, such as a note.</summary>
    /// <param name="parseAsync">Throws <see cref="WrongContentException"/> for damage. It may be called again.</param>
    public Task<T> ReadAsync<T>(IBackupPlace folder, string name, Func<Stream, Task<T>> parseAsync, CancellationToken cancellation) =>
        ReadAsync(new Subject(folder.AddressOf(name), File: null), folder, name, parseAsync, cancellation);

    /// <summary>Tries the key on a few files of a chain, once, to tell a damaged file from a wrong key.</summary>
    public async Task ProbeKeyAsync(BackupChain chain, ChainFile failed, CancellationToken cancellation)
    {
        if (key is null || !_openedChains.TryAdd(chain.Id, false))
        {
            return;
        }

        foreach (ChainFile file in chain.Files.Where(file => file != failed).Take(MaxKeyProbes).TakeWhile(_ => !HasOpened(chain.Id)))
        {
            try
            {
                await ReadHeaderAsync(file, cancellation);
            }
            catch (UnusableFileException)
            {
                // This file shows nothing about the key.
            }
        }
    }

    private static bool IsOfDecryption(Exception? error) => error is not null && (error is CryptographicException || IsOfDecryption(error.InnerException));

    private static bool IsOfReading(Exception error) => error is IOException or UnauthorizedAccessException or StorageException;

    private Subject SubjectOf(ChainFile file) => new(store.AddressOf(file), file);

    private IAsyncEnumerable<PieceFrame> FramesOf(ChainFile file, CancellationToken cancellation) =>
        Repeat(SubjectOf(file), () => store.ReadAsync(file, key, cancellation), frame => frame.Message, cancellation);

    private IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(Subject subject, string name, HashCheck check, CancellationToken cancellation)
    {
        return JudgeAsync(subject, check.PassAsync(Repeat(subject, ReadContentAsync, part => part, cancellation)), cancellation);

        async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadContentAsync()
        {
            await using Stream stored = await store.Place.OpenAsync(name, cancellation);
            await foreach (ReadOnlyMemory<byte> part in new StoredBackup(subject.Address, key).ReadAsync(stored, cancellation))
            {
                yield return part;
            }
        }
    }

    private async Task<T> ReadAsync<T>(Subject subject, IBackupPlace folder, string name, Func<Stream, Task<T>> parseAsync, CancellationToken cancellation)
    {
        return await JudgeAsync(subject, Repeat(subject, ReadOnceAsync, _ => default, cancellation), cancellation).FirstAsync(cancellation);

        async IAsyncEnumerable<T> ReadOnceAsync()
        {
            await using Stream stored = await folder.OpenAsync(name, cancellation);
            yield return await parseAsync(stored);
        }
    }

    private IAsyncEnumerable<T> Repeat<T>(
        Subject subject, Func<IAsyncEnumerable<T>> read, Func<T, ReadOnlyMemory<byte>> bytesOf, CancellationToken cancellation)
    {
        return store.Place.RepeatsReads ? read() : RepeatedRead.ReadAsync(read, bytesOf, IsTransient, cancellation);

        bool IsTransient(Exception error) => IsOfReading(error) && Judge(subject, error, hasOpened: false).HasFailed;
    }

    /// <summary>Passes the items of a file on, and turns a failure into its verdict.</summary>
    private async IAsyncEnumerable<T> JudgeAsync<T>(Subject subject, IAsyncEnumerable<T> content, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using IAsyncEnumerator<T> items = content.GetAsyncEnumerator(cancellation);
        for (bool hasOpened = false; ; hasOpened = true)
        {
            try
            {
                if (!await items.MoveNextAsync())
                {
                    yield break;
                }
            }
            catch (Exception error) when (IsOfReading(error))
            {
                cancellation.ThrowIfCancellationRequested();
                throw new UnusableFileException(subject.File, Judge(subject, error, hasOpened), error);
            }

            if (!hasOpened && key is not null && subject.File is { IsEncrypted: true } file)
            {
                _openedChains[file.Chain] = true;
            }

            yield return items.Current;
        }
    }

    /// <param name="hasOpened">Whether the beginning of this file could be read.</param>
    private FileVerdict Judge(Subject subject, Exception thrown, bool hasOpened)
    {
        // A backup that is read in place is opened a second time, and that wraps the error of the file system.
        Exception error = (thrown as StorageException)?.InnerException ?? thrown;
        string address = subject.Address;
        FileVerdict verdict = error switch
        {
            FileNotFoundException => new(Verdict.Gone, address, $"{address} does not exist."),
            KeyMismatchException => new(Verdict.OtherKey, address, error.Message) { IsKeyMismatch = true },
            _ when IsOfDecryption(error) => new(hasOpened ? Verdict.Damaged : Verdict.OtherKey, address, error.Message),
            WrongContentException => new(Verdict.Damaged, address, error.Message),
            InvalidProtocolBufferException => new(Verdict.Damaged, address, $"{address} is damaged: {error.Message}"),
            _ => FileVerdict.OfUnread(address, error),
        };
        return subject.File is { } file && HasOpened(file.Chain) ? verdict.WithRightKey() : verdict;
    }

    /// <param name="File">The piece or base that is read, or whose full backup is read; null for other files.</param>
    private sealed record Subject(string Address, ChainFile? File);
}
