using System.Globalization;
using System.IO.Pipelines;
using System.Threading.Channels;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Streams the changes of a key or a prefix as server-sent events, until the client disconnects or the server stops.</summary>
internal sealed class KeyWatcher(IWatchService watches, RestApiOptions options, TimeProvider time, INodeHealth node)
{
    public const int MaxTimeoutSeconds = 7 * 24 * 60 * 60;
    private static readonly WatchRequest ProgressRequest = new() { ProgressRequest = new WatchProgressRequest() };

    /// <summary>Streams changes from a position.</summary>
    /// <param name="dataOf">Returns the data of an event; null to skip the event.</param>
    public async Task StreamAsync(RestCall call, CallContext caller, WatchStart start, Func<Event, EventData?> dataOf)
    {
        long? seconds = call.Query.GetSeconds("timeout", 1, MaxTimeoutSeconds);
        if (HttpMethods.IsHead(call.Http.Request.Method))
        {
            SetHeaders(call.Http.Response);
            return;
        }

        await using IWatchSession session = watches.Open(caller);
        await using CancellationTokenRegistration onEvicted = session.Evicted.Register(call.Http.Abort);
        await session.SendAsync(WatchStart.RequestOf(call, start.FromRevision), call.Context.Cancellation);
        SetHeaders(call.Http.Response);

        // Send the headers now: the first change may take long, but the client should know that it is connected.
        await call.Http.Response.StartAsync(call.Context.Cancellation);
        PipeWriter body = call.Http.Response.BodyWriter;
        var events = EventWriter.For(call.Http, start.After, dataOf);
        events.WriteProgress(start.After);
        await body.FlushAsync(call.Context.Cancellation);

        await using ITimer? timeout = seconds is { } limit
            ? time.CreateTimer(_ => _ = CloseAsync(session), null, TimeSpan.FromSeconds(limit), Timeout.InfiniteTimeSpan)
            : null;
        await SendAsync(call.Http, session, events, call.Context.Cancellation);
    }

    /// <summary>
    /// Ends the stream between two events, after those that are waiting. A stream that is shorter than a heartbeat gets its only progress
    /// here. The store queues that behind all events up to its revision, or omits it if the watcher is behind.
    /// </summary>
    private static async Task CloseAsync(IWatchSession session)
    {
        await using (session)
        {
            await session.SendAsync(ProgressRequest, CancellationToken.None);
        }
    }

    private async Task SendAsync(HttpContext http, IWatchSession session, EventWriter events, CancellationToken cancellation)
    {
        PipeWriter body = http.Response.BodyWriter;
        ClientBuffers buffers = HttpBuffers.MemoryOf(http).Responses;
        try
        {
            while (await WaitAsync(http, session, events, cancellation))
            {
                while (session.Responses.TryRead(out WatchResponse? response))
                {
                    if (response.Canceled)
                    {
                        events.WriteProblem(ReasonOf(response));
                        await body.FlushAsync(cancellation);
                        return;
                    }

                    if (HttpBuffers.NeedsPieces(response, buffers))
                    {
                        await SendPiecesAsync(http, session, events, response, cancellation);
                        break;
                    }

                    Write(response, events);
                    if (buffers.IsTight || body.UnflushedBytes >= HttpBuffers.EventBatchBytes)
                    {
                        // Other streams get their turn in the next wait.
                        break;
                    }
                }

                await FlushAsync(http, buffers, cancellation);
            }
        }
        catch (EtcdException e)
        {
            events.WriteProblem(ServiceProblems.Of(e.Error));
            await body.FlushAsync(cancellation);
        }
    }

    /// <summary>A client that reads slowly holds only one piece, and each piece counts as its progress.</summary>
    private static async Task SendPiecesAsync(
        HttpContext http, IWatchSession session, EventWriter events, WatchResponse response, CancellationToken cancellation)
    {
        ClientBuffers buffers = HttpBuffers.MemoryOf(http).Responses;
        using TextPieces pieces = new(events.PartsOf(response.Events));

        // Small events may wait in the writer, and must not be counted as part of a piece.
        await FlushAsync(http, buffers, cancellation);
        try
        {
            while (pieces.WriteNext(http.Response.BodyWriter, HttpBuffers.PieceBytesOf(buffers)) > 0)
            {
                await FlushAsync(http, buffers, cancellation);
                session.MarkProgress();
            }
        }
        catch
        {
            // A response that ended normally would pass off a part of an event, and its ID, as delivered.
            http.Abort();
            throw;
        }
    }

    /// <summary>Sends small events or a piece, and counts the bytes for as long as the client does not read them.</summary>
    private static async ValueTask FlushAsync(HttpContext http, ClientBuffers buffers, CancellationToken cancellation)
    {
        PipeWriter body = http.Response.BodyWriter;
        int bytes = (int)body.UnflushedBytes;
        ValueTask<FlushResult> flush = body.FlushAsync(cancellation);
        if (flush.IsCompleted)
        {
            await flush;
            return;
        }

        await buffers.CountUntilSent(new ValueTask(flush.AsTask()), bytes, http.Abort);
    }

