using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Tests.Security;

public sealed class LoginsTests
{
    [Fact]
    public async Task An_attempt_that_was_under_way_when_the_limit_was_reached_does_not_learn_its_result()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        var caller = new CallContext { Peer = "10.0.0.7:1" };
        FailedLogins failures = new(TimeProvider.System);
        ClockWithAction clock = new(() =>
        {
            for (int i = 0; i < 10 * FailedLogins.MaxFailuresOfUser; i++)
            {
                failures.RecordFailure("alice", caller.Peer);
            }
        });
        using PasswordChecker passwords = new(4, clock);
        AuthStore auth = node.Get<AuthStore>();
        Logins logins = new(auth, node.Runtime.Consensus.Reads, passwords, failures);

        Assert.Equal(EtcdErrors.TooManyRequests, await TokenNode.ErrorOfAsync(logins.VerifyAsync(auth.State, "alice", "apw", caller)));
    }

    /// <summary>The checker reads the clock when it has verified a password, so the action runs in the middle of the attempt.</summary>
    private sealed class ClockWithAction(Action action) : TimeProvider
    {
        public override long GetTimestamp()
        {
            action();
            return base.GetTimestamp();
        }
    }
}
