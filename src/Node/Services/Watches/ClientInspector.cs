using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Lists connections and watches. Each call collects one page of limited size. The watchable store is locked for one stream at a time.</summary>
internal sealed partial class ClientInspector(
    WatchSessions sessions,
    WatcherFinder finder,
    ClientConnections connections,
    KeyReadBarrier barrier,
    Authorizer authorizer,
    EtcdStateMachine stateMachine,
    ILogger<ClientInspector> logger) : IClientInspector
{
    /// <summary>The reason that the client of a cancelled watch gets.</summary>
    public const string CancelReason = "etcdserver: watch canceled by an administrator";

    /// <summary>Maximum number of watches that are examined for one page. Limits the work when few watches match.</summary>
    private const int MaxExamined = 20_000;

    public async ValueTask<WatchesPage> ListWatchesAsync(WatchesQuery query, CallContext context)
    {
        ArgumentNullException.ThrowIfNull(query);
        await barrier.WaitForStateAsync(context);
        await authorizer.RequireRootAsync(context);
        int limit = Math.Clamp(query.Limit, 1, WatchesQuery.MaxLimit);
        WatchStatistics statistics = stateMachine.Watches.Statistics();
        long revision = Math.Max(statistics.PublishedRevision, stateMachine.Kv.CurrentRevision);
        var filter = new WatchFilter(query);
        var rows = new List<OpenWatch>();
        int examinedCount = 0;
        foreach (WatchSession session in sessions.From(query.After?.StreamId ?? 0))
        {
            string user = authorizer.NameOf(session.Caller);
            foreach (WatcherInfo watcher in session.Watches())
            {
                var place = new WatchPlace(session.StreamId, watcher.WatchId);
                if (!WatchFilter.IsAfter(place, query.After))
                {
                    continue;
                }

                if (rows.Count == limit || examinedCount == MaxExamined)
                {
                    return Page(rows, filter.LastPlace);
                }

                examinedCount++;
                OpenWatch watch = WatchRows.Of(session, watcher, user, revision);
                if (filter.Matches(watch))
                {
                    rows.Add(watch);
                }
            }
        }

        return Page(rows, null);

        WatchesPage Page(List<OpenWatch> watches, WatchPlace? next) => new(watches, next, statistics.Watchers, statistics.Streams, statistics.SlowWatchers, revision);
    }

    public ValueTask<KeyWatchersReport> FindWatchersAsync(KeyWatchersQuery query, CallContext context) =>
        new(finder.FindAsync(query, context));

    public async ValueTask<ConnectionsPage> ListConnectionsAsync(ConnectionsQuery query, CallContext context)
    {
        ArgumentNullException.ThrowIfNull(query);
        await barrier.WaitForStateAsync(context);
        await authorizer.RequireRootAsync(context);
        int limit = Math.Clamp(query.Limit, 1, ConnectionsQuery.MaxLimit);
        ILookup<string, WatchSession> sessionsByPeer = sessions.From(0).ToLookup(static session => session.Caller.Peer, StringComparer.Ordinal);
        var rows = new List<OpenConnection>();
        foreach (ClientConnection connection in connections.After(query.After))
        {
            OpenConnection row = CreateRow(connection, sessionsByPeer[connection.Peer]);
            if (!Matches(row, query.Contains))
            {
                continue;
            }

            if (rows.Count == limit)
            {
                return new ConnectionsPage(rows, rows[^1].Id, connections.Current);
            }

            rows.Add(row);
        }

        return new ConnectionsPage(rows, 0, connections.Current);
    }

    public async ValueTask<bool> CancelWatchAsync(WatchPlace place, CallContext context)
    {
        await barrier.WaitForStateAsync(context);
        await authorizer.RequireRootAsync(context);
        if (sessions.Find(place.StreamId) is not { } session || !session.Cancel(place.WatchId, CancelReason))
        {
            return false;
        }

        LogCancelled(place.WatchId, place.StreamId, session.Caller.Peer);
        return true;
    }

    private OpenConnection CreateRow(ClientConnection connection, IEnumerable<WatchSession> streams)
    {
        WatchSession[] peerStreams = [.. streams];
        return new OpenConnection(connection.Id, connection.Peer, connection.Protocol, connection.Since, connection.Calls, connection.OpenCalls)
        {
            User = authorizer.NameOf(connection.Token, connection.CertificateUser),
            Program = connection.Program,
            WatchStreams = peerStreams.Length,
            Watches = peerStreams.Sum(static session => session.WatchCount),
        };
    }

    private static bool Matches(OpenConnection row, string contains) =>
        contains.Length == 0 || new[] { row.Peer, row.User, row.Program }.Any(text => text.Contains(contains, StringComparison.OrdinalIgnoreCase));

    [LoggerMessage(Level = LogLevel.Information, Message = "Watch {WatchId} of stream {StreamId} of {Peer} was cancelled from the dashboard.")]
    private partial void LogCancelled(long watchId, long streamId, string peer);
}

