using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Logic.Formatting;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

public sealed class LoginsTests
{
    [Fact]
    public async Task An_attempt_that_was_under_way_when_the_limit_was_reached_does_not_learn_its_result()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        var caller = new CallContext { Peer = "10.0.0.7:1" };
        FailedLogins failures = new(TimeProvider.System, NullLogger<FailedLogins>.Instance);
        ClockWithAction clock = new(() =>
        {
            for (int i = 0; i < 10 * FailedLogins.MaxFailuresOfUser; i++)
            {
                failures.RecordFailure("alice", caller, $"guess {i}");
            }
        });
        PasswordChecker passwords = new(4, clock);
        AuthStore auth = node.Get<AuthStore>();
        Logins logins = new(auth, node.Runtime.Consensus.Reads, passwords, failures);

        Assert.Equal(FailedLogins.UserThrottled, await TokenNode.ErrorOfAsync(logins.VerifyAsync(auth.State, "alice", "apw", caller)));
    }

    [Fact]
    public void An_old_password_throttles_only_its_user_and_its_forwarded_address()
    {
        ManualTime time = new();
        FailedLogins failures = new(time, NullLogger<FailedLogins>.Instance);
        for (int i = 0; i < 7200; i++)
        {
            time.Advance(TimeSpan.FromSeconds(0.5));
            CallContext job = Forwarded("10.0.0.1", $"127.0.0.1:{i}");
            if (RefusalOf(failures, "root", job) is null)
            {
                failures.RecordFailure("root", job, "old");
            }

            Assert.Null(RefusalOf(failures, "root", Forwarded("10.0.0.2")));
            Assert.Null(RefusalOf(failures, "bob", job));
        }

        EtcdError refusal = RefusalOf(failures, "root", Forwarded("10.0.0.1"))!;
        Assert.Equal(EtcdErrors.TooManyRequests, refusal with { Detail = null });
        Assert.StartsWith("Too many logins as this user have failed", ErrorText.Of(refusal), StringComparison.Ordinal);
        Assert.Null(RefusalOf(failures, "root", new CallContext { Peer = "10.0.0.1:1" }));
    }

    [Fact]
    public void Each_limit_is_logged_once_a_minute()
    {
        using CapturedLogs logs = new();
        using LoggerFactory factory = new([logs]);
        FailedLogins failures = new(new ManualTime(), factory.CreateLogger<FailedLogins>());
        for (int i = 0; i < 2 * FailedLogins.MaxFailuresOfAddress; i++)
        {
            failures.RecordFailure("root", Forwarded("10.0.0.1"), $"guess {i}");
            RefusalOf(failures, "root", Forwarded("10.0.0.1"));
            RefusalOf(failures, "bob", Forwarded("10.0.0.2"));
        }

        Assert.Collection(
            logs.Lines,
            line => Assert.Contains("10.0.0.1", line.Text, StringComparison.Ordinal),
            line => Assert.Contains("127.0.0.1", line.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void Changing_forwarded_addresses_do_not_lift_the_limit_of_the_connection()
    {
        FailedLogins failures = new(new ManualTime(), NullLogger<FailedLogins>.Instance);
        for (int i = 0; i < FailedLogins.MaxFailuresOfAddress; i++)
        {
            Assert.Null(RefusalOf(failures, "root", Forwarded($"10.0.0.{i}")));
            failures.RecordFailure("root", Forwarded($"10.0.0.{i}"), $"guess {i}");
        }

        for (int i = 0; i < 20_000; i++)
        {
            Assert.True(failures.TryRecordRepeat("root", Forwarded($"fd00::{i:x}", "127.0.0.2:1"), "guess 0"));
        }

        Assert.Equal(FailedLogins.AddressThrottled, RefusalOf(failures, "root", Forwarded("10.0.1.1")));
        Assert.Null(RefusalOf(failures, "root", Forwarded("10.0.1.1", "127.0.0.2:1")));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_distinct_wrong_passwords_throttle_a_proxy(bool areDistinct)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        FailedLogins failures = new(new ManualTime(), NullLogger<FailedLogins>.Instance);
        AuthStore auth = node.Get<AuthStore>();
        PasswordChecker passwords = new(4, TimeProvider.System);
        Logins logins = new(auth, node.Runtime.Consensus.Reads, passwords, failures);
        for (int i = 0; i < FailedLogins.MaxFailuresOfAddress; i++)
        {
            CallContext replica = Forwarded($"10.0.0.{i / FailedLogins.MaxFailuresOfUser}", $"127.0.0.1:{i}");
            Assert.False(await logins.VerifyAsync(auth.State, "alice", areDistinct ? $"guess {i}" : "old", replica));
        }

        Assert.Equal(FailedLogins.UserThrottled, RefusalOf(failures, "alice", Forwarded("10.0.0.1")));
        Assert.Equal(areDistinct ? FailedLogins.AddressThrottled : null, RefusalOf(failures, "alice", Forwarded("10.0.1.1")));
    }

    [Fact]
    public async Task A_wrong_password_is_not_hashed_again_until_the_password_changes()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        AuthStore auth = node.Get<AuthStore>();
        PasswordChecker passwords = new(4, TimeProvider.System);
        Logins logins = new(auth, node.Runtime.Consensus.Reads, passwords, new FailedLogins(new ManualTime(), NullLogger<FailedLogins>.Instance));
        Assert.False(await logins.VerifyAsync(auth.State, "alice", "next", Forwarded("10.0.0.1")));

        // Hashing throws for a canceled call.
        var canceled = new CallContext { Peer = "127.0.0.1:2", Cancellation = new CancellationToken(canceled: true) };
        Assert.False(await logins.VerifyAsync(auth.State, "alice", "next", canceled));

        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "next" }, root);
        Assert.True(await logins.VerifyAsync(auth.State, "alice", "next", Forwarded("10.0.0.1")));
    }

    private static CallContext Forwarded(string client, string proxy = "127.0.0.1:1") =>
        new() { Peer = proxy, Origin = new CallOrigin(ChangeSource.Rest, client) };

    private static EtcdError? RefusalOf(FailedLogins failures, string user, CallContext caller) =>
        ((EtcdException?)Record.Exception(() => failures.Check(user, caller)))?.Error;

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
