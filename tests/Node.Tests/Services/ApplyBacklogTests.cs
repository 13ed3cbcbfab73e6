using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Services;

public sealed class ApplyBacklogTests
{
    [Fact]
    public async Task A_request_behind_too_many_unapplied_entries_is_refused_with_the_reason_and_counted()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        ConsensusState state = node.Get<ConsensusState>();
        await PutAsync(node);
        Assert.Equal(0, state.BacklogRefusals.Value);

        state.CommitIndex = state.CommitIndex + 5001;
        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(() => PutAsync(node))).Error;

        Assert.Equal((StatusCode.ResourceExhausted, "etcdserver: too many requests"), (error.Code, error.Message));
        Assert.Contains("not applied yet", error.Detail, StringComparison.Ordinal);
        Assert.Equal(1, state.BacklogRefusals.Value);
    }

    private static Task<PutResponse> PutAsync(AuthNode node) => node.Get<Proposer>()
        .ProposeAsync<PutResponse>(new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("k") } }, CallContext.None).AsTask();
}
