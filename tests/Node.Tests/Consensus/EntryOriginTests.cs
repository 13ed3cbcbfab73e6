using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>The time that a leader sets in the bytes of an entry.</summary>
public sealed class EntryOriginTests
{
    /// <summary>The tag of the time and eight more bytes, which may also be the end of a value.</summary>
    private static readonly byte[] LooksLikeTime = [0x89, 0xF1, 0x04, 1, 2, 3, 4, 5, 6, 7, 8];

    public static TheoryData<InternalRaftRequest> Requests => new()
    {
        new InternalRaftRequest { ID = ulong.MaxValue, Put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(LooksLikeTime) } },
        new InternalRaftRequest { ID = 1, DeleteRange = new DeleteRangeRequest(), Header = new RequestHeader { Username = "ann", AuthRevision = 7 } },
        new InternalRaftRequest { ID = 1, LeaseRevoke = new LeaseRevokeRequest { ID = -1 }, Origin = CallOrigin.LeaseExpiry.Encoded },
        new InternalRaftRequest { ID = 1, Txn = new TxnRequest(), Origin = new CallOrigin(ChangeSource.Rest, "10.0.0.7", new string('x', 200)).Encoded },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public void The_leader_sets_the_time_of_forwarded_requests(InternalRaftRequest request)
    {
        request = request.Clone();
        InternalRaftRequest reserved = request.Clone();
        EntryOrigin.ReserveTime(reserved);
        byte[] payload = reserved.ToByteArray();
        byte[] sent = [.. payload];

        EntryOrigin.SetTime([new Entry(1, 1, EntryType.Normal, payload)], 1_700_000_000_123);

        reserved.TimeMs = 1_700_000_000_123;
        Assert.Equal(reserved, InternalRaftRequest.Parser.ParseFrom(payload));
        Assert.Equal(1_700_000_000_123UL, EntryOrigin.TimeOf(payload));
        Assert.True(EntryOrigin.AreEqualExceptTime(payload, sent));

        request.Origin = ByteString.Empty;
        Assert.Equal(payload.Length - request.CalculateSize(), EntryOrigin.TimeAndOriginBytes(reserved));
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public void An_entry_of_an_older_release_is_not_modified(InternalRaftRequest request)
    {
        byte[] payload = request.ToByteArray();
        byte[] before = [.. payload];
        EntryOrigin.SetTime([new Entry(1, 1, EntryType.Normal, payload)], long.MaxValue);
        Assert.Equal(before, payload);
    }

    [Fact]
    public void Malformed_bytes_are_not_modified()
    {
        var random = new Random(11);
        for (int i = 0; i < 10_000; i++)
        {
            byte[] garbage = new byte[random.Next(40)];
            random.NextBytes(garbage);
            byte[] payload = [.. garbage, .. LooksLikeTime];
            byte[] before = [.. payload];
            bool hasTime = EntryOrigin.HasTime(payload);
            EntryOrigin.SetTime([new Entry(1, 1, EntryType.ConfChangeV2, payload)], long.MaxValue);
            Assert.Equal(before, payload);
            Assert.False(EntryOrigin.HasTime(garbage) && !hasTime);
        }
    }
}
