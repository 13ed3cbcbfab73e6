using System.Globalization;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Elections;

/// <summary>Compares what the page Cluster shows at one moment with the true states of the members.</summary>
internal sealed class ElectionPageCheck
{
    /// <summary>Members ask each other once a second, so the page lacks the newest events.</summary>
    private const long FetchDelayUs = 1200 * WorldSettings.Millisecond;

    /// <summary>A member counts as unreachable after two requests have timed out.</summary>
    private const long DetectionUs = 4500 * WorldSettings.Millisecond;

    /// <summary>The end of a leader is estimated from its last heartbeat, which followers count in ticks.</summary>
    private const long HeartbeatErrorUs = 300 * WorldSettings.Millisecond;

    /// <summary>The page moves simultaneous steps apart by less than this.</summary>
    private const double TieUs = 1.5;

    private readonly ElectionRun _run;
    private readonly ClusterView _view;

    public ElectionPageCheck(ElectionRun run)
    {
        _run = run;
        _view = run.View;
        History = ElectionHistoryReader.Read(_view, _view.RecentEvents, run.Now);
    }

    public ElectionHistory History { get; }

    /// <summary>Checks each lane between any two changes, true or shown.</summary>
    public void CheckTimelines()
    {
        foreach (MemberTimeline member in History.Members)
        {
            foreach (RoleSpan span in member.Spans)
            {
                double from = Math.Max(0, _run.TimeOf(span.From));
                double until = _run.TimeOf(span.Until);
                IEnumerable<double> changes = _run.StatesOf(member.Member).Select(state => (double)state.FromUs);
                double[] bounds = [from, .. changes.Where(time => time > from && time < until), until];
                foreach ((double begin, double end) in bounds.Zip(bounds.Skip(1)).Where(part => part.Second - part.First > 2 * TieUs))
                {
                    Compare("the lane", member.Member, (begin + end) / 2, new Shown(span.Role, span.Term, span.Leader != 0, span.Leader), span.From);
                }
            }
        }
    }

    /// <summary>Checks each member at each step of each replay. Returns the number of steps.</summary>
    public int CheckReplays()
    {
        int frames = 0;
        foreach (Election election in History.Elections)
        {
            var diagram = SequenceDiagram.Of(election, id => $"n{id}");
            ElectionFilm film = ElectionFilm.Of(History, election, diagram)!;
            IReadOnlyList<SequenceStep> steps = diagram.Steps;
            foreach ((SequenceStep step, FilmMoment moment) in steps.Zip(film.Moments))
            {
                frames++;
                CheckActor(step, ShownIn(film, moment, step.Member));
                foreach (MemberTimeline member in History.Members)
                {
                    Shown shown = ShownIn(film, moment, member.Member);
                    string where = $"step {step.Number} ({step.Kind} of {step.Member}) of term {election.Term}";
                    Compare(where, member.Member, _run.TimeOf(step.At), shown, step.At);
                }
            }

            CheckOrder(steps);
        }

        return frames;
    }

    /// <summary>The simulation sees a member only between the steps of its raft loop, and one of these can change its state twice.</summary>
    private bool IsPassingState(ulong member, DateTimeOffset shownAt)
    {
        bool IsChange(ClusterEvent item) => item.MemberId == member && item.Kind is ClusterEventKind.CampaignStarted
            or ClusterEventKind.CampaignEnded or ClusterEventKind.TermStarted or ClusterEventKind.LeaderElected or ClusterEventKind.SteppedDown;
        DateTimeOffset? RecordedAt(ClusterEvent? item) =>
            _view.RecentEvents.FirstOrDefault(known => (known.MemberId, known.Epoch, known.Sequence) == (member, item?.Epoch, item?.Sequence))?.At;
        ClusterEvent[] changes = [.. History.Elections.SelectMany(election => election.Events).Where(IsChange)];
        return RecordedAt(changes.LastOrDefault(item => item.At <= shownAt)) is { } began
            && began == RecordedAt(changes.FirstOrDefault(item => item.At > shownAt));
    }

    /// <summary>Whatever the clocks say, the member that acts in a step has the role that the step gives it.</summary>
    private static void CheckActor(SequenceStep step, Shown shown)
    {
        string? role = step.Kind switch
        {
            "timeout" => "pre-candidate",
            "campaigns" => "candidate",
            "leads" => "leader",
            "follows" or "gives-up" => "follower",
            _ => null,
        };
        Assert.True(role is null || role == shown.Role, $"step {step.Number} ({step.MainText}) shows member {step.Member} as {shown}");
    }

    /// <summary>Whatever the clocks say, a candidate asks, then leads, then is followed, and times never go backwards.</summary>
    private static void CheckOrder(IReadOnlyList<SequenceStep> steps)
    {
        Assert.Equal(steps.Select(step => step.At).Order(), steps.Select(step => step.At));
        foreach (SequenceStep win in steps.Where(step => step.Kind == "leads"))
        {
            Assert.DoesNotContain(steps, step => step.Kind == "follows" && step.Term == win.Term && step.Number < win.Number);
            Assert.Contains(steps, step => step.Kind == "campaigns" && (step.Member, step.Term) == (win.Member, win.Term) && step.Number < win.Number);
        }
    }

