using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Calls;

/// <summary>Keeps masked values in the backup. An upload counts as a change, because it takes space on the member's disk.</summary>
internal sealed class RestrictedBackupReadService(IBackupReadService service, PageServices pages)
    : RestrictedService<IBackupReadService>(service, pages), IBackupReadService
{
    public ValueTask<BackupList> ListAsync(CallContext context) => Reading.ListAsync(context);

    public ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context) =>
        Reading.CompareAsync(Pages.Masks.Of(query), context);

    public ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context) =>
        Changing.CompareUploadAsync(Pages.Masks.Of(query), upload, context);
}
