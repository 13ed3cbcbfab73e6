using System.Text;
using Google.Protobuf;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Disk;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>Full backups, and the change files of a continuous backup.</summary>
internal static class BackupTargets
{
    private const string BackupPath = "/backups/a.db";

    private static readonly PatchedFile Backup = new(WriteBackup());
    private static readonly ChainFile Piece = new(1, new BackupPosition(1, 1, 0), new BackupPosition(2, 2, 0), 1, IsEncrypted: false);

    public static Target[] List { get; } = [new("backup", FullBackup, PatchedFile.Seeds) { Weight = 2 }, new("change-file", ChangeFile, PieceSeeds)];

    public static void FullBackup(byte[] changes)
    {
        using IDiskFile file = PatchedFile.DiskWith(BackupPath, Backup.With(changes)).Open(BackupPath, DiskOpenMode.Existing);
        Func<BackupReader, object>[] reads =
        [
            backup => backup.CurrentRevision(), backup => backup.Tables(), backup => backup.History(1).Count(),
            backup => backup.RaisedRevision(3), backup => backup.Origins().Count(), backup => backup.Summarize(),
        ];
        foreach (Func<BackupReader, object> read in reads)
        {
            bool isAccepted = Target.Accepts<StorageException>(() => read(new BackupReader(file)));
            Assert.True(isAccepted || changes.Length > 0);
        }
    }

    /// <param name="input">A file after its first bytes, or frames without checksums: each has a byte for its kind and one for its length.</param>
    public static void ChangeFile(byte[] input)
    {
        FrameBuffer frames = new();
        for (ReadOnlySpan<byte> rest = input; rest is [var kind, var length, .. var after] && length <= after.Length; rest = after[length..])
        {
            frames.Begin((FrameKind)kind);
            after[..length].CopyTo(frames.Append(length));
            frames.End();
        }

        ReadPiece(new ReadOnlyMemory<byte>[] { FrameBuffer.Magic.ToArray(), input }.ToAsyncEnumerable());
        ReadPiece(PieceFrames.EncloseAsync(new KeyValue(), new[] { frames.Written }.Where(part => !part.IsEmpty).ToAsyncEnumerable()));
    }

    private static void ReadPiece(IAsyncEnumerable<ReadOnlyMemory<byte>> content)
    {
        try
        {
            Target.Accepts<DamagedPieceException>(
                () => _ = PieceContent.ReadAsync(PieceFrames.ReadAsync(content, "a"), Piece, "a").ToBlockingEnumerable().Count());
        }
        catch (InvalidProtocolBufferException)
        {
            // The callers report it as damage.
        }
    }

    private static IEnumerable<byte[]> PieceSeeds()
    {
        byte[] records = [.. Number(1, 2), .. Message(3, Text(1, "a"), Number(3, 2)), .. Message(3, Text(1, "b"), Number(3, 2))];
        FrameBuffer header = new();
        header.Add(FrameKind.Header, new KeyValue());
        return [[2, (byte)records.Length, .. records, 3, 2, .. Number(1, 2), 4, 2, .. Number(2, 2)], header.Written.ToArray()];
    }

    private static byte[] WriteBackup()
    {
        static KeyValuePair<byte[], byte[]> Row(string name, byte[] value) => new(Encoding.UTF8.GetBytes(name), value);
        MemberRow member = new() { Id = 1, Name = "a", PeerUrls = { "http://a.test:1" } };

        // The large value makes a branch page and overflow pages.
        IEnumerable<KeyValuePair<byte[], byte[]>> history = Enumerable.Range(2, 4).Select(revision => KeyValuePair.Create(
            BackupSchema.EncodeRevision(new Revision(revision, 0), isTombstone: revision == 5),
            new KeyValue { Key = ByteString.CopyFrom(97), ModRevision = revision, Value = ByteString.CopyFrom(new byte[revision == 3 ? 5000 : 1]) }.ToByteArray()));
        byte[] origins = [.. Number(1, 2), .. Number(3, 2), .. Number(5, 1), .. Message(6), .. Text(7, "\0")];
        void AddBuckets(BoltFileWriter writer)
        {
            writer.WriteBucket(BackupSchema.Alarm, [new([.. Number(1, 1), .. Number(2, 1)], [])]);
            writer.WriteBucket(BackupSchema.Auth, [Row(BackupSchema.AuthEnabled, [1]), Row(BackupSchema.AuthRevision, BackupSchema.EncodeNumber(2))]);
            writer.WriteBucket(BackupSchema.AuthRoles, [Row("a", [.. Text(1, "a"), .. Message(2, Text(2, "b"))])]);
            writer.WriteBucket(BackupSchema.AuthUsers, [Row("b", [.. Text(1, "b"), .. Text(3, "a")])]);
            writer.WriteBucket(BackupSchema.Cluster, [Row(BackupSchema.ClusterVersion, [.. "3.5.0"u8]), Row(BackupSchema.Downgrade, BackupJson.EncodeDowngrade("3.4.0"))]);
            writer.WriteBucket(BackupSchema.Key, history);
            writer.WriteBucket(BackupSchema.Lease, [new(BackupSchema.EncodeNumber(1), [.. Number(1, 1), .. Number(2, 60)])]);
            writer.WriteBucket(BackupSchema.Members, [Row("1", BackupJson.EncodeMember(member))]);
            writer.WriteBucket(BackupSchema.MembersRemoved, [Row("2", [1])]);
            writer.WriteBucket(BackupSchema.Meta, [Row(BackupSchema.FinishedCompact, BackupSchema.EncodeRevision(new Revision(2, 0)))]);
            writer.WriteBucket(BackupSchema.Limits, [Row("a/", Text(1, "a/"))]);
            writer.WriteBucket(BackupSchema.Origins, [new(BackupSchema.EncodeNumber(0), origins)]);
        }

        using MemoryStream file = new();
        BoltFileWriter.Write(BoltFileWriter.Measure(AddBuckets), AddBuckets, file.Write);
        return file.ToArray();
    }
}
