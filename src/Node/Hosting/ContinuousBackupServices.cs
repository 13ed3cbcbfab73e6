using WebEtcd.Node.Background;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Hosting;

internal static class ContinuousBackupServices
{
    /// <summary>Call it after the node is registered: the backup must stop first, to save the last changes.</summary>
    public static void AddContinuousBackup(this IServiceCollection services, BackupOptions options)
    {
        if (!options.IsContinuous)
        {
            return;
        }

        services.AddSingleton(new ChainStore(BackupPlaces.Open(options.Directory, options.S3)));
        services.AddSingleton<PieceWriter>();
        services.AddSingleton(p =>
        {
            ContinuousBackup backup = ActivatorUtilities.CreateInstance<ContinuousBackup>(p, options);
            p.GetRequiredService<ScheduledBackups>().Continuous = () => backup.State;
            return backup;
        });
        services.AddHostedService(p => p.GetRequiredService<ContinuousBackup>());
    }
}
