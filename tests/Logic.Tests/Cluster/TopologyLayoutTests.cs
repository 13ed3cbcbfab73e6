using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Cluster;

public sealed class TopologyLayoutTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(7)]
    public void Members_and_their_texts_do_not_cover_each_other(int members)
    {
        var layout = TopologyLayout.Of(Views.Cluster(members));
        foreach (TopologyNode node in layout.Nodes)
        {
            Assert.InRange(node.X, TopologyLayout.Radius, layout.Width - TopologyLayout.Radius);
            Assert.InRange(node.Y, TopologyLayout.Radius, layout.Height - TopologyLayout.Radius - TopologyLayout.CaptionHeight);
            Assert.DoesNotContain(layout.Nodes, other => other != node
                && Math.Abs(other.X - node.X) < 2 * TopologyLayout.Radius && Math.Abs(other.Y - node.Y) < (2 * TopologyLayout.Radius) + TopologyLayout.CaptionHeight);
        }
    }

    [Theory]
    [InlineData(119, true)]
    [InlineData(120, false)]
    public void The_seat_of_a_removed_member_stays_free_only_for_a_while(int seconds, bool isFree)
    {
        ClusterView four = Views.Cluster(4);
        ClusterEvent removal = Views.Happened(1, ClusterEventKind.MemberRemoved, "removed", four.Members[0].ObservedAt.AddSeconds(-seconds));
        MemberView[] staying = [.. four.Members.Where(member => member.MemberId != 2)];
        ClusterView three = four with { Members = staying, Tenures = four.AllTenures(), RecentEvents = [removal] };
        TopologyNode expected = TopologyLayout.Of(isFree ? four : Views.Cluster(3)).Nodes[^1];
        TopologyNode last = TopologyLayout.Of(three).Nodes[^1];
        Assert.Equal((expected.X, expected.Y), (last.X, last.Y));
    }

    [Theory]
    [InlineData(200, 200, true, "slow, 200 ms")]
    [InlineData(200, null, true, "slow, 200 ms")]
    [InlineData(200, 1, true, "")]
    [InlineData(1, 200, true, "")]
    [InlineData(99, 99, true, "")]
    [InlineData(200, 200, false, "")]
    public void A_working_link_is_slow_while_its_pings_stay_late(int latestMs, int? medianMs, bool isConnected, string caption)
    {
        LinkView link = Views.Link(3, Views.Start) with
        {
            IsConnected = isConnected,
            RoundTrip = TimeSpan.FromMilliseconds(latestMs),
            MedianRoundTrip = medianMs * TimeSpan.FromMilliseconds(1),
        };
        var layout = TopologyLayout.Of(Views.Cluster(3).With(2, member => member with { Links = [member.Links[0], link] }));
        Assert.Equal(caption, string.Concat(layout.Links.Where(item => item.IsSlow).Select(item => item.Caption)));
        Assert.Equal(caption.Length > 0, layout.Description.Contains("infra1 and infra2 is slow", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void Switches_lie_on_their_links_and_cover_neither_each_other_nor_members(int members)
    {
        ClusterView voters = Views.Cluster(members);
        ClusterView withLearner = voters.With((ulong)members, member => member with { IsLearner = true });
        ClusterView ledByLast = voters.With((ulong)members, member => member with { Raft = member.Raft with { Role = "leader", Term = 3 } });
        ClusterView withFreePlace = voters with { Members = [.. voters.Members.Where(member => member.MemberId != 2)], Tenures = voters.AllTenures() };
        foreach (TopologyLayout layout in new[] { voters, withLearner, ledByLast, withFreePlace }.Select(view => TopologyLayout.Of(view)))
        {
            foreach (TopologyLink link in layout.Links)
            {
                (double x, double y) = layout.AnchorOf(link);
                double DistanceTo(TopologyNode node) => double.Hypot(node.X - x, node.Y - y);
                Assert.Equal(double.Hypot(link.First.X - link.Second.X, link.First.Y - link.Second.Y), link.Ends.Sum(DistanceTo), tolerance: 0.01);
                Assert.DoesNotContain(layout.Nodes, node => DistanceTo(node) < TopologyLayout.Radius + (TopologyLayout.SwitchSize / 2));
                Assert.DoesNotContain(
                    layout.Links.Where(other => other != link).Select(layout.AnchorOf),
                    other => Math.Max(Math.Abs(other.X - x), Math.Abs(other.Y - y)) < TopologyLayout.SwitchSize);
            }
        }

        Assert.Equal(AnchorsOf(TopologyLayout.Of(voters)), AnchorsOf(TopologyLayout.Of(ledByLast)));

        static (double, double)[] AnchorsOf(TopologyLayout layout) => [.. layout.Links.Select(layout.AnchorOf)];
    }

    [Fact]
    public void Members_keep_their_places_and_colours_when_the_leader_changes()
    {
        ClusterView before = Views.Cluster(5);
        ClusterView after = before.With(1, member => member with { Raft = member.Raft with { LeaderId = 4, Role = "follower" } });
        Assert.Equal(Places(before), Places(after));
        Assert.Equal(4UL, TopologyLayout.Of(after).Nodes.Single(node => node.Role == "leader").MemberId);
        Assert.All(TopologyLayout.Of(after).Links.Where(link => link.State == "flows"), link => Assert.Equal(4UL, link.First.MemberId));
    }

    [Fact]
    public void A_member_shows_how_far_it_is_behind()
    {
        ClusterView view = Lose(Views.Cluster(4), 4).With(1, member => member with
        {
            Raft = member.Raft with
            {
                Progress =
                [
                    new() { MemberId = 2, State = "replicate", Match = 1200, Next = 1205, Inflight = 4 },
                    new() { MemberId = 3, State = "snapshot", Next = 1205, SnapshotBytes = 2000, SnapshotBytesSent = 500 },
                    new() { MemberId = 4, State = "probe", Match = 900, Next = 901 },
                ],
            },
        });
        Assert.Equal(["term 2", "4 behind", "snapshot 25 %", "infra1 reaches it"], TopologyLayout.Of(view).Nodes.Select(node => node.Note));
    }

    [Fact]
    public void A_slow_disk_is_shown_at_its_member()
    {
        ClusterView view = Views.Cluster(3).With(2, member => member with { Storage = member.Storage with { RecentSyncCount = 20, RecentSyncLatency = Views.Latency(505, 510, 510) } });
        var layout = TopologyLayout.Of(view);
        Assert.Equal([null, "disk 505 ms", null], layout.Nodes.Select(node => node.SlowDisk));
        Assert.Contains("infra1 is follower, slow disk 505 ms", layout.Description, StringComparison.Ordinal);
    }

    /// <summary>Raft forgets regularly which members were active, so a follower that has just answered can count as inactive.</summary>
    [Fact]
    public void A_healthy_link_is_not_broken_while_raft_waits_for_the_next_answer()
    {
        ClusterView view = Views.Cluster(3).With(1, member => member with { Raft = member.Raft with { Progress = [.. member.Raft.Progress.Select(progress => progress with { RecentlyActive = false })] } });
        Assert.Equal(["flows", "flows", "peer"], TopologyLayout.Of(view).Links.Select(link => link.State));
    }

    [Theory]
    [InlineData(true, true, "no contact")]
    [InlineData(false, true, "infra1 → infra2 lost")]
    [InlineData(true, false, "infra2 → infra1 lost")]
    public void A_broken_link_says_which_direction_fails(bool firstIsDeaf, bool secondIsDeaf, string label)
    {
        ClusterView cut = Views.Cluster(3).With(2, member => firstIsDeaf ? Deaf(member, 3) : member).With(3, member => secondIsDeaf ? Deaf(member, 2) : member);
        TopologyLink link = Assert.Single(TopologyLayout.Of(cut).Links, link => link.IsBroken);
        Assert.Equal(label, link.Label);
        Assert.Contains("infra1 and infra2 cannot reach each other", TopologyLayout.Of(cut).Description, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unreachable_member_shows_who_still_reaches_it_or_when_it_was_seen()
    {
        ClusterView view = Views.Cluster(3)
            .With(2, member => member with { Reachable = false, ObservedAt = Views.Start.AddMinutes(-3) })
            .With(3, member => member with { Reachable = false, ObservedAt = DateTimeOffset.MinValue });
        Assert.Equal(["term 2", "seen 3 min ago", "never connected"], TopologyLayout.Of(view, Views.Start).Nodes.Select(node => node.Note));
        Assert.Equal("infra2 reaches it", TopologyLayout.Of(Lose(Views.Cluster(3), 2)).Nodes[1].Note);
    }

    [Fact]
    public void A_member_without_heartbeats_counts_down()
    {
        ClusterView view = Views.Cluster(3)
            .With(2, member => member with { Raft = member.Raft with { ElectionTimeout = TimeSpan.FromMilliseconds(1500), LeaderSilence = TimeSpan.FromMilliseconds(100) } })
            .With(3, member => member with { Raft = member.Raft with { ElectionTimeout = TimeSpan.FromMilliseconds(1200), LeaderSilence = TimeSpan.FromMilliseconds(900) } });
        TopologyNode[] nodes = [.. TopologyLayout.Of(view).Nodes];
        Assert.Equal([0, 0, 900], nodes.Select(node => node.LeaderSilence.TotalMilliseconds));
        Assert.Equal([0, 1500, 1200], nodes.Select(node => node.ElectionTimeout.TotalMilliseconds));
        Assert.Equal("no leader for 900 ms", nodes[2].Note);
    }

    [Fact]
    public void A_member_that_stays_behind_shows_its_lag_although_heartbeats_are_late()
    {
        ClusterView view = Views.Cluster(3)
            .With(1, member => member with { Raft = member.Raft with { LastIndex = member.Raft.LastIndex + 70 } })
            .With(3, member => member with
            {
                Raft = member.Raft with { ElectionTimeout = TimeSpan.FromMilliseconds(1200), LeaderSilence = TimeSpan.FromMilliseconds(900) },
            });
        var lags = new Dictionary<ulong, MemberLag> { [view.Members[2].MemberId] = new(70, TimeSpan.FromSeconds(20)) { Stays = true } };

        Assert.Equal("no leader for 900 ms", TopologyLayout.Of(view).Nodes[2].Note);
        Assert.Equal("70 behind", TopologyLayout.Of(view with { Lags = lags }).Nodes[2].Note);
    }

    [Fact]
    public void Votes_of_the_last_seconds_are_on_their_way()
    {
        ClusterView view = Views.Cluster(3) with { RecentEvents = [.. new ElectionScript().KillOfLeader(0).Events] };
        Assert.Equal(["ask 2→1", "ask 2→3", "grant 3→2", "ask 2→1", "ask 2→3", "grant 3→2"], TopologyLayout.Of(view, Views.Start.AddSeconds(1)).News.Select(news => $"{news.Kind} {news.From}→{news.To}"));
        Assert.Empty(TopologyLayout.Of(view, Views.Start.AddSeconds(20)).News);
    }

    private static ClusterView Lose(ClusterView view, ulong id) => view.With(id, member => member with { Reachable = false });

    private static MemberView Deaf(MemberView member, ulong other) =>
        member with { Links = [.. member.Links.Select(link => link.MemberId == other ? link with { LastHeard = member.ObservedAt.AddSeconds(-9) } : link)] };

    private static (double X, double Y, int Color)[] Places(ClusterView view) => [.. TopologyLayout.Of(view).Nodes.Select(node => (node.X, node.Y, node.Color))];
}
