using WebEtcd.Dashboard.Controls;

namespace WebEtcd.Dashboard.Pages.Cluster;

/// <summary>The members and the elections of the Cluster page as requests of the REST API.</summary>
internal static class ClusterRequests
{
    /// <param name="isPast">The page shows an earlier period.</param>
    public static IEnumerable<RestRequest> Of(bool isPast) =>
    [
        new("member list", "cluster", isPast ? "The command shows the present, not the chosen period." : null),
        new("election list", "elections", "The command lists the latest 100 elections. It does not read the archive of earlier days."),
        new("election stream", "elections?follow", "The command prints each new election when it has a winner.") { IsStream = true },
    ];
}
