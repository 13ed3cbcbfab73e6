using Microsoft.Extensions.Logging;
using WebEtcd.Peers.Links;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests;

/// <summary>Members mix only with the previous release.</summary>
public sealed class OldReleaseTests
{
    private const string Old = "0.27.1010857";
    private const string New = "0.27.10011200";

    [Theory]
    [InlineData("0.27.1081632", New, false)]
    [InlineData("0.26.12310000", New, false)]
    [InlineData("0.1.0", "0.2.0", false)]
    [InlineData("0.27.1081633", New, true)]
    [InlineData("0.27.10010000", New, true)]
    [InlineData("0.100.1010000", New, true)]
    [InlineData("0.2.0", New, true)]
    [InlineData(Old, Old, true)]
    public async Task A_hello_is_judged_by_the_numbers_of_its_release(string release, string own, bool isAccepted) =>
        Assert.Equal(isAccepted ? HelloCode.Ok : HelloCode.ReleaseTooOld, await AnswerAsync(own, RawPeer.Hello(2, 1) with { Software = release }));

    [Fact]
    public async Task An_old_process_that_is_no_member_is_answered() =>
        Assert.Equal(HelloCode.Ok, await AnswerAsync(New, RawPeer.Hello(0, 0, ChannelKind.Call, cluster: 0) with { Software = Old }));

    [Fact]
    public async Task An_old_member_is_refused_in_both_directions_and_the_log_names_the_versions_and_the_step()
    {
        await using var current = new TestPeer(1, Of(New));
        await using var old = new TestPeer(2, Of(Old));
        current.Transport.SetPeers([old.Address]);
        old.Transport.SetPeers([current.Address]);

        await current.UntilAsync(links => links[0].Failure is { Outcome: DialOutcome.Rejected, IsReleaseTooOld: true });
        await old.UntilAsync(links => links[0].Failure is { Outcome: DialOutcome.Rejected, IsReleaseTooOld: false });
        await current.UntilAsync(_ => current.Logged(LogLevel.Error).Count() == 2);
        Assert.All(current.Logged(LogLevel.Error), line => Assert.Matches($"peer 2 .*{Old}.*{New}.*{MemberReleases.Step}", line));
        Assert.Contains("Start this member with that release", old.Transport.Links[0].Failure!.Reason, StringComparison.Ordinal);
        await Assert.ThrowsAsync<EtcdException>(() => current.Transport.CallAsync(2, PeerMethod.Members, default, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_process_that_is_no_member_reaches_an_old_member()
    {
        await using var old = new TestPeer(2, Of(Old));
        var dialer = new PeerDialer(Of(New), new PlainPeerStreams(), new PartitionSwitches());
        PeerHello hello = PeerDialer.CreateHello(default, 0, ChannelKind.Call, New);

        using PeerConnection connection = await dialer.DialAsync(new DialTarget(old.Url), hello, 1024, TestContext.Current.CancellationToken);

        Assert.Equal(Old, connection.Software);
    }

    private static PeerTransportOptions Of(string release) => new() { Release = release, DialTimeout = Patience.Long };

    private static async Task<HelloCode> AnswerAsync(string own, PeerHello hello)
    {
        await using var peer = new TestPeer(1, Of(own));
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        return (await raw.SendHelloAsync(hello)).Code;
    }
}
