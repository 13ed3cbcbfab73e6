using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Logic.Messages;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>
/// Reserves the memory of a SignalR message while it arrives, and limits its time and that of the handshake. A read throws
/// <see cref="HubException"/> if the message does not fit, or is late. SignalR then sends the reason, and closes the connection.
/// </summary>
/// <param name="memoryOf">The memory that so many received bytes take.</param>
internal sealed class CountedInput(PipeReader inner, MessageMemory.Hold hold, Func<long, long> memoryOf, TimeProvider time)
    : PipeReader, IDisposable
{
    /// <summary>SignalR's default, which it measures by the clock.</summary>
    public static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(15);

    private ReadOnlySequence<byte> _buffer;
    private CountedTimeout? _arrival = new(HandshakeTimeout, time);
    private bool _hasHandshake;

    /// <summary>Called when SignalR has read the handshake.</summary>
    public Action? OnHandshake { get; init; }

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        Count(await (_arrival is null ? inner.ReadAsync(cancellationToken) : ReadInTimeAsync(_arrival.Expired, cancellationToken)));

    public override bool TryRead(out ReadResult result)
    {
        bool isRead = inner.TryRead(out result);
        result = isRead ? Count(result) : result;
        return isRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        long leftBytes = _buffer.Slice(consumed).Length;
        if (leftBytes < _buffer.Length)
        {
            EndMessage();
            hold.TryHold(CountedBytesOf(leftBytes));
        }

        _arrival ??= hold.Bytes > 0 ? new CountedTimeout(IMessageMemory.MaxArrivalTime, time) : null;
        _buffer = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public void Dispose()
    {
        _arrival?.Dispose();
        hold.Dispose();
    }

    private void EndMessage()
    {
        _arrival?.Dispose();
        _arrival = null;
        if (!_hasHandshake)
        {
            _hasHandshake = true;
            OnHandshake?.Invoke();
        }
    }

    private long CountedBytesOf(long receivedBytes) => memoryOf(receivedBytes) is > RequestObjects.FreeBytes and long bytes ? bytes : 0;

    private async ValueTask<ReadResult> ReadInTimeAsync(CancellationToken late, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late, cancellation);
        try
        {
            return await inner.ReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested && _hasHandshake)
        {
            throw new HubException(
                $"A large message has not arrived within {IMessageMemory.MaxArrivalTime.TotalSeconds} s. Try again on a faster link.");
        }
    }

    private ReadResult Count(ReadResult read)
    {
        _buffer = read.Buffer;
        if (hold.TryHold(CountedBytesOf(read.Buffer.Length)))
        {
            return read;
        }

        inner.AdvanceTo(read.Buffer.End);
        throw new HubException("The member has no memory for so large a message now. Try again, or give the member more memory.");
    }
}
