using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Watchers;

/// <summary>The words for a report about the watchers of keys.</summary>
internal static class WatchersText
{
    private const int MaxNames = 3;
    private const string Warning = "tag--warn";
    private const string Bad = "tag--bad";

    public static string Watchers(int count) => Units.Plural(count, "watcher", "watchers");

    /// <summary>The number of watchers, or how many were sent the change. A missing member's watchers are not counted.</summary>
    /// <param name="lead">The words before the number of watchers; null for none.</param>
    public static string Headline(KeyWatchersReport report, string? lead)
    {
        string noun = report.UnknownMembers.Count > 0 ? "known watcher" : "watcher";
        if (report.Revision > 0)
        {
            int receivers = report.Counts.Sent + report.Counts.Pending + report.Ended;
            return receivers == 0
                ? $"No {noun} gets this change"
                : $"Sent to {Units.Count(report.Counts.Sent)} of {Units.Plural(receivers, noun, noun + "s")}";
        }

        string none = lead is null ? "No" : "no";
        string count = report.Counts.Total > 0 ? Units.Plural(report.Counts.Total, noun, noun + "s") : $"{none} {noun}s";
        return lead is null ? count : $"{lead} {count}";
    }

    /// <summary>The watchers that lag, and what is not known, each with the style of its tag.</summary>
    public static IEnumerable<(string Text, string Tone)> Warnings(KeyWatchersReport report)
    {
        WatcherCounts counts = report.Counts;
        bool showsLag = report.Revision == 0 || counts.Pending > 0;
        if (showsLag && counts.NotReading > 0)
        {
            yield return (Describe(report, "not reading", of => of.NotReading), Bad);
        }

        if (showsLag && counts.Behind > 0)
        {
            yield return (Describe(report, "behind", of => of.Behind), Warning);
        }

        if (counts is { Pending: > 0, NotReading: 0, Behind: 0 })
        {
            yield return (Describe(report, "waiting", of => of.Pending), "");
        }

        if (report.Ended > 0)
        {
            yield return ($"{Units.Count(report.Ended)} ended, and may have missed the change", Warning);
        }

        if (report.UnknownMembers.Count > 0)
        {
            string names = MemberNames.Join(report.UnknownMembers.Select(member => member.Name).Order(StringComparer.Ordinal));
            (string does, string whose) = report.UnknownMembers.Count == 1 ? ("does", "its") : ("do", "their");
            yield return ($"{names} {does} not answer: {whose} watchers are unknown", Warning);
        }
    }

    /// <summary>The state of one client's watchers, with the style of its tag.</summary>
    public static (string Text, string Tone) State(WatcherCounts counts, long revision) => counts switch
    {
        { Pending: 0, Sent: > 0 } => ("sent", "tag--good"),
        { Pending: 0 } when revision > 0 => (counts.Unaffected > 0 ? "not affected" : "started later", ""),
        { NotReading: > 0 } => ("not reading", Bad),
        { Behind: > 0 } => ("behind", Warning),
        { Pending: > 0 } => ("waiting", ""),
        _ => ("caught up", "tag--good"),
    };

    /// <summary>The first word of a program's name, and the other words, which usually name its libraries.</summary>
    public static (string Name, string Libraries) NameOf(WatchingProgram program) =>
        program.Program.Split(' ', 2, StringSplitOptions.RemoveEmptyEntries) switch
        {
            [var name, var libraries] => (name, libraries),
            [var name] => (name, ""),
            _ => ("unnamed program", ""),
        };

    public static string Names(IEnumerable<WatchingProgram> programs)
    {
        string[] names = [.. programs.Select(program => NameOf(program).Name).Distinct()];
        return string.Join(", ", names.Take(MaxNames)) + (names.Length > MaxNames ? " and others" : "");
    }

    // The address is named if one client has all these watchers.
    private static string Describe(KeyWatchersReport report, string state, Func<WatcherCounts, int> countOf)
    {
        int count = countOf(report.Counts);
        WatchingProgram[] programs = [.. (report.Programs ?? []).Where(program => countOf(program.Counts) > 0)];
        WatchingClient? only = programs.SelectMany(program => program.Clients).FirstOrDefault(client => countOf(client.Counts) == count);
        string names = programs.Length == 0 ? "" : $": {Names(programs)}{(only is null ? "" : $" at {only.Address}")}";
        return $"{Units.Count(count)} {state}{names}";
    }
}
