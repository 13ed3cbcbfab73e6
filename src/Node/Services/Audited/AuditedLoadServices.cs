using WebEtcd.Node.Audit;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Audited;

internal sealed class AuditedBusiestService(IBusiestService inner, AuditTrail trail) : IBusiestService
{
    public ValueTask<BusiestReport> ReadAsync(BusiestQuery query, CallContext context) =>
        trail.ReadAsync("Busiest", query, context, inner.ReadAsync);
}

internal sealed class AuditedLimitService(ILimitService inner, AuditTrail trail) : ILimitService
{
    public ValueTask<IReadOnlyList<LimitStatus>> ListAsync(CallContext context) => trail.ReadAsync("LimitList", context, inner.ListAsync);

    public ValueTask<LimitStatus> SetAsync(FolderLimit limit, CallContext context) =>
        trail.ChangeAsync("LimitSet", limit, context, inner.SetAsync);

    public async ValueTask RemoveAsync(ReadOnlyMemory<byte> folder, CallContext context) =>
        await trail.ChangeAsync("LimitRemove", new FolderLimit(folder, 0, 0, ReportsOnly: false), context, RemoveLimitAsync);

    private async ValueTask<bool> RemoveLimitAsync(FolderLimit limit, CallContext context)
    {
        await inner.RemoveAsync(limit.Folder, context);
        return true;
    }
}