/// <summary>Filters watches for a page, and remembers the last examined watch.</summary>
internal sealed class WatchFilter(WatchesQuery query)
{
    private readonly byte[] _containsBytes = Encoding.UTF8.GetBytes(query.Contains);

    /// <summary>The last examined watch. The next page begins after this watch.</summary>
    public WatchPlace? LastPlace { get; private set; }

    /// <summary>Whether a watch comes after the watch at <paramref name="after"/>, or <paramref name="after"/> is null.</summary>
    public static bool IsAfter(WatchPlace place, WatchPlace? after) =>
        after is not { } other || (place.StreamId, place.WatchId).CompareTo((other.StreamId, other.WatchId)) > 0;

    public bool Matches(OpenWatch watch)
    {
        LastPlace = watch.Place;
        bool isBehind = watch.Progress is WatchProgress.Behind or WatchProgress.Blocked;
        return (!query.OnlyBehind || isBehind) && (_containsBytes.Length == 0 || Contains(watch));
    }

    private bool Contains(OpenWatch watch) =>
        watch.Peer.Contains(query.Contains, StringComparison.OrdinalIgnoreCase)
        || watch.User.Contains(query.Contains, StringComparison.OrdinalIgnoreCase)
        || watch.Program.Contains(query.Contains, StringComparison.OrdinalIgnoreCase)
        || watch.Key.AsSpan().IndexOf(_containsBytes) >= 0;
}

/// <summary>Converts watchers to rows of the list of watches.</summary>
internal static class WatchRows
{
    // A key can have a megabyte, and each open page lists the watches again and again.
    private static byte[] ArrayOf(ByteString key) =>
        MemoryMarshal.TryGetArray(key.Memory, out ArraySegment<byte> bytes) && bytes.Array?.Length == key.Length ? bytes.Array : key.ToByteArray();

    public static OpenWatch Of(WatchSession session, in WatcherInfo watcher, string user, long revision)
    {
        WatchProgress progress = ProgressOf(watcher, revision);
        bool isBehind = progress is WatchProgress.Behind or WatchProgress.Blocked;
        return new OpenWatch(
            new WatchPlace(session.StreamId, watcher.WatchId),
            ArrayOf(watcher.Key),
            ArrayOf(watcher.RangeEnd),
            watcher.StartRevision,
            watcher.NextRevision,
            progress,
            isBehind ? Math.Max(0, revision - watcher.NextRevision + 1) : 0,
            watcher.PendingEvents)
        {
            Puts = !watcher.NoPut,
            Deletes = !watcher.NoDelete,
            PreviousValues = watcher.PrevKv,
            ProgressNotify = watcher.ProgressNotify,
            Fragment = watcher.Fragment,
            Peer = session.Caller.Peer,
            Program = session.Caller.Origin?.Client ?? "",
            User = user,
            StreamOpenedAt = session.OpenedAt,
            WaitingResponses = session.WaitingResponses,
        };
    }

    public static WatchProgress ProgressOf(in WatcherInfo watcher, long revision) => watcher.State switch
    {
        WatcherState.Victim => WatchProgress.Blocked,
        WatcherState.Unsynced => watcher.IsStreamBlocked ? WatchProgress.Blocked : WatchProgress.Behind,
        _ => watcher.NextRevision > revision + 1 ? WatchProgress.Waiting : WatchProgress.Synced,
    };
}
