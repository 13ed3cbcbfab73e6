using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Restores;

/// <summary>
/// Continues a full backup with pieces. Their records wait in a scratch file until the last compaction is known, and only those that it
/// keeps are restored. So a restore needs no more memory than the cluster did, however long the chain is.
/// </summary>
internal sealed class ChainReplay(ChainStore store, BackupKey? key, RestorePlan plan, BackupReader backup, ScratchFiles scratch, RestoreRules rules)
    : IDisposable
{
    private const long BytesBetweenSpaceChecks = 16 << 20;

    private readonly TableReplay _tables = new(backup.Tables(), plan);
    private readonly FrameSpool _spool = new(scratch.Create());
    private long _nextSpaceCheck;

    /// <summary>Whether a part of a piece has been applied. No other piece can go on from there.</summary>
    private bool _isInPiece;

    /// <inheritdoc cref="TableReplay.IsExact"/>
    public bool AreTablesExact => _tables.IsExact;

    /// <summary>Reads and checks the pieces. The result is valid until this object is disposed.</summary>
    /// <param name="baseMarkMs">The <see cref="ChainLink">mark</see> of the full backup's last revision.</param>
    public async Task<RestoredState> ReadAsync(PiecePath path, string description, long baseMarkMs, CancellationToken cancellation)
    {
        long baseCompaction = backup.Tables().ScheduledCompactRevision;
        (ChainFile known, long knownMarkMs) = (plan.Base, baseMarkMs);
        while (path.TakeNext() is { } piece)
        {
            (long ShownMs, long EndMs) marks;
            try
            {
                marks = await ReadAsync(piece, known.To, cancellation);
            }
            catch (FileNotFoundException) when (!_isInPiece)
            {
                if (!await path.TryReplaceAsync(piece, known.To, cancellation))
                {
                    throw;
                }

                continue;
            }
            catch (Exception error) when (error is DamagedPieceException or InvalidProtocolBufferException)
            {
                string cause = error is DamagedPieceException ? error.Message : $"{store.AddressOf(piece)} is damaged: {error.Message}";
                throw new UnusableFileException(piece,
                    $"{cause} The last state before this change file is --at {known.To.Revision}.", error);
            }

            var link = new ChainLink(known, knownMarkMs, piece, marks.ShownMs);
            if (!rules.Accepts(link))
            {
                throw new UnusableFileException(piece, link.Explain(store));
            }

            (known, knownMarkMs) = (piece, marks.EndMs);
        }

        if (known.To.Revision < plan.Revision)
        {
            // By its index the file has the wanted revision, but another timeline has reached that index with fewer writes.
            throw new UnusableFileException(
                known, $"{store.AddressOf(known)} belongs to a different timeline than revision {plan.Revision}. "
                    + $"Its last state is --at {known.To.Revision}.");
        }

        StateTables tables = _tables.Finish();
        long compacted = tables.ScheduledCompactRevision;
        if (compacted == baseCompaction)
        {
            return new RestoredState(description, tables, Records(), Origins(_ => true));
        }

        HashSet<Revision> kept = FindKept(compacted);
        HashSet<long> keptRevisions = [.. kept.Select(record => record.Main)];
        return new RestoredState(
            description,
            tables,
            Records().Where(record => record.Revision.Main >= compacted || kept.Contains(record.Revision)),
            Origins(revision => revision >= compacted || keptRevisions.Contains(revision)));
    }

    public void Dispose() => _spool.Dispose();

    private static IEnumerable<(Revision Position, KeyValue Record)> WithPositions(CopiedRecords batch)
    {
        var next = new Revision(batch.NextRevision, batch.NextPosition);
        foreach (KeyValue record in batch.Records)
        {
            Revision position = record.ModRevision == next.Main ? next : new Revision(record.ModRevision, 0);
            next = position with { Sub = position.Sub + 1 };
            yield return (position, record);
        }
    }

    /// <summary>Other files may replace a piece that cannot be read. An error of the scratch file is not caught here.</summary>
    private static async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<PieceFrame> frames, ChainFile piece, BackupPosition known)
    {
        try
        {
            return await frames.MoveNextAsync();
        }
        catch (Exception error) when (error is UnauthorizedAccessException or IOException and not (DamagedPieceException or FileNotFoundException))
        {
            throw new UnusableFileException(
                piece,
                $"{error.Message} Try again. The last state before this change file is --at {known.Revision}, which lacks all later changes.",
                error);
        }
    }

    /// <summary>Returns the marks that the piece has for the known revision and for its own last one.</summary>
    /// <param name="known">The state so far. The piece may begin before it.</param>
    private async Task<(long ShownMs, long EndMs)> ReadAsync(ChainFile piece, BackupPosition known, CancellationToken cancellation)
    {
        _tables.BeginPiece();
        (long shownMs, long endMs) = (0, 0);
        var last = new Revision(piece.From.Revision, -1);
        await using IAsyncEnumerator<PieceFrame> frames = store.ReadAsync(piece, key, cancellation).GetAsyncEnumerator(cancellation);
        while (await MoveNextAsync(frames, piece, known))
        {
            _isInPiece = true;
            PieceFrame frame = frames.Current;
            switch (frame.Kind)
            {
                case FrameKind.Header:
                    PieceHeader header = PieceHeader.Parser.ParseFrom(frame.Message.Span);
                    (shownMs, endMs) = (ChainLink.MarkOf(known.Revision, header), header.ToRevisionTimeMs);
                    break;
                case FrameKind.Records:
                    last = AddRecords(CopiedRecords.Parser.ParseFrom(frame.Message.Span), last, known.Revision, piece);
                    break;
                case FrameKind.Origins:
                    OriginBlockRow block = OriginBlockRow.Parser.ParseFrom(frame.Message.Span);
                    shownMs = shownMs != 0 ? shownMs : ChainLink.MarkOf(known.Revision, block);
                    Spool(FrameKind.Origins, block);
                    break;
                case FrameKind.TableChange when TableChange.Parser.ParseFrom(frame.Message.Span) is { } change
                    && change.Index > known.Index && change.Index <= plan.MaxIndex:
                    _tables.Apply(change);
                    break;
            }
        }

        if (last.Main != piece.To.Revision)
        {
            throw new DamagedPieceException($"{store.AddressOf(piece)} is damaged: it ends with revision {last.Main}.");
        }

        _isInPiece = false;
        return (shownMs, endMs);
    }

    /// <summary>Checks that the records continue the last one, and keeps the wanted ones. Returns the position of the last record.</summary>
    /// <param name="last">Has the position -1 at the beginning of a piece.</param>
    private Revision AddRecords(CopiedRecords batch, Revision last, long knownRevision, ChainFile piece)
    {
        CopiedRecords? wanted = null;
        foreach ((Revision position, KeyValue record) in WithPositions(batch))
        {
            if (position != new Revision(last.Main + 1, 0) && (last.Sub < 0 || position != last with { Sub = last.Sub + 1 }))
            {
                throw new DamagedPieceException($"{store.AddressOf(piece)} is damaged: record {position} does not continue revision {last.Main}.");
            }

            last = position;
            if (position.Main > knownRevision && position.Main <= plan.Revision)
            {
                wanted ??= new CopiedRecords { NextRevision = position.Main, NextPosition = position.Sub };
                wanted.Records.Add(record);
                if (record.Lease != 0)
                {
                    _tables.UseLease(record.Lease);
                }
            }
        }

        if (wanted is not null)
        {
            Spool(FrameKind.Records, wanted);
        }

        return last;
    }

    private void Spool(FrameKind kind, IMessage message)
    {
        if (_spool.Length >= _nextSpaceCheck)
        {
            _nextSpaceCheck = _spool.Length + BytesBetweenSpaceChecks;
            StoredBackup.RequireSpace(scratch, store.Place.Address);
        }

        _spool.Add(kind, message);
    }

    private IEnumerable<RevisionRecord> Records()
    {
        foreach (RevisionRecord record in backup.History(RestoredState.RaftIndex))
        {
            yield return record;
        }

        foreach (CopiedRecords batch in _spool.Read(FrameKind.Records).Select(CopiedRecords.Parser.ParseFrom))
        {
            foreach ((Revision position, KeyValue record) in WithPositions(batch))
            {
                yield return new RevisionRecord(position, RestoredState.RaftIndex, IsTombstone: record.Version == 0, record);
            }
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> Origins(Func<long, bool> isKept)
    {
        IEnumerable<OriginBlockRow> blocks = backup.Origins().Select(block => OriginBlockRow.Parser.ParseFrom(block.Span))
            .Concat(_spool.Read(FrameKind.Origins).Select(OriginBlockRow.Parser.ParseFrom));
        return OriginSlices.Select(blocks, revision => revision <= plan.Revision && isKept(revision))
            .Select(block => (ReadOnlyMemory<byte>)block.ToByteArray());
    }

    /// <summary>The last record of each key that exists at the compacted revision.</summary>
    private HashSet<Revision> FindKept(long compacted)
    {
        Dictionary<ByteString, Revision> newest = [];
        foreach (RevisionRecord record in Records().TakeWhile(record => record.Revision.Main <= compacted))
        {
            if (record.IsTombstone)
            {
                newest.Remove(record.KeyValue.Key);
            }
            else
            {
                newest[record.KeyValue.Key] = record.Revision;
            }
        }

        return [.. newest.Values];
    }
}
