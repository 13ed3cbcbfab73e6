using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Memory;

/// <summary>Counts responses that are encoded whole, until their client has read them.</summary>
internal static class WholeResponses
{
    /// <summary>The objects of the response, and its encoding.</summary>
    public const int CopiesAsProtobuf = 2;

    /// <summary>The objects, the longer text in a buffer whose size is a power of two, and its copy in the connection.</summary>
    public const int CopiesAsJson = 4;

    /// <summary>Whether a request has no effect, so that it can be repeated or refused after it has run.</summary>
    public static bool IsRead<TRequest>(TRequest request) =>
        request is RangeRequest or LeaseTimeToLiveRequest or LeaseLeasesRequest || (request is TxnRequest txn && TxnKind.IsReadOnly(txn));

    /// <summary>
    /// Takes the memory of a response, which the caller must release. If a read finds the share used up, it drops its response, waits,
    /// and reads again: waiting with the response would hold the memory all the same.
    /// </summary>
    /// <param name="readAgain">Null for a write, whose response is never refused.</param>
    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public static ValueTask<T> AdmitAsync<T>(
        this ClientBuffers buffers, T response, long bytes, Func<ValueTask<T>>? readAgain, CancellationToken cancellation)
    {
        if (readAgain is null)
        {
            buffers.Share.Take(bytes);
            return new ValueTask<T>(response);
        }

        return buffers.TryTake(bytes) ? new ValueTask<T>(response) : ReadLaterAsync(buffers, bytes, readAgain, cancellation);
    }

    private static async ValueTask<T> ReadLaterAsync<T>(ClientBuffers buffers, long bytes, Func<ValueTask<T>> read, CancellationToken cancellation)
    {
        await buffers.TakeAsync(bytes, ClientBuffers.MaxWait, cancellation);
        try
        {
            return await buffers.RunWhileHeldAsync(read);
        }
        catch
        {
            buffers.Share.Release(bytes);
            throw;
        }
    }
}
