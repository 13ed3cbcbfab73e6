using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consoles;

/// <summary>Combines the answers of the members into one description of their cluster.</summary>
internal static partial class SourcePicture
{
    private const int MaxEvents = 50;

    /// <summary>Returns the state after these answers. The members and alarms of <paramref name="last"/> stay while no member answers.</summary>
    public static RunningSource Update(RunningSource last, IReadOnlyList<ProbeResult> results, DateTimeOffset now)
    {
        // The member that has applied most comes first: it knows the members and alarms best.
        ProbeResult[] answers =
        [
            .. results.Where(result => result.Status?.Header.ClusterId == last.ClusterId).OrderByDescending(result => result.Status!.RaftAppliedIndex),
        ];
        StatusResponse[] statuses = [.. answers.Select(static answer => answer.Status!)];
        IEnumerable<SourceMemberView> members = answers.FirstOrDefault(static answer => answer.Members is not null)?.Members is { } listed
            ? listed.Select(static member => MemberOf(member.ID, member.Name, member.IsLearner, member.ClientURLs))
            : last.Members;

        // A member that is cut off may know an old leader, or campaign in a newer term without one.
        StatusResponse? led = statuses.Where(static status => status.Leader != 0).MaxBy(static status => status.RaftTerm);
        RunningSource next = last with
        {
            Members = [.. members.Select(member => WithStatus(member, statuses, results)).OrderBy(static member => member.Name, StringComparer.Ordinal)],
            LeaderId = led?.Leader ?? 0,
            Term = led?.RaftTerm ?? last.Term,
            Alarms = statuses.Length == 0 ? last.Alarms : [.. statuses[0].Errors.Select(ParseAlarm).OfType<SourceAlarm>()],
            Revision = statuses.Length == 0 ? last.Revision : statuses.Max(static status => status.Header.Revision),
        };
        IEnumerable<SourceEvent> events = last.Members.Count == 0 ? [] : DescribeChanges(last, next).Select(text => new SourceEvent(now, text));
        return next with { Events = [.. events.Concat(last.Events).Take(MaxEvents)] };
    }

    /// <summary>Marks the members whose addresses are not asked, so that they do not count as failed.</summary>
    /// <param name="isComplete">Whether all endpoints that the user has named answer. Otherwise any member may be behind a silent one.</param>
    public static RunningSource MarkSkipped(RunningSource source, IReadOnlyList<Uri> asked, bool isComplete)
    {
        return source with { Members = [.. source.Members.Select(member => member with { IsSkipped = IsSkipped(member) })] };

        bool IsSkipped(SourceMemberView member) =>
            isComplete && member is { Status: null, ClientUrls.Count: > 0 } && !asked.Any(address => HasAddress(member, address));
    }

    public static SourceMemberView MemberOf(ulong id, string name, bool isLearner, IEnumerable<string> clientUrls) =>
        new(id, MemberText.NameOrId(name, id), isLearner, [.. clientUrls]);

    private static bool HasAddress(SourceMemberView member, Uri address) =>
        member.ClientUrls.Any(text => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url == address);

    private static SourceMemberView WithStatus(SourceMemberView member, StatusResponse[] statuses, IReadOnlyList<ProbeResult> results)
    {
        if (statuses.FirstOrDefault(status => status.Header.MemberId == member.Id) is { } own)
        {
            var known = new SourceMemberStatus(
                own.Version, own.RaftTerm, own.RaftAppliedIndex, own.Header.Revision, own.DbSize, own.DbSizeInUse, own.DbSizeQuota);
            return member with { Status = known, Problem = null, RefusesLogin = false };
        }

        ProbeResult? result = results.FirstOrDefault(result => HasAddress(member, result.Address));
        string problem = result switch
        {
            { Problem: { } failure } => failure,
            not null => $"{UrlText.NameOf(result.Address)}: another member or cluster answers there",
            null when member.ClientUrls.Count == 0 => "it has not started yet",
            null => "no answer from its client URLs",
        };
        return member with { Status = null, Problem = problem, RefusesLogin = result is { RefusesLogin: true } };
    }

    private static IEnumerable<string> DescribeChanges(RunningSource last, RunningSource next)
    {
        if (next.LeaderId != 0 && (next.LeaderId != last.LeaderId || next.Term != last.Term))
        {
            string? leader = next.Members.FirstOrDefault(member => member.Id == next.LeaderId)?.Name;
            yield return FormattableString.Invariant($"{leader ?? "A new member"} is leader in term {next.Term}");
        }

        foreach (SourceMemberView member in next.Members)
        {
            SourceMemberView? before = last.Members.FirstOrDefault(other => other.Id == member.Id);
            if (before is null)
            {
                yield return $"{member.Name} was added";
            }
            else if (before.Status is null != member.Status is null)
            {
                yield return member.RefusesLogin ? $"{member.Name} refuses the login"
                    : member.Status is null ? $"{member.Name} stopped answering"
                    : $"{member.Name} answers";
            }
        }

        IEnumerable<string> lastKinds = last.Alarms.Select(static alarm => alarm.Kind);
        IEnumerable<string> nextKinds = next.Alarms.Select(static alarm => alarm.Kind);
        IEnumerable<string> others = last.Members.ExceptBy(next.Members.Select(static member => member.Id), static member => member.Id)
            .Select(static member => $"{member.Name} was removed")
            .Concat(nextKinds.Except(lastKinds).Select(static kind => $"The alarm {kind} was raised"))
            .Concat(lastKinds.Except(nextKinds).Select(static kind => $"The alarm {kind} has ended"));
        foreach (string text in others)
        {
            yield return text;
        }
    }

    /// <summary>Alarms are read from the status, because the call that lists them is a log entry in etcd.</summary>
    private static SourceAlarm? ParseAlarm(string error)
    {
        Match match = AlarmText().Match(error);
        _ = ulong.TryParse(match.Groups["member"].ValueSpan, CultureInfo.InvariantCulture, out ulong member);
        return match.Success ? new SourceAlarm(member, match.Groups["kind"].Value) : null;
    }

    [GeneratedRegex(@"(memberID:\s*(?<member>[0-9]+)\s+)?alarm:\s*(?<kind>[A-Z]+)")]
    private static partial Regex AlarmText();
}
