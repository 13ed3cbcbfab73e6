using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Services;

/// <summary>Backups that are larger than the buffer between their writer and the client.</summary>
public sealed class BackupStreamTests
{
    private const int Versions = 40;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_client_that_pauses_gets_the_history_that_is_compacted_meanwhile()
    {
        await using AuthNode node = await StartAsync();
        using IDiskFile file = new SimulatedDisk().Open("/backup", DiskOpenMode.CreateNew);
        long announcedBytes = 0;
        await foreach (SnapshotResponse part in node.Get<BackupStream>().ReadAsync(TestContext.Current.CancellationToken))
        {
            if (file.Length == 0)
            {
                announcedBytes = part.Blob.Length + (long)part.RemainingBytes;
                await CompactAsync(node);
            }

            file.Write(file.Length, part.Blob.Span);
        }

        Assert.Equal(announcedBytes + SHA256.HashSizeInBytes, file.Length);
        BackupHash.Verify(file);
        // xunit compares byte strings as collections, which takes seconds for these values.
        Assert.Equal(
            Enumerable.Range(1, Versions).Select(version => ValueOf(version).ToBase64()),
            new BackupReader(file).History(raftIndex: 1).Select(record => record.KeyValue.Value.ToBase64()));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Clients_that_leave_block_neither_other_backups_nor_compactions()
    {
        await using AuthNode node = await StartAsync();
        for (int client = 0; client < 3; client++)
        {
            await node.Get<BackupStream>().ReadAsync(TestContext.Current.CancellationToken).FirstAsync(TestContext.Current.CancellationToken);
        }

        await CompactAsync(node);
        Assert.Equal(Versions + 1, node.Runtime.State.Machine.Kv.FinishedCompactRevision);
    }

    private static ByteString ValueOf(int version) => ByteString.CopyFromUtf8(new string((char)('0' + version), 7_500 * version));

    private static async Task<AuthNode> StartAsync()
    {
        AuthNode node = await AuthNode.StartAsync();
        for (int version = 1; version <= Versions; version++)
        {
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("key"), Value = ValueOf(version) }, CallContext.None);
        }

        return node;
    }

    private static async Task CompactAsync(AuthNode node) => await node.Keys.CompactAsync(new CompactionRequest { Revision = Versions + 1, Physical = true }, CallContext.None);
}
