using WebEtcd.Dashboard.Controls;

namespace WebEtcd.Dashboard.Pages.Cluster;

/// <summary>The members and the elections of the Cluster page as requests of the REST API.</summary>
internal static class ClusterRequests
{
    private const string Present = "The command shows the present, not the chosen period.";

    private const string LatestElections =
        "The command lists up to 100 recent elections, without the archive of earlier days and without attempts that left the leader in place.";

    /// <param name="isPast">The page shows an earlier period.</param>
    public static IEnumerable<RestRequest> Of(bool isPast) =>
    [
        new("member list", "cluster", isPast ? Present : null),
        new("election list", "elections", isPast ? Present : null, LatestElections),
        new("election stream", "elections?follow", "The command prints each new election when it has a winner.") { IsStream = true },
    ];
}
