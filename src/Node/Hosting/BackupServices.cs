using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Observation.History;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Hosting;

internal static class BackupServices
{
    /// <summary>Call it after the node is registered: the backups must stop first, to save the last changes.</summary>
    public static void AddBackups(this IServiceCollection services, NodeOptions options)
    {
        // Without a schedule there may be no place, and none is used.
        string address = options.Backups.Directory.Length == 0 ? "." : options.Backups.Directory;
        services.AddSingleton<BackupMember>();
        services.AddSingleton(p => new BackupJobs(
            SettingsOf(options),
            BackupPlaces.Open(address, options.Backups.S3),
            p.GetRequiredService<BackupMember>(),
            p.GetRequiredService<EtcdStateMachine>(),
            p.GetRequiredService<ConsensusState>().Pressure,
            p.GetRequiredService<MemoryBudget>(),
            p.GetRequiredService<IEventSink>(),
            p.GetRequiredService<MonotonicClock>(),
            Random.Shared,
            p.GetRequiredService<ILogger<BackupJobs>>()));
        services.AddSingleton<IBackupSchedule>(p => p.GetRequiredService<BackupJobs>());
        services.AddSingleton<RunningCopies>();
        services.AddSingleton<KeptFolders>();
        services.AddHostedService<FullBackupService>();
        if (options.Backups.IsContinuous)
        {
            services.AddHostedService<ContinuousBackupService>();
        }
    }

    private static BackupSettings SettingsOf(NodeOptions options)
    {
        BackupOptions backups = options.Backups;
        BackupPace? schedule = backups.Schedule ?? (backups.IsContinuous ? BackupPace.Daily : null);
        return new BackupSettings(options.Member.Name, schedule, backups.IsContinuous, backups.KeepCount)
        {
            KeyFile = backups.KeyFile,
            FounderNames = [.. options.Cluster.InitialCluster.Select(member => member.Name)],
            CommandFlags = backups.CommandFlags,
        };
    }
}

internal sealed class FullBackupService(BackupJobs backups) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await backups.Full.RunAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }
}

internal sealed class ContinuousBackupService : BackgroundService
{
    private readonly ContinuousBackup _backup;
    private readonly CompactionWorker _compaction;

    /// <summary>The host creates all services before it starts the node, which applies the compactions that it has missed before this one runs.</summary>
    public ContinuousBackupService(BackupJobs backups, CompactionWorker compaction)
    {
        _backup = backups.Continuous!;
        _compaction = compaction;
        compaction.IsAwaitingBackup = () => _backup.DelaysCompaction;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await _backup.RunAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            await _backup.SaveLastChangesAsync();
        }
        finally
        {
            _compaction.IsAwaitingBackup = null;
        }
    }
}

/// <param name="history">Null on a node that keeps no history of events.</param>
internal sealed class BackupMember(
    NodeIdentity identity,
    NodeStorage storage,
    ConsensusState consensus,
    ReadIndexCoordinator reads,
    StandbyGuard standby,
    BackupStream content,
    EventHistory? history = null) : IBackupMember
{
    public NodeIdentity Identity => identity;

    public ulong DirectoryId => storage.Identities.Own;

    public ulong Term => consensus.Term;

    public ulong LeaderId => consensus.LeaderId;

    public bool IsStalled => (consensus.Leader.IsStalled && storage.DiskWaits.IsHanging) || consensus.DiskHold.IsSilent;

    public bool HasKeys => standby.HasKeys;

    public ScratchFiles Scratch => storage.Scratch;

    public byte[] RestoreRecord { get; } = storage.RestoreFile.Read();

    /// <summary>The events of the dashboard's history are the only record that released versions have kept of their backups.</summary>
    public IEnumerable<string> ReadSavedBackups()
    {
        try
        {
            return (history?.Read(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue, kind => kind == ClusterEventKind.BackupSaved) ?? [])
                .Where(saved => saved.MemberId == Identity.MemberId && saved.Detail is not null)
                .Select(saved => saved.Detail!.Name);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Without this proof, those backups are kept and reported.
            return [];
        }
    }

    public Task ConfirmAsync(bool hasTimeout, CancellationToken cancellation) =>
        hasTimeout ? reads.WaitAsync(cancellation).AsTask() : reads.AskAsync().WaitAsync(cancellation);

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(
        Action<CapturedBackup> captured, [EnumeratorCancellation] CancellationToken cancellation)
    {
        CapturedState? unreported = null;
        await foreach (SnapshotResponse part in content.ReadAsync(state => unreported = state, cancellation))
        {
            if (unreported is { } state)
            {
                long bytes = part.Blob.Length + (long)part.RemainingBytes + SHA256.HashSizeInBytes;
                captured(new CapturedBackup(state.AppliedIndex, state.Revision, state.KeyCount, bytes));
                unreported = null;
            }

            yield return part.Blob.Memory;
        }
    }
}
