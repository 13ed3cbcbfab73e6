using WebEtcd.Node.Consensus;
using WebEtcd.Raft;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class LeaderLogTrimmerTests
{
    private const int EntryBytes = 1 << 20;
    private readonly MemoryLogStorage _log = new(default, new ConfState { Voters = [1, 2] }, 0, 0);

    public LeaderLogTrimmerTests() => _log.Append([.. Enumerable.Range(1, 20).Select(index => new Entry(1, (ulong)index, EntryType.Normal, new byte[EntryBytes]))]);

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
        new LeaderLogTrimmer(_log, kept).Drop(Status(applied, 20, stored));
        Assert.Equal((firstIndex, 20UL), (_log.FirstIndex, _log.LastIndex));
    }

    [Fact]
    public void A_member_that_does_not_lead_drops_nothing()
    {
        new LeaderLogTrimmer(_log, 3).Drop(Status(20));
        Assert.Equal(1UL, _log.FirstIndex);
    }

    private static RaftStatus Status(ulong applied, params ulong[] stored) => new(
        1, new HardState(1, 1, applied), default, applied, 20, 0, new ConfState(), [.. stored.Select((match, i) => new MemberProgress((ulong)i + 1, ProgressState.Replicate, match, match + 1, false, true, 0))]);
}
