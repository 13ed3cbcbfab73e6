using AngleSharp.Dom;
using Bunit;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Storage;

public sealed class WalPictureTests : IAsyncDisposable
{
    private static readonly TransferView Running = new() { Index = 900, Bytes = 40 << 20, SentBytes = 10 << 20, StartedAt = Views.Start.AddSeconds(-9) };

    private readonly DashboardContext _context = new(members: 3);

    [Fact]
    public void A_member_has_its_segments_its_snapshot_and_the_entries_since()
    {
        ClusterView view = Views.Cluster(1)
            .With(1, member => member with { Raft = member.Raft with { Progress = [member.Raft.Progress[0] with { Match = 1150 }] } });
        IRenderedComponent<WalCard> card = Render(WithWal(view, 1, wal => wal with { SyncedIndex = 1150 }));
        Assert.Equal("ui/metrics?group=wal", card.Find(".wal-head a").GetAttribute("href"));
        Assert.Equal(["#4 64 MiB", "#5 64 MiB", "1 spare"], card.FindAll(".segment").Select(TextOf));
        Assert.Contains("6.1 MiB, taken in 41 ms, 1 min ago", TextOf(card.Find(".wal__last")), StringComparison.Ordinal);
        Assert.Equal("104 entries since", TextOf(card.Find(".wal__since")));
        Assert.StartsWith("synced 1150 · committed 1150", TextOf(card.Find(".wal__positions")), StringComparison.Ordinal);

        // The axis is from 1,000 to 1,500. Of the newest segment, one eighth lies before the snapshot and one after it.
        Assert.Equal("20%", card.Find(".wal__plot .wal__snapshot").GetAttribute("x"));
        Assert.Equal("10%", card.Find(".wal__plot .lane__applied").GetAttribute("width"));
        Assert.Equal("30%", card.Find(".wal__plot .wal__synced").GetAttribute("width"));
        Assert.Equal(["100%", "12.5%"], card.FindAll(".segment .wal__covered").Select(part => part.GetAttribute("width")));
        Assert.Equal(2, card.FindAll(".table--segments tbody tr").Count);
    }

    [Fact]
    public void No_follower_has_committed_more_than_its_leader()
    {
        ClusterView view = Views.Cluster(3)
            .With(2, member => member with { Raft = member.Raft with { LastIndex = 1212, CommitIndex = 1212, AppliedIndex = 1212 } });
        Assert.Single(Render(view).FindAll(".wal__positions").Select(TextOf).Distinct());
    }

