using System.Globalization;
using System.IO.Pipelines;
using System.Text.Json;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;
using EventId = WebEtcd.Node.Api.Rest.Keys.EventId;

namespace WebEtcd.Node.Api.Rest;

/// <summary>The elections that the dashboard shows.</summary>
internal sealed class ElectionRoute(
    IClusterObserver cluster,
    ICallerService callers,
    RestApiOptions options,
    TimeProvider time) : IRestRoutes
{
    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;

    /// <summary>A stream sends an election once. So it waits this long for the reports of members that still count as reachable.</summary>
    private static readonly TimeSpan MaxReportDelay = TimeSpan.FromSeconds(2);

    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/elections", (ElectionRoute route, RestCall call) => route.HandleAsync(call))
            .WithHead()
            .WithName("listElections")
            .WithSummary("Lists the leader elections, newest first.")
            .WithDescription("With 'follow', streams them as server-sent events. Works without a quorum.")
            .WithParameters(
                Number("after", "Only elections of later terms. By default a list has all, and a stream only new ones.").Within(0),
                Number("limit", $"Number of elections in a list, 1 to {MaxLimit}; default {DefaultLimit}.").Within(1, MaxLimit),
                Flag("follow", "Streams each election when it has a winner."),
                Number(
                    "timeout",
                    "With 'follow': ends the stream after this many seconds. This page shows a stream only when it has ended.")
                    .Within(1, KeyWatcher.MaxTimeoutSeconds),
                Header("Last-Event-ID", "With 'follow': the term of the last election received. Browsers send it automatically."))
            .WithMetadata(RouteTrait.EndsWhenServerStops, RouteTrait.ChecksOwnParameters)
            .WithResponse(
                "The elections. A cause is start, process-ended, silence, handover, slow-disk, distance, resigned, leader-removed, quorum-lost or unknown.",
                [RestContent.Of<ElectionListBody>(), RestContent.Of<ElectionBody>(RestContent.EventStream)]);

    private async Task HandleAsync(RestCall call)
    {
        bool follows = call.Query.GetFlag("follow");
        call.AllowParameters("follow", "after", follows ? "timeout" : "limit");
        ulong? after = (ulong?)call.Query.GetNumber("after", 0, long.MaxValue);
        if (follows)
        {
            await StreamAsync(call, ParseLastEventId(call) ?? after);
            return;
        }

        int limit = (int)(call.Query.GetNumber("limit", 1, MaxLimit) ?? DefaultLimit);
        ClusterView view = cluster.Current;
        IEnumerable<Election> elections = ElectionsOf(view).Where(election => election.Term > (after ?? 0)).Reverse().Take(limit);
        await JsonResponse.WriteAsync(call.Http, new ElectionListBody(elections.Select(election => BodyOf(election, view))));
    }

    private async Task StreamAsync(RestCall call, ulong? after)
    {
        long? seconds = call.Query.GetSeconds("timeout", 1, KeyWatcher.MaxTimeoutSeconds);
        Action requirePassword = await callers.TrackPasswordAsync(call.Context);
        KeyWatcher.SetHeaders(call.Http.Response);
        if (HttpMethods.IsHead(call.Http.Request.Method))
        {
            return;
        }

        using ClusterSubscription subscription = cluster.Subscribe();
        ulong sentTerm = after ?? LastLedTerm(subscription.Initial);
        await call.Http.Response.StartAsync(call.Context.Cancellation);
        PipeWriter body = call.Http.Response.BodyWriter;
        var events = EventWriter.For(call.Http, default, static _ => null);
        events.WriteProgress(new EventId((long)sentTerm, null));
        await body.FlushAsync(call.Context.Cancellation);

        using CancellationTokenSource timeout = new(seconds is { } limit ? TimeSpan.FromSeconds(limit) : Timeout.InfiniteTimeSpan, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, call.Context.Cancellation);
        try
        {
            await SendAsync(call, subscription, events, sentTerm, requirePassword, end.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // The client has asked for this end.
        }
        catch (EtcdException e)
        {
            events.WriteProblem(ServiceProblems.Of(e.Error));
            await body.FlushAsync(call.Context.Cancellation);
        }
    }

    /// <summary>The observer publishes a change at least once a second, which also drives the heartbeats.</summary>
    private async Task SendAsync(
        RestCall call, ClusterSubscription subscription, EventWriter events, ulong sentTerm, Action requirePassword, CancellationToken cancellation)
    {
        long sentAt = time.GetTimestamp();
        bool isPending = true;
        await foreach (ClusterChange change in subscription.Changes.WithCancellation(cancellation))
        {
            Election[] unsent = isPending || change.Skipped > 0 || change.Events.Any(item => item.IsElection)
                ? [.. ElectionsOf(change.View).Where(election => election.After?.Term > sentTerm).OrderBy(election => election.Term)]
                : [];
            Election[] complete = [.. unsent.TakeWhile(election => IsComplete(election, change.View))];
            isPending = complete.Length < unsent.Length;
            if (complete.Length == 0 && time.GetElapsedTime(sentAt) < options.Heartbeat)
            {
                continue;
            }

            // The caller's token may have been revoked, or authentication turned on. A JWT stays valid after a new password.
            requirePassword();
            await callers.RequireSignInAsync(call.Context);
            foreach (Election election in complete)
            {
                sentTerm = election.Term;
                events.WriteEvent(new EventId((long)sentTerm, null), json => RestJson.Write(json, BodyOf(election, change.View)));
            }

            if (complete.Length == 0)
            {
                events.WriteHeartbeat(isLeaderless: change.View.FindLeader() is null);
            }

            await call.Http.Response.BodyWriter.FlushAsync(cancellation);
            sentAt = time.GetTimestamp();
        }
    }

    private IEnumerable<Election> ElectionsOf(ClusterView view) => ElectionHistoryReader.Read(view, view.RecentEvents, time.GetUtcNow()).Elections
        .Where(election => election.Outcome is ElectionOutcome.Elected or ElectionOutcome.Open);

    /// <summary>The events of the present leader's election may not have arrived yet, but that election is not new.</summary>
    private ulong LastLedTerm(ClusterView view) => ElectionsOf(view).Select(election => election.After?.Term ?? 0)
        .Concat(view.Members.Where(member => member.Raft.LeaderId != 0).Select(member => member.Raft.Term))
        .DefaultIfEmpty()
        .Max();

    private bool IsComplete(Election election, ClusterView view)
    {
        bool HasReported(ulong member) =>
            election.Events.Any(item => item.MemberId == member && item.Kind == ClusterEventKind.LeaderElected && item.Term == election.Term);
        return (time.GetUtcNow() - election.After!.From).Duration() > MaxReportDelay
            || view.Members.All(member => HasReported(member.MemberId) || (!member.Reachable && member.MemberId != election.After.Leader));
    }

    private static ulong? ParseLastEventId(RestCall call) => call.LastEventId switch
    {
        null => null,
        { } text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long term) => (ulong)term,
        { } text => throw new ProblemException(400, "bad_event_id", $"'{text}' in Last-Event-ID is not an event ID of this stream."),
    };

    private static ElectionBody BodyOf(Election election, ClusterView view)
    {
        string NameOf(ulong member) => MemberNames.Of(view, member);
        VoteRoundBody RoundOf(VoteRound round) => new(
            NameOf(round.Candidate),
            (long)round.Term,
            round.IsPreVote,
            WordOf(round.Outcome.ToString()),
            round.Requests.Select(request => new VoteAnswerBody(
                NameOf(request.Voter), WordOf(request.Outcome.ToString()), request.Outcome == VoteOutcome.Refused ? request.Answer?.Text : null)));
        IEnumerable<ulong> votes = election.After is { } won
            ? election.Rounds
                .Where(round => !round.IsPreVote && (round.Candidate, round.Term) == (won.Leader, won.Term))
                .SelectMany(round => round.Requests.Where(request => request.Outcome == VoteOutcome.Granted).Select(request => request.Voter))
                .Append(won.Leader)
            : [];
        return new ElectionBody(
            (long)election.Term,
            (election.After?.From ?? election.From).UtcDateTime,
            election.After is { } after ? NameOf(after.Leader) : null,
            election.Before is { } before ? NameOf(before.Leader) : null,
            WordOf(election.Cause.ToString()),
            election.CauseText.Length > 0 ? election.CauseText : null,
            election.Gap is { } gap ? Math.Round(gap.TotalMilliseconds, 1) : null,
            election.VoterIds.Select(NameOf).Order(StringComparer.Ordinal),
            votes.Distinct().Select(NameOf).Order(StringComparer.Ordinal),
            election.Rounds.Select(RoundOf));
    }

    private static string WordOf(string enumName) => JsonNamingPolicy.KebabCaseLower.ConvertName(enumName);
}
