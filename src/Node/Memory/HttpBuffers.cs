using System.IO.Pipelines;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Memory;

/// <summary>Counts the bodies of requests and responses of the JSON gateway, the REST API and the hub.</summary>
internal static class HttpBuffers
{
    /// <summary>Waiting events are sent together up to this size, unless memory is tight.</summary>
    public const int EventBatchBytes = 64 * 1024;

    /// <summary>Responses with at most this many bytes of keys and values fit into the buffer that each connection has.</summary>
    private const int MaxUncountedBytes = 16 * 1024;

    /// <summary>
    /// A message of unknown length is read up to this size before it takes the memory of the largest message. Otherwise only a few small
    /// ones could arrive at the same time. It is less than the smallest window, so that the first round trip decides.
    /// </summary>
    public const int MaxUnannouncedBytes = 60 * 1024;

    /// <summary>The names and numbers of an event, as JSON.</summary>
    private const int EventTextBytes = 128;

    private static readonly Lazy<ClientMemory> WithoutNode = new(ClientMemory.CreateDefault);

    public static ClientMemory MemoryOf(HttpContext http) => http.RequestServices?.GetService<ClientMemory>() ?? WithoutNode.Value;

    /// <summary>
    /// Reads until the body is complete or longer than <paramref name="maxBytes"/>. A large body first waits for its memory, and keeps it
    /// until the request ends. The caller advances the reader.
    /// </summary>
    /// <exception cref="EtcdException">There is no memory, or the client has stalled while other requests wait.</exception>
    public static async ValueTask<ReadResult> ReadBodyAsync(HttpContext http, long maxBytes, CallContext context)
    {
        CancellationToken cancellation = context.Cancellation;
        PipeReader reader = http.Request.BodyReader;

        // The first read answers "Expect: 100-continue". A client that is sending would get a refusal as a broken connection.
        long? announced = http.Request.ContentLength;
        StallWatch? watch = announced > ClientMemory.SmallBytes ? await AdmitAsync(http, announced.Value, context) : null;
        try
        {
            for (bool isExpected = false; ;)
            {
                ReadResult read = await reader.ReadAsync(cancellation);
                bool isDone = read.IsCompleted || read.Buffer.Length > maxBytes;
                long bytes = isDone ? read.Buffer.Length : announced ?? maxBytes;
                if (watch is null && read.Buffer.Length > (isDone ? ClientMemory.SmallBytes : MaxUnannouncedBytes))
                {
                    watch = await AdmitAsync(http, bytes, context, read);
                }

                if (watch is not null && !isExpected)
                {
                    RequestWindow.Of(http)?.Expect(Math.Min(bytes, maxBytes) - read.Buffer.Length);
                    isExpected = true;
                }

                if (isDone)
                {
                    return read;
                }

                watch?.MarkReceived(read.Buffer.Length);
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (watch is { IsEnded: true })
                {
                    http.Response.Headers.Connection = "close";
                    throw new EtcdException(MemoryErrors.Stalled);
                }
            }
        }
        finally
        {
            watch?.Dispose();
        }
    }

    /// <summary>Makes the only response of a request, and holds its memory until the request ends.</summary>
    /// <param name="isRead">Whether the call may be repeated; see <see cref="WholeResponses.AdmitAsync"/>.</param>
    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public static async ValueTask<T> AdmitResponseAsync<T>(
        HttpContext http,
        Func<ValueTask<T>> call,
        Func<T, long> sizeOf,
        CancellationToken cancellation,
        bool isRead = true,
        int copies = WholeResponses.CopiesAsJson)
        where T : class
    {
        ClientBuffers buffers = MemoryOf(http).Responses;
        T response = await call();
        long size = sizeOf(response);
        if (size <= buffers.UncountedBytes)
        {
            return response;
        }

        RequireNothingHeld(http);
        long bytes = size * copies;
        ValueTask<T> admission = buffers.AdmitAsync(response, bytes, isRead ? call : null, cancellation);
#pragma warning disable IDE0059 // The variable lives on during the wait.
        response = null!;
#pragma warning restore IDE0059
        response = await admission;
        Hold(http, bytes);
        return response;
    }

