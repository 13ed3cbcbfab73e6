using System.Buffers.Binary;

namespace WebEtcd.Storage.Wal;

/// <summary>Result of a scan.</summary>
/// <param name="End">Position after the last complete record.</param>
/// <param name="HasIncompleteWrite">True if bytes of an incomplete write follow. That write was never acknowledged.</param>
/// <param name="FirstUnprovenAddress">Address of the first record that no later record marks as durable; the address of <paramref name="End"/> if all
/// records are marked.</param>
internal readonly record struct WalScanResult(WalPosition End, bool HasIncompleteWrite, long FirstUnprovenAddress);

/// <summary>
/// Reads a log from its pages. It distinguishes an incomplete write at the end, which was never acknowledged and ends the log, from damage, which throws an
/// error with path and offset. docs/formats/data-directory.md explains the rules.
/// </summary>
internal sealed class WalScanner
{
    private readonly IWalPages _pages;
    private readonly WalPosition _begin;
    private readonly long _endPage;
    private readonly WalGeometry _geometry;
    private readonly Action<WalRecord> _onRecord;
    private readonly byte[] _page;
    private readonly byte[] _nextPage;
    private readonly List<byte[]> _parts = [];
    private readonly Queue<(ulong Lsn, long Address)> _unprovenRecords = [];
    private WalPosition _recordStart;
    private long _loadedPage = -1;

    private WalScanner(IWalPages pages, WalPosition begin, Action<WalRecord> onRecord)
    {
        _begin = begin;
        _pages = pages;
        _endPage = pages.EndPage;
        _geometry = pages.Geometry;
        _onRecord = onRecord;
        _page = new byte[_geometry.PageBytes];
        _nextPage = new byte[_geometry.PageBytes];
    }

    private enum RecordState
    {
        Valid,

        /// <summary>There are only zeros up to the end of the sector, so no record starts here.</summary>
        StartsWithZeros,

        /// <summary>The write was interrupted: a sector of the record has only zeros.</summary>
        Incomplete,

        /// <summary>The checksum matches, but the frame has another version.</summary>
        OtherFormat,

        Corrupt,
    }

    /// <summary>
    /// Passes every complete record from <paramref name="begin"/> on to the callback, in order. Throws <see cref="StorageException"/> for damage.
    /// </summary>
    internal static WalScanResult Scan(IWalPages pages, WalPosition begin, Action<WalRecord> onRecord) =>
        new WalScanner(pages, begin, onRecord).Run(begin);

    private WalScanResult Run(WalPosition position)
    {
        while (_geometry.PageOf(position.Address) < _endPage)
        {
            LoadPage(_geometry.PageOf(position.Address));
            int offset = _geometry.OffsetInPage(position.Address);
            switch (ClassifyAt(position.Address, _page, out int length))
            {
                case RecordState.Valid:
                    position = AcceptFrame(position, _page.AsSpan(offset + WalFrame.PrefixBytes, length));
                    continue;
                case RecordState.StartsWithZeros:
                    if (ContinuesOnNextPage(position))
                    {
                        position = position with { Address = (_geometry.PageOf(position.Address) + 1) << _geometry.PageBits };
                        continue;
                    }

                    return EndLogAt(position);
                case RecordState.Incomplete:
                    return EndLogAt(position);
                case RecordState.OtherFormat:
                    throw OtherFormat(position.Address);
                default:
                    throw Damage(position.Address, "the record is damaged");
            }
        }

        return CreateResult(position, hasMore: false);
    }

    /// <summary>If parts of the last record are missing, the log ends before that record.</summary>
    private WalScanResult CreateResult(WalPosition position, bool hasMore)
    {
        WalPosition end = _parts.Count > 0 ? _recordStart : position;
        return new WalScanResult(end, hasMore || _parts.Count > 0, _unprovenRecords.TryPeek(out (ulong Lsn, long Address) first) ? Math.Min(first.Address, end.Address) : end.Address);
    }

