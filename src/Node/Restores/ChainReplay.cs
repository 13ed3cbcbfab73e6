using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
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
internal sealed class ChainReplay(BackupFileReader reader, RestorePlan plan, BackupReader backup, ScratchFiles scratch, RestoreRules rules) : IDisposable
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
            catch (UnusableFileException failure) when (failure.Verdict.Kind == Verdict.Gone && !_isInPiece)
            {
                if (!await path.TryReplaceAsync(piece, known.To, cancellation))
                {
                    throw;
                }

                continue;
            }

            var link = new ChainLink(known, knownMarkMs, piece, marks.ShownMs);
            if (!rules.Accepts(link))
            {
                throw new UnusableFileException(piece, FileVerdict.OfWrongLink(link, reader.Store));
            }

            (known, knownMarkMs) = (piece, marks.EndMs);
        }

        if (known.To.Revision < plan.Revision)
        {
            // By its index the file has the wanted revision, but another timeline has reached that index with fewer writes.
            string address = reader.Store.AddressOf(known);
            string problem = $"{address} belongs to a different timeline than revision {plan.Revision}. Its last state is --at {known.To.Revision}.";
            throw new UnusableFileException(known, new FileVerdict(Verdict.Damaged, address, problem) { IsWrongLink = true });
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

    /// <summary>Returns the marks that the piece has for the known revision and for its own last one.</summary>
    /// <param name="known">The state so far. The piece may begin before it.</param>
    private async Task<(long ShownMs, long EndMs)> ReadAsync(ChainFile piece, BackupPosition known, CancellationToken cancellation)
    {
        _tables.BeginPiece();
        (long shownMs, long endMs) = (0, 0);
        await foreach (IMessage message in reader.ReadAsync(piece, cancellation))
        {
            _isInPiece = true;
            switch (message)
            {
                case PieceHeader header:
                    (shownMs, endMs) = (ChainLink.MarkOf(known.Revision, header), header.ToRevisionTimeMs);
                    break;
                case CopiedRecords batch:
                    AddRecords(batch, known.Revision);
                    break;
                case OriginBlockRow block:
                    shownMs = shownMs != 0 ? shownMs : ChainLink.MarkOf(known.Revision, block);
                    Spool(FrameKind.Origins, block);
                    break;
                case TableChange change when change.Index > known.Index && change.Index <= plan.MaxIndex:
                    _tables.Apply(change);
                    break;
            }
        }

        _isInPiece = false;
        return (shownMs, endMs);
    }

    /// <summary>Keeps the records that are wanted and not yet known.</summary>
    private void AddRecords(CopiedRecords batch, long knownRevision)
    {
        CopiedRecords? wanted = null;
        foreach ((Revision position, KeyValue record) in PieceContent.WithPositions(batch))
        {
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
    }

    private void Spool(FrameKind kind, IMessage message)
    {
        if (_spool.Length >= _nextSpaceCheck)
        {
            _nextSpaceCheck = _spool.Length + BytesBetweenSpaceChecks;
            StoredBackup.RequireSpace(scratch, reader.Store.Place.Address);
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
            foreach ((Revision position, KeyValue record) in PieceContent.WithPositions(batch))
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
