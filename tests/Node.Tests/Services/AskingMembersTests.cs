using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Services;

/// <summary>The results of a question to member 2, and what the askers make of silence and of unreadable answers.</summary>
public sealed class AskingMembersTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromHours(1);
    private static readonly byte[] Unreadable = [0xFF];

    private readonly SteppedTime _time = new();

    [Fact]
    public async Task An_answer_is_decoded()
    {
        var links = new FakeLinks { Answer = (_, _, _) => new HashKVResponse { Hash = 7 }.ToByteArray() };
        PeerAnswer<HashKVResponse> answer = await AskAsync(links);
        Assert.Equal(7u, answer.ValueOrThrow().Hash);
        Assert.Null(answer.Error);
    }

    [Theory]
    [InlineData(StatusCode.Unimplemented, true)]
    [InlineData(StatusCode.Unavailable, false)]
    [InlineData(StatusCode.Internal, false)]
    public async Task An_error_is_kept_and_only_an_unknown_method_is_lacking(StatusCode code, bool lacksMethod)
    {
        PeerAnswer<HashKVResponse> answer = await AskAsync(new FakeLinks { Answer = (_, _, _) => throw new EtcdException(code, "no") });
        Assert.Null(answer.Value);
        Assert.Equal((new EtcdError(code, "no"), lacksMethod, false), (answer.Error, answer.LacksMethod, answer.IsUnreadable));
    }

    [Fact]
    public async Task A_member_is_silent_when_the_given_clock_says_so()
    {
        Task<PeerAnswer<HashKVResponse>> answer = AskAsync(new FakeLinks { IsSilent = true });
        _time.Advance(Limit - TimeSpan.FromSeconds(1));
        Assert.False(answer.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(StatusCode.DeadlineExceeded, (await answer.Soon()).Error?.Code);
    }

    [Fact]
    public async Task A_cancellation_is_not_taken_for_silence()
    {
        using var caller = new CancellationTokenSource();
        Task<PeerAnswer<HashKVResponse>> answer = new FakeLinks { IsSilent = true }.AskAsync(
            2, PeerMethod.HashKv, default, HashKVResponse.Parser.ParseFrom, Limit, _time, caller.Token);
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => answer.Soon());
    }

    [Theory]
    [InlineData("FF")]
    [InlineData("")]
    public async Task The_watchers_of_a_member_with_an_unreadable_answer_are_unknown(string hex)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var links = new FakeLinks { Answer = (_, _, _) => Convert.FromHexString(hex) };
        WatcherFinder finder = ActivatorUtilities.CreateInstance<WatcherFinder>(node.Get<IServiceProvider>(), links, MachineWithMember2());

        KeyWatchersReport report = await finder.FindAsync(new KeyWatchersQuery([WatchedRange.OfKey("k"u8)]), CallContext.None);

        Assert.Equal(new UnknownMember(2, "n2"), Assert.Single(report.UnknownMembers));
    }

    [Fact]
    public async Task An_unreadable_answer_redeems_no_ticket()
    {
        var tickets = new PageTickets(new FakeLinks { Answer = (_, _, _) => Unreadable }, static () => [2], _time);
        Assert.Null(await tickets.RedeemAsync(new string('A', 43)));
    }

    [Fact]
    public async Task The_uses_of_tokens_are_awaited_on_the_clock_of_the_node()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        using TokenUses uses = ActivatorUtilities.CreateInstance<TokenUses>(
            node.Get<IServiceProvider>(), new FakeLinks { IsSilent = true }, MachineWithMember2(), new CoalescedTime(_time));

        Task<ILookup<string, NamedTokenUse>> collected = uses.CollectAsync(CancellationToken.None);
        _time.Advance(Limit);

        Assert.Equal(1, _time.Fired);
        Assert.Empty(await collected.Soon());
    }

    [Fact]
    public async Task Lookups_of_tokens_wait_for_their_turn_on_the_clock_of_the_node()
    {
        using var lookup = new PeerTokenLookup(new FakeLinks { IsSilent = true }, MachineWithMember2().Membership, 1, _time);
        Task<FindTokenResponse?>[] lookups = [.. Enumerable.Range(0, 5).Select(_ => lookup.FindAsync(new(), CancellationToken.None))];

        // The fifth lookup either gives up, or gets the turn of one that has ended and then waits for the member.
        Assert.Equal(5, _time.TimerCount);
        while (!lookups.All(task => task.IsCompleted))
        {
            _time.Advance(Limit);
            await Task.Yield();
        }

        Assert.All(await Task.WhenAll(lookups), Assert.Null);
    }

    private static EtcdStateMachine MachineWithMember2()
    {
        var machine = new EtcdStateMachine(TestState.Options, new MemoryRevisionStore());
        machine.Restore(default, 0, 0);
        var other = new MemberRecord(2, "n2", ["http://localhost:2380"], ["http://localhost:2379"], IsLearner: false);
        machine.ApplyMembership(1, 1, new MembershipChange(MembershipChangeKind.Add, other));
        return machine;
    }

    private Task<PeerAnswer<HashKVResponse>> AskAsync(FakeLinks links) =>
        links.AskAsync(2, PeerMethod.HashKv, default, HashKVResponse.Parser.ParseFrom, Limit, _time, CancellationToken.None);
}
