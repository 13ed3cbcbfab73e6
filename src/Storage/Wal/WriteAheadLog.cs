using System.Buffers.Binary;
using System.Diagnostics;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Storage.Wal;

/// <summary>
/// The write-ahead log. Batches first wait in a queue. A flush copies their records into the current page in memory, writes the page to its file and
/// makes it durable. Full pages are written at once. Any thread may flush, one at a time. Checkpoints, snapshots and the end of the log flush first,
/// so none of them passes a queued batch. This class reads the log only at start.
/// </summary>
internal sealed class WriteAheadLog : IDisposable
{
    private readonly WalSegments _segments;
    private readonly WalGeometry _geometry;
    private readonly WalContents _contents;
    private readonly WalTail _tail;
    private readonly BatchQueue _queue = new();
    private readonly Lock _appendGate = new();
    private readonly Lock _contentsGate = new();
    private readonly SyncLatency _latency;
    private readonly byte[] _hardStateBytes = new byte[HardStateCodec.Bytes];
    private WalPosition _end;
    private ulong _durableLsn;
    private bool _hasUnsyncedRecords;
    private long _writtenBatch;
    private long _durableBatch;

    private WriteAheadLog(WalSegments segments, WalContents contents, WalPosition tail, SyncLatency latency)
    {
        _segments = segments;
        _geometry = segments.Geometry;
        _contents = contents;
        _tail = new WalTail(segments, tail.Address);
        _end = tail;
        _durableLsn = tail.NextLsn - 1;
        _durableAddress = tail.Address;
        _latency = latency;
    }

    internal SyncLatency Latency => _latency;

    /// <summary>Bytes written since the log was opened, including frames and padding.</summary>
    internal long WrittenBytes => Volatile.Read(ref _tailAddress) - _openedAt;

    /// <summary>End address of the log. It never decreases.</summary>
    internal long TailAddress => Volatile.Read(ref _tailAddress);

    /// <summary>The address after the last durable record.</summary>
    internal long DurableAddress => Volatile.Read(ref _durableAddress);

    /// <summary>The number of the last durable batch.</summary>
    internal long DurableBatch => Volatile.Read(ref _durableBatch);

    private long _tailAddress;
    private long _durableAddress;
    private long _openedAt;

    /// <summary>Number of entries appended since the log was opened.</summary>
    internal long AppendedEntries => Interlocked.Read(ref _appendedEntries);

    /// <summary>Index of the last written entry. Any thread may read it.</summary>
    internal ulong LastIndex => _contents.LastIndex;

    private long _appendedEntries;

    /// <summary>Bytes of the entries after the checkpoint that the log had when it was opened.</summary>
    internal long ReplayedBytes { get; private init; }

    /// <summary>Where the reading of the log has ended.</summary>
    internal WalScanResult Scan { get; private init; }

    /// <summary>Reads a log, and changes no file. Call <see cref="PrepareForAppends"/> before the first append.</summary>
    internal static WriteAheadLog Read(WalSegments segments, WalStart start, ReplayLimit limit, SyncLatency latency, out LoadedLog loaded)
    {
        segments.DropPageCache();
        var contents = new WalContents(segments.Geometry, start);
        var replay = new WalReplay(segments, contents, limit);
        WalScanResult result = WalScanner.Scan(segments, start.Position, replay.OnRecord);
        loaded = replay.Finish();
        return new WriteAheadLog(segments, contents, result.End, latency)
        {
            _tailAddress = result.End.Address,
            _openedAt = result.End.Address,
            Scan = result,
            ReplayedBytes = loaded.Entries.Where(entry => entry.Index > limit.CheckpointIndex).Sum(EntryStore.BytesOf),
        };
    }

    /// <summary>Makes the records that were read durable, and removes the segments before their start and the bytes after their end.</summary>
    internal void PrepareForAppends(WalStart start)
    {
        _segments.DeleteSpares();
        _segments.RetireBefore(_geometry.SegmentOf(start.Position.Address));
        _segments.RewriteRange(Math.Max(Scan.FirstUnprovenAddress, start.Position.Address), Scan.End.Address);
        _segments.EndAt(Scan.End.Address, Scan.HasIncompleteWrite);
    }

