using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Three members; the first one serves a page and then stops.</summary>
public sealed class PageTicketTests
{
    private static readonly PagePass Pass = new("http://localhost:2379", "secret-token.7", "ann");

    private readonly SteppedTime _time = new();
    private readonly PageTickets[] _members;
    private readonly HashSet<ulong> _stopped = [];
    private readonly List<byte[]> _sent = [];

    // A member does not wait until the others have ended a ticket that it has itself.
    private readonly TaskCompletionSource _endedOnLast = new();

    public PageTicketTests() => _members = [.. Enumerable.Range(0, 3).Select(own =>
        new PageTickets(new FakeLinks { Answer = AnswerCall }, () => [.. Enumerable.Range(0, 3).Where(other => other != own).Select(other => (ulong)other)], _time))];

    [Fact]
    public async Task A_ticket_is_accepted_once_by_any_other_member()
    {
        string ticket = await IssueAsync();
        _stopped.Add(0);
        Assert.Equal(Pass, await RedeemAsync(1, ticket));
        Assert.Null(await RedeemAsync(1, ticket));
        await _endedOnLast.Task.Soon();
        Assert.Null(await RedeemAsync(2, ticket));
    }

    [Fact]
    public async Task A_member_that_was_restarted_asks_the_others()
    {
        _stopped.Add(1);
        string ticket = await IssueAsync();
        _stopped.Remove(1);
        _stopped.Add(0);
        Assert.Equal(Pass, await RedeemAsync(1, ticket));
        Assert.Null(await RedeemAsync(2, ticket));
    }

    [Fact]
    public async Task A_ticket_ends_when_it_is_renewed_or_too_old()
    {
        string first = await IssueAsync();
        string second = await IssueAsync(first);
        Assert.Null(await RedeemAsync(1, first));
        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Null(await RedeemAsync(1, second));
    }

    [Fact]
    public async Task Other_members_get_neither_the_ticket_nor_the_token()
    {
        string ticket = await IssueAsync();
        string sent = string.Concat(_sent.Select(System.Text.Encoding.Latin1.GetString));
        Assert.NotEmpty(sent);
        Assert.DoesNotContain("secret-token", sent, StringComparison.Ordinal);
        Assert.DoesNotContain(ticket, sent, StringComparison.Ordinal);
        Assert.DoesNotContain("secret-token", Pass.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")]
    public async Task An_invented_ticket_is_refused(string ticket) => Assert.Null(await RedeemAsync(1, ticket));

    [Fact]
    public async Task Without_another_member_there_is_no_ticket()
    {
        _stopped.UnionWith([1, 2]);
        Assert.Null(await _members[0].IssueAsync(Pass, null, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_page_cannot_fill_the_memory_of_members_with_a_long_origin() =>
        Assert.Null(await _members[0].IssueAsync(Pass with { Origin = "http://" + new string('a', 1000) }, null, TestContext.Current.CancellationToken));

    [Fact]
    public void The_number_of_stored_tickets_is_limited()
    {
        for (int i = 0; i <= PageTickets.MaxTickets; i++)
        {
            _members[1].Answer(new OfferPageTicketRequest { Fingerprint = ByteString.CopyFrom(BitConverter.GetBytes(i)), SealedContent = ByteString.CopyFrom(1), RemainingMs = 1000 });
            _time.Advance(TimeSpan.FromTicks(1));
        }

        Assert.True(Take(0).SealedContent.IsEmpty);
        Assert.False(Take(PageTickets.MaxTickets).SealedContent.IsEmpty);

        TakePageTicketResponse Take(int number) => _members[1].Answer(new TakePageTicketRequest { Fingerprint = ByteString.CopyFrom(BitConverter.GetBytes(number)) });
    }

    private async Task<string> IssueAsync(string? replaced = null) => (await _members[0].IssueAsync(Pass, replaced, TestContext.Current.CancellationToken))!;

    private async Task<PagePass?> RedeemAsync(int member, string ticket) => await _members[member].RedeemAsync(ticket);

    private ReadOnlyMemory<byte> AnswerCall(ulong member, PeerMethod method, ReadOnlyMemory<byte> request)
    {
        if (_stopped.Contains(member))
        {
            throw new EtcdException(StatusCode.Unavailable, "stopped");
        }

        lock (_sent)
        {
            _sent.Add(request.ToArray());
        }

        if (method == PeerMethod.OfferPageTicket)
        {
            return _members[member].Answer(OfferPageTicketRequest.Parser.ParseFrom(request.Span)).ToByteArray();
        }

        byte[] response = _members[member].Answer(TakePageTicketRequest.Parser.ParseFrom(request.Span)).ToByteArray();
        if (member == 2)
        {
            _endedOnLast.TrySetResult();
        }

        return response;
    }
}
