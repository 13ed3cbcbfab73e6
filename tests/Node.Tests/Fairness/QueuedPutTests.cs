using Google.Protobuf;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Fairness;

/// <summary>A put that waits for its turn in a running node.</summary>
public sealed class QueuedPutTests
{
    private const int ValueBytes = 100_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task It_is_counted_in_one_share_and_its_wait_is_a_step_of_the_slow_request(bool isRequestCounted)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        WriteAdmission admission = node.Get<WriteAdmission>();
        MemoryShare writes = node.Get<MemoryBudget>().Writes;
        Assert.True(admission.TryAdmit(WriteAdmission.MinWindowBytes, out WriteTicket flood));

        var request = new PutRequest { Key = AuthNode.Bytes("k"), Value = ByteString.CopyFrom(new byte[ValueBytes]) };
        Task put = node.Keys.PutAsync(request, new CallContext { IsRequestCounted = isRequestCounted }).AsTask();
        (int waiting, long heldBytes) = (admission.Waiting, writes.UsedBytes - flood.Bytes);
        admission.Release(flood);
        await put;
        Assert.Equal((1, !isRequestCounted, 0), (waiting, heldBytes > ValueBytes, writes.UsedBytes));

        SlowRequestRecorder recorder = node.Get<SlowRequestRecorder>();
        await Patience.UntilAsync(() => recorder.All().Any(static slow => slow is { Kind: "put", Steps: [{ Kind: RequestStepKind.Turn }, ..] }));
    }
}
