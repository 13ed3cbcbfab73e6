using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>Makes the calls, and reports one member without events.</summary>
internal sealed class FakeRequestTracer(IKeyValueService keys) : IRequestTracer
{
    private static readonly MemberTrace[] Members = [new(1, IsVoter: true, TraceCoverage.Full, [])];

    /// <summary>What happens while the members start to record a put.</summary>
    public Action OnStart { get; set; } = () => { };

    public async IAsyncEnumerable<RequestTrace> TraceRangeAsync(RangeRequest request, CallContext context)
    {
        TracedRequest kind = request.Serializable ? TracedRequest.SerializableRead : TracedRequest.LinearizableRead;
        yield return new RequestTrace(kind, 1, Members) { Found = (await keys.RangeAsync(request, context)).Kvs.FirstOrDefault() };
    }

    public async IAsyncEnumerable<RequestTrace> TracePutAsync(PutRequest request, CallContext context, Func<Task<bool>>? mayPut = null)
    {
        OnStart();
        if (mayPut is not null && !await mayPut())
        {
            yield break;
        }

        yield return new RequestTrace(TracedRequest.Put, 1, Members) { Revision = (await keys.PutAsync(request, context)).Header.Revision };
    }
}
