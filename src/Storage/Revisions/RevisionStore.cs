using FASTER.core;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using Session = FASTER.core.ClientSession<
    WebEtcd.Storage.Revisions.RevisionKey,
    FASTER.core.SpanByte,
    FASTER.core.SpanByte,
    WebEtcd.Storage.Revisions.ReadTarget,
    FASTER.core.Empty,
    WebEtcd.Storage.Revisions.RevisionFunctions>;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// The revision store, based on FasterKV. A checkpoint is a log address: all records before the address are on disk, and recovery ends exactly there.
/// FasterKV's own checkpoints are not used, because they could also contain records of later entries.
/// <para>
/// Threads: only the apply thread appends; one background thread may compact at the same time; any thread reads.
/// </para>
/// </summary>
internal sealed class RevisionStore : IRevisionStore, IDisposable
{
    private const int HashBucketBytes = 64;

    private readonly FasterKV<RevisionKey, SpanByte> _store;
    private readonly RevisionDevice _device;
    private readonly SpaceReclaimer _space;
    private readonly RevisionLayout _layout;
    private readonly Session _writer;
    private readonly Lock _writeGate = new();
    private readonly PauseInterrupt _interrupt = new();
    private volatile bool _isAppending;
    private readonly RevisionReader _reader;
    private readonly AddressCache _addresses;
    private readonly AddressedReader _addressed;
    private readonly ChecksumScan _checksums;
    private readonly LogCompactor _compactor;
    private byte[] _buffer = new byte[4096];
    private FailureLatch _latch;
    private long _records;
    private readonly long _openedEnd;
    private int _nextOutline;

    private RevisionStore(
        FasterKV<RevisionKey, SpanByte> store,
        AddressCache addresses,
        RevisionDevice device,
        RevisionLayout layout,
        FailureLatch latch,
        CheckpointRange opened)
    {
        _openedEnd = opened.End;
        _nextOutline = (int)(opened.End >> layout.SegmentBits);
        _layout = layout;
        _store = store;
        _device = device;
        _space = new SpaceReclaimer(device, opened, _interrupt);
        _latch = latch;
        _records = opened.Records;
        _writer = NewSession();
        _addresses = addresses;
        _addressed = new AddressedReader(store.Log, device, addresses);
        _reader = new RevisionReader(NewSession, _addressed, new NeighbourReader(store.Log, device, layout));
        _checksums = new ChecksumScan(device, layout, _space);
        _compactor = new LogCompactor(store.Log, device, layout, _space, _interrupt);
    }

    public long SizeBytes => _store.Log.TailAddress - Math.Max(_device.FirstKeptAddress, CheckpointRange.FirstAddress);

    /// <summary>Bytes between the first needed address and the end of the log.</summary>
    public long SizeInUseBytes => _store.Log.TailAddress - _store.Log.BeginAddress;

    /// <summary>True if a compaction has freed space that the next checkpoints return to the file system. Space that is being sent as a snapshot does not count.</summary>
    internal bool HasFreeableSpace => _space.HasSpaceBefore(_store.Log.BeginAddress);

    public long RecordCount => Volatile.Read(ref _records);

    public bool IsCompactionPaused => _compactor.IsPaused;

    /// <summary>The address after the last record.</summary>
    internal long EndAddress => _store.Log.TailAddress;

    /// <inheritdoc cref="RevisionDevice.HasUsedOutlines"/>
    internal bool HasUsedOutlines => _device.HasUsedOutlines;

