using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Tests.Findings;

public sealed class HangChecksTests
{
    private static readonly ClusterView s_sound = SoundViews.Of(3);

    [Fact]
    public void A_disk_that_hangs_is_the_only_finding_even_if_its_member_loses_a_connection()
    {
        ClusterView view = Hang(s_sound, 3).With(2, member => member with { Links = [member.Links[0], member.Links[1] with { IsConnected = false }] });
        Finding finding = Assert.Single(ClusterFindings.Of(view));
        Assert.Equal(("The disk of n3 has not answered for 20 s", FindingLevel.Warning), (finding.Title, finding.Level));
    }

    [Fact]
    public void All_disks_are_named_first_although_no_member_leads()
    {
        ClusterView view = Hang(Hang(Hang(s_sound, 1), 2), 3).With(1, member => member with { Raft = new RaftView { Role = "candidate" } });
        Assert.Equal(["disk-hangs n1", "disk-hangs n2", "disk-hangs n3", "no-leader"], ClusterFindings.Of(view).Select(found => $"{found.Key}"));
    }

    [Fact]
    public void The_disk_of_a_sole_voter_is_an_error_and_is_not_called_slow() =>
        Assert.Equal(FindingLevel.Error, Assert.Single(ClusterFindings.Of(Hang(SoundViews.Of(1), 1))).Level);

    [Fact]
    public void A_member_that_leads_on_with_a_hanging_data_disk_should_hand_over()
    {
        ClusterView view = s_sound.WithStorage(1, storage => storage with { LongestWait = TimeSpan.FromMinutes(1) });
        Assert.Contains("etcdctl move-leader", Assert.Single(ClusterFindings.Of(view)).NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void The_network_is_not_blamed_for_a_connected_member_that_does_not_report()
    {
        static MemberView Hear(MemberView member) => member with { Links = [.. member.Links.Select(link => link with { LastHeard = SoundViews.Now })] };
        Finding finding = Assert.Single(ClusterFindings.Of(s_sound.Lose(3).With(1, Hear).With(2, Hear)));
        Assert.StartsWith("n3 is running and connected to this node", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void Slow_writes_rule_out_only_disks_that_were_measured()
    {
        var traffic = new TrafficView { PutsPerSecond = 5, WriteLatency = new LatencyView { P50 = TimeSpan.FromSeconds(1) } };
        ClusterView slow = s_sound.With(1, member => member with { Traffic = traffic });
        Assert.Contains("no slow disk explains it", ClusterFindings.SlowWrites(slow)?.Cause, StringComparison.Ordinal);
        Assert.All(
            [slow.Lose(2), slow.WithStorage(2, _ => new StorageView())],
            view => Assert.Contains("latency of n2 is not known.", ClusterFindings.SlowWrites(view)?.Cause, StringComparison.Ordinal));
    }

    private static ClusterView Hang(ClusterView view, ulong id) =>
        view.WithStorage(id, storage => storage with { RunningSync = TimeSpan.FromSeconds(23) });
}
