using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Checks;

/// <summary>All requests of the clients with their answers, and all events that watches delivered.</summary>
internal sealed class History(Scheduler scheduler)
{
    private readonly List<Call> _calls = [];

    public IReadOnlyList<Call> Calls => _calls;

    /// <summary>Highest revision that any client has seen.</summary>
    public long HighestShown { get; private set; } = 1;

    public List<Renewal> Renewals { get; } = [];

    public List<Expiry> Expiries { get; } = [];

    public List<WatchRecord> Watches { get; } = [];

    public Call Begin(int client, ulong member, IMessage request)
    {
        var call = new Call
        {
            Number = _calls.Count,
            Client = client,
            Member = member,
            Request = request,
            AskedUs = scheduler.NowUs,
            Floor = HighestShown,
        };
        _calls.Add(call);
        return call;
    }

    public void Answer(Call call, IMessage response, long revision)
    {
        call.Response = response;
        call.Revision = revision;
        call.Outcome = Outcome.Answered;
        call.AnsweredUs = scheduler.NowUs;
        Show(revision);
    }

    /// <summary>An error that the state machine returned when it applied the request.</summary>
    public void AnswerError(Call call, EtcdError error)
    {
        call.Error = error;
        call.Outcome = Outcome.Answered;
        call.AnsweredUs = scheduler.NowUs;
    }

    public void Refuse(Call call, EtcdError? error)
    {
        call.Error = error;
        call.Outcome = Outcome.Refused;
    }

    /// <summary>A client has seen this revision: linearizable answers to later requests must not be older.</summary>
    public void Show(long revision) => HighestShown = Math.Max(HighestShown, revision);
}

/// <summary>An answered grant or renewal. The time to live counts from <paramref name="AtUs"/>, the time of the request, at the earliest.</summary>
/// <param name="Grant">The entry that made the lease, if its ID is granted more than once.</param>
internal readonly record struct Renewal(long LeaseId, ulong Member, long AtUs, long TtlSeconds, byte[]? Grant = null);

/// <summary>A leader found at <paramref name="JudgedUs"/> that a lease had expired, and proposed <paramref name="Payload"/> to revoke it.</summary>
internal readonly record struct Expiry(long LeaseId, ulong Member, long JudgedUs, byte[] Payload);