    /// <summary>Opens the store with the content of a checkpoint. Without a checkpoint, existing files are deleted and the store is empty.</summary>
    /// <param name="arriving">Set while the files of the checkpoint arrive from another member. Then this method waits for them.</param>
    /// <param name="keepsFiles">Without a checkpoint, leaves the files until <see cref="DeleteKeptFiles"/>.</param>
    internal static RevisionStore Open(
        IDisk disk, string directory, RevisionLayout layout, FailureLatch latch, CheckpointRange? range, ArrivingFiles? arriving = null, bool keepsFiles = false)
    {
        var device = new RevisionDevice(disk, directory, layout, latch, arriving);
        RevisionStore? store = null;
        try
        {
            CheckpointRange from = range ?? CheckpointRange.Empty;
            if (range is null && !keepsFiles)
            {
                device.Clear();
            }
            else if (range is not null && arriving is null)
            {
                device.RequireFiles(from);
                device.DeleteOldOutlines(from);
            }

            var loaded = new RecordChecker();
            var addresses = new AddressCache(Math.Max(from.Records, layout.IndexBytes / HashBucketBytes), layout.AddressCacheBytes);
            FasterKV<RevisionKey, SpanByte> recovered = FasterRecovery.Open(device, layout, latch, from, loaded, addresses);
            store = new RevisionStore(recovered, addresses, device, layout, latch, from);
            store.Verify(loaded.Parted, latch.ThrowIfFailed);
            return store;
        }
        catch
        {
            IDisposable opened = store is null ? device : store;
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Only for a store that was opened without a checkpoint, before its first record.</summary>
    internal void DeleteKeptFiles() => _device.Clear();

    public unsafe void Append(in RevisionRecord record)
    {
        _latch.ThrowIfFailed();
        int length = RevisionCodec.EncodedLength(record);
        int maxPartBytes = _layout.MaxPartBytes;
        int parts = (length + maxPartBytes - 1) / maxPartBytes;
        if (parts >= RevisionKey.MaxParts)
        {
            throw new ArgumentException($"revision {record.Revision} is too large", nameof(record));
        }

        if (_buffer.Length < length)
        {
            _buffer = new byte[length + (length / 8)];
        }

        Span<byte> bytes = _buffer.AsSpan(0, length);
        RevisionCodec.Encode(record, parts, bytes);
        fixed (byte* start = bytes)
        {
            int from = 0;
            for (int part = 0; part < parts; part++)
            {
                // A later part that begins like a first one counts as damage, and clients choose its bytes. One byte further, it cannot look so too.
                int end = Math.Min((part + 1) * maxPartBytes, length);
                end += RevisionCodec.LooksLikeFirstPart(record.Revision, bytes[end..]) ? 1 : 0;
                var value = SpanByte.FromPointer(start + from, end - from);
                from = end;
                _isAppending = true;
                try
                {
                    lock (_writeGate)
                    {
                        Write(_writer, RevisionKey.Of(record.Revision, part), ref value);
                    }
                }
                finally
                {
                    _isAppending = false;
                }
            }
        }

        _latch.ThrowIfFailed();
        long records = Interlocked.Increment(ref _records);
        if ((records & 1023) == 0 && records * FasterRecovery.IndexBytesPerRecord > 2 * _store.IndexSize * HashBucketBytes)
        {
            lock (_writeGate)
            {
                _store.GrowIndex();
            }
        }
    }

    public bool TryRead(Revision revision, out RevisionRecord record)
    {
        _latch.ThrowIfFailed();
        byte[]? bytes;
        long begin;
        long missedAddress;
        do
        {
            // A compaction may move the record to the end of the log while it is being read at its old address.
            begin = _store.Log.BeginAddress;
            missedAddress = 0;
            bytes = _addressed.Read(revision) ?? _reader.Read(revision, out missedAddress);
        }
        while (begin != _store.Log.BeginAddress && (bytes is null || RevisionCodec.PartCount(bytes) > 1 || !RevisionCodec.HasValidChecksum(revision, bytes)));

        _latch.ThrowIfFailed();
        if (missedAddress >= begin)
        {
            FailIfDamagedAt(missedAddress);
        }

        record = bytes is null ? default : DecodeOrFail(revision, bytes);
        return bytes is not null;
    }

    /// <summary>No checksum fails if a misdirected write has put other whole records in the place of this one.</summary>
    public Exception LossOf(Revision missing)
    {
        string problem = $"the record of revision {missing} is lost";
        if (_reader.Read(missing, out long address) is not null || address < _store.Log.BeginAddress)
        {
            // The hash index was rebuilt without the record, so no position proves damage.
            return new StorageException(problem, _device.Directory).WithNextStep();
        }

        StorageException damage = _device.DamageAt(address, $"{problem}: another one is stored at its position");
        _latch.Set(damage);
        return damage;
    }

    public int Visit(ReadOnlySpan<Revision> revisions, IKeyValueVisitor visitor)
    {
        _latch.ThrowIfFailed();
        int visited = _reader.Visit(revisions, visitor);
        while (visited < revisions.Length)
        {
            // The record has several parts, is damaged, or was moved by a compaction during the read.
            if (!TryRead(revisions[visited], out RevisionRecord record))
            {
                return visited;
            }

            visitor.Visit(KeyValueView.Of(record.KeyValue));
            visited++;
            visited += _reader.Visit(revisions[visited..], visitor);
        }

        _latch.ThrowIfFailed();
        return visited;
    }

    public void Scan(IRevisionVisitor visitor)
    {
        _latch.ThrowIfFailed();
        var scan = new RecordScan(_device, _reader, _layout, visitor);
        long begin = _store.Log.BeginAddress;
        try
        {
            scan.ReadFiles(begin, _openedEnd);
            using IFasterScanIterator<RevisionKey, SpanByte> appended = _store.Log.Scan(Math.Max(begin, _openedEnd), _store.Log.TailAddress);
            scan.ReadAppended(appended);
        }
        catch (StorageException e)
        {
            _latch.Set(e);
            throw;
        }

        // A page that cannot be read looks empty.
        _latch.ThrowIfFailed();
        Interlocked.Exchange(ref _records, scan.Records);
    }

    public void ScanChecksums(IChecksumVisitor visitor, Func<bool> shouldStop)
    {
        _latch.ThrowIfFailed();
        _checksums.Run(_store.Log.BeginAddress, _store.Log.TailAddress, visitor, shouldStop);
    }

    public CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy = false) =>
        Compact(isObsolete, shouldStop, isLazy, clients: null);

    /// <inheritdoc cref="IRevisionStore.Compact"/>
    /// <param name="clients">The writes that the compaction must not delay; null for no pauses.</param>
    internal CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy, WritePressure? clients)
    {
        _latch.ThrowIfFailed();
        long tail;
        lock (_writeGate)
        {
            tail = _store.Log.TailAddress;
        }

        FlushUntil(tail);
        _latch.ThrowIfFailed();
        using Session session = NewSession();
        var rule = new CompactionRule(isObsolete, FindFirstPart, _reader.ReadChecked);
        try
        {
            CompactionResult result = _compactor.Run(rule, tail, isLazy, (key, part) => AppendMoved(session, key, part), clients, shouldStop);
            Interlocked.Add(ref _records, -result.DeletedRecords);
            return result;
        }
        catch (StorageException e)
        {
            // A failure of the disk is reported as it is, not with the place of the record that was being moved.
            _latch.ThrowIfFailed();
            _latch.Set(e);
            throw;
        }
    }