    /// <summary>Describes all segments, oldest first. It uses neither the disk nor a lock. Any thread.</summary>
    internal SegmentView[] DescribeSegments()
    {
        long tail = TailAddress;
        return [.. _segments.Active.Select(Describe)];

        SegmentView Describe(WalSegment segment)
        {
            long length = segment.KnownLength;
            return new SegmentView
            {
                Number = segment.Number,
                FileBytes = length,
                UsedBytes = Math.Clamp(tail - (segment.Number * _geometry.SegmentBytes), 0, length),
                LastIndex = _contents.LastIndexIn(segment.Number),
            };
        }
    }

    /// <summary>Queues a batch without waiting for the disk, and returns its number.</summary>
    internal long Enqueue(HardState? hardState, IReadOnlyList<Entry> entries)
    {
        _segments.Latch.ThrowIfFailed();
        return _queue.Add(hardState, entries);
    }

    internal void Append(HardState? hardState, IReadOnlyList<Entry> entries, bool sync)
    {
        Enqueue(hardState, entries);
        WriteQueued();
        if (sync)
        {
            SyncWritten();
        }
    }

    /// <summary>Makes all batches durable that were queued before the call, unless the given one is durable already.</summary>
    internal void Flush(long batch = long.MaxValue)
    {
        lock (_appendGate)
        {
            if (_durableBatch < batch)
            {
                WriteQueued();
                SyncWritten();
            }
        }
    }

    /// <summary>
    /// The first half of a flush. Each batch keeps its own hard state: under a later one, a torn write could leave a replaced entry as committed.
    /// </summary>
    internal void WriteQueued()
    {
        lock (_appendGate)
        {
            _segments.Latch.ThrowIfFailed();
            List<LogBatch> batches = _queue.TakeAll();
            try
            {
                foreach (LogBatch batch in batches)
                {
                    long startedAt = Stopwatch.GetTimestamp();
                    AppendBatch(batch.HardState, batch.Entries);
                    _latency.Written(Stopwatch.GetElapsedTime(startedAt));
                    _writtenBatch = batch.Number;
                }
            }
            catch (Exception e)
            {
                _segments.Latch.Set(e);
                throw;
            }

            batches.Clear();
            _segments.Latch.ThrowIfFailed();
        }
    }

    /// <summary>The second half of a flush.</summary>
    internal void SyncWritten()
    {
        lock (_appendGate)
        {
            if (_hasUnsyncedRecords)
            {
                Sync();
            }

            _segments.Latch.ThrowIfFailed();
            Volatile.Write(ref _durableBatch, _writtenBatch);
        }
    }

    /// <summary>
    /// Makes the entries up to an index durable. Used by checkpoints, which must never be ahead of the log. It flushes even if the log has that
    /// index, because a queued batch may replace the entry.
    /// </summary>
    internal void EnsureDurable(ulong index)
    {
        lock (_appendGate)
        {
            Flush();
            if (_contents.LastIndex < index)
            {
                throw new InvalidOperationException($"entry {index} was applied, but the log ends at entry {_contents.LastIndex}");
            }
        }
    }

    /// <summary>The hard state comes first, so that an incomplete batch never leaves an entry with a higher term than the hard state.</summary>
    private void AppendBatch(HardState? hardState, IReadOnlyList<Entry> entries)
    {
        lock (_contentsGate)
        {
            // After an incomplete batch the log still has the entries that were to be replaced. They must not count as committed.
            bool commitsReplacement = entries.Count > 0 && entries[0].Index <= _contents.LastIndex && entries[0].Index <= hardState?.Commit;
            if (hardState is { } state)
            {
                AppendHardState(commitsReplacement ? state with { Commit = entries[0].Index - 1 } : state);
            }

            for (int i = 0; i < entries.Count; i++)
            {
                Entry entry = entries[i];
                AppendRecord(WalRecordType.Entry, (byte)entry.Type, entry.Term, entry.Index, entry.Data.Span);
                _contents.OnEntry(entry.Index, entry.Term);
            }

            if (commitsReplacement)
            {
                AppendHardState(hardState.GetValueOrDefault());
            }

            Interlocked.Add(ref _appendedEntries, entries.Count);
        }
    }

