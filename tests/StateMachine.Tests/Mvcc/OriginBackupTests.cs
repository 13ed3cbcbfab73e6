using Google.Protobuf;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class OriginBackupTests
{
    /// <summary>An entry is the milliseconds times four, plus 1 if an origin follows, plus 2 if a distance follows.</summary>
    [Theory]
    [InlineData("00 04", 2, 6, 1001, true)]
    [InlineData("00 07 00 03", 2, 8, 1001, true)]
    [InlineData("00 84", 2, 6, 1001, false)]
    [InlineData("00 05 01", 2, 6, 1001, false)]
    [InlineData("00 06 00", 2, 5, 1001, false)]
    [InlineData("00 04", 3, 6, 1001, false)]
    [InlineData("00 04", uint.MaxValue, 6, 1001, false)]
    [InlineData("00 04", 2, 7, 1001, false)]
    [InlineData("00 04", 2, 6, 1002, false)]
    public void The_entries_of_a_block_must_agree_with_its_fields(string entries, uint count, long lastRevision, long lastTimeMs, bool isIntact)
    {
        OriginBlockRow block = BlockOf(entries, 1000, clockOffsetMs: 0);
        (block.Count, block.LastRevision, block.LastTimeMs) = (count, lastRevision, lastTimeMs);

        Assert.Equal(isIntact, OriginBackup.IsIntact(block.ToByteArray()));
    }

    [Theory]
    [InlineData(1000, 5000, true)]
    [InlineData(1L << 60, 1L << 60, false)]
    [InlineData(1000, 1L << 60, false)]
    public void The_times_must_be_dates(long timeMs, long clockOffsetMs, bool isIntact) =>
        Assert.Equal(isIntact, OriginBackup.IsIntact(BlockOf("00", timeMs, clockOffsetMs).ToByteArray()));

    [Fact]
    public void Other_bytes_are_no_block() => Assert.False(OriginBackup.IsIntact([0xFF]));

    private static OriginBlockRow BlockOf(string entries, long timeMs, long clockOffsetMs) => new()
    {
        FirstRevision = 5,
        LastRevision = 5,
        FirstTimeMs = timeMs,
        LastTimeMs = timeMs,
        Count = 1,
        Origins = { new OriginRow { ClockOffsetMs = clockOffsetMs } },
        Entries = ByteString.CopyFrom(Convert.FromHexString(entries.Replace(" ", "", StringComparison.Ordinal))),
    };
}