    private WalScanResult EndLogAt(WalPosition position)
    {
        // The log may end here only if the missing record was never acknowledged. A later record that marks it as durable proves damage.
        bool hasMore = false;
        for (long page = _geometry.PageOf(position.Address); page < _endPage; page++)
        {
            LoadPage(page);
            int from = page == _geometry.PageOf(position.Address) ? _geometry.OffsetInPage(position.Address) : 0;
            if (_page.AsSpan(from).IndexOfAnyExcept((byte)0) >= 0)
            {
                hasMore = true;
                ThrowIfKnownDurable(page, from, position);
            }
        }

        return CreateResult(position, hasMore);
    }

    private void ThrowIfKnownDurable(long page, int from, WalPosition missingRecord)
    {
        for (int offset = from; offset + WalFrame.PrefixBytes + WalFrame.OverheadBytes <= _page.Length; offset += sizeof(uint))
        {
            int nonZero = _page.AsSpan(offset).IndexOfAnyExcept((byte)0);
            if (nonZero < 0)
            {
                return;
            }

            offset += nonZero & ~3;
            if (Classify(_page, offset, out int length) == RecordState.Valid
                && WalFrame.Decode(_page.AsSpan(offset + WalFrame.PrefixBytes, length)).DurableLsn >= missingRecord.NextLsn)
            {
                throw Damage(missingRecord.Address, $"record {missingRecord.NextLsn} is missing or damaged, although a record at address {(page << _geometry.PageBits) + offset} says that it was durable");
            }
        }
    }

    /// <summary>A record within which the last file ends is incomplete, also if it ends within a sector. The caller of the scan finds that cut.</summary>
    private RecordState ClassifyAt(long address, ReadOnlySpan<byte> page, out int length)
    {
        RecordState state = Classify(page, _geometry.OffsetInPage(address), out length);
        bool isCut = state == RecordState.Corrupt && address + WalFrame.PrefixBytes + Math.Max(length, sizeof(int)) > _pages.EndAddress;
        return isCut ? RecordState.Incomplete : state;
    }

    private static RecordState Classify(ReadOnlySpan<byte> page, int offset, out int length)
    {
        length = 0;
        int firstPart = WalGeometry.SectorBytes - (offset % WalGeometry.SectorBytes);
        if (page.Slice(offset, firstPart).IndexOfAnyExcept((byte)0) < 0)
        {
            return RecordState.StartsWithZeros;
        }

        if (firstPart < 2 * sizeof(uint))
        {
            return RecordState.Corrupt;
        }

        // Both copies of the length are in the same sector, so an incomplete write cannot separate them: if they differ, the record is damaged.
        int prefix = BinaryPrimitives.ReadInt32LittleEndian(page[offset..]);
        int frameLength = BinaryPrimitives.ReadInt32LittleEndian(page[(offset + sizeof(int))..]);
        if (prefix != frameLength || frameLength < WalFrame.OverheadBytes || frameLength % 4 != 0 || frameLength > page.Length - offset - WalFrame.PrefixBytes)
        {
            return RecordState.Corrupt;
        }

        length = frameLength;
        if (WalFrame.IsValid(page.Slice(offset + WalFrame.PrefixBytes, frameLength)))
        {
            return RecordState.Valid;
        }

        if (WalFrame.HasOtherVersion(page.Slice(offset + WalFrame.PrefixBytes, frameLength)))
        {
            return RecordState.OtherFormat;
        }

        int end = offset + WalFrame.PrefixBytes + frameLength;
        for (int sector = offset + firstPart; sector < end; sector += WalGeometry.SectorBytes)
        {
            if (page[sector..Math.Min(sector + WalGeometry.SectorBytes, end)].IndexOfAnyExcept((byte)0) < 0)
            {
                return RecordState.Incomplete;
            }
        }

        return RecordState.Corrupt;
    }