    private void AppendHardState(HardState state)
    {
        HardStateCodec.Write(_hardStateBytes, state);
        AppendRecord(WalRecordType.HardState, 0, state.Term, 0, _hardStateBytes);
        _contents.OnHardState(state);
    }

    /// <summary>
    /// Returns the start of the log after a snapshot has replaced all entries: the position after the last record. On return all earlier records are durable.
    /// Nothing may be appended before <see cref="RestartAt"/>.
    /// </summary>
    internal WalStart StartAfterSnapshot(ulong index, ulong term, HardState hardState)
    {
        lock (_appendGate)
        {
            Flush();
            return new WalStart(_end, hardState, index, term);
        }
    }

    /// <summary>Starts the log again at a new start. Call it after META names that start. Earlier segments are released.</summary>
    internal void RestartAt(WalStart start)
    {
        ForgetBefore(start);
        _segments.RetireBefore(_geometry.SegmentOf(start.Position.Address));
    }

    /// <summary>As <see cref="RestartAt"/>, but changes no file.</summary>
    internal void ForgetBefore(WalStart start)
    {
        lock (_contentsGate)
        {
            _contents.RestartAt(start);
        }
    }

    internal HardState HardState
    {
        get
        {
            lock (_contentsGate)
            {
                return _contents.HardState;
            }
        }
    }

    internal (ulong Index, ulong Term) StartOfEntries
    {
        get
        {
            lock (_contentsGate)
            {
                return (_contents.StartIndex, _contents.StartTerm);
            }
        }
    }

    /// <summary>The new start of the log if the entries up to an index are no longer needed.</summary>
    internal WalStart StartAfter(ulong index)
    {
        lock (_contentsGate)
        {
            return _contents.StartAfter(Math.Clamp(index, _contents.StartIndex, _contents.LastIndex));
        }
    }

