using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Busiest;

/// <summary>Reports the busiest keys, folders and clients from this member's counts, by the rights of the caller.</summary>
internal sealed class BusiestService(WriteHistory history, StateReader reader, KeyReadBarrier barrier, Authorizer authorizer, AuthStore auth)
    : IBusiestService
{
    public async ValueTask<BusiestReport> ReadAsync(BusiestQuery query, CallContext context)
    {
        if (query.Limit is < 1 or > BusiestQuery.MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"a list has 1 to {BusiestQuery.MaxLimit} rows");
        }

        await barrier.WaitForStateAsync(context);

        // On the thread pool, because the caller may be the circuit of a page.
        return await Task.Run(() => ReadAsUserAsync(query, context), context.Cancellation);
    }

    private async Task<BusiestReport> ReadAsUserAsync(BusiestQuery query, CallContext context) => await authorizer.ReadAsync(
        context, query, static (_, state, identity) => state.CheckUser(identity), Read);

    private BusiestReport Read(BusiestQuery query, AuthIdentity caller)
    {
        AuthState state = auth.State;
        string? kubernetesRoot = KubernetesKey.Roots.FirstOrDefault(root => Exists(KubernetesKey.MarkerOf(root)));
        ByteString firstKey = query.Prefix.IsEmpty ? ByteString.CopyFrom(0) : ByteString.CopyFrom(query.Prefix.Span);
        bool isPartial = state.CheckRead(caller, firstKey, ByteString.CopyFrom(KeyRange.EndOfPrefix(query.Prefix.Span))) is not null;
        return ReportBuilder.Build(history.Read(query.Period), query, kubernetesRoot, MayRead) with { IsPartial = isPartial };

        bool MayRead(ByteString key, bool isPrefix) =>
            state.CheckRead(caller, key, isPrefix ? ByteString.CopyFrom(KeyRange.EndOfPrefix(key.Span)) : ByteString.Empty) is null;
    }

    private bool Exists(string key) => reader.Range(new RangeRequest { Key = ByteString.CopyFromUtf8(key), CountOnly = true }).Count > 0;
}
