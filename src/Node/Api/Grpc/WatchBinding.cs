using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using WebEtcd.Http2;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// Serves watch streams: one loop reads requests, another writes responses. The session limits the responses that wait for the client, so
/// a client that does not read delays only its own watchers.
/// </summary>
internal static class WatchBinding
{
    public const string Name = "etcdserverpb.Watch";

    /// <summary>Waiting responses are sent together up to this size, and larger ones are sent in pieces of this size.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>A larger response is sent without compression, which needs a copy of the whole message.</summary>
    private const int MaxCompressedBytes = 2 * 1024 * 1024;

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<IWatchService>() is { } service
        ? new GrpcService(Name)
            .Duplex<WatchRequest, WatchResponse>("Watch", WatchRequest.Parser, (stream, context) => WatchAsync(service, stream, context))
        : null;

    private static async Task WatchAsync(IWatchService service, DuplexStream<WatchRequest, WatchResponse> stream, CallContext context)
    {
        await using IWatchSession session = service.Open(context);
        using var streamEnd = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, session.Evicted);
        Task readLoop = ReadAsync(session, stream, streamEnd.Token);
        Task writeLoop = WriteAsync(session, stream.Call, streamEnd.Token);

        Task endedLoop = await Task.WhenAny(readLoop, writeLoop);
        if (endedLoop == readLoop && readLoop.IsCompletedSuccessfully)
        {
            // The client has ended its side of the stream, but still receives events.
            endedLoop = writeLoop;
            await writeLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Neither loop may touch the stream after this method: the connection reuses it.
        await streamEnd.CancelAsync();
        await Task.WhenAll(readLoop, writeLoop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (session.Evicted.IsCancellationRequested)
        {
            // Throws the session's error.
            await session.Responses.WaitToReadAsync(CancellationToken.None);
        }

        await endedLoop;
    }

    private static async Task ReadAsync(IWatchSession session, DuplexStream<WatchRequest, WatchResponse> stream, CancellationToken cancellation)
    {
        while (await stream.ReadAsync(cancellation) is { } request)
        {
            await session.SendAsync(request, cancellation);
        }
    }

    private static async Task WriteAsync(IWatchSession session, GrpcCall call, CancellationToken cancellation)
    {
        ChannelReader<WatchResponse> responses = session.Responses;
        while (await new FalseIfCanceled(responses.WaitToReadAsync(cancellation)))
        {
            int bytes = WriteSmall(responses, call, out WatchResponse? large);
            if (bytes > 0)
            {
                await call.Buffers.CountUntilSent(call.FlushAsync(cancellation), bytes);
            }

            if (large is not null)
            {
                bool isWhole = call.IsCompressed && large.CalculateSize() <= MaxCompressedBytes;
                await (isWhole ? SendWholeAsync(call, large, cancellation) : SendPiecesAsync(session, call, large, cancellation));

                // The variable lives on while the stream is idle.
                large = null;
            }
        }

        if (!call.IsClientGone)
        {
            // The status must name the deadline or the stop.
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Writes waiting responses until they fill a piece, or one is larger than a piece. Returns their bytes.</summary>
    private static int WriteSmall(ChannelReader<WatchResponse> responses, GrpcCall call, out WatchResponse? large)
    {
        // While memory is tight, each response is sent by itself: a second one would need another buffer.
        bool isTight = call.Buffers.IsTight;
        int bytes = 0;
        large = null;
        while (bytes < (isTight ? 1 : PieceBytes) && responses.TryRead(out WatchResponse? response))
        {
            if (response.PayloadBytes + (response.Events.Count * WatchResponseParts.MaxEventOverheadBytes) > PieceBytesOf(isTight))
            {
                large = response;
                break;
            }

            bytes += call.WriteEvents(response);
        }

        return bytes;
    }

    private static int PieceBytesOf(bool isTight) => isTight ? ClientMemory.SmallBytes : PieceBytes;

    /// <summary>Copies the shared events piece by piece, so that a client that does not read holds only one piece.</summary>
    private static async Task SendPiecesAsync(IWatchSession session, GrpcCall call, WatchResponse response, CancellationToken cancellation)
    {
        using var parts = new WatchResponseParts(response);
        int remaining = response.CalculateSize();
        PipeWriter output = call.BeginMessage(remaining);
        while (remaining > 0)
        {
            // The header of the message has begun a buffer. The first piece is short, so that it needs no large second one.
            int size = Math.Min(remaining, PieceBytesOf(call.Buffers.IsTight));
            Memory<byte> piece = output.UnflushedBytes > 0 ? output.GetMemory() : output.GetMemory(size);
            size = Math.Min(size, piece.Length);
            parts.CopyNext(piece.Span[..size]);
            output.Advance(size);
            remaining -= size;
            await call.Buffers.CountUntilSent(call.FlushAsync(cancellation), size);
            session.MarkProgress();
        }

        call.EndMessage();
    }

    /// <summary>Each stream needs its own compressed copy, so it waits for that memory.</summary>
    private static async Task SendWholeAsync(GrpcCall call, WatchResponse response, CancellationToken cancellation)
    {
        long bytes = WholeResponses.CopiesAsProtobuf * response.PayloadBytes;
        await call.Buffers.TakeAsync(bytes, TimeSpan.MaxValue, cancellation);
        await call.SendAsync(response, bytes, Http2Error.RefusedStream, cancellation);
    }

    /// <summary>Awaits a task, and returns false instead of throwing if it was cancelled. Most watch streams end by a cancellation.</summary>
    private readonly struct FalseIfCanceled(ValueTask<bool> task) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => task.IsCompleted;

        public FalseIfCanceled GetAwaiter() => this;

        public bool GetResult() => !task.IsCanceled && task.Result;

        public void OnCompleted(Action continuation) => task.GetAwaiter().OnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => task.GetAwaiter().UnsafeOnCompleted(continuation);
    }
}
