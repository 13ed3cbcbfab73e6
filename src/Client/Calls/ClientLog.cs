using Microsoft.Extensions.Logging;

namespace WebEtcd.Client.Calls;

/// <summary>Log messages of the client. They contain no keys, values, passwords or tokens.</summary>
internal static partial class ClientLog
{
    [LoggerMessage(1, LogLevel.Debug, "{Endpoint} did not answer: {Reason}")]
    public static partial void NoAnswer(this ILogger log, string endpoint, string reason);

    [LoggerMessage(2, LogLevel.Debug, "A lease could not be renewed yet")]
    public static partial void LeaseNotRenewed(this ILogger log, Exception error);

    [LoggerMessage(3, LogLevel.Warning, "A lease is lost: it was revoked or not renewed within {TimeToLive}, or its lock was deleted")]
    public static partial void LeaseLost(this ILogger log, TimeSpan timeToLive);

    [LoggerMessage(4, LogLevel.Debug, "A try to revoke a lease has failed; if all fail, the lease expires")]
    public static partial void LeaseNotRevoked(this ILogger log, Exception error);

    [LoggerMessage(5, LogLevel.Warning, "No member of the cluster answers; calls are repeated until CallTimeout has passed. The last call went to {Endpoint} and failed: {Reason}")]
    public static partial void NoMemberAnswers(this ILogger log, string endpoint, string reason);

    [LoggerMessage(6, LogLevel.Information, "{Endpoint} answers again")]
    public static partial void AnswersAgain(this ILogger log, string endpoint);

    [LoggerMessage(7, LogLevel.Debug, "The key of a lock or a leadership could not be watched; the watch is repeated")]
    public static partial void ClaimNotWatched(this ILogger log, Exception error);

    [LoggerMessage(8, LogLevel.Warning, "{Endpoint} does not serve in time; calls go to {Next} now")]
    public static partial void MovedOn(this ILogger log, string endpoint, string next);

    [LoggerMessage(9, LogLevel.Warning, "The cluster's revision has fallen from {Seen} to {Current}, as after a restore; a watch has lost its history")]
    public static partial void RevisionFell(this ILogger log, long seen, long current);
}
