using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>
/// Counts the items of a hub stream. SignalR writes an item whole into the connection's buffer, and asks for the next one when less than
/// <see cref="BufferBytes"/> are left there. So a stream holds the reservation of an item until then.
/// </summary>
internal sealed class HubOutput(HubCallerContext caller, HttpContext http)
{
    /// <summary>These bytes come on top of the send buffer of the network connection. <see cref="HubConnectionFilter"/> counts them.</summary>
    public const int BufferBytes = 4 * 1024;

    /// <summary>An item as JSON, in the blocks of the connection's buffer.</summary>
    private const int CopiesInBuffer = 2;

    private readonly ClientMemory _memory = HttpBuffers.MemoryOf(http);

    /// <summary>Whether an item fits into the free memory at all.</summary>
    public bool Fits(long size) => size * WholeResponses.CopiesAsJson <= _memory.Budget.WorkBytes;

    /// <summary>Takes the memory for an item, however long that takes. If the client stalls while others wait, its connection is aborted.</summary>
    /// <returns>Null for a small item.</returns>
    public async ValueTask<HeldBytes?> ReserveAsync(long size, CancellationToken cancellation)
    {
        if (size <= ClientMemory.SmallBytes)
        {
            return null;
        }

        ClientBuffers buffers = _memory.Responses;
        MemoryShare pool = _memory.Budget.Clients;
        if (TryTakeSpare(pool, size * CopiesInBuffer))
        {
            return new HeldBytes(pool.Release, size * CopiesInBuffer, buffers.Watch(Abort));
        }

        long bytes = size * WholeResponses.CopiesAsJson;
        await buffers.TakeAsync(bytes, TimeSpan.MaxValue, cancellation);
        return new HeldBytes(buffers.Share.Release, bytes, buffers.Watch(Abort));
    }

    /// <summary>
    /// Ends the hub's connection and its request. The first alone would leave the unsent bytes with a client that does not read.
    /// The second alone has no effect on long polling.
    /// </summary>
    public void Abort()
    {
        // After the end of the hub's connection, the context may belong to another request.
        if (!caller.ConnectionAborted.IsCancellationRequested)
        {
            http.Abort();
            caller.Abort();
        }
    }

    /// <summary>
    /// Items of clients that do not read would delay all responses in their share. So they use the pool while half of it stays free for
    /// new connections.
    /// </summary>
    private static bool TryTakeSpare(MemoryShare pool, long bytes)
    {
        pool.Take(bytes);
        if (pool.UsedBytes <= pool.LimitBytes / 2)
        {
            return true;
        }

        pool.Release(bytes);
        return false;
    }
}

/// <summary>The events of an item, which it forgets when it is serialized. SignalR keeps the last item of a stream until the next one.</summary>
internal sealed class SentOnce<T>(IEnumerable<T> events) : IEnumerable<T>
{
    private IEnumerable<T>? _events = events;

    public IEnumerator<T> GetEnumerator() =>
        Interlocked.Exchange(ref _events, null)?.GetEnumerator() ?? throw new InvalidOperationException("the events were sent already");

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>Writes base64 in segments. One large buffer would come from the runtime's pool, which keeps it whatever the memory limit is.</summary>
internal sealed class SegmentedBase64Converter : JsonConverter<ReadOnlyMemory<byte>>
{
    /// <summary>As text, these bytes fit into a buffer of 16 KiB.</summary>
    public const int SegmentBytes = 12_000;

    public override ReadOnlyMemory<byte> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("Only the items of streams have this type.");

    public override void Write(Utf8JsonWriter writer, ReadOnlyMemory<byte> value, JsonSerializerOptions options)
    {
        ReadOnlySpan<byte> rest = value.Span;
        for (; rest.Length > SegmentBytes; rest = rest[SegmentBytes..])
        {
            writer.WriteBase64StringSegment(rest[..SegmentBytes], isFinalSegment: false);
        }

        writer.WriteBase64StringSegment(rest, isFinalSegment: true);
    }
}
