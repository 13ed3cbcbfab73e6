using System.Buffers.Binary;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// META: the file that names the current checkpoint, store and start of the log. It has two slots of 4 KiB that are written alternately, so a write never
/// touches the newest record. A record fits into one sector, so it is written completely or not at all. If the newer record is damaged, the older record is
/// used. The files that the older record names are deleted only after the newer record is durable. So either all of them still exist and the state is
/// complete, or opening fails because a file is missing. Two more slots contain the identities of data directories. The file stays open, so that
/// no write reaches a file that has replaced it. Thread-safe for writes.
/// </summary>
internal sealed class MetaFile : IDisposable
{
    internal const string Name = "META";
    internal const string UnfinishedName = "META.tmp";
    private const int SlotBytes = 4096;
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly Lock _gate = new();
    private IdentityRecord _identities = new(0, DirectoryIdentities.None);
    private volatile IDiskFile? _file;
    private bool _hasTwoStoreNumbers;

    internal MetaFile(IDisk disk, string directory)
    {
        _disk = disk;
        _directory = directory;
        if (!disk.FileExists(FilePath))
        {
            return;
        }

        _file = disk.Open(FilePath, DiskOpenMode.Existing);
        try
        {
            Current = Read(_file);
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    /// <summary>The newest record; null if the file does not exist.</summary>
    internal MetaRecord? Current { get; private set; }

    /// <summary>The identities of data directories. May be read on any thread.</summary>
    internal DirectoryIdentities Identities => Volatile.Read(ref _identities).Identities;

    internal string FilePath => Path.Combine(_directory, Name);

    /// <summary>Offset of a slot without a valid record, which may have contained the newest one; null if both are valid.</summary>
    internal long? DamagedAt { get; private set; }

    /// <summary>Creates the file and makes it durable.</summary>
    internal void Create(MetaRecord first)
    {
        string unfinished = Path.Combine(_directory, UnfinishedName);
        using (IDiskFile file = _disk.Open(unfinished, DiskOpenMode.OpenOrCreate))
        {
            file.SetLength(0);

            // The zeros are written, so that no later write of a slot needs space.
            file.Write(0, new byte[4 * SlotBytes]);
            file.Write(SlotOf(first), first.Encode());
            file.Sync();
        }

        _disk.Rename(unfinished, FilePath);
        _disk.SyncDirectory(_directory);
        _file = _disk.Open(FilePath, DiskOpenMode.Existing);
        Current = first;
    }

    /// <summary>Whether the directory still has the file that is open. It takes no lock, because a write holds it during its sync.</summary>
    internal PathMatch CompareWithPath() => _file?.CompareWithPath() ?? PathMatch.Unknown;

    public void Dispose()
    {
        lock (_gate)
        {
            _file?.Dispose();
            _file = null;
        }
    }

    /// <summary>Writes the next record, with the next generation, into the older slot and makes it durable.</summary>
    internal void Write(MetaRecord next)
    {
        MetaRecord record = next with { Generation = next.Generation + 1 };
        lock (_gate)
        {
            WriteSlot(SlotOf(record), record.Encode());
            Current = record;
        }
    }

    /// <summary>Replaces the identities and makes them durable.</summary>
    internal void Write(DirectoryIdentities next)
    {
        lock (_gate)
        {
            var record = new IdentityRecord(_identities.Generation + 1, next);
            if (_identities.Generation == 0)
            {
                // Both slots get the first record. If its only copy were damaged, the directory would take a new identity, and be rejected.
                IdentityRecord first = record;
                record = first with { Generation = 2 };
                WriteSlot(IdentitySlot(record.Generation), [.. record.Encode(), .. first.Encode()]);
            }
            else
            {
                WriteSlot(IdentitySlot(record.Generation), record.Encode());
            }

            Volatile.Write(ref _identities, record);
        }
    }

    /// <summary>
    /// For the first checkpoint of a store. If the older slot still named no checkpoint, and the newer slot were damaged later, that empty state
    /// would look valid, because it has no files that could be missing.
    /// </summary>
    internal void WriteBothSlots(MetaRecord next)
    {
        Write(next);
        Write(Current!);
    }

    /// <summary>Explains why a file that META names is missing: if META is damaged, that may be the cause.</summary>
    internal StorageException ExplainMissingFile(StorageException missingFile) => DamagedAt is { } offset
        ? StorageException.Damage(
            $"the newest record is damaged, and the one before it no longer describes the data ({missingFile.Message})", FilePath, offset, missingFile)
        : missingFile;

    /// <summary>
    /// Writes the records that were read at start once more, and syncs them. If a sync failed before the restart, they may exist only in the page cache. Also
    /// completes a switch of stores that was interrupted between its two writes. Call it before deleting files that META does not name.
    /// </summary>
    internal void RewriteRecords()
    {
        if (Current is null)
        {
            return;
        }

        Write(Current);
        if (Identities.Own != 0)
        {
            Write(Identities);
        }

        if (_hasTwoStoreNumbers)
        {
            Write(Current);
            _hasTwoStoreNumbers = false;
        }

        _disk.SyncDirectory(_directory);
    }

    /// <summary>Reads all slots past the page cache. A start has rewritten a slot that a crash had left incomplete, so any bad slot is damage.</summary>
    internal void Verify(IDisk disk)
    {
        byte[] slots = new byte[4 * SlotBytes];
        bool hasTwoRecords;
        bool hasIdentities;
        lock (_gate)
        {
            (hasTwoRecords, hasIdentities) = (Current!.Generation > 1, _identities.Generation > 0);
            using var file = new UncachedFile(disk, FilePath);
            file.Read(0, slots);
        }

        for (int offset = 0; offset < slots.Length; offset += SlotBytes)
        {
            bool isRecord = offset < 2 * SlotBytes;
            ReadOnlySpan<byte> slot = slots.AsSpan(offset, isRecord ? MetaRecord.Bytes : IdentityRecord.Bytes);
            bool isValid = isRecord ? MetaRecord.Decode(slot, FilePath, offset) is not null : IdentityRecord.Decode(slot) is not null;
            if (!isValid && ((isRecord ? hasTwoRecords : hasIdentities) || slot.ContainsAnyExcept((byte)0)))
            {
                throw StorageException.Damage("the record is damaged: its checksum does not match", FilePath, offset);
            }
        }
    }

    private void WriteSlot(long offset, byte[] bytes)
    {
        IDiskFile file = _file ?? throw new IOException($"{FilePath} cannot be written, because the data directory was closed");
        file.Write(offset, bytes);
        file.Sync();
    }

    private MetaRecord Read(IDiskFile file)
    {
        MetaRecord? newest = null;
        byte[] slot = new byte[MetaRecord.Bytes];
        for (int i = 0; i < 2; i++)
        {
            slot.AsSpan().Clear();
            file.Read(i * SlotBytes, slot);
            var record = MetaRecord.Decode(slot, FilePath, i * SlotBytes);
            if (record is null)
            {
                DamagedAt = i * SlotBytes;
                continue;
            }

            _hasTwoStoreNumbers |= newest is not null && newest.StoreNumber != record.StoreNumber;
            newest = newest is null || record.Generation > newest.Generation ? record : newest;
        }

        ReadIdentities(file);
        return newest ?? throw StorageException.Damage("both records are unreadable: the file is damaged, or was not written by this program", FilePath, 0);
    }

    /// <summary>
    /// Ignores a damaged slot: the node stopped while writing it. Identities are sent to other members only after the write, so no member has received these.
    /// </summary>
    private void ReadIdentities(IDiskFile file)
    {
        byte[] slot = new byte[IdentityRecord.Bytes];
        for (ulong i = 0; i < 2; i++)
        {
            slot.AsSpan().Clear();
            file.Read(IdentitySlot(i), slot);
            if (IdentityRecord.Decode(slot) is { } record && record.Generation > _identities.Generation)
            {
                _identities = record;
            }
        }
    }

    private static long IdentitySlot(ulong generation) => (2 + (long)(generation % 2)) * SlotBytes;

    private static long SlotOf(MetaRecord record) => (long)(record.Generation % 2) * SlotBytes;
}

/// <summary>
/// A record of META: the identity of the data directory, where to start reading the log, and the current checkpoint. It fits into one sector:
/// <code>
/// 0 u32 crc32c over [4, 256)   4 u32 magic "WEM1"   8 u32 format version   12 u32 store number
/// 16 u64 generation   24 u64 cluster id   32 u64 member id
/// 40 i64 log address   48 u32 crc before it   52 u8 page bits, u8 segment bits, u8 store segment bits, u8 has checkpoint
/// 56 u64 lsn there   64 term, vote, commit before it (3 u64)   88 u64 start index   96 u64 start term   104 u64 checkpoint index   112 u8 store page bits
/// 113 u8 has had entries
/// </code>
/// </summary>
internal sealed record MetaRecord(
    ulong Generation,
    NodeIdentity Identity,
    WalGeometry Geometry,
    WalStart LogStart,
    int StoreNumber,
    int StorePageBits,
    int StoreSegmentBits,
    ulong? CheckpointIndex)
{
    internal const int Bytes = 256;
    internal const uint FormatVersion = 1;
    private const uint Magic = 0x314D4557;

    /// <summary>Whether the log has had durable entries. Before the first checkpoint, nothing else shows that they are missing.</summary>
    internal bool HasHadEntries { get; init; }

    internal byte[] Encode()
    {
        byte[] bytes = new byte[Bytes];
        Span<byte> to = bytes;
        BinaryPrimitives.WriteUInt32LittleEndian(to[4..], Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(to[8..], FormatVersion);
        BinaryPrimitives.WriteInt32LittleEndian(to[12..], StoreNumber);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], Generation);
        BinaryPrimitives.WriteUInt64LittleEndian(to[24..], Identity.ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(to[32..], Identity.MemberId);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], LogStart.Position.Address);
        BinaryPrimitives.WriteUInt32LittleEndian(to[48..], LogStart.Position.PreviousCrc);
        to[52] = (byte)Geometry.PageBits;
        to[53] = (byte)Geometry.SegmentBits;
        to[54] = (byte)StoreSegmentBits;
        to[55] = CheckpointIndex is null ? (byte)0 : (byte)1;
        BinaryPrimitives.WriteUInt64LittleEndian(to[56..], LogStart.Position.NextLsn);
        HardStateCodec.Write(to[64..], LogStart.HardState);
        BinaryPrimitives.WriteUInt64LittleEndian(to[88..], LogStart.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(to[96..], LogStart.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(to[104..], CheckpointIndex ?? 0);
        to[112] = (byte)StorePageBits;
        to[113] = HasHadEntries ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32LittleEndian(to, Crc32C.Compute(to[4..]));
        return bytes;
    }

    /// <summary>Reads a slot. Returns null if the slot was never written or is damaged. Throws for another format version.</summary>
    internal static MetaRecord? Decode(ReadOnlySpan<byte> from, string path, long offset)
    {
        if (BinaryPrimitives.ReadUInt32LittleEndian(from) != Crc32C.Compute(from[4..Bytes]) || BinaryPrimitives.ReadUInt32LittleEndian(from[4..]) != Magic)
        {
            return null;
        }

        uint version = BinaryPrimitives.ReadUInt32LittleEndian(from[8..]);
        if (version != FormatVersion)
        {
            throw new StorageException($"the data directory has format version {version}; this program reads version {FormatVersion} only. Start the version of webetcd that wrote it", path, offset) { HasNextStep = true };
        }

        return new MetaRecord(
            BinaryPrimitives.ReadUInt64LittleEndian(from[16..]),
            new NodeIdentity(BinaryPrimitives.ReadUInt64LittleEndian(from[24..]), BinaryPrimitives.ReadUInt64LittleEndian(from[32..])),
            new WalGeometry(from[52], from[53]),
            new WalStart(
                new WalPosition(BinaryPrimitives.ReadInt64LittleEndian(from[40..]), BinaryPrimitives.ReadUInt32LittleEndian(from[48..]), BinaryPrimitives.ReadUInt64LittleEndian(from[56..])),
                HardStateCodec.Read(from[64..]),
                BinaryPrimitives.ReadUInt64LittleEndian(from[88..]),
                BinaryPrimitives.ReadUInt64LittleEndian(from[96..])),
            BinaryPrimitives.ReadInt32LittleEndian(from[12..]),
            from[112],
            from[54],
            from[55] == 0 ? null : BinaryPrimitives.ReadUInt64LittleEndian(from[104..]))
        {
            HasHadEntries = from[113] != 0,
        };
    }
}

/// <summary>
/// The identities of data directories. META stores them after its first two slots. An old META has only those two.
/// <code>
/// 0 u32 crc32c over [4, 4096)   4 u32 magic "WED1"   8 u64 generation   16 u64 own identity   24 u32 count   28 zeros
/// 32 for each other member: u64 member id, u64 identity
/// </code>
/// </summary>
internal sealed record IdentityRecord(ulong Generation, DirectoryIdentities Identities)
{
    internal const int Bytes = 4096;
    private const uint Magic = 0x31444557;
    private const int HeaderBytes = 32;
    private const int MemberBytes = 16;

    internal byte[] Encode()
    {
        byte[] bytes = new byte[Bytes];
        Span<byte> to = bytes;
        BinaryPrimitives.WriteUInt32LittleEndian(to[4..], Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(to[8..], Generation);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], Identities.Own);
        BinaryPrimitives.WriteInt32LittleEndian(to[24..], Identities.Others.Count);
        Span<byte> row = to[HeaderBytes..];
        foreach ((ulong member, ulong identity) in Identities.Others.OrderBy(static other => other.Key))
        {
            BinaryPrimitives.WriteUInt64LittleEndian(row, member);
            BinaryPrimitives.WriteUInt64LittleEndian(row[8..], identity);
            row = row[MemberBytes..];
        }

        BinaryPrimitives.WriteUInt32LittleEndian(to, Crc32C.Compute(to[4..]));
        return bytes;
    }

    /// <summary>Reads a slot. Returns null if the slot was never written, or only partly.</summary>
    internal static IdentityRecord? Decode(ReadOnlySpan<byte> from)
    {
        if (BinaryPrimitives.ReadUInt32LittleEndian(from[4..]) != Magic || BinaryPrimitives.ReadUInt32LittleEndian(from) != Crc32C.Compute(from[4..Bytes]))
        {
            return null;
        }

        var others = new Dictionary<ulong, ulong>();
        int count = Math.Min(BinaryPrimitives.ReadInt32LittleEndian(from[24..]), DirectoryIdentities.MaxOthers);
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> row = from[(HeaderBytes + (i * MemberBytes))..];
            others[BinaryPrimitives.ReadUInt64LittleEndian(row)] = BinaryPrimitives.ReadUInt64LittleEndian(row[8..]);
        }

        return new IdentityRecord(
            BinaryPrimitives.ReadUInt64LittleEndian(from[8..]), new DirectoryIdentities(BinaryPrimitives.ReadUInt64LittleEndian(from[16..]), others));
    }
}
