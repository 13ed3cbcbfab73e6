using System.Text.RegularExpressions;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;
using Xunit.Sdk;

namespace WebEtcd.Simulation.Tests.Elections;

/// <summary>After cuts, kills and changes of the members, all members tell the same incidents and elections, and these are true.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed partial class StoryTests(ITestOutputHelper output)
{
    [Fact]
    public void After_healing_all_members_tell_one_true_story()
    {
        List<int> failedSeeds = [];
        HashSet<ElectionCause> causes = [];
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 3, gate: 24, medium: 24, large: 120)))
        {
            StoryRun run = new(seed);
            Dictionary<ulong, (int Place, int Color)> seats = [];
            Teller[] tellers = [];
            try
            {
                run.Run(episode =>
                {
                    tellers = [.. run.Running.Select(life => new Teller(life, run.NowUs))];
                    foreach (Teller teller in tellers)
                    {
                        CheckSameStory(tellers[0], teller, run.ClocksDiffer);
                        CheckElections(teller, run, episode);
                        CheckOutages(teller, episode);
                        CheckSeats(teller, seats);
                    }

                    causes.UnionWith(tellers[0].History.Elections.Select(election => election.Cause));
                });
            }
            catch (XunitException failure)
            {
                failedSeeds.Add(seed);
                IEnumerable<string> stories = tellers.DistinctBy(teller => teller.Story)
                    .Select(teller => $"n{teller.View.ServingMemberId} tells:\n{teller.Story}");
                output.WriteLine($"seed {seed}, after {string.Join("; ", run.Story)}\n{failure.Message}\n{string.Join('\n', stories)}\n");
            }
        }

        Assert.True(failedSeeds.Count == 0, $"seeds {string.Join(", ", failedSeeds)} failed; run one again with WEBETCD_SIM_SEEDS=N-N");
        if (Gate.HasRareEvents)
        {
            // These worlds have no distances. DistantLeaderTests checks that cause.
            Assert.Superset(Enum.GetValues<ElectionCause>().Except([ElectionCause.Unknown, ElectionCause.Distance, ElectionCause.Resigned]).ToHashSet(), causes);
        }
    }

    /// <summary>Each member measures the offsets of the clocks itself. So if they differ, durations and the order of near incidents may differ too.</summary>
    private static void CheckSameStory(Teller first, Teller other, bool clocksDiffer)
    {
        IEnumerable<string> LinesOf(Teller teller) => clocksDiffer
            ? teller.Incidents.Select(incident => Durations().Replace(Teller.LineOf(incident), "a while")).Order(StringComparer.Ordinal)
            : teller.Incidents.Select(Teller.LineOf);
        Assert.Equal(LinesOf(first), LinesOf(other));
    }

    private static void CheckElections(Teller teller, StoryRun run, Episode episode)
    {
        Election[] elected = [.. teller.History.Elections.Where(election => election.After is not null)];
        foreach (Election election in elected)
        {
            TrueTerm truth = run.Terms[election.Term];
            Assert.Equal(truth.Leader, election.After!.Leader);
            Assert.Equal(truth.Voters, election.VoterIds.Order());
            Assert.All(election.Members, member => Assert.Equal($"n{member.Id}", member.Name));

            // Exactly the voters of that time have the lane of a voter.
            string? RoleOf(ulong member) => teller.History.Members.FirstOrDefault(lane => lane.Member == member)?.At(election.After.From)?.Role;
            Assert.Equal("leader", RoleOf(truth.Leader));
            IEnumerable<ulong> lanes = teller.History.Members.Select(lane => lane.Member);
            Assert.Equal(truth.Voters, lanes.Where(member => RoleOf(member) is not ("absent" or "learner")).Order());
        }

        ulong[] newTerms = [.. run.Terms.Where(term => term.Value.FromUs >= episode.FromUs).Select(term => term.Key)];
        Assert.Equal(newTerms, elected.Select(election => election.Term).Where(term => run.Terms[term].FromUs >= episode.FromUs));
        if (episode.Cause is { } cause)
        {
            Assert.NotEmpty(newTerms);
            Assert.Equal(cause, elected.First(election => election.Term == newTerms[0]).Cause);
        }
    }

    private static void CheckOutages(Teller teller, Episode episode)
    {
        DateTimeOffset from = teller.TimeOf(episode.FromUs);
        ClusterEvent[] events = [.. ElectionHistoryReader.InServingTime(teller.View, teller.View.RecentEvents).Order(EventOrder.Instance)];
        foreach (Outage outage in OutageReader.Read(teller.View, events, teller.History.Periods, teller.Now).Where(outage => !(outage.Until < from)))
        {
            bool IsCut(ulong other) => episode.Failed.Contains(other) || episode.Failed.Contains(outage.Member)
                || (episode.Link.Contains(other) && episode.Link.Contains(outage.Member));
            bool isTrue = outage.From is null || (outage.Others.Count == 0 ? episode.Failed.Contains(outage.Member) : outage.Others.All(IsCut));
            Assert.True(isTrue && outage.Until is not null && outage.At >= from.AddSeconds(-1), $"{outage} has not happened");
        }

        string[] lines = [.. teller.Incidents.Where(incident => incident.At >= from.AddSeconds(-1)).Select(Teller.LineOf)];
        foreach (string words in episode.Told.Distinct())
        {
            Assert.True(lines.Count(line => line.Contains(words, StringComparison.Ordinal)) == 1, $"'{words}' is not told exactly once");
        }
    }

    private static void CheckSeats(Teller teller, Dictionary<ulong, (int Place, int Color)> seats)
    {
        ClusterView view = teller.View;
        foreach (ulong member in view.Members.Select(member => member.MemberId).Union(seats.Keys).ToList())
        {
            (int, int) seat = (MemberPlaces.Of(view, member), MemberColors.Of(view, member));
            seats.TryAdd(member, seat);
            Assert.Equal(seats[member], seat);
            Assert.Equal($"n{member}", MemberNames.Of(view, member));
        }

        Assert.Distinct(view.Members.Select(member => seats[member.MemberId].Place));
        Assert.Distinct(view.Members.Select(member => seats[member.MemberId].Color));
    }

    [GeneratedRegex(@"\b[0-9.]+ (ms|s|min)\b( [0-9]+ s\b)?")]
    private static partial Regex Durations();

    /// <summary>What the pages of one member show. Other events than those of the history, such as snapshots, are not passed on.</summary>
    private sealed class Teller
    {
        private readonly long _nowUs;

        public Teller(MemberLife life, long nowUs)
        {
            _nowUs = nowUs;
            Now = life.Member.Time.GetUtcNow();
            ClusterView view = life.Observation.View();
            View = view with { RecentEvents = [.. view.RecentEvents.Where(item => item.IsHistory)] };
            History = ElectionHistoryReader.Read(View, View.RecentEvents, Now);
            Incidents = EventDigest.Important(View, Now);
        }

        public DateTimeOffset Now { get; }

        public ClusterView View { get; }

        public ElectionHistory History { get; }

        public IReadOnlyList<Incident> Incidents { get; }

        public string Story => string.Join('\n', Incidents.Select(incident => "  " + LineOf(incident)));

        public static string LineOf(Incident incident) => $"{incident.Weight}: {incident.Text} ({incident.Note})";

        public DateTimeOffset TimeOf(long simulatedUs) => Now.AddMicroseconds(simulatedUs - _nowUs);
    }
}
