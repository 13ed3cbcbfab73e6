using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tracing;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Services.Tracing;

/// <summary>Lets all members record, makes the call, and collects their events.</summary>
/// <param name="keys">The service of all clients, so that their limits and the audit log apply.</param>
internal sealed class RequestTracer(
    IKeyValueService keys,
    WatchService watches,
    TraceRecorder recorder,
    IPeerTransport peers,
    EtcdStateMachine machine,
    KeyReadBarrier barrier,
    Authorizer authorizer,
    ResponseHeaders headers,
    TimeProvider time) : IRequestTracer
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan SlowStart = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CollectInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxWaitForLateEvents = TimeSpan.FromSeconds(5);

    public IAsyncEnumerable<RequestTrace> TraceRangeAsync(RangeRequest request, CallContext context) =>
        TraceAsync(request.Serializable ? TracedRequest.SerializableRead : TracedRequest.LinearizableRead, request, context);

    public IAsyncEnumerable<RequestTrace> TracePutAsync(PutRequest request, CallContext context, Func<Task<bool>>? mayPut = null) =>
        TraceAsync(TracedRequest.Put, request, context, mayPut);

    /// <summary>Other requests fill the recordings during a slow start, so the members that answered start again.</summary>
    internal static async Task<MemberTrace[]> StartAllAsync(
        IEnumerable<MemberTrace> members, Func<MemberTrace, Task<MemberTrace>> start, Func<TimeSpan> elapsed, Action restartOwn)
    {
        MemberTrace[] started = await Task.WhenAll(members.Select(start));
        if (elapsed() < SlowStart)
        {
            return started;
        }

        restartOwn();
        return await Task.WhenAll(started.Select(member => member.Coverage == TraceCoverage.Full ? start(member) : Task.FromResult(member)));
    }

    private static TraceSubject SubjectOf(TraceRecording recording) => recording.Round is { Requests: > 0 } round
        ? new TraceSubject { ReadContext = unchecked(round.LastContext - round.Requests + 1) }
        : new TraceSubject { RequestId = recording.RequestId };

    private async IAsyncEnumerable<RequestTrace> TraceAsync(TracedRequest kind, IMessage request, CallContext context, Func<Task<bool>>? mayPut = null)
    {
        await barrier.WaitForStateAsync(context);
        await authorizer.RequireRootAsync(context);
        ulong id = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
        var start = new TraceStart { PutBytes = request is PutRequest ? request.CalculateSize() : 0 };
        var session = new Session(id, recorder.Start(id, start.PutBytes), context.Cancellation);
        IReadOnlyList<MemberRecord> members = machine.Membership.Members;
        try
        {
            MemberTrace[] started = await StartAllAsync(
                members.Select(member => new MemberTrace(member.Id, !member.IsLearner, TraceCoverage.Full, [])),
                member => StartAsync(session, member, start),
                () => session.Recording.Now,
                () => session = session with { Recording = recorder.Start(id, start.PutBytes) });
            await using var watcher = new TraceWatcher(session.Recording);
            if (request is PutRequest put)
            {
                await watcher.StartAsync(watches, put.Key, context);
            }

            if (mayPut is not null && !await mayPut())
            {
                yield break;
            }

            var empty = new RequestTrace(kind, headers.MemberId, started);

            // On the caller's thread, the time of the response would include the rendering of its page.
            RequestTrace trace = await Task.Run(() => CallAsync(empty, request, session.Recording, context));
            TraceSubject subject = SubjectOf(session.Recording);
            while (true)
            {
                MemberTrace[] reports = await CollectAsync(session, trace.Members, subject);
                trace = trace with { Members = reports, NotifiedAt = watcher.FindArrival(trace.Revision) };
                bool isLast = TraceProgress.IsComplete(trace) || session.Recording.Now - trace.AnsweredAt > MaxWaitForLateEvents;
                yield return trace;
                if (isLast)
                {
                    break;
                }

                await Task.Delay(CollectInterval, time, context.Cancellation);
            }
        }
        finally
        {
            recorder.End(id);
            foreach (MemberRecord member in members.Where(member => member.Id != headers.MemberId))
            {
                // A member that misses this call ends its recording after TraceRecorder.MaxDuration.
                _ = AskAsync(member.Id, new TraceCall { TraceId = id, End = true }, CancellationToken.None);
            }
        }
    }

    private async Task<RequestTrace> CallAsync(RequestTrace trace, IMessage request, TraceRecording recording, CallContext context)
    {
        recording.MarkCall();
        CallContext client = context.WithoutLocalState();
        trace = trace with { CalledAt = recording.Now };
        try
        {
            if (request is PutRequest put)
            {
                trace = trace with { Revision = (await keys.PutAsync(put, client)).Header.Revision };
            }
            else
            {
                RangeResponse response = await keys.RangeAsync((RangeRequest)request, client);
                trace = trace with { Revision = response.Header.Revision, Found = response.Kvs.FirstOrDefault() };
            }
        }
        catch (EtcdException failure)
        {
            trace = trace with { Error = failure.Error };
        }

        TimeSpan answeredAt = recording.Now;
        HashSet<ulong> voters = [.. machine.Membership.Members.Where(member => !member.IsLearner).Select(member => member.Id)];
        bool areSame = voters.SetEquals(trace.Members.Where(member => member.IsVoter).Select(member => member.Id));
        return trace with { AnsweredAt = answeredAt, HasOtherVoters = !areSame };
    }

    private async Task<MemberTrace> StartAsync(Session session, MemberTrace trace, TraceStart start)
    {
        if (trace.Id == headers.MemberId)
        {
            return trace;
        }

        TimeSpan askedAt = session.Recording.Now;
        var call = new TraceCall { TraceId = session.Id, Start = start };
        PeerAnswer<TraceReport> answer = await Task.Run(() => AskAsync(trace.Id, call, session.Cancellation)).ConfigureAwait(false);
        return answer.Value is null
            ? trace with { Coverage = TraceCoverage.Silent }
            : trace with { StartedAfter = askedAt, StartedBefore = session.Recording.Now };
    }

    /// <summary>Followers can report the heartbeats of a read only when the leader has named them.</summary>
    private async Task<MemberTrace[]> CollectAsync(Session session, IReadOnlyList<MemberTrace> members, TraceSubject subject)
    {
        MemberTrace[] reports = await Task.WhenAll(members.Select(member => CollectAsync(session, member, subject)));
        TraceEvent round = reports.SelectMany(member => member.Events).FirstOrDefault(item => item.Kind == TraceEventKind.HeartbeatSent);
        if (round.Term <= subject.HeartbeatTerm)
        {
            return reports;
        }

        subject.HeartbeatTerm = round.Term;
        subject.HeartbeatNumber = round.Number;
        return await Task.WhenAll(reports.Select(member => CollectAsync(session, member, subject)));
    }

    private async Task<MemberTrace> CollectAsync(Session session, MemberTrace member, TraceSubject subject)
    {
        if (member.Coverage is TraceCoverage.Silent)
        {
            return member;
        }

        if (member.Id == headers.MemberId)
        {
            return With(TraceSelection.Of(session.Recording.Events.Span, subject, member.Id), session.Recording.IsCut);
        }

        var call = new TraceCall { TraceId = session.Id, Collect = subject };
        TraceReport? report = (await AskAsync(member.Id, call, session.Cancellation)).Value;
        return report is null
            ? member with { Coverage = TraceCoverage.Overdue }
            : With(report.Events.Count > 0 ? TraceRecorder.EventsOf(report) : member.Events, report.IsCut);

        MemberTrace With(IReadOnlyList<TraceEvent> events, bool isCut) =>
            member with { Events = events, Coverage = isCut ? TraceCoverage.Partial : TraceCoverage.Full };
    }

    private Task<PeerAnswer<TraceReport>> AskAsync(ulong member, TraceCall call, CancellationToken cancellation) =>
        peers.AskAsync(member, PeerMethod.Trace, call.ToByteArray(), TraceReport.Parser.ParseFrom, CallTimeout, time, cancellation);

    private sealed record Session(ulong Id, TraceRecording Recording, CancellationToken Cancellation);
}
