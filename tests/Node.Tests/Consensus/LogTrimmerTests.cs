using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class LogTrimmerTests
{
    private const int EntryBytes = 1 << 20;
    private readonly MemoryShare _share = new("log", 8 << 20);
    private readonly EntryStore _log = new(0, 0, new ConfState { Voters = [1, 2] });

    public LogTrimmerTests() => _log.Write([.. Enumerable.Range(1, 20).Select(index => new Entry(1, (ulong)index, EntryType.Normal, new byte[EntryBytes]))]);

    [Theory]
    [InlineData(3, 20, 20, 18)]
    [InlineData(3, 9, 20, 7)] // member 2 has not stored entry 10
    [InlineData(3, 20, 12, 10)] // entry 13 is not applied
    [InlineData(100, 20, 20, 17)] // more than 4 MiB would be kept
    [InlineData(0, 20, 20, 21)]
    [InlineData(3, 2, 20, 1)]
    [InlineData(3, 0, 20, 1)] // a new member
    public void Entries_that_all_members_have_stored_are_dropped_except_for_the_newest(ulong kept, ulong stored, ulong applied, ulong firstIndex)
    {
        new LogTrimmer(_log, _share, kept).DropReplicated(Status(applied, 20, stored));
        Assert.Equal((firstIndex, 20UL), (_log.FirstIndex, _log.LastIndex));
    }

    [Fact]
    public void A_member_that_does_not_lead_drops_nothing()
    {
        new LogTrimmer(_log, _share, 3).DropReplicated(Status(20));
        Assert.Equal(1UL, _log.FirstIndex);
    }

    [Theory]
    [InlineData(20, 15)] // seven eighths of the share hold six entries
    [InlineData(5, 6)] // entry 6 is not applied
    public void Applied_entries_beyond_the_share_are_dropped_even_if_a_follower_needs_them(ulong applied, ulong firstIndex)
    {
        _log.Pack(10, 10);
        new LogTrimmer(_log, _share, 100).DropBeyondShare(applied);
        Assert.Equal(firstIndex, _log.FirstIndex);
        Assert.InRange(_share.UsedBytes - ((21 - (long)firstIndex) * EntryBytes), 1, 2000);
    }

    [Fact]
    public void Replaced_entries_are_no_longer_counted()
    {
        var entry = new Entry(2, 1, EntryType.Normal, new byte[10]);
        _log.Write([entry]);
        Assert.Equal(EntryStore.BytesOf(entry), _log.Bytes);
    }

    private static RaftStatus Status(ulong applied, params ulong[] stored) => new(
        1, new HardState(1, 1, applied), default, applied, 20, 0, new ConfState(), [.. stored.Select((match, i) => new MemberProgress((ulong)i + 1, ProgressState.Replicate, match, match + 1, false, true, 0))]);
}