    public long? ReadFreeDiskBytes()
    {
        try
        {
            return _device.FreeBytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private long? FindFirstPart(Revision revision)
    {
        // A page that cannot be read looks empty.
        long? address = _reader.FindFirstPart(revision);
        _latch.ThrowIfFailed();
        return address;
    }

    private unsafe void AppendMoved(Session session, RevisionKey key, ReadOnlySpan<byte> part)
    {
        // The lock is not fair: without this, the apply thread could wait for it until many records are moved.
        SpinWait wait = default;
        while (_isAppending)
        {
            wait.SpinOnce();
        }

        fixed (byte* start = part)
        {
            var value = SpanByte.FromPointer(start, part.Length);
            lock (_writeGate)
            {
                Write(session, key, ref value);
            }
        }

        _latch.ThrowIfFailed();
    }

    /// <summary>The range of the log for a checkpoint: from the first address that is still needed to the last appended record. Apply thread only.</summary>
    /// <remarks>A start counts two copies of a record once, and a compaction drops both. So the count can fall below zero.</remarks>
    internal CheckpointRange CurrentRange()
    {
        // A compaction copies records to the tail and then moves the begin. Arm64 could load an older tail, which omits those copies.
        long begin = _store.Log.BeginAddress;
        Interlocked.MemoryBarrier();
        return new(begin, _store.Log.TailAddress, Math.Max(0, RecordCount), _store.IndexSize * HashBucketBytes);
    }

    /// <summary>Makes all records before the end of a checkpoint durable.</summary>
    internal void MakeDurable(CheckpointRange range)
    {
        _latch.ThrowIfFailed();
        FlushUntil(range.End);
        _device.Sync();
        _latch.ThrowIfFailed();
    }

    /// <inheritdoc cref="SpaceReclaimer.FreeBeforeOpened"/>
    internal void FreeBeforeOpened() => _space.FreeBeforeOpened();

    /// <summary>The next scan makes them again.</summary>
    internal void DeleteOutlines() => _device.Outlines.DeleteOthers(static _ => false);

    /// <inheritdoc cref="SpaceReclaimer.FreeBefore"/>
    internal void FreeBefore(CheckpointRange range, Func<bool> isCheckpointDue) => _space.FreeBefore(range, isCheckpointDue);

    /// <summary>
    /// Writes the <see cref="Outline">outlines</see> of the files that have become complete, so that the next start need not read them. Called after the checkpoint with
    /// these files is durable, on the thread that wrote it. Stops between two files if <paramref name="shouldStop"/> is true; the next call goes on there.
    /// </summary>
    internal void WriteOutlines(CheckpointRange range, Func<bool> shouldStop)
    {
        for (; ((_nextOutline + 1L) << _layout.SegmentBits) <= range.End && !_interrupt.IsSet && !shouldStop(); _nextOutline++)
        {
            WriteOutline(_nextOutline, range.Begin);
        }
    }

    private void WriteOutline(int segment, long firstNeeded)
    {
        long begin = Math.Max(firstNeeded, (long)segment << _layout.SegmentBits);
        long end = (segment + 1L) << _layout.SegmentBits;
        if (begin >= end)
        {
            return;
        }

        // A builder grows to some MiB, so none is kept between two files.
        var outline = new OutlineBuilder(_layout);
        outline.Clear();
        var checker = new RecordChecker(outline, _latch.ThrowIfFailed, onlyForOutline: true);
        try
        {
            RawLog.Read(_device.FileOf(segment), begin, end, _layout, checker);
            Verify(checker.Parted, _latch.ThrowIfFailed);
            _device.Outlines.Write(segment, outline);
        }
        catch (StorageException)
        {
            // Without an outline, the next start reads the file itself, and reports the damage.
            _latch.ThrowIfFailed();
        }
    }

    /// <summary>Ends the pauses of compactions, <see cref="FreeBefore"/> and <see cref="WriteOutlines"/>, because another thread waits for them.</summary>
    internal void EndPauses() => _interrupt.Set();

    /// <summary>Paces a scan of this store until <see cref="EndPauses"/>.</summary>
    internal Pacer CreateScanPacer(WritePressure clients) => new(clients, clients.Options.Scan, _interrupt);

    /// <summary>Keeps the files from an address on, until <see cref="Unpin"/>.</summary>
    internal void Pin(long begin) => _space.Pin(begin);

    internal void Unpin(long begin) => _space.Unpin(begin);

    /// <summary>Reads the log from disk. The range must be durable and pinned.</summary>
    internal void ReadRaw(long address, Span<byte> target) => _device.ReadRaw(address, target, _store.Log.HeadAddress);

    /// <summary>Reports later failures to another latch. Called before the store is shared.</summary>
    internal void UseLatch(FailureLatch latch)
    {
        _latch.ThrowIfFailed();
        _latch = latch;
        _device.UseLatch(latch);
    }

    /// <summary>Reads records and verifies them. Throws a <see cref="StorageException"/> with path and offset if one is damaged or incomplete.</summary>
    /// <param name="verified">Receives the bytes of each record.</param>
    internal void Verify(IReadOnlyList<UncheckedRecord> records, Action throwIfStopped, Action<Revision, ReadOnlySpan<byte>>? verified = null)
    {
        foreach ((Revision revision, long address, uint? checksum) in records)
        {
            throwIfStopped();
            if (_reader.ReadChecked(revision, checksum) is not { } bytes)
            {
                // A page that cannot be read looks empty.
                _latch.ThrowIfFailed();
                throw _device.DamageAt(address, $"the record of revision {revision} is damaged: its checksum does not match");
            }

            verified?.Invoke(revision, bytes);
        }

        _latch.ThrowIfFailed();
    }

    /// <summary>Verifies a record by reading it, while a compaction may run. Does nothing if the compaction has passed its address.</summary>
    /// <param name="checksum">The one at that address. If the store has another, damage has changed the revision there.</param>
    internal void VerifyUnlessCompacted(Revision revision, long address, uint? checksum)
    {
        long begin = _store.Log.BeginAddress;
        bool isSound = address < begin || _reader.ReadChecked(revision, checksum) is not null;
        _latch.ThrowIfFailed();
        if (!isSound && begin == _store.Log.BeginAddress)
        {
            throw _device.DamageAt(address, RevisionCodec.WrongChecksum(revision).Message);
        }
    }

    /// <summary>Verifies that a record which is marked as invalid has another copy, while a compaction may run.</summary>
    internal void VerifyOtherCopy(RevisionKey key, long address)
    {
        long begin = _store.Log.BeginAddress;
        bool isSound = address < begin || (_reader.Find(key) is { } found && found != address);
        _latch.ThrowIfFailed();
        if (!isSound && begin == _store.Log.BeginAddress)
        {
            throw _device.DamageAt(address, RecordChecker.Hidden(key.Revision).Message);
        }
    }

    public void Dispose()
    {
        _writer.Dispose();
        _reader.Dispose();

        _store.Dispose();
        _device.Dispose();
    }

    /// <summary>Called under <see cref="_writeGate"/>.</summary>
    private void Write(Session session, RevisionKey key, ref SpanByte value)
    {
        SpanByte input = default;
        ReadTarget output = null!;
        if (session.Upsert(ref key, ref input, ref value, ref output, out RecordMetadata written).IsPending)
        {
            session.CompletePending(wait: true);
        }

        // Clients are refused long before. A standby copies whatever its source has accepted.
        if (written.Address >= AddressLimits.OfRecords(_layout))
        {
            _latch.Set(new StorageException("the revision store has used up its addresses. Restore a backup, which begins them anew", _device.Directory));
        }

        _addresses.GrowFor(RecordCount);
        _addresses.Add(key, written.Address, LogRecord.SizeOf(value.Length));
    }

    private void FlushUntil(long address) => _store.Log.ShiftReadOnlyAddress(address, wait: true);

    /// <summary>
    /// Checks the rest of a page, after a read has not found its record where the hash index has led. Either two revisions have the same hash, or damage hides
    /// the record. Callers would take a hidden record for a compacted one.
    /// </summary>
    private void FailIfDamagedAt(long address)
    {
        byte[] bytes = new byte[Math.Min(_layout.PageEnd(address), _store.Log.HeadAddress) - address];
        _device.Read(address, bytes);
        _latch.ThrowIfFailed();
        try
        {
            // The index leads only to the headers of records, so zeros are no padding here.
            if (bytes is [0, 0, 0, 0, 0, 0, 0, 0, ..])
            {
                throw _device.DamageAt(address, RecordChecker.OnlyZeros);
            }

            var checker = new RecordChecker();
            RawLog.ReadPage(_device.PathAt(address), address, bytes, _layout, checker);
            foreach (UncheckedRecord record in checker.Parted)
            {
                VerifyUnlessCompacted(record.Revision, record.Address, record.Checksum);
            }
        }
        catch (StorageException e) when (address >= _store.Log.BeginAddress)
        {
            _latch.Set(e);
            throw;
        }
        catch (StorageException)
        {
            // A compaction has freed the page meanwhile.
            _latch.ThrowIfFailed();
        }
    }

    private RevisionRecord DecodeOrFail(Revision revision, byte[] bytes)
    {
        try
        {
            return RevisionCodec.Decode(revision, bytes);
        }
        catch (StorageException e)
        {
            StorageException damage = e.IsDamage && _reader.FindFirstPart(revision) is { } address
                ? _device.DamageAt(address, e.Message)
                : new StorageException(e.Message, _device.Directory) { IsDamage = e.IsDamage };
            _latch.Set(damage);
            throw damage;
        }
    }

    private Session NewSession() => _store.For(new RevisionFunctions(new BoundedLength(_layout.PageBytes))).NewSession<RevisionFunctions>();
}
