using WebEtcd.Node.Audit;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Audited;

/// <summary>Reading a backup is always logged, like saving one: it shows values that may have left the store.</summary>
internal sealed class AuditedBackupReadService(IBackupReadService inner, AuditTrail trail) : IBackupReadService
{
    public ValueTask<BackupList> ListAsync(CallContext context) => trail.ReadAsync("BackupList", context, inner.ListAsync);

    public ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context) =>
        trail.ChangeAsync("BackupRead", query, context, inner.CompareAsync);

    public ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context) =>
        trail.ChangeAsync("BackupUpload", query, context, (_, _) => inner.CompareUploadAsync(query, upload, context));
}
