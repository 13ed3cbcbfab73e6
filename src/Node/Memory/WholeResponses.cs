using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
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

    /// <summary>Gets a response and takes its memory, as <see cref="AdmitAsync"/> does. A small response takes 0 bytes.</summary>
    public static async ValueTask<(TResponse Response, long Bytes)> GetAsync<TRequest, TResponse>(
        this ClientBuffers buffers, Func<TRequest, CallContext, ValueTask<TResponse>> handler, TRequest request, CallContext context, int copies)
        where TResponse : class, IMessage
    {
        TResponse response = await handler(request, context);
        if (response.CalculateSize() <= buffers.UncountedBytes)
        {
            return (response, 0);
        }

        ValueTask<(TResponse Response, long Bytes)> admission = buffers.AdmitAsync(handler, request, response, context, copies);
#pragma warning disable IDE0059 // The variable may live on during the wait for memory.
        response = null!;
#pragma warning restore IDE0059
        return await admission;
    }

    /// <summary>
    /// Takes the memory of a response. If a read finds the share used up, it drops its response, waits, and reads again: waiting with the
    /// response would hold the memory all the same. The response to a write is never refused.
    /// </summary>
    /// <returns>The response, and the bytes that the caller must release.</returns>
    public static async ValueTask<(TResponse Response, long Bytes)> AdmitAsync<TRequest, TResponse>(
        this ClientBuffers buffers,
        Func<TRequest, CallContext, ValueTask<TResponse>> handler,
        TRequest request,
        TResponse response,
        CallContext context,
        int copies)
        where TResponse : class, IMessage
    {
        long bytes = (long)response.CalculateSize() * copies;
        if (buffers.TryTake(bytes))
        {
            return (response, bytes);
        }

        if (!IsRead(request))
        {
            buffers.Share.Take(bytes);
            return (response, bytes);
        }

#pragma warning disable IDE0059 // The variable lives on during the wait.
        response = null!;
#pragma warning restore IDE0059
        await buffers.TakeAsync(bytes, ClientBuffers.MaxWait, context.Cancellation);
        try
        {
            return (await handler(request, context), bytes);
        }
        catch
        {
            buffers.Share.Release(bytes);
            throw;
        }
    }
}