    [Fact]
    public void Lost_members_do_not_stretch_the_axis_and_are_not_said_to_work()
    {
        ClusterView view = WithWal(Views.Cluster(3), 2, wal => wal with { TakingIndex = 7 })
            .With(2, member => member with { Reachable = false, Raft = member.Raft with { AppliedIndex = 7 } })
            .With(3, member => new MemberView { MemberId = 3, Name = member.Name, ObservedAt = DateTimeOffset.MinValue });
        Assert.Equal(new EntryAxis(1000, 100), WalPicture.Of(view, Views.Start).Axis);
        IRenderedComponent<WalCard> card = Render(view);
        Assert.DoesNotContain("Taking", card.Markup, StringComparison.Ordinal);
        Assert.Contains("not connected since this node started", TextOf(card.FindAll(".wals > .wal")[2]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 0UL, "204 entries behind the leader")]
    [InlineData(true, 1200UL, "4 entries behind the leader")]
    [InlineData(false, 1200UL, "behind the leader")]
    [InlineData(false, 1204UL, "")]
    public void A_cut_off_member_is_behind_by_what_nobody_has_reported_and_a_lost_one_has_no_figure(bool answers, ulong match, string expected)
    {
        ClusterView view = Views.Cluster(3)
            .With(1, member => member with { Raft = member.Raft with { Progress = [new ProgressView { MemberId = 3, Match = match }] } })
            .With(3, member => member with { Reachable = answers, Raft = member.Raft with { LastIndex = 1000, LeaderId = 0 } });
        Assert.Equal(expected, WalText.Outlook(WalPicture.Of(view, Views.Start).Lanes[2]));
    }

    [Fact]
    public void A_released_segment_stays_for_a_moment()
    {
        ClusterView after = WithWal(Views.Cluster(1), 1, wal => wal with { Segments = [wal.Segments[1]] })
            .With(1, member => member with { Storage = member.Storage with { ActiveSegments = 1 } });
        var picture = WalPicture.Of(Views.Cluster(1), Views.Start);
        foreach (int second in (int[])[1, 2, 5])
        {
            picture = WalPicture.Of(after, Views.Start.AddSeconds(second), picture);
            Assert.Equal(4, Assert.Single(picture.Lanes[0].Released).Number);
        }

        Assert.Empty(WalPicture.Of(after, Views.Start.AddSeconds(6), picture).Lanes[0].Released);
    }

    [Fact]
    public void A_segment_that_only_leaves_the_list_is_not_released()
    {
        ClusterView after = WithWal(Views.Cluster(1), 1, wal => wal with { Segments = [wal.Segments[1]] });
        WalLane lane = WalPicture.Of(after, Views.Start, WalPicture.Of(Views.Cluster(1), Views.Start)).Lanes[0];
        Assert.Equal((0, 1), (lane.Released.Count, lane.UnlistedSegments));
    }

    [Theory]
    [InlineData(0UL, 0UL)]
    [InlineData(3UL, 4UL)]
    [InlineData(999UL, 1000UL)]
    [InlineData(149UL, 349UL)]
    [InlineData(0UL, 9_000_000_000UL)]
    [InlineData(9_000_000_000UL, 9_000_000_001UL)]
    public void A_new_axis_has_the_entries_and_room_for_more(ulong low, ulong high)
    {
        var axis = EntryAxis.Around(low, high, previous: null, mayZoomIn: true);
        Assert.InRange(low, axis.Low, axis.High);
        Assert.InRange(axis.Place(high), 0, 0.75);
    }

    [Fact]
    public void The_axis_stands_still_until_the_entries_leave_it_or_become_too_few()
    {
        var axis = new EntryAxis(1000, 1000);
        Assert.Same(axis, EntryAxis.Around(3000, 6000, axis, mayZoomIn: true));
        Assert.Same(axis, EntryAxis.Around(5000, 5001, axis, mayZoomIn: false));
        Assert.Equal(new EntryAxis(4995, 5), EntryAxis.Around(5000, 5001, axis, mayZoomIn: true));
        Assert.True(EntryAxis.Around(3000, 6001, axis, mayZoomIn: false).High > 6001);
        Assert.Equal(new EntryAxis(5000, 1000), EntryAxis.Around(5999, 6001, axis, mayZoomIn: false));
        Assert.Equal(0UL, EntryAxis.Around(10, 3000, axis, mayZoomIn: false).Low);
    }

    [Theory]
    [InlineData(10, null, "", "Receiving the snapshot at entry 900 from infra0", "10 MiB of 40 MiB")]
    [InlineData(40, null, "", "Installing the snapshot at entry 900 from infra0", "40 MiB of 40 MiB")]
    [InlineData(40, 2, "", "Received the snapshot at entry 900 from infra0", "40 MiB in 2.0 s, 7 s ago")]
    [InlineData(10, 2, "<cut>", "The transfer of the snapshot at entry 900 from infra0 has failed", "7 s ago, at 10 MiB of 40 MiB: <cut>")]
    public void A_transfer_stands_at_its_receiver(int sentMiB, int? seconds, string failure, string state, string details)
    {
        TransferView transfer = Running with { SentBytes = sentMiB << 20, Duration = seconds * TimeSpan.FromSeconds(1), Failure = failure };
        IRenderedComponent<WalCard> card = Render(Views.Cluster(3).With(1, Sending(transfer)));
        IElement line = Assert.Single(card.FindAll(".transfer"));
        Assert.StartsWith("infra2", TextOf(line.ParentElement!), StringComparison.Ordinal);
        Assert.Equal([state, details], line.Children.Take(2).Select(TextOf));
        Assert.Equal($"infra2: {state}.", card.Find("[aria-live]").TextContent);
    }

    [Fact]
    public void A_transfer_of_a_lost_leader_is_not_shown_as_running_and_gives_way_to_a_newer_one()
    {
        ClusterView view = Views.Cluster(3).With(1, Sending(Running)).With(1, member => member with { Reachable = false });
        Assert.Equal(TransferState.Unknown, IncomingTransfer.To(view, 3)!.State);
        Assert.Equal(2UL, IncomingTransfer.To(view.With(2, Sending(Running with { StartedAt = Views.Start })), 3)!.Sender.MemberId);
    }

    [Fact]
    public void A_paused_picture_stands_still()
    {
        IRenderedComponent<WalCard> card = Render(Views.Cluster(1));
        card.Find("button").Click();
        card.Render(parameters => parameters.Add(item => item.View, WithWal(Views.Cluster(1), 1, wal => wal with { TakingIndex = 999 })));
        Assert.StartsWith("Snapshot at", TextOf(card.Find(".wal__last")), StringComparison.Ordinal);
        card.Find("button").Click();
        Assert.Equal("Taking a snapshot at entry 999…", TextOf(card.Find(".wal__last")));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string TextOf(IElement element) => element.TextContent.Trim();

    private static Func<MemberView, MemberView> Sending(TransferView transfer) =>
        member => member with { Links = [new LinkView { MemberId = 3, Transfer = transfer }] };

    private static ClusterView WithWal(ClusterView view, ulong id, Func<WalView, WalView> change) =>
        view.With(id, member => member with { Storage = member.Storage with { Wal = change(member.Storage.Wal!) } });

    private IRenderedComponent<WalCard> Render(ClusterView view) =>
        _context.Render<WalCard>(parameters => parameters.Add(card => card.View, view).Add(card => card.Now, Views.Start));
}
