using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class StateBarrierTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_write_that_waits_in_vain_gets_the_error_of_a_proposal(ulong leader)
    {
        ManualTime time = new();
        ConsensusState state = TestParts.State(leaderId: leader);
        ReadIndexCoordinator silent = TestParts.Reads(new DriverInbox(), state, new MonotonicClock(time), timeoutMs: 7000, isLeaderLost: () => false);

        Task<EtcdError?> error = TokenNode.ErrorOfAsync(new StateBarrier(state, silent).WaitToWriteAsync(CallContext.None));
        time.Advance(TimeSpan.FromSeconds(8));

        Assert.Equal(leader == 0 ? EtcdErrors.ContextDeadlineExceeded : EtcdErrors.Timeout, await error.Soon());
    }
}