    /// <summary>A record that does not fit into the end of a page starts on the next page. The unused end of the page contains zeros.</summary>
    private bool ContinuesOnNextPage(WalPosition position)
    {
        long next = _geometry.PageOf(position.Address) + 1;
        if (next >= _endPage)
        {
            return false;
        }

        _pages.Read(next, _nextPage);
        RecordState state = ClassifyAt(next << _geometry.PageBits, _nextPage, out int length);
        if (state == RecordState.OtherFormat)
        {
            throw OtherFormat(next << _geometry.PageBits);
        }

        if (state != RecordState.Valid)
        {
            // Records do not cross pages, so if the page has any data, a record starts at its beginning.
            return state == RecordState.Corrupt ? throw Damage(next << _geometry.PageBits, "the record is damaged") : false;
        }

        // A torn write can lose the records before this one. Any other break of the chain is damage, which AcceptFrame reports.
        if (WalFrame.Decode(_nextPage.AsSpan(WalFrame.PrefixBytes, length)).Lsn > position.NextLsn)
        {
            return false;
        }

        int strayOffset = _page.AsSpan(_geometry.OffsetInPage(position.Address)).IndexOfAnyExcept((byte)0);
        return strayOffset < 0 ? true : throw Damage(position.Address + strayOffset, "the unused end of the page is not zero");
    }

    private WalPosition AcceptFrame(WalPosition position, ReadOnlySpan<byte> frame)
    {
        WalFrame.Fields fields = WalFrame.Decode(frame);
        if (fields.Lsn != position.NextLsn || fields.PreviousCrc != position.PreviousCrc)
        {
            throw Damage(position.Address, position == _begin
                ? "the log does not begin as META says, so one of the two files is from another data directory"
                : $"record {fields.Lsn} does not continue record {position.NextLsn - 1}");
        }

        _unprovenRecords.Enqueue((fields.Lsn, position.Address));
        while (_unprovenRecords.TryPeek(out (ulong Lsn, long Address) first) && first.Lsn <= fields.DurableLsn)
        {
            _unprovenRecords.Dequeue();
        }

        byte[] payload = new byte[fields.Payload.Length];
        WalFrame.Mask(fields.Payload, payload, fields.Lsn);
        if (!fields.Flags.HasFlag(WalRecordFlags.Continuation))
        {
            if (_parts.Count > 0)
            {
                throw Damage(position.Address, "the rest of the previous record is missing");
            }

            _recordStart = position;
        }

        var after = new WalPosition(position.Address + WalFrame.PrefixBytes + frame.Length, WalFrame.CrcOf(frame), fields.Lsn + 1);
        bool isOrphan = fields.Flags.HasFlag(WalRecordFlags.Continuation) && _parts.Count == 0;
        if (isOrphan)
        {
            // The scan started within an entry that is no longer needed.
            return after;
        }

        _parts.Add(payload);
        if (!fields.Flags.HasFlag(WalRecordFlags.HasMore))
        {
            byte[] joinedPayload = _parts.Count == 1 ? payload : [.. _parts.SelectMany(part => part)];
            _parts.Clear();
            _onRecord(new WalRecord(fields.Type, fields.EntryType, fields.Term, fields.Index, joinedPayload, _recordStart));
        }

        return after;
    }

    private void LoadPage(long page)
    {
        if (_loadedPage != page)
        {
            _pages.Read(page, _page);
            _loadedPage = page;
        }
    }

    private StorageException OtherFormat(long address) => new(
        "the record has an unknown format: a newer version may have written it", _pages.PathOf(_geometry.PageOf(address)), _geometry.OffsetInSegment(address));

    private StorageException Damage(long address, string problem) =>
        StorageException.Damage($"{problem} (log address {address})", _pages.PathOf(_geometry.PageOf(address)), _geometry.OffsetInSegment(address));
}

/// <summary>The pages of a log, for the scanner.</summary>
internal interface IWalPages
{
    WalGeometry Geometry { get; }

    /// <summary>Number of the page after the last page.</summary>
    long EndPage { get; }

    /// <summary>The address after the last byte of the last file.</summary>
    long EndAddress => EndPage << Geometry.PageBits;

    /// <summary>Reads a page. Bytes after the end of a file are zeros.</summary>
    void Read(long page, Span<byte> buffer);

    string PathOf(long page);
}
