using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Storage;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

public sealed class LeaderCallsTests
{
    private static readonly LeaseKeepAliveRequest Renewal = new() { ID = 7 };
    private static readonly NodeIdentity Member1 = new(ClusterId: 5, MemberId: 1);

    [Fact]
    public async Task A_call_waits_for_a_silent_leader_until_another_member_leads()
    {
        using var asked = new SemaphoreSlim(0);
        using var silence = new ManualResetEventSlim();
        await using var links = new FakeLinks
        {
            Answer = (_, _, _) =>
            {
                asked.Release();
                silence.Wait();
                return default;
            },
        };
        ConsensusState state = TestParts.State(leaderId: 2);
        var calls = new LeaderCalls(links, state, new MonotonicClock(TimeProvider.System), Member1);
        Task<LeaseKeepAliveResponse> call = RenewAsync(calls);
        await asked.WaitAsync().Soon();
        Assert.False(call.IsCompleted);

        state.LeaderId = 3;
        Assert.Equal(EtcdErrors.NotLeader, (await Assert.ThrowsAsync<EtcdException>(() => call.Soon())).Error);
        silence.Set();
    }

    [Fact]
    public async Task The_response_of_the_leader_is_returned()
    {
        await using var links = new FakeLinks { Answer = (_, _, _) => new LeaseKeepAliveResponse { ID = 7, TTL = 5 }.ToByteArray() };
        Assert.Equal(5, (await RenewAsync(CallsTo(links))).TTL);
    }

    [Fact]
    public async Task An_error_of_the_leader_reaches_the_caller_unchanged()
    {
        await using var links = new FakeLinks { Answer = (_, _, _) => throw new EtcdException(EtcdErrors.LeaseNotFound) };
        Assert.Equal(EtcdErrors.LeaseNotFound, (await Assert.ThrowsAsync<EtcdException>(() => RenewAsync(CallsTo(links)))).Error);
    }

    [Fact]
    public async Task An_unreadable_response_is_an_error_that_is_not_retried()
    {
        await using var links = new FakeLinks { Answer = (_, _, _) => new byte[] { 0xFF } };
        Assert.Equal(StatusCode.Internal, (await Assert.ThrowsAsync<EtcdException>(() => RenewAsync(CallsTo(links)))).Error.Code);
    }

    private static LeaderCalls CallsTo(FakeLinks links) =>
        new(links, TestParts.State(leaderId: 2), new MonotonicClock(TimeProvider.System), Member1);

    private static async Task<LeaseKeepAliveResponse> RenewAsync(LeaderCalls calls) => await calls.CallUnlessLeaderChangesAsync(
        PeerMethod.LeaseKeepAlive, Renewal, LeaseKeepAliveResponse.Parser.ParseFrom, CancellationToken.None);
}
