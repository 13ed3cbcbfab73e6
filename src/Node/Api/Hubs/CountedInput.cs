using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>
/// Reserves the memory of a SignalR message while it arrives, which is a few megabytes for the draft of a page. A read that does not fit
/// throws <see cref="HubException"/>. SignalR then sends the reason, and closes the connection.
/// </summary>
internal sealed class CountedInput(PipeReader inner, RequestObjects objects) : PipeReader, IDisposable
{
    /// <summary>The bytes of a message, and its strings.</summary>
    public const int Copies = 3;

    private ReadOnlySequence<byte> _buffer;
    private HeldBytes? _held;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        Count(await inner.ReadAsync(cancellationToken));

    public override bool TryRead(out ReadResult result)
    {
        bool isRead = inner.TryRead(out result);
        result = isRead ? Count(result) : result;
        return isRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        // The rest of a message stays reserved until the next read counts it again.
        if (_buffer.Slice(consumed).IsEmpty)
        {
            Dispose();
        }

        _buffer = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public void Dispose()
    {
        _held?.Dispose();
        _held = null;
    }

    private ReadResult Count(ReadResult read)
    {
        Dispose();
        try
        {
            _held = objects.Reserve(read.Buffer.Length * Copies);
        }
        catch (EtcdException error)
        {
            inner.AdvanceTo(read.Buffer.End);
            throw new HubException(error.Error.Detail);
        }

        _buffer = read.Buffer;
        return read;
    }
}
