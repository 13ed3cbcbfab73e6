using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Services.Watches;

public sealed class DeliveryRulesTests
{
    private static readonly UnknownMember Silent = new(3, "m3");

    /// <param name="looks">For each look: E if the queue has the events, then the reader's round, or w while it waits.</param>
    [Theory]
    [InlineData("w", true, true)]
    [InlineData("Ew", true, false)]
    [InlineData("1 1 1", false, false)]
    [InlineData("1 2", true, true)]
    [InlineData("1 w", true, true)]
    [InlineData("E1 E2", true, false)]
    [InlineData("E1 2 2", true, false)]
    [InlineData("E1 2 3 3", true, true)]
    public void Events_are_sent_when_the_reader_comes_back_after_taking_them(string looks, bool isReading, bool isSent)
    {
        QueueState[] states =
            [.. looks.Split(' ').Select(look => new QueueState(look[0] == 'E', look[^1] == 'w' ? null : look[^1] - '0'))];
        var probe = new SendProbe(states[0]);
        Array.ForEach(states[1..], probe.Add);
        Assert.Equal((isReading, isSent), (probe.IsReading, probe.IsSent));
    }

    [Theory]
    [InlineData(12, 0, false, 12, Delivery.Sent, true)]
    [InlineData(12, 0, false, 13, Delivery.Sent, false)]
    [InlineData(11, 1, false, 1, Delivery.Pending, false)]
    [InlineData(8, 0, true, 0, Delivery.Unknown, false)]
    [InlineData(0, 0, true, 0, Delivery.Unknown, false)]
    [InlineData(0, 0, false, 1, Delivery.NoWatchers, false)]
    [InlineData(0, 0, false, 0, Delivery.NoWatchers, true)]
    public void A_wait_needs_all_members_all_watchers_and_the_least_number(
        int sent, int pending, bool isSilent, int min, Delivery delivery, bool isMet)
    {
        KeyWatchersReport report = Report(sent, pending, isSilent);
        Assert.Equal((delivery, isMet), (report.Delivery, new DeliveryWait(TimeSpan.Zero, min).IsMetBy(report)));
    }

    /// <param name="looks">For each member: s for a watcher that was sent the change, p for a pending one, ? for no answer.</param>
    [Theory]
    [InlineData("s,sp s,s", 1)]
    [InlineData("s,sp s,s s,s", 1)]
    [InlineData("s,sp s,s s,ss", 0)] // The watcher is back.
    [InlineData("s,sp s,s ss,s", 0)]
    [InlineData("s,ss s,s", 0)] // A watcher that has got the change may end.
    [InlineData("ss,p s,s", 0)]
    [InlineData("s,sp s,? s,? s,s", 1)] // The watcher's member restarts.
    [InlineData("s,sp s,? ss,? ss,s", 0)]
    [InlineData("sp,? s,? s,ss", 1)] // Another member does not answer at first.
    [InlineData("sp,? s,ss", 1)]
    [InlineData("s,sp s", 1)] // The watcher's member is removed.
    public void A_pending_watcher_that_vanishes_is_no_success_until_it_is_back(string looks, int ended)
    {
        KeyWatchersReport last = looks.Split(' ').Select(ReportOf).Aggregate((earlier, report) => report.After(earlier));
        Assert.Equal((ended, ended == 0 ? Delivery.Sent : Delivery.Unknown), (last.Ended, last.Delivery));
    }

    [Fact]
    public void Among_many_programs_the_pending_client_is_listed_first_and_the_sum_is_exact()
    {
        var tally = new WatcherTally();
        for (int i = 0; i < 10_000; i++)
        {
            WatcherCounts counts = (i == 4321 ? Report(0, 1) : Report(2, 0)).Counts;
            tally.Add($"program {i % 5000}", new WatchingClient(1, "m1", i, "", "", counts));
        }

        IReadOnlyList<WatchingProgram> programs = tally.Programs();
        Assert.Equal((19_999, 1), (tally.Counts.Total, tally.Counts.Pending));
        Assert.Equal((KeyWatchersReport.MaxPrograms, 4321L), (programs.Count, programs[0].Clients[0].StreamId));
        Assert.InRange(programs.Sum(program => program.Clients.Count), 1, KeyWatchersReport.MaxClients);
    }

    private static KeyWatchersReport ReportOf(string look)
    {
        (int Index, string Item)[] members = [.. look.Split(',').Index()];
        UnknownMember[] unknown = [.. members.Where(row => row.Item == "?").Select(row => Silent with { MemberId = (ulong)row.Index })];
        var byMember = members.Where(row => row.Item != "?").ToDictionary(row => (ulong)row.Index, row => CountsOf(row.Item));
        return new KeyWatchersReport(7, CountsOf(look), unknown) { ByMember = byMember };

        static WatcherCounts CountsOf(string text) => Report(text.AsSpan().Count('s'), text.AsSpan().Count('p')).Counts;
    }

    private static KeyWatchersReport Report(int sent, int pending, bool isSilent = false) =>
        new(7, new WatcherCounts { Total = sent + pending, Sent = sent, Pending = pending }, isSilent ? [Silent] : []);
}
