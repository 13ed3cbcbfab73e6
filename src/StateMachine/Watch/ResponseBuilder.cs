using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.StateMachine.Watch;

/// <summary>Builds the responses for watchers. Their headers contain at most the revision; the sink adds the other fields.</summary>
internal static class ResponseBuilder
{
    /// <summary>Watch id of responses for the whole stream.</summary>
    public const long NoWatchId = -1;

    /// <summary>Space for a header with all its numbers, the watch id and the fragment flag.</summary>
    private const int OverheadBytes = 96;

    public static WatchResponse Created(long watchId, long revision) =>
        new() { Header = new ResponseHeader { Revision = revision }, WatchId = watchId, Created = true };

    public static WatchResponse Rejected(long revision, string reason) =>
        new() { Header = new ResponseHeader { Revision = revision }, WatchId = NoWatchId, Created = true, Canceled = true, CancelReason = reason };

    /// <param name="reason">Empty if the client cancelled the watcher.</param>
    public static WatchResponse Canceled(long watchId, long revision, string reason) =>
        new() { Header = new ResponseHeader { Revision = revision }, WatchId = watchId, Canceled = true, CancelReason = reason };

    /// <summary>Cancels a watcher whose next revision is compacted. As in etcd, the response has no revision.</summary>
    /// <param name="reason">Empty for a real compaction.</param>
    public static WatchResponse Compacted(long watchId, long compactRevision, string reason) =>
        new() { Header = new ResponseHeader(), WatchId = watchId, Canceled = true, CompactRevision = compactRevision, CancelReason = reason };

    public static WatchResponse Progress(long watchId, long revision) =>
        new() { Header = new ResponseHeader { Revision = revision }, WatchId = watchId };

    /// <summary>All events in one response.</summary>
    public static WatchResponse SingleResponse(Watcher watcher, List<Event> events, long revision) => PartOf(watcher, events, 0, events.Count, revision);

    /// <summary>
    /// Splits events into responses of limited size. A transaction stays in one response, whatever its size, unless the watcher accepts fragments.
    /// </summary>
    /// <param name="events">Events of whole revisions, in order.</param>
    /// <param name="from">Position of the first event to send.</param>
    /// <param name="maxTotalBytes">Upper limit for the size of the events to send, if known; otherwise <see cref="long.MaxValue"/>.</param>
    public static OutboxEntry Events(Watcher watcher, List<Event> events, int from, long maxTotalBytes, long revision)
    {
        WatchStreamOptions options = watcher.Stream.Options;
        int maxBytes = watcher.Fragment ? options.MaxResponseBytes : options.MaxJoinedBytes;
        if (events.Count - from < 2 || maxTotalBytes < maxBytes - OverheadBytes)
        {
            return new OutboxEntry(watcher, PartOf(watcher, events, from, events.Count, revision));
        }

        var pieces = new List<WatchResponse>();
        int start = from;
        long bytes = OverheadBytes;
        for (int next = from; next < events.Count;)
        {
            int end = watcher.Fragment ? next + 1 : EndOfRevision(events, next);
            long added = SizeOf(events, next, end);
            if (next > start && bytes + added >= maxBytes)
            {
                pieces.Add(PartOf(watcher, events, start, next, revision));
                start = next;
                bytes = OverheadBytes;
            }

            bytes += added;
            next = end;
        }

        pieces.Add(PartOf(watcher, events, start, events.Count, revision));
        for (int i = 0; i < pieces.Count - 1; i++)
        {
            pieces[i].Fragment = watcher.Fragment;
        }

        return new OutboxEntry(watcher, pieces);
    }

    private static int EndOfRevision(List<Event> events, int from)
    {
        int end = from + 1;
        while (end < events.Count && events[end].Kv.ModRevision == events[from].Kv.ModRevision)
        {
            end++;
        }

        return end;
    }

    private static WatchResponse PartOf(Watcher watcher, List<Event> events, int from, int to, long revision)
    {
        var response = new WatchResponse { Header = new ResponseHeader { Revision = revision }, WatchId = watcher.Id };
        response.Events.Capacity = to - from;

        // For a few events, the casts of AddRange cost more than its copy saves.
        if (from == 0 && to == events.Count && to > 8)
        {
            response.Events.AddRange(events);
            return response;
        }

        for (int i = from; i < to; i++)
        {
            response.Events.Add(events[i]);
        }

        return response;
    }

    private static long SizeOf(List<Event> events, int from, int to)
    {
        long bytes = 0;
        for (int i = from; i < to; i++)
        {
            bytes += 1 + CodedOutputStream.ComputeMessageSize(events[i]);
        }

        return bytes;
    }
}
