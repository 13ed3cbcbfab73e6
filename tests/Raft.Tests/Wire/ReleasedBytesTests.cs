namespace WebEtcd.Raft.Tests;

/// <summary>Release 0.26.12311955 has encoded these bytes. Stored logs and older members depend on them.</summary>
public sealed class ReleasedBytesTests
{
    [Theory]
    [InlineData(ConfChangeType.AddNode, 0, "", "1200")]
    [InlineData(ConfChangeType.AddNode, 300, "ABCD", "120310AC021A02ABCD")]
    [InlineData(ConfChangeType.RemoveNode, ulong.MaxValue, "", "120D080110FFFFFFFFFFFFFFFFFF01")]
    [InlineData(ConfChangeType.UpdateNode, 5, "00", "1204080210051A0100")]
    [InlineData(ConfChangeType.AddLearnerNode, 7, "EF", "1204080310071A01EF")]
    public void A_change_keeps_its_bytes(ConfChangeType type, ulong id, string context, string hex)
    {
        var change = new ConfChange(type, id) { Context = Convert.FromHexString(context) };
        Assert.Equal(hex, Convert.ToHexString(change.Encode()));
        var read = ConfChange.Decode(EntryType.ConfChangeV2, Convert.FromHexString(hex));
        Assert.Equal((type, id, context), (read.Type, read.NodeId, Convert.ToHexString(read.Context.Span)));
    }

    [Fact]
    public void An_append_keeps_its_bytes()
    {
        var change = new Entry(7, 303, EntryType.ConfChangeV2, new byte[] { 0x12, 2, 0x10, 4 });
        Message message = Entries.Append(2, 7, 5, 300, 299, Entries.Text(6, 301, "put"), Entries.Text(7, 302, ""), change);
        AssertBytes(message,
            "0803100118022007280530AC023A0A100618AD0222037075743A05100718AE023A0D0802100718AF0222041202100440AB02");
    }

    [Fact]
    public void A_snapshot_keeps_its_bytes()
    {
        var members = new ConfState { Voters = [1, 2, ulong.MaxValue], Learners = [4, 500] };
        var snapshot = new Snapshot(new SnapshotMetadata(70_000, 6, members), "file"u8.ToArray());
        var message = new Message { Type = MessageType.Snapshot, From = 2, To = 1, Term = 7, Snapshot = snapshot };
        AssertBytes(message,
            "08071001180220074A240A0466696C65121C0A140801080208FFFFFFFFFFFFFFFFFF01100410F40310F0A2041806");
    }

    [Fact]
    public void The_other_fields_keep_their_bytes()
    {
        var message = new Message { Type = MessageType.AppendResponse, Reject = true, RejectHint = 9, Vote = 3 };
        message.Context = "c"u8.ToArray();
        AssertBytes(message, "0804500158096201636803");
    }

    private static void AssertBytes(Message message, string hex)
    {
        Assert.Equal(hex, Convert.ToHexString(MessageCodec.Encode(message)));
        Assert.Equal(MessageText.Of(message), MessageText.Of(MessageCodec.Decode(Convert.FromHexString(hex))));
    }
}