    /// <summary>
    /// The new start of a log that keeps as many of the entries after <paramref name="oldest"/> as fit into <paramref name="maxBytes"/>, and always the
    /// entries after <paramref name="newest"/>.
    /// </summary>
    internal WalStart StartWithinSize(ulong oldest, ulong newest, long maxBytes)
    {
        ulong low = Math.Min(oldest, newest);
        ulong high = newest;
        while (low < high)
        {
            ulong middle = low + ((high - low) / 2);
            if (TailAddress - StartAfter(middle).Position.Address > maxBytes)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return StartAfter(low);
    }

    /// <summary>Releases all segments and terms before a new start. Call it after META names that start.</summary>
    internal void ReleaseBefore(WalStart start)
    {
        lock (_contentsGate)
        {
            _contents.RemoveBefore(start);
        }

        _segments.RetireBefore(_geometry.SegmentOf(start.Position.Address));
    }

    public void Dispose()
    {
        if (_segments.Latch.Failure is null)
        {
            Flush();
        }

        _segments.Dispose();
    }

    private void AppendRecord(WalRecordType type, byte entryType, ulong term, ulong index, ReadOnlySpan<byte> payload)
    {
        WalRecordFlags continuation = WalRecordFlags.None;
        while (payload.Length > _geometry.MaxPayloadBytes)
        {
            AppendFrame(type, continuation | WalRecordFlags.HasMore, entryType, term, index, payload[.._geometry.MaxPayloadBytes]);
            payload = payload[_geometry.MaxPayloadBytes..];
            continuation = WalRecordFlags.Continuation;
        }

        AppendFrame(type, continuation, entryType, term, index, payload);
    }

    private void AppendFrame(WalRecordType type, WalRecordFlags flags, byte entryType, ulong term, ulong index, ReadOnlySpan<byte> payload)
    {
        long address = _end.Address;
        int length = WalFrame.LengthFor(payload.Length, address);
        if (_geometry.OffsetInPage(address) + WalFrame.PrefixBytes + length > _geometry.PageBytes)
        {
            // Records do not cross pages.
            address = (_geometry.PageOf(address) + 1) << _geometry.PageBits;
            length = WalFrame.LengthFor(payload.Length, address);
        }

        WalPosition position = _end with { Address = address };
        if (!flags.HasFlag(WalRecordFlags.Continuation))
        {
            _contents.OnFrame(position);
        }

        uint crc = WalFrame.Encode(_tail.Add(address, length), new WalFrame.Fields
        {
            Type = type,
            Flags = flags,
            EntryType = entryType,
            PreviousCrc = position.PreviousCrc,
            Lsn = position.NextLsn,
            DurableLsn = _durableLsn,
            Term = term,
            Index = index,
            Payload = payload,
        });
        _end = new WalPosition(address + WalFrame.PrefixBytes + length, crc, position.NextLsn + 1);
        Volatile.Write(ref _tailAddress, _end.Address);
        _hasUnsyncedRecords = true;
    }

    private void Sync()
    {
        _segments.Latch.ThrowIfFailed();
        _latency.Begin();
        try
        {
            _tail.Write();
            _segments.Sync();
        }
        catch (Exception e)
        {
            _segments.Latch.Set(e);
            throw;
        }

        _segments.Latch.ThrowIfFailed();
        _durableLsn = _end.NextLsn - 1;
        Volatile.Write(ref _durableAddress, _end.Address);
        _hasUnsyncedRecords = false;
        _latency.End();
    }
}

/// <summary>
/// The current page of the log, in memory. Records follow each other and never cross a page. Only whole sectors are written, so the last sector is written
/// again with the next records. Not thread-safe.
/// </summary>
internal sealed class WalTail
{
    private readonly WalSegments _segments;
    private readonly WalGeometry _geometry;
    private readonly byte[] _page;
    private long _pageStart;
    private long _writtenEnd;
    private long _end;

    /// <param name="end">End of the log. Later bytes in the files are ignored.</param>
    internal WalTail(WalSegments segments, long end)
    {
        _segments = segments;
        _geometry = segments.Geometry;
        _page = GC.AllocateUninitializedArray<byte>(_geometry.PageBytes);
        _pageStart = _geometry.PageOf(end) << _geometry.PageBits;
        (_writtenEnd, _end) = (end, end);
        segments.Read(_geometry.PageOf(end), _page);
        _page.AsSpan(_geometry.OffsetInPage(end)).Clear();
    }

    /// <summary>Reserves space for a record and returns the span for its frame.</summary>
    /// <param name="address">End of the last record, or the start of a later page.</param>
    /// <param name="length">Length of the frame, which must fit into the page.</param>
    internal Span<byte> Add(long address, int length)
    {
        if (address - _pageStart >= _page.Length)
        {
            // Unwritten parts of the files are zeros, so the unused end of the page need not be written.
            Write();
            _page.AsSpan().Clear();
            _pageStart = _geometry.PageOf(address) << _geometry.PageBits;
            _writtenEnd = address;
        }

        Span<byte> record = _page.AsSpan(_geometry.OffsetInPage(address), WalFrame.PrefixBytes + length);
        BinaryPrimitives.WriteInt32LittleEndian(record, length);
        _end = address + record.Length;
        return record[WalFrame.PrefixBytes..];
    }

    /// <summary>Passes all added records to the operating system.</summary>
    internal void Write()
    {
        if (_writtenEnd == _end)
        {
            return;
        }

        int from = (int)(_writtenEnd - _pageStart) / WalGeometry.SectorBytes * WalGeometry.SectorBytes;
        int to = ((int)(_end - _pageStart) + WalGeometry.SectorBytes - 1) / WalGeometry.SectorBytes * WalGeometry.SectorBytes;
        _segments.Write(_geometry.SegmentOf(_pageStart), _geometry.OffsetInSegment(_pageStart) + from, _page.AsSpan(from, to - from));
        _writtenEnd = _end;
    }
}
