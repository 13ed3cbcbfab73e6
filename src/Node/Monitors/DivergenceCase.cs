using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Monitors;

/// <summary>What is known of one member while members have different histories.</summary>
/// <param name="Summary">Null if it has not reported.</param>
internal sealed record MemberHistory(ulong MemberId, string Name, CopySummary? Summary)
{
    /// <summary>Why it has stopped serving; empty if it has not diverged.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Empty if it has not reported.</summary>
    public string DataDirectory { get; init; } = "";

    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    public IReadOnlyList<string> ClientUrls { get; init; } = [];

    public bool IsLearner { get; init; }

    public bool IsDiverged => Reason.Length > 0;
}

/// <summary>Members with different histories, and the commands for each choice. It prefers none: either history may have the writes that matter.</summary>
/// <param name="Copies">All members, of which at least one has diverged.</param>
/// <param name="HasQuorum">Whether the members that have not diverged have a leader, so that they can remove a member.</param>
/// <param name="Joins">Whether the members run with --join.</param>
internal sealed record DivergenceCase(IReadOnlyList<MemberHistory> Copies, bool HasQuorum, bool Joins)
{
    public const string Title = "Members have different histories";

    public Finding ToFinding()
    {
        MemberHistory[] stopped = [.. Copies.Where(copy => copy.IsDiverged)];
        MemberHistory[] others = [.. Copies.Where(copy => !copy.IsDiverged)];
        string cause = string.Concat(stopped.Select(copy => $"{copy.Name} has stopped serving, and keeps its data: {copy.Reason}. "))
            + string.Concat(Copies.GroupBy(copy => copy.Summary).Select(Describe))
            + "This happens when disks are set back, as by snapshots of machines. Each history may have acknowledged writes that the other lacks.";

        // Members that serve have the same history. Of those that have stopped, that is not known.
        List<string> choices = [.. (HasQuorum ? stopped : Copies.Where(copy => copy.Summary is not null)).Select(KeepOne)];

        // Members of earlier releases do not report, and may have a quorum all the same.
        if (HasQuorum || others.Any(other => other.Summary is null))
        {
            choices.Add(KeepQuorum(others, stopped));
        }

        bool endsAlike = stopped.Any(one => others.Any(other => EndOf(one) == EndOf(other)));
        string comparison = endsAlike
            ? "Both end with the same write, so only their keys show which one is right: read them on the dashboard of each member."
            : "'webetcd doctor --compare' says whether one contains the other.";
        string nextStep = $"Delete no data, and choose the history to keep. {comparison}{string.Concat(choices)}";
        return new Finding(FindingLevel.Error, FindingCodes.HistoriesDiffer, Title, cause, nextStep) { IsNotifiedAtOnce = true };
    }

    private static string Describe(IGrouping<CopySummary?, MemberHistory> members) =>
        members.Key is { } summary ? $"The history of {NamesOf(members)}: {summary.Describe()}. " : $"Nothing is known of {NamesOf(members)}. ";

    private static (long? Revision, long? TimeMs) EndOf(MemberHistory member) => (member.Summary?.Revision, member.Summary?.LastWriteMs);

    private static string NamesOf(IEnumerable<MemberHistory> members) => string.Join(", ", members.Select(member => member.Name));

    private static string Etcdctl(IEnumerable<MemberHistory> serving, params string[] words)
    {
        string endpoints = string.Join(',', serving.SelectMany(member => member.ClientUrls.Take(1)));
        return CommandText.Of(endpoints.Length == 0 ? ["etcdctl", .. words] : ["etcdctl", $"--endpoints={endpoints}", .. words]);
    }

    private static string SetAside(MemberHistory member)
    {
        string data = Path.Combine(member.DataDirectory.Length > 0 ? member.DataDirectory : "DATA-DIR", "member");
        return $"Set the data of {member.Name} aside, and the files of a --wal-dir too: {CommandText.Of("mv", data, $"{data}.kept-{member.MemberId:x}")}";
    }

    private string KeepOne(MemberHistory kept)
    {
        MemberHistory[] leaving = [.. Copies.Where(copy => copy.MemberId != kept.MemberId)];
        return $"\nTo keep the history of {kept.Name}:" + DamageChecks.Numbered(
        [
            "Stop all members.",
            .. leaving.Select(SetAside),
            $"Start {kept.Name} once with --force-new-cluster added to its flags.",
            $"End the alarm: {Etcdctl([kept], "alarm", "disarm")}",
            .. Return(leaving, [kept]),
        ]);
    }

    private string KeepQuorum(MemberHistory[] serving, MemberHistory[] leaving) =>
        $"\nTo keep the history of {NamesOf(serving)}{(HasQuorum ? "" : ", if they have a quorum")}:" + DamageChecks.Numbered(
        [
            $"Stop {NamesOf(leaving)}.",
            .. leaving.Select(SetAside),
            .. leaving.Select(member => $"Remove {member.Name}: {Etcdctl(serving, "member", "remove", $"{member.MemberId:x}")}"),
            $"End the alarm: {Etcdctl(serving, "alarm", "disarm")}",
            .. Return(leaving, serving),
        ]);

    private IEnumerable<string> Return(MemberHistory[] leaving, MemberHistory[] serving)
    {
        if (Joins)
        {
            return [$"Start {NamesOf(leaving)} as before; --join does the rest."];
        }

        return leaving.Select(member =>
        {
            string[] add = ["member", "add", member.Name, $"--peer-urls={string.Join(',', member.PeerUrls)}"];
            return $"Add {member.Name}, and start it with --initial-cluster-state existing and the --initial-cluster that this prints: "
                + Etcdctl(serving, member.IsLearner ? [.. add, "--learner"] : add);
        });
    }
}
