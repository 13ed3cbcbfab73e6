using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Calls;

internal sealed class RestrictedLimitService(ILimitService service, PageServices pages)
    : RestrictedService<ILimitService>(service, pages), ILimitService
{
    public ValueTask<IReadOnlyList<LimitStatus>> ListAsync(CallContext context) => Reading.ListAsync(context);

    public ValueTask<LimitStatus> SetAsync(FolderLimit limit, CallContext context) => Changing.SetAsync(limit, context);

    public ValueTask RemoveAsync(ReadOnlyMemory<byte> folder, CallContext context) => Changing.RemoveAsync(folder, context);
}
