using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Watchers;

internal static class WatchText
{
    private const string DashboardPeer = "dashboard";

    public static string Client(OpenWatch watch) => watch.Peer switch
    {
        "" => "this member itself",
        DashboardPeer => "a page of this dashboard",
        _ => watch.Peer,
    };

    /// <summary>The start revision; empty when the watch started at the revision of its creation.</summary>
    public static string Start(OpenWatch watch) => watch.StartRevision == 0 ? "" : $"from revision {Units.Ordinal(watch.StartRevision)}";

    /// <summary>The events and options that the client requested.</summary>
    public static string Requested(OpenWatch watch)
    {
        List<string> parts = [(watch.Puts, watch.Deletes) switch { (true, true) => "puts and deletes", (true, false) => "puts only", (false, true) => "deletes only", _ => "nothing" }];
        Add(watch.PreviousValues, "previous values");
        Add(watch.ProgressNotify, "progress notifications");
        Add(watch.Fragment, "fragments");
        return string.Join(", ", parts);

        void Add(bool isRequested, string option)
        {
            if (isRequested)
            {
                parts.Add(option);
            }
        }
    }

    public static (string Word, string Weight) State(OpenWatch watch) => watch.Progress switch
    {
        WatchProgress.Synced => ("caught up", "good"),
        WatchProgress.Waiting => ($"waits for revision {Units.Ordinal(watch.NextRevision)}", "plain"),
        WatchProgress.Blocked => ("client is not reading", "bad"),
        _ => ("behind", "warn"),
    };

    /// <summary>The events that the watch has not received yet, in words; empty when the watch is up to date.</summary>
    public static string Backlog(OpenWatch watch)
    {
        List<string> parts = [];
        if (watch.BehindRevisions > 0)
        {
            parts.Add(Units.Plural(watch.BehindRevisions, "revision behind", "revisions behind"));
        }

        if (watch.PendingEvents > 0)
        {
            parts.Add(Units.Plural(watch.PendingEvents, "event pending", "events pending"));
        }

        if (watch.WaitingResponses > 0)
        {
            parts.Add(Units.Plural(watch.WaitingResponses, "response queued", "responses queued"));
        }

        return string.Join(", ", parts);
    }
}