    private static void Write(WatchResponse response, EventWriter events)
    {
        if (response.Events.Count > 0)
        {
            events.WriteEvents(response.Events);
        }
        else if (!response.Created)
        {
            events.WriteProgress(new EventId(response.Header.Revision, null));
        }
    }

    /// <summary>
    /// Waits for responses. Meanwhile sends heartbeats to the client and requests progress, so that the position of an idle client is not compacted.
    /// </summary>
    private async ValueTask<bool> WaitAsync(HttpContext http, IWatchSession session, EventWriter events, CancellationToken cancellation)
    {
        ChannelReader<WatchResponse> responses = session.Responses;
        Task<bool> pending = responses.WaitToReadAsync(cancellation).AsTask();
        while (!pending.IsCompleted)
        {
            await ((Task)pending.WaitAsync(options.Heartbeat, time, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!pending.IsCompleted)
            {
                events.WriteHeartbeat(isLeaderless: !await node.WaitForLeaderAsync(cancellation));
                await http.Response.BodyWriter.FlushAsync(cancellation);
                await session.SendAsync(ProgressRequest, cancellation);
            }
        }

        return await pending;
    }

    private static Problem ReasonOf(WatchResponse response) =>
        response.CompactRevision > 0 ? ServiceProblems.Of(EtcdErrors.Compacted)
        : WatchRights.AccessErrorOf(response) == EtcdErrors.PermissionDenied ? ServiceProblems.Of(EtcdErrors.PermissionDenied)
        : new Problem(409, "watch_ended", response.CancelReason);

    public static void SetHeaders(HttpResponse response)
    {
        SafeHeaders.Add(response.Headers);
        response.ContentType = "text/event-stream; charset=utf-8";

        // Without this header, nginx buffers the events.
        response.Headers["X-Accel-Buffering"] = "no";
    }
}

/// <summary>The start of a stream of changes.</summary>
/// <param name="FromRevision">First revision of the watch.</param>
/// <param name="After">The client's position. Earlier events are skipped.</param>
internal sealed record WatchStart(long FromRevision, EventId After)
{
    /// <summary>
    /// Finds the start of a stream: after the client's last event, otherwise at the requested revision, otherwise now. Reads that revision first, so
    /// that a client gets an error if the revision is compacted.
    /// </summary>
    /// <param name="fromRevision">First revision for a new client; 0 for now.</param>
    /// <exception cref="ProblemException">The revision is compacted, or the store has never reached it.</exception>
    public static async ValueTask<WatchStart> FindAsync(RestCall call, IKeyValueService keys, long fromRevision)
    {
        RangeRequest probe = ProbeOf(call);

        // The probe is internal, so that a watch at a standby begins without the source, as it does over gRPC.
        long currentRevision = (await keys.RangeAsync(probe, call.Context.AsInternal())).Header.Revision;
        EventId after = ParseLastEventId(call) ?? new EventId(fromRevision > 0 ? fromRevision - 1 : currentRevision, null);
        if (after.Revision > currentRevision)
        {
            throw new ProblemException(410, "unknown_revision", string.Create(
                CultureInfo.InvariantCulture, $"The store is at revision {currentRevision}, and has never reached {after.Revision}: its data was replaced. Read the current state, and watch from there."));
        }

        // If only part of a revision was sent, the watch begins one revision earlier: the events are counted again, to skip the events that were sent. The earlier
        // revision must still be readable, otherwise a compaction may have deleted some of the events.
        long firstRevision = after.SentCount is null ? after.Revision + 1 : after.Revision - 1;
        if (firstRevision <= currentRevision)
        {
            probe.Revision = firstRevision;
            probe.Serializable = true;
            await keys.RangeAsync(probe, call.Context);
        }

        return new WatchStart(firstRevision, after);
    }

    /// <summary>The smallest read that needs the same permission as the watch.</summary>
    public static RangeRequest ProbeOf(RestCall call) =>
        new() { Key = ByteString.CopyFrom(call.RangeStart), RangeEnd = ByteString.CopyFrom(call.RangeEnd), KeysOnly = true, Limit = 1 };

    public static WatchRequest RequestOf(RestCall call, long fromRevision) => new()
    {
        CreateRequest = new WatchCreateRequest
        {
            Key = ByteString.CopyFrom(call.RangeStart),
            RangeEnd = ByteString.CopyFrom(call.RangeEnd),
            StartRevision = fromRevision,
        },
    };

    private static EventId? ParseLastEventId(RestCall call) => call.LastEventId switch
    {
        null => null,
        { } text when EventId.TryParse(text, out EventId id) => id,
        { } text => throw new ProblemException(400, "bad_event_id", $"'{text}' in Last-Event-ID is not an event ID of this stream."),
    };
}
