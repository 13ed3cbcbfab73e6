using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>
/// Makes one ordinary request while all members record what they do for it. Only root may trace.
/// The first result follows the response, and each later one adds the events of slower members.
/// A request that fails is a result, not an exception.
/// </summary>
public interface IRequestTracer
{
    /// <summary>Traces a read. A linearizable one never falls back to the local state.</summary>
    IAsyncEnumerable<RequestTrace> TraceRangeAsync(RangeRequest request, CallContext context);

    /// <summary>Traces a put, and its event for a watcher on this member.</summary>
    /// <param name="mayPut">Called right before the put, because the members can take seconds to start. False ends the trace without a result.</param>
    IAsyncEnumerable<RequestTrace> TracePutAsync(PutRequest request, CallContext context, Func<Task<bool>>? mayPut = null);
}
