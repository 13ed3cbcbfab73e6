using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Shared.Tests.Findings;

/// <summary>The finding of the NOSPACE alarm says what is short now.</summary>
public sealed class NoSpaceFindingTests
{
    private const string Room = "Every member has room now.";

    private static readonly ClusterView s_alarmed = Views.Cluster(3) with { Alarms = [new AlarmView(1, "NOSPACE")] };

    [Theory]
    [InlineData(799, 1000, Room, false)]
    [InlineData(800, 1000, "The store of infra2 has reached its quota", true)]
    [InlineData(800, 0, Room, false)]
    public void Deletions_are_advised_only_while_a_member_is_near_its_quota(long used, long quota, string cause, bool advisesDeletions)
    {
        Finding finding = Find(s_alarmed.With(3, member => member with { Store = member.Store with { SizeInUseBytes = used, QuotaBytes = quota } }));
        Assert.StartsWith(cause, finding.Cause, StringComparison.Ordinal);
        Assert.Equal(advisesDeletions, finding.NextStep.Contains("delete", StringComparison.OrdinalIgnoreCase));
        Assert.Equal(advisesDeletions, finding.Title == SpaceAdvice.NoSpaceTitle);
    }

    [Theory]
    [InlineData(true, "The disk of infra2 is full.")]
    [InlineData(false, Room)]
    public void A_small_disk_is_short_only_while_it_is_full(bool isFull, string cause)
    {
        ClusterView view = s_alarmed.With(3, member => member with { Storage = member.Storage with { IsDiskFull = isFull, DiskFreeBytes = 100 << 20 } });
        Assert.StartsWith(cause, Find(view).Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData((64L << 40) - 1, false, false)]
    [InlineData(64L << 40, false, true)]
    [InlineData((120L << 40) - 1, true, false)]
    [InlineData(120L << 40, true, true)]
    public void For_addresses_only_a_restore_is_advised(long written, bool isDiskFull, bool advisesRestore)
    {
        Finding finding = Find(s_alarmed.With(
            2, member => member with { Storage = member.Storage with { StoreWrittenBytes = written, IsDiskFull = isDiskFull } }));
        Assert.Equal(advisesRestore, finding.NextStep.StartsWith("Stop the clients, save a backup", StringComparison.Ordinal));
        Assert.Equal(written == StorageView.RefusedFromWrittenBytes, finding is { Shortage: SpaceShortage.Addresses, Blames: Blame.None });
    }

    [Fact]
    public void A_silent_member_is_named_and_its_last_figures_do_not_count()
    {
        Finding finding = Find(s_alarmed.With(3, member => member with { Reachable = false, Storage = member.Storage with { IsDiskFull = true } }));
        Assert.Contains("no answer from infra2", finding.Cause, StringComparison.Ordinal);
        Assert.DoesNotContain("delete", finding.NextStep, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Beside_a_fence_the_advice_names_no_command_that_ends_all_alarms()
    {
        Assert.Contains("etcdctl alarm disarm", Find(s_alarmed).NextStep, StringComparison.Ordinal);
        ClusterView fenced = s_alarmed with { Alarms = [.. s_alarmed.Alarms, new AlarmView(Fence.MemberId, "CORRUPT")] };
        Assert.DoesNotContain("etcdctl", Find(fenced).NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void The_advice_names_the_room_of_the_fullest_store_and_begins_with_old_versions()
    {
        Assert.Contains("more than the 300 KiB that are left", AdviceAt(700 << 10), StringComparison.Ordinal);
        Assert.StartsWith("Compact and defragment", AdviceAt(900 << 10), StringComparison.Ordinal);

        static string AdviceAt(long used) =>
            Find(s_alarmed.With(3, member => member with { Store = member.Store with { SizeInUseBytes = used, QuotaBytes = 1000 << 10 } })).NextStep;
    }

    [Theory]
    [InlineData($"Free space. {SpaceAdvice.Disarm}", "Free space. Then end the alarm.")]
    [InlineData($"Then {SpaceAdvice.EndAlarm}.", "Then end the alarm.")]
    public void Beside_the_button_the_advice_names_no_command(string advice, string shown) => Assert.Equal(shown, SpaceAdvice.BesideButton(advice));

    private static Finding Find(ClusterView view) => ClusterFindings.Of(view).Single(finding => finding.Code == FindingCodes.NoSpace);
}
