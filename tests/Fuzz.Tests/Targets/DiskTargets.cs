using System.Buffers.Binary;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>The files of a data directory. Each is read as it is, and with repaired checksums, which lets damage reach the code behind them.</summary>
internal static class DiskTargets
{
    private const string Folder = "/data";
    private const int SlotBytes = 4096;

    private static readonly WalGeometry LogGeometry = new(PageBits: 12, SegmentBits: 14);
    private static readonly List<Range> Frames = [];
    private static readonly PatchedFile Log = new(WriteLog());
    private static readonly PatchedFile Meta = new(WriteMeta());

    public static Target[] List { get; } =
        [new("wal", Wal, PatchedFile.Seeds), new("meta", MetaSlots, PatchedFile.Seeds), new("checkpoint", Checkpoint, CheckpointSeeds)];

    public static void Wal(byte[] changes)
    {
        byte[] log = Log.With(changes);
        Array.Resize(ref log, (int)LogGeometry.SegmentBytes);
        Target.Accepts<StorageException>(() => WalScanner.Scan(new Pages(log), WalPosition.Start, _ => { }));
        uint checksum = WalPosition.Start.PreviousCrc;
        foreach (Range range in Frames)
        {
            Span<byte> frame = log.AsSpan(range);
            BinaryPrimitives.WriteUInt32LittleEndian(frame[8..], checksum);
            checksum = Crc32C.Compute(frame[8..], Crc32C.Compute(frame[..4]));
            BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], checksum);
        }

        bool isAccepted = Target.Accepts<StorageException>(() => WalScanner.Scan(new Pages(log), WalPosition.Start, _ => { }));
        Assert.True(isAccepted || changes.Length > 0);
    }

    public static void MetaSlots(byte[] changes)
    {
        byte[] file = Meta.With(changes);
        string path = Path.Combine(Folder, MetaFile.Name);
        Target.Accepts<StorageException>(() => new MetaFile(PatchedFile.DiskWith(path, file), Folder).Dispose());
        for (int slot = 0; slot < file.Length / SlotBytes; slot++)
        {
            RepairChecksum(file.AsSpan(slot * SlotBytes, slot < 2 ? MetaRecord.Bytes : IdentityRecord.Bytes));
        }

        bool isAccepted = Target.Accepts<StorageException>(() => new MetaFile(PatchedFile.DiskWith(path, file), Folder).Dispose());
        Assert.True(isAccepted || changes.Length > 0);
    }

    public static void Checkpoint(byte[] input)
    {
        byte[] repaired = [0, 0, 0, 0, .. input];
        RepairChecksum(repaired);
        foreach (SimulatedDisk disk in new[] { input, repaired }.Select(file => PatchedFile.DiskWith(CheckpointFile.PathOf(Folder, 1), file)))
        {
            Target.Accepts<StorageException>(() => CheckpointFile.Read(disk, Folder, 1));
            Target.Accepts<StorageException>(() => CheckpointFile.Verify(disk, Folder, 1, () => { }));
        }
    }

    private static void RepairChecksum(Span<byte> record) => BinaryPrimitives.WriteUInt32LittleEndian(record, Crc32C.Compute(record[4..]));

    private static IEnumerable<byte[]> CheckpointSeeds()
    {
        SimulatedDisk disk = new();
        disk.CreateDirectory(Folder);
        CheckpointFile.Write(disk, Folder, new RecoveredCheckpoint(1, 2, 3, new byte[] { 4 }), default);
        return [disk.Contents(CheckpointFile.PathOf(Folder, 1))[4..]];
    }

    private static byte[] WriteMeta()
    {
        MetaRecord first = new(2, new NodeIdentity(1, 2), LogGeometry, new WalStart(WalPosition.Start, default, 0, 0), 1, 12, 14, 5);
        IdentityRecord identities = new(2, new DirectoryIdentities(3, new Dictionary<ulong, ulong> { [4] = 5 }));
        byte[] gap = new byte[SlotBytes - MetaRecord.Bytes];
        return
        [
            .. first.Encode(), .. gap, .. (first with { Generation = 3 }).Encode(), .. gap,
            .. identities.Encode(), .. (identities with { Generation = 3 }).Encode(),
        ];
    }

    /// <summary>Three records on the first page, and two on the second.</summary>
    private static byte[] WriteLog()
    {
        byte[] log = new byte[LogGeometry.SegmentBytes];
        WalPosition tail = WalPosition.Start;
        foreach (int payloadBytes in new[] { 0, 24, 5, 600, 24 })
        {
            int at = payloadBytes == 600 ? LogGeometry.PageBytes : (int)tail.Address;
            int length = WalFrame.LengthFor(payloadBytes, at);
            BinaryPrimitives.WriteInt32LittleEndian(log.AsSpan(at), length);
            Frames.Add((at + WalFrame.PrefixBytes)..(at + WalFrame.PrefixBytes + length));
            uint checksum = WalFrame.Encode(log.AsSpan(Frames[^1]), new WalFrame.Fields
            {
                Type = WalRecordType.Entry,
                Flags = WalRecordFlags.None,
                EntryType = 0,
                PreviousCrc = tail.PreviousCrc,
                Lsn = tail.NextLsn,
                DurableLsn = tail.NextLsn / 2,
                Term = 1,
                Index = tail.NextLsn,
                Payload = new byte[payloadBytes],
            });
            tail = new WalPosition(Frames[^1].End.Value, checksum, tail.NextLsn + 1);
        }

        return log;
    }

    private sealed class Pages(byte[] log) : IWalPages
    {
        public WalGeometry Geometry => LogGeometry;

        public long EndPage => log.Length >> Geometry.PageBits;

        public void Read(long page, Span<byte> buffer) => log.AsSpan((int)page << Geometry.PageBits, buffer.Length).CopyTo(buffer);

        public string PathOf(long page) => "log";
    }
}
