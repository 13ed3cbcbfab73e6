using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Bodies;

internal readonly struct KeyWatchersBody(KeyWatchersReport report)
{
    public long? Revision => HasRevision ? report.Revision : null;

    public WatcherCountsBody Watchers => new(report.Counts, HasRevision);

    public int? Ended => HasRevision ? report.Ended : null;

    public IEnumerable<UnknownMemberBody> UnknownMembers => report.UnknownMembers.Select(static member => new UnknownMemberBody(
        member.Name, $"{member.MemberId:x}", "no-answer"));

    public IEnumerable<WatchingProgramBody>? Programs => report.Programs?.Select(BodyOf);

    private bool HasRevision => report.Revision > 0;

    private WatchingProgramBody BodyOf(WatchingProgram program) =>
        new(program.Program, new WatcherCountsBody(program.Counts, HasRevision), program.Clients.Select(BodyOf));

    private WatchingClientBody BodyOf(WatchingClient client) => new(
        client.Address, client.User.Length > 0 ? client.User : null, client.MemberName, new(client.Counts, HasRevision));
}

internal readonly struct WatcherCountsBody(WatcherCounts counts, bool hasRevision)
{
    public int Total => counts.Total;

    public int? Sent => hasRevision ? counts.Sent : null;

    public int? Pending => hasRevision ? counts.Pending : null;

    public int? StartedLater => hasRevision ? counts.StartedLater : null;

    public int? Unaffected => hasRevision ? counts.Unaffected : null;

    public int Behind => counts.Behind;

    public int NotReading => counts.NotReading;
}

internal sealed record UnknownMemberBody(string Name, string Id, string Reason);

internal sealed record WatchingProgramBody(string Program, WatcherCountsBody Watchers, IEnumerable<WatchingClientBody> Clients);

internal sealed record WatchingClientBody(string Address, string? User, string Member, WatcherCountsBody Watchers);

/// <summary>A <see cref="ProblemBody"/> with the report at the end of the wait.</summary>
internal sealed record NotSentBody(string Title, int Status, string Code, string Detail, KeyWatchersBody Report);