    /// <summary>Reads a frame as the script of the page does: the last role that has begun.</summary>
    private static Shown ShownIn(ElectionFilm film, FilmMoment moment, ulong member)
    {
        string id = member.ToString("x", CultureInfo.InvariantCulture);
        FilmRole? role = film.Roles.LastOrDefault(role => role.Member == id && role.At <= moment.At);
        ulong term = role is { Note.Length: > 0 } ? ulong.Parse(role.Note["term ".Length..], CultureInfo.InvariantCulture) : 0;
        string name = role?.Role switch { null => "unknown", "deposed" => "leader", "unreachable" => "unheard", string other => other };
        return new Shown(name, term, name == "leader" || (name == "follower" && role!.Word != "no leader"), null);
    }

    private void Compare(string where, ulong member, double timeUs, Shown shown, DateTimeOffset shownAt)
    {
        double errorUs = _run.ClockErrorUs + TieUs;
        bool isRight = timeUs > _run.NowUs - FetchDelayUs
            || timeUs < errorUs
            || StatesBetween(member, timeUs - errorUs, timeUs + errorUs).Any(shown.Matches)
            || IsUnknowable(member, EpochAt(member, timeUs - errorUs), timeUs, shown)
            || IsUnknowable(member, EpochAt(member, timeUs + errorUs), timeUs, shown)
            || IsPassingState(member, shownAt);
        if (!isRight)
        {
            string truth = string.Join('\n', StatesBetween(member, timeUs - WorldSettings.Second, timeUs + WorldSettings.Second));
            Assert.Fail($"at {timeUs:0.0} us, {where} shows member {member} as {shown}, but it was\n{truth}");
        }
    }

    /// <summary>
    /// The page cannot know the time after the last answer of a member that has not answered since, or that was killed. It may show the last state that it
    /// knows until it notices the silence, and "unreachable" from the last heartbeat on.
    /// </summary>
    private bool IsUnknowable(ulong member, long epoch, double timeUs, Shown shown)
    {
        IReadOnlyList<TrueState> states = _run.StatesOf(member);

        // The last silence of this life, if it lasted until the life's end or until now.
        List<TrueState> life = [.. states.SkipWhile(state => state.Epoch != epoch).TakeWhile(state => state.Epoch == epoch || state.Epoch == 0)];
        int lastAnswering = life.FindLastIndex(state => !state.IsSilent);
        if (lastAnswering == life.Count - 1)
        {
            return false;
        }

        long silentFromUs = life[lastAnswering + 1].FromUs;
        if (shown.Role == "unheard")
        {
            return timeUs >= silentFromUs - HeartbeatErrorUs - (HasUnfetchedEvents(member, life) ? FetchDelayUs : 0);
        }

        // A leader that has a successor ends with its last heartbeat.
        bool hasSuccessor = shown.Role == "leader" && History.LeaderTerms.Any(term => term.Term > shown.Term && _run.TimeOf(term.From) <= timeUs + TieUs);
        bool isNoticed = timeUs > silentFromUs + DetectionUs && !StatesBetween(_view.ServingMemberId, silentFromUs, timeUs).Any(state => state.IsSilent);

        // Other members pass on the events that they fetched while the serving member was cut off, so the page may know a later state.
        long lastSequence = LastFetchedSequence(member, epoch);
        IEnumerable<TrueState> lastFetched = life
            .Where(state => state.Epoch == epoch && state.FromUs <= timeUs && state.Sequence <= lastSequence)
            .TakeLast(1);
        return timeUs >= silentFromUs - FetchDelayUs && !hasSuccessor && !isNoticed
            && StatesBetween(member, silentFromUs - FetchDelayUs, silentFromUs).Concat(lastFetched).Any(shown.Matches);
    }

    /// <summary>The epoch of the last life that has begun.</summary>
    private long EpochAt(ulong member, double timeUs) => _run.StatesOf(member).Last(state => state.FromUs <= timeUs && state.Epoch != 0).Epoch;

    private bool HasUnfetchedEvents(ulong member, List<TrueState> life) =>
        LastFetchedSequence(member, life[0].Epoch) < life.Where(state => !state.IsSilent).Select(state => state.Sequence).DefaultIfEmpty().Max();

    private long LastFetchedSequence(ulong member, long epoch) =>
        _view.RecentEvents.Where(item => item.MemberId == member && item.Epoch == epoch).Select(item => item.Sequence).DefaultIfEmpty().Max();

    private IEnumerable<TrueState> StatesBetween(ulong member, double fromUs, double untilUs)
    {
        IReadOnlyList<TrueState> states = _run.StatesOf(member);
        return states.Where((state, i) => state.FromUs <= untilUs && (i + 1 == states.Count || states[i + 1].FromUs > fromUs));
    }

    /// <param name="Term">0 if the page shows none.</param>
    /// <param name="Leader">Null if the page shows only whether there is one.</param>
    private sealed record Shown(string Role, ulong Term, bool HasLeader, ulong? Leader)
    {
        public bool Matches(TrueState state)
        {
            if (state.Role == "down")
            {
                return Role is "down" or "unheard";
            }

            // The event of a start has no term.
            bool isTermRight = Term == state.Term || (Term == 0 && Role == "follower" && !HasLeader);
            return Role == state.Role && isTermRight && HasLeader == (state.Leader != 0) && (Leader ?? state.Leader) == state.Leader;
        }
    }
}
