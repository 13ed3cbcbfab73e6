using System.IO.Pipelines;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Memory;

/// <summary>Counts the bodies of requests and responses of the JSON gateway, the REST API and the hub.</summary>
internal static class HttpBuffers
{
    /// <summary>Waiting events are sent together up to this size, unless memory is tight.</summary>
    public const int EventBatchBytes = 64 * 1024;

    /// <summary>Responses with at most this many bytes of keys and values fit into the buffer that each connection has.</summary>
    public const int MaxUncountedBytes = 16 * 1024;

    /// <summary>
    /// A message of unknown length is read up to this size before it takes the memory of the largest message. Otherwise only a few small
    /// ones could arrive at the same time.
    /// </summary>
    public const int MaxUnannouncedBytes = 64 * 1024;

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
        StallWatch? watch = null;
        try
        {
            while (true)
            {
                ReadResult read = await reader.ReadAsync(cancellation);
                bool isDone = read.IsCompleted || read.Buffer.Length > maxBytes;
                bool isLarge = (isDone ? read.Buffer.Length : http.Request.ContentLength) is { } length
                    ? length > ClientMemory.SmallBytes
                    : read.Buffer.Length > MaxUnannouncedBytes;
                if (isLarge && watch is null)
                {
                    long bytes = isDone ? read.Buffer.Length : http.Request.ContentLength ?? maxBytes;
                    watch = await AdmitAsync(http, read, bytes, cancellation);
                    context.IsRequestCounted = true;
                }

                if (isDone)
                {
                    return read;
                }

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

    /// <summary>
    /// Takes the memory for sending something. Dispose the result when it is sent. If the client stalls while other responses wait, the
    /// request is aborted.
    /// </summary>
    /// <returns>Null for a small response.</returns>
    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public static async ValueTask<IDisposable?> ReserveAsync(HttpContext http, long payloadBytes, CancellationToken cancellation)
    {
        if (payloadBytes <= MaxUncountedBytes)
        {
            return null;
        }

        ClientBuffers buffers = MemoryOf(http).Responses;
        long bytes = payloadBytes * WholeResponses.CopiesAsJson;
        await buffers.TakeAsync(bytes, ClientBuffers.MaxWait, cancellation);
        return Hold(http, buffers, bytes);
    }

    /// <summary>
    /// Reads what a response is made of, and takes its memory. If the share is used up, it drops the result, waits, and reads again.
    /// </summary>
    /// <returns>The result, and what to dispose when it is sent.</returns>
    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public static async ValueTask<(T Result, IDisposable? Held)> ReadAdmittedAsync<T>(
        HttpContext http, Func<ValueTask<T>> read, Func<T, long> payloadBytesOf, CancellationToken cancellation)
        where T : class
    {
        ClientBuffers buffers = MemoryOf(http).Responses;
        T result = await read();
        long payloadBytes = payloadBytesOf(result);
        long bytes = payloadBytes <= MaxUncountedBytes ? 0 : payloadBytes * WholeResponses.CopiesAsJson;
        if (bytes == 0 || buffers.TryTake(bytes))
        {
            return (result, Hold(http, buffers, bytes));
        }

#pragma warning disable IDE0059 // The variable lives on during the wait.
        result = null!;
#pragma warning restore IDE0059
        await buffers.TakeAsync(bytes, ClientBuffers.MaxWait, cancellation);
        try
        {
            return (await read(), Hold(http, buffers, bytes));
        }
        catch
        {
            buffers.Share.Release(bytes);
            throw;
        }
    }

    /// <summary>Like <see cref="ReserveAsync"/>, for bytes that are taken already.</summary>
    public static IDisposable? Hold(HttpContext http, ClientBuffers buffers, long bytes) =>
        bytes == 0 ? null : new HeldBytes(buffers.Share.Release, bytes, buffers.Watch(http.Abort));

    private static async ValueTask<StallWatch> AdmitAsync(HttpContext http, ReadResult read, long bytes, CancellationToken cancellation)
    {
        RequestBuffers buffers = MemoryOf(http).Requests;
        try
        {
            await buffers.TakeAsync(bytes, http.Connection.Id, cancellation);
        }
        catch
        {
            http.Request.BodyReader.AdvanceTo(read.Buffer.End);
            throw;
        }

        http.Response.RegisterForDispose(new HeldBytes(buffers.Release, bytes, watch: null));
        return buffers.Watch(http.Request.BodyReader.CancelPendingRead);
    }

    private sealed class HeldBytes(Action<long> release, long bytes, StallWatch? watch) : IDisposable
    {
        public void Dispose()
        {
            watch?.Dispose();
            release(bytes);
        }
    }
}
