using WebEtcd.Shared.Errors;

namespace WebEtcd.Shared.Services;

/// <summary>
/// Lists connections and watches. Except for <see cref="FindWatchersAsync"/>, the methods cover only the member that serves the call, and
/// while authentication is on, they throw <see cref="EtcdException"/> unless the caller is root.
/// </summary>
public interface IClientInspector
{
    /// <summary>Lists watches, ordered by stream and id.</summary>
    ValueTask<WatchesPage> ListWatchesAsync(WatchesQuery query, CallContext context);

    /// <summary>Finds the watchers of some keys on all members. Callers other than root get only counts. Needs no leader.</summary>
    /// <exception cref="EtcdException">
    /// The caller may not read all of the keys, the revision is compacted or in the future, too many calls run, or the node is a console.
    /// </exception>
    ValueTask<KeyWatchersReport> FindWatchersAsync(KeyWatchersQuery query, CallContext context);

    /// <summary>Lists the connections of the client port, oldest first.</summary>
    ValueTask<ConnectionsPage> ListConnectionsAsync(ConnectionsQuery query, CallContext context);

    /// <summary>Cancels a watch. Its client receives a response with the reason. Returns false if the watch does not exist.</summary>
    ValueTask<bool> CancelWatchAsync(WatchPlace place, CallContext context);
}

/// <summary>Selects watches.</summary>
/// <param name="Contains">Text in the client's address, the user or the key; empty for all watches.</param>
/// <param name="OnlyBehind">Whether to select only watches that have not received all events yet.</param>
/// <param name="After"><see cref="WatchesPage.NextAfter"/> of the previous page; null for the first page.</param>
/// <param name="Limit">Maximum number of watches on the page, 1 to <see cref="MaxLimit"/>.</param>
public sealed record WatchesQuery(string Contains, bool OnlyBehind, WatchPlace? After, int Limit)
{
    public const int MaxLimit = 500;
}

/// <summary>A page of watches.</summary>
/// <param name="NextAfter">Pass it as <see cref="WatchesQuery.After"/> for the next page; null on the last page. A page can be short or empty although more watches
/// follow.</param>
/// <param name="TotalWatches">Number of all watches of the member.</param>
/// <param name="TotalStreams">Number of all watch streams.</param>
/// <param name="TotalBehind">Number of watches that are behind or whose client does not read.</param>
/// <param name="Revision">The last revision that was sent to watchers.</param>
public sealed record WatchesPage(
    IReadOnlyList<OpenWatch> Watches, WatchPlace? NextAfter, int TotalWatches, int TotalStreams, int TotalBehind, long Revision);

/// <summary>A watch that a member serves.</summary>
/// <param name="RangeEnd">The first key after the range; empty for a single key, one zero byte for a range without an end.</param>
/// <param name="StartRevision">Start revision from the request; 0 for new events only.</param>
/// <param name="NextRevision">Events before this revision were sent, or do not match the watch.</param>
/// <param name="BehindRevisions">Number of revisions that the watch has not processed yet.</param>
/// <param name="PendingEvents">Number of events that wait because the client does not read.</param>
public sealed record OpenWatch(
    WatchPlace Place, byte[] Key, byte[] RangeEnd, long StartRevision, long NextRevision, WatchProgress Progress, long BehindRevisions, long PendingEvents)
{
    /// <summary>Whether the watch receives puts.</summary>
    public bool Puts { get; init; } = true;

    /// <summary>Whether the watch receives deletions.</summary>
    public bool Deletes { get; init; } = true;

    /// <summary>Whether events include the previous value.</summary>
    public bool PreviousValues { get; init; }

    /// <summary>Whether the client receives the current revision when there are no events.</summary>
    public bool ProgressNotify { get; init; }

    /// <summary>Whether large responses are split into fragments.</summary>
    public bool Fragment { get; init; }

    /// <summary>Address of the client, or a word for watches of dashboard pages and of the member itself.</summary>
    public string Peer { get; init; } = "";

    /// <summary>The user; empty while authentication is off, or if the token is no longer valid.</summary>
    public string User { get; init; } = "";

    /// <summary>The name that the client has sent for itself; empty for none.</summary>
    public string Program { get; init; } = "";

    /// <summary>Time at which the stream was opened.</summary>
    public DateTimeOffset StreamOpenedAt { get; init; }

    /// <summary>Number of responses of the whole stream that wait for the client.</summary>
    public int WaitingResponses { get; init; }
}

/// <summary>Identifies a watch on a member.</summary>
/// <param name="StreamId">Id of the stream, unique until the process ends.</param>
/// <param name="WatchId">Id of the watch on its stream, as the client knows it.</param>
public readonly record struct WatchPlace(long StreamId, long WatchId);

/// <summary>State of a watch.</summary>
public enum WatchProgress
{
    /// <summary>The watch has received all events.</summary>
    Synced = 0,

    /// <summary>The watch waits for its start revision.</summary>
    Waiting,

    /// <summary>The watch is receiving history.</summary>
    Behind,

    /// <summary>The client does not read, so responses are waiting.</summary>
    Blocked,
}

/// <summary>Selects client connections.</summary>
/// <param name="Contains">Text in the address, user or program of the connections; empty for all connections.</param>
/// <param name="After"><see cref="ConnectionsPage.NextAfter"/> of the previous page; 0 for the first page.</param>
/// <param name="Limit">Maximum number of connections on the page, 1 to <see cref="MaxLimit"/>.</param>
public sealed record ConnectionsQuery(string Contains, long After, int Limit)
{
    public const int MaxLimit = 500;
}

/// <summary>A page of client connections.</summary>
/// <param name="NextAfter">Pass it as <see cref="ConnectionsQuery.After"/> for the next page; 0 on the last page.</param>
/// <param name="Total">Number of all open connections of the client port.</param>
public sealed record ConnectionsPage(IReadOnlyList<OpenConnection> Connections, long NextAfter, int Total);

/// <summary>An open connection of a member's client port.</summary>
/// <param name="Id">Number of the connection since the process started.</param>
/// <param name="Peer">Address of the client.</param>
/// <param name="Protocol">The HTTP version.</param>
/// <param name="Calls">Number of API calls over gRPC or REST. Requests for pages of the dashboard are not counted.</param>
/// <param name="OpenCalls">Number of calls that have not ended, mostly streams.</param>
public sealed record OpenConnection(long Id, string Peer, string Protocol, DateTimeOffset Since, long Calls, int OpenCalls)
{
    /// <summary>The user of the last call; empty while authentication is off, or if the token is no longer valid.</summary>
    public string User { get; init; } = "";

    /// <summary>Name of the client program, as sent by the client. Untrusted.</summary>
    public string Program { get; init; } = "";

    /// <summary>Number of watch streams.</summary>
    public int WatchStreams { get; init; }

    /// <summary>Number of watches on these streams.</summary>
    public int Watches { get; init; }
}
