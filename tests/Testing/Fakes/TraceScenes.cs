using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Testing.Fakes;

/// <summary>Traces of requests in a cluster of the members 1, 2 and 3.</summary>
public static class TraceScenes
{
    public const ulong Leader = 2;

    /// <summary>n1 serves, and is 10 ms from the leader. n3 is 1 ms from it.</summary>
    public static RequestTrace Put(int leaderSyncMs = 15, int thirdSyncMs = 500)
    {
        MemberTrace[] members =
        [
            Member(
                1, At(1, Proposed), At(1, PutSent), At(21, EntryReceived), At(21, Appended), At(26, Synced), At(26, AckSent),
                At(46, CommitReceived), At(46, CommitLearned), At(46, Applied)),
            Member(
                2, At(11, PutReceived, 1), At(11, Appended), At(11, EntrySent, 1), At(11, EntrySent, 3), At(leaderSyncMs, Synced),
                At(36, AckReceived, 1), At(36, Committed), At(36, CommitSent, 1), At(thirdSyncMs + 1, AckReceived, 3)),
            Member(3, At(12, EntryReceived), At(12, Appended), At(thirdSyncMs, Synced), At(thirdSyncMs, AckSent)),
        ];
        return new RequestTrace(TracedRequest.Put, 1, members) { NotifiedAt = Ms(47), AnsweredAt = Ms(48), Revision = 5 };
    }

    public static MemberTrace Member(ulong id, params TraceEvent[] events) =>
        new(id, IsVoter: true, TraceCoverage.Full, [.. events.OrderBy(item => item.At)])
        {
            StartedAfter = Ms(id == 1 ? 0 : -1000),
            StartedBefore = Ms(id == 1 ? 0 : 100),
        };

    public static TraceEvent At(int ms, TraceEventKind kind, ulong peer = Leader) => new(kind, Ms(ms), peer, Term: 2, Index: 7, Number: 5);

    public static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);

    public static RequestTrace Change(RequestTrace trace, ulong id, Func<MemberTrace, MemberTrace> change) =>
        trace with { Members = [.. trace.Members.Select(member => member.Id == id ? change(member) : member)] };

    /// <summary>The leader of term 2 appends the put and is replaced. Member 3 commits it in term 3.</summary>
    public static RequestTrace PutAcrossElection()
    {
        MemberTrace[] members =
        [
            Member(
                1, At(1, Proposed), At(1, PutSent), Later(900, EntryReceived, 3), Later(900, Appended, 3), Later(905, Synced, 3),
                Later(905, AckSent, 3), Later(910, CommitReceived, 3), Later(910, CommitLearned, 3), Later(910, Applied, 3)),
            Member(2, At(2, PutReceived, 1), At(2, Appended), At(2, EntrySent, 3)),
            Member(
                3, At(3, EntryReceived), At(3, Appended), At(8, Synced), Later(899, EntrySent, 1), Later(906, AckReceived, 1),
                Later(909, Committed, 3), Later(909, CommitSent, 1)),
        ];
        return new RequestTrace(TracedRequest.Put, 1, members) { AnsweredAt = Ms(911), Revision = 5 };

        static TraceEvent Later(int ms, TraceEventKind kind, ulong peer) => At(ms, kind, peer) with { Term = 3 };
    }
}