    /// <summary>The same for a call of etcd's API.</summary>
    public static ValueTask<TResponse> AdmitResponseAsync<TRequest, TResponse>(
        HttpContext http, Func<TRequest, CallContext, ValueTask<TResponse>> handler, TRequest request, CallContext context)
        where TResponse : class, IMessage => AdmitResponseAsync(
        http, () => handler(request, context), static response => response.CalculateSize(), context.Cancellation, WholeResponses.IsRead(request));

    /// <summary>Whether the share for responses counts the response of this request.</summary>
    public static bool IsHeld(HttpContext http) => http.Features.Get<HeldBytes>() is not null;

    /// <summary>Waits for the memory of a response that exists already, and holds it. Something else must limit how many wait like this.</summary>
    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public static async ValueTask HoldAsync(HttpContext http, long bytes, CancellationToken cancellation)
    {
        ClientBuffers buffers = MemoryOf(http).Responses;
        if (bytes > Math.Max(buffers.UncountedBytes, MaxUncountedBytes))
        {
            RequireNothingHeld(http);
            await buffers.TakeAsync(bytes, ClientBuffers.MaxWait, cancellation);
            Hold(http, bytes);
        }
    }

    /// <summary>Releases taken bytes of the share for responses when the request ends. From now on, its client can stall.</summary>
    public static void Hold(HttpContext http, long bytes)
    {
        ClientBuffers buffers = MemoryOf(http).Responses;
        var held = new HeldBytes(buffers.Share.Release, bytes, buffers.Watch(http.Abort));
        http.Features.Set(held);
        http.Response.RegisterForDispose(held);
    }

    /// <summary>Call it when the client has taken a piece of a response that is held, so that it does not count as stalled.</summary>
    public static void MarkProgress(HttpContext http) => http.Features.Get<HeldBytes>()?.MarkProgress();

    /// <summary>While memory is tight, even modest events are sent in pieces, because thousands of streams may send one at the same time.</summary>
    public static bool NeedsPieces(WatchResponse response, ClientBuffers buffers) =>
        SizeOf(response) > (buffers.IsTight ? ClientMemory.SmallBytes : MaxUncountedBytes);

    /// <summary>While memory is tight, a piece is so small that it needs nothing of the share. So no stream waits for another.</summary>
    public static int PieceBytesOf(ClientBuffers buffers) => buffers.IsTight ? ClientMemory.SmallBytes : EventBatchBytes;

    /// <summary>The size of a response by which its text is counted: many small events need more than their keys and values.</summary>
    public static long SizeOf(WatchResponse response) => response.PayloadBytes + ((long)response.Events.Count * EventTextBytes);

    private static void RequireNothingHeld(HttpContext http)
    {
        if (IsHeld(http))
        {
            throw ClientBuffers.WaitsForItself(MemoryOf(http).Responses.Share);
        }
    }

    /// <param name="read">The read that has shown the size, which a refusal must end.</param>
    private static async ValueTask<StallWatch> AdmitAsync(HttpContext http, long bytes, CallContext context, ReadResult? read = null)
    {
        RequestBuffers buffers = MemoryOf(http).Requests;
        try
        {
            await buffers.TakeAsync(bytes, context.Peer, context.Cancellation);
        }
        catch when (read is { } open)
        {
            http.Request.BodyReader.AdvanceTo(open.Buffer.End);
            throw;
        }

        context.IsRequestCounted = true;
        http.Response.RegisterForDispose(new HeldBytes(buffers.Release, bytes, watch: null));
        return buffers.Watch(http.Request.BodyReader.CancelPendingRead, context.Peer);
    }
}

/// <summary>Bytes of a share that a request holds until this object is disposed.</summary>
internal sealed class HeldBytes(Action<long> release, long bytes, StallWatch? watch) : IDisposable
{
    public void MarkProgress() => watch?.MarkProgress();

    public void Dispose()
    {
        watch?.Dispose();
        release(bytes);
    }
}
