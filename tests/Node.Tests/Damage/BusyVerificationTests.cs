using Google.Protobuf;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Damage;

[Trait(Gate.Trait, Gate.Only)]
public sealed class BusyVerificationTests
{
    [Fact]
    public async Task Passes_over_real_files_beside_writes_compactions_and_defragmentations_find_nothing()
    {
        await using AuthNode node = await AuthNode.StartAsync("--snapshot-count=20", "--snapshot-catchup-entries=5");
        DiskVerifier verifier = node.Runtime.State.Storage.Verifier;
        TimeProvider time = node.Runtime.Clock.Time;
        Task writes = WriteAsync(node);

        await LongWork.RunAsync(() =>
        {
            while (!writes.IsCompleted && verifier is { Damage: null, Failure: null })
            {
                verifier.RequestPassSince(time.GetTimestamp());
                while (verifier.Step(TimeSpan.Zero, static () => Thread.Sleep(1)))
                {
                }
            }
        });
        await writes;

        Assert.Null(verifier.Damage);
        Assert.Null(verifier.Failure);
        Assert.NotNull(verifier.VerifiedAt);
    }

    /// <summary>Writes more than a file of the log and of the store hold. Most values have several parts.</summary>
    private static async Task WriteAsync(AuthNode node)
    {
        var random = new Random(1);
        for (int i = 1; i <= 240; i++)
        {
            byte[] value = new byte[random.Next(800_000)];
            random.NextBytes(value);
            var put = new PutRequest { Key = AuthNode.Bytes($"key{random.Next(20)}"), Value = ByteString.CopyFrom(value) };
            long revision = (await node.Keys.PutAsync(put, CallContext.None).AsTask().Soon()).Header.Revision;
            if (i % 15 == 0)
            {
                await node.Keys.CompactAsync(new CompactionRequest { Revision = revision }, CallContext.None).AsTask().Soon();
            }

            if (i % 60 == 0)
            {
                await node.Get<IMaintenanceService>().DefragmentAsync(new DefragmentRequest(), CallContext.None).AsTask().Soon();
            }
        }
    }
}
