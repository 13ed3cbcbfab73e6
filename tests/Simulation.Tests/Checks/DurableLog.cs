using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Checks;

/// <summary>The log that a power cut would leave for certain. It is read from the synced sectors of the disk, not from what the member believes.</summary>
internal sealed class DurableLog : IWalPages
{
    private const int MetaSlotBytes = 4096;
    private static readonly DirectoryLayout s_layout = new(new SimulatedDisk(), NodeSizes.DataDirectory);
    private static readonly string s_metaPath = Path.Combine(s_layout.Member, MetaFile.Name);
    private static readonly string s_logDirectory = s_layout.Wal;

    private SimulatedDisk? _disk;
    private long _operations;
    private WalStart _start;
    private WalPosition _end;

    public EntryStore Entries { get; private set; } = EmptyLog(default);

    public HardState HardState { get; private set; }

    public ulong CheckpointIndex { get; private set; }

    public WalGeometry Geometry { get; private set; }

    public long EndPage { get; private set; }

    /// <summary>Reads what was synced since the last call.</summary>
    public DurableLog Refresh(SimulatedDisk disk)
    {
        if (disk == _disk && disk.Operations == _operations)
        {
            return this;
        }

        MetaRecord meta = ReadMeta(disk);
        if (disk != _disk || meta.LogStart != _start)
        {
            _start = meta.LogStart;
            _end = _start.Position;
            HardState = _start.HardState;
            Entries = EmptyLog(_start);
        }

        _disk = disk;
        _operations = disk.Operations;
        Geometry = meta.Geometry;
        CheckpointIndex = meta.CheckpointIndex ?? 0;
        long pagesPerSegment = Geometry.SegmentBytes / Geometry.PageBytes;
        EndPage = Geometry.SegmentOf(_end.Address) * pagesPerSegment;
        while (disk.TryReadDurable(PathOf(EndPage), 0, []))
        {
            EndPage += pagesPerSegment;
        }

        _end = WalScanner.Scan(this, _end, Add).End;
        return this;
    }

    public void Read(long page, Span<byte> buffer) => _disk!.TryReadDurable(PathOf(page), Geometry.OffsetInSegment(page << Geometry.PageBits), buffer);

    public string PathOf(long page) => Path.Combine(s_logDirectory, WalSegments.NameOf(Geometry.SegmentOf(page << Geometry.PageBits)));

    private static EntryStore EmptyLog(WalStart start) => new(start.Index, start.Term, new ConfState());

    private static MetaRecord ReadMeta(SimulatedDisk disk)
    {
        MetaRecord? ReadSlot(int offset)
        {
            Span<byte> slot = stackalloc byte[MetaRecord.Bytes];
            return disk.TryReadDurable(s_metaPath, offset, slot) ? MetaRecord.Decode(slot, s_metaPath, offset) : null;
        }

        return new[] { ReadSlot(0), ReadSlot(MetaSlotBytes) }.MaxBy(record => record?.Generation)
            ?? throw new InvalidOperationException("a member runs without a durable META");
    }

    private void Add(WalRecord record)
    {
        if (record.Type == WalRecordType.HardState)
        {
            HardState = HardStateCodec.Read(record.Payload);
        }
        else if (record.Index > _start.Index)
        {
            Entries.Write([new Entry(record.Term, record.Index, (EntryType)record.EntryType, record.Payload)]);
        }
        else if (Entries.LastIndex > _start.Index)
        {
            Entries = EmptyLog(_start);
        }
    }
}
