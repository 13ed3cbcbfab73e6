using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Calls;

/// <summary>Gives traced requests the restrictions and masks of <see cref="GuardedKeyValueService"/>.</summary>
internal sealed class GuardedRequestTracer(IRequestTracer service, PageServices pages)
    : RestrictedService<IRequestTracer>(service, pages), IRequestTracer
{
    public async IAsyncEnumerable<RequestTrace> TraceRangeAsync(RangeRequest request, CallContext context)
    {
        await foreach (RequestTrace trace in Reading.TraceRangeAsync(request, context))
        {
            yield return trace with { Found = Pages.Masks.Of(trace.Found) };
        }
    }

    public IAsyncEnumerable<RequestTrace> TracePutAsync(PutRequest request, CallContext context, Func<Task<bool>>? mayPut = null)
    {
        IRequestTracer tracer = Changing;
        Pages.Masks.Check(request);
        return tracer.TracePutAsync(request, context, mayPut);
    }
}
