using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>A member catches up before it refuses a change of members.</summary>
public sealed class MemberChangeCheckTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task A_refusal_is_final_only_if_it_outlasts_a_read_round(int refusals, bool passes)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        int checks = 0;
        ValueTask<EtcdError?> CheckAsync() => new(++checks <= refusals ? EtcdErrors.MemberNotFound : null);

        EtcdError? error = await TokenNode.ErrorOfAsync(node.Get<MemberChangeCheck>().RequireAsync(CheckAsync, CallContext.None));

        Assert.Equal(passes ? null : EtcdErrors.MemberNotFound, error);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_change_that_arrives_during_the_check_of_the_caller_is_considered()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        int checks = 0;
        ValueTask<EtcdError?> CheckAsync() => new(++checks > 1 ? EtcdErrors.MemberNotFound : null);

        EtcdError? error = await TokenNode.ErrorOfAsync(node.Get<MemberChangeCheck>().RequireAsync(CheckAsync, CallContext.None));

        Assert.Equal(EtcdErrors.MemberNotFound, error);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_caller_is_checked_again_before_the_second_refusal()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        async ValueTask<EtcdError?> CheckAsync()
        {
            await node.EnableAsync();
            return EtcdErrors.MemberNotFound;
        }

        Assert.Equal(EtcdErrors.UserEmpty, await TokenNode.ErrorOfAsync(node.Get<MemberChangeCheck>().RequireAsync(CheckAsync, CallContext.None)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0, "etcdserver: member not found")]
    [InlineData(2, "etcdserver: unhealthy cluster")]
    public async Task After_one_election_timeout_the_refusal_stands_only_without_a_leader(ulong leader, string expected)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        ManualTime time = new();
        MonotonicClock clock = new(time);
        ConsensusState state = TestParts.State(leaderId: leader);

        // A known leader counts also while this member's disk or its connection to that leader fails.
        ReadIndexCoordinator silent = TestParts.Reads(new DriverInbox(), state, clock, timeoutMs: 7000, isLeaderLost: () => true);
        MemberChangeCheck check = new(silent, state, node.Get<Authorizer>());

        Task<EtcdError?> refusal = TokenNode.ErrorOfAsync(check.RequireAsync(() => new(EtcdErrors.MemberNotFound), CallContext.None));

        time.Advance(TimeSpan.FromMilliseconds(silent.ElectionTimeoutMs - 1));
        Assert.False(refusal.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(expected, (await refusal.Soon())?.Message);
    }
}
