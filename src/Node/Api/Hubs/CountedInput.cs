using System.IO.Pipelines;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>
/// Reserves the memory of a SignalR message while it arrives, which is a few megabytes for the draft of a page. A read throws
/// <see cref="HubException"/> if the message does not fit, or is late. SignalR then sends the reason, and closes the connection.
/// </summary>
internal sealed class CountedInput(PipeReader inner, RequestObjects messages, TimeProvider time) : PipeReader, IDisposable
{
    /// <summary>The bytes of a message, and its strings.</summary>
    public const int Copies = 3;

    /// <summary>SignalR has the same limit, but only for a client that has sent a ping.</summary>
    public static readonly TimeSpan MaxArrivalTime = TimeSpan.FromSeconds(30);

    private SequencePosition _start;
    private HeldBytes? _held;
    private long _heldSince;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        Count(await (_held is null ? inner.ReadAsync(cancellationToken) : ReadInTimeAsync(cancellationToken)));

    public override bool TryRead(out ReadResult result)
    {
        bool isRead = inner.TryRead(out result);
        result = isRead ? Count(result) : result;
        return isRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!consumed.Equals(_start))
        {
            Dispose();
        }

        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public void Dispose()
    {
        _held?.Dispose();
        _held = null;
    }

    private async ValueTask<ReadResult> ReadInTimeAsync(CancellationToken cancellation)
    {
        TimeSpan left = MaxArrivalTime - time.GetElapsedTime(_heldSince);
        using CancellationTokenSource late = new(left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            return await inner.ReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            throw new HubException($"A large message has not arrived within {MaxArrivalTime.TotalSeconds} s. Try again on a faster link.");
        }
    }

    private ReadResult Count(ReadResult read)
    {
        _heldSince = _held is null ? time.GetTimestamp() : _heldSince;
        _start = read.Buffer.Start;
        Dispose();
        try
        {
            _held = messages.Reserve(read.Buffer.Length * Copies);
            return read;
        }
        catch (EtcdException)
        {
            inner.AdvanceTo(read.Buffer.End);
            throw new HubException("The member has no memory for so large a message now. Try again, or give the member more memory.");
        }
    }
}
