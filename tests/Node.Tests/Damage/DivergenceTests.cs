using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Damage;

public sealed class DivergenceTests : IAsyncDisposable
{
    private readonly EtcdStateMachine _machine = new(TestState.Options, new EmptyRevisions());
    private readonly FakeLinks _links = new();
    private readonly DivergenceCheck _check;
    private int _asked;

    public DivergenceTests()
    {
        var tables = new StateTables { Format = 1, AppliedIndex = 1, AppliedTerm = 1, CurrentRevision = 1 };
        tables.Members.AddRange(Enumerable.Range(1, 4).Select(id => new MemberRow { Id = (ulong)id, Name = $"n{id}" }));
        _machine.Restore(tables.ToByteArray(), 1, 1);
        _links.Add(2, isConnected: true, DateTimeOffset.UnixEpoch);
        _links.Add(3, isConnected: true, DateTimeOffset.UnixEpoch);
        var reader = new StateReader(_machine, failStop: null!, memory: null, TimeProvider.System);
        _check = new DivergenceCheck(reader, _machine, _links, TimeProvider.System);
    }

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    [Fact]
    public async Task All_members_hash_the_same_revision()
    {
        _links.Answer = (member, method, request) =>
        {
            Assert.Equal((PeerMethod.HashKv, 1L), (method, HashKVRequest.Parser.ParseFrom(request.Span).Revision));
            return Hash(member == 2 ? 7u : 8u);
        };

        Assert.Equal([(2UL, 7u), (3UL, 8u)], await HashesAsync());
        Assert.False(_check.IsDue);
    }

    [Fact]
    public async Task Stores_that_cannot_be_compared_stay_due_and_become_findings()
    {
        _links.Answer = (member, _, _) => member == 2 ? Hash(8, compacted: 11) : throw new EtcdException(EtcdErrors.Compacted);

        Assert.Empty(await HashesAsync());
        Assert.True(_check.IsDue);
        Assert.Empty(_check.FindProblems());

        await HashesAsync();
        Assert.Equal(["The store of n2 could not be compared", "The store of n3 could not be compared"], _check.FindProblems().Select(finding => finding.Title));

        _links.Answer = (_, _, _) => Hash(7);
        await HashesAsync();
        Assert.Empty(_check.FindProblems());
        Assert.False(_check.IsDue);
    }

    [Fact]
    public async Task A_member_that_is_away_is_no_finding_of_the_comparison()
    {
        _links.Add(4, isConnected: false, DateTimeOffset.UnixEpoch);
        _links.Answer = (member, _, _) => member == 4 ? throw new EtcdException(EtcdErrors.TimeoutDueToConnectionLost) : Hash(7);

        await HashesAsync();
        StoreHashes hashes = await _check.HashStoresAsync(CancellationToken.None);

        Assert.Equal([4UL], hashes.Uncompared.Keys);
        Assert.Empty(_check.FindProblems());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_member_that_is_behind_is_asked_again()
    {
        _links.Answer = (member, _, _) => member == 2 && Interlocked.Increment(ref _asked) < 3 ? throw new EtcdException(EtcdErrors.FutureRevision) : Hash(7);

        Assert.Equal([(2UL, 7u), (3UL, 7u)], await HashesAsync());
    }

    /// <summary>Each letter is the store of a member: a capital for a learner, and a hyphen if it was not compared.</summary>
    [Theory]
    [InlineData("aaa", 1, "")]
    [InlineData("a--", 1, "")]
    [InlineData("aab", 1, "3")]
    [InlineData("aab", 3, "3")]
    [InlineData("aaabb", 5, "4 5")]
    [InlineData("ab", 1, "2")]
    [InlineData("ab-", 2, "1")]
    [InlineData("abc", 3, "1 2")]
    [InlineData("abA", 2, "1 3")]
    [InlineData("ab-", 3, "0")]
    public void Members_differ_from_a_quorum_or_else_from_their_leader(string stores, ulong leaderId, string expected)
    {
        (ulong Id, char Store)[] members = [.. stores.Select((store, index) => ((ulong)index + 1, store))];
        var hashes = members.Where(member => member.Store != '-').ToDictionary(member => member.Id, member => (uint)char.ToLowerInvariant(member.Store));
        ulong[] voters = [.. members.Where(member => !char.IsUpper(member.Store)).Select(member => member.Id)];

        Assert.Equal(expected, string.Join(' ', DivergenceRules.FindDiffering(hashes, voters, leaderId)));
    }

    private async Task<IEnumerable<(ulong Member, uint Hash)>> HashesAsync() =>
        (await _check.HashStoresAsync(CancellationToken.None)).Others.OrderBy(pair => pair.Key).Select(pair => (pair.Key, pair.Value));

    private static ReadOnlyMemory<byte> Hash(uint hash, long compacted = -1) =>
        new HashKVResponse { Hash = hash, HashRevision = 1, CompactRevision = compacted }.ToByteArray();
}
