using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Damage;

/// <summary>The commands for a member with damaged data that is not replaced by itself, from what its flags and its backups say. Thread-safe.</summary>
internal sealed class DamageAdvice(NodeOptions options) : IFindingSource
{
    private const string AnyBackup = "BACKUP.db";

    private static readonly TimeSpan MaxSearchAtStart = TimeSpan.FromSeconds(20);

    private volatile string? _restore;

    private string DataDirectory => Path.GetFullPath(options.Storage.DataDir);

    private IReadOnlyList<string> PeerUrls => UrlText.Of(options.Member.InitialAdvertisePeerUrls);

    /// <summary>Returns what to do after an error has ended the start; null if it is no proven damage.</summary>
    public static async Task<string?> ExplainFailedStartAsync(NodeOptions options, Exception error)
    {
        if (StorageException.FindDamage(error) is null)
        {
            return null;
        }

        // The tables with the members may be the damaged file. META knows the data directories of the other members.
        (ulong memberId, ulong directoryId, int others) = ReadMeta(options.Storage.DataDir);
        var advice = new DamageAdvice(options);
        if (options.Join.ClusterSize > 1)
        {
            // With --join, a start fails only if the process cannot ask to be replaced.
            return $"{DamageChecks.DiskWarning} If the other members have a quorum, --join replaces this member when "
                + $"it starts without data. {RecoverySteps.NeedsQuorum} "
                + RecoverySteps.SetAside(advice.Self(memberId), DamageChecks.FolderLabel);
        }

        bool isAlone = others == 0 && options.Cluster.InitialCluster.All(member => member.Name == options.Member.Name);
        return await advice.ExplainExitAsync(memberId, directoryId, isAlone, MaxSearchAtStart);
    }

    public IEnumerable<Finding> FindProblems() => [];

    public Finding Explain(Finding finding) =>
        _restore is { } restore && finding.NextStep == DamageChecks.RestoreStep ? finding with { NextStep = restore } : finding;

    /// <summary>Returns what to do when damage ends the process.</summary>
    /// <param name="maxSearch">After this time of reading backups, their check is left to the restore.</param>
    public async Task<string> ExplainExitAsync(ulong memberId, ulong directoryId, bool isAlone, TimeSpan maxSearch)
    {
        if (!isAlone && options.Join.IsOn)
        {
            return $"{DamageChecks.DiskWarning} Start the member again: with --join, the leader replaces it when that is safe.";
        }

        if (!isAlone)
        {
            string steps = RecoverySteps.ReplaceAfterExit(Self(memberId), DamageChecks.FolderLabel);
            return $"{DamageChecks.DiskWarning} If the other members have a quorum, replace this member. {steps}";
        }

        using var limit = new CancellationTokenSource(maxSearch);
        return $"{DamageChecks.DiskWarning} {await DescribeRestoreAsync(memberId, directoryId, limit.Token)}";
    }

    /// <summary>Works out the step of the finding for the only voter, which may take as long as reading a backup. Returns that step.</summary>
    /// <param name="canSaveBackup">Whether the stored values are not the damaged part.</param>
    public async Task<string> PrepareRestoreAsync(ulong memberId, ulong directoryId, bool canSaveBackup, CancellationToken cancellation)
    {
        if (canSaveBackup)
        {
            IEnumerable<string> endpoint = options.Member.AdvertiseClientUrls.Take(1).Select(url => $"--endpoints={UrlText.Of(url)}");
            string save = CommandText.Of(["etcdctl", .. endpoint, "snapshot", "save", "rescue.db"]);
            var rescue = new RecoveryStep(StepKind.SaveCopy, [], "Stop the clients, and save a backup", save);
            _restore = "Do not restart this member yet. Its stored values are not the damaged part, so you can recover without losing data."
                + RestoreSteps(memberId, ["rescue.db"], rescue);
            return _restore;
        }

        _restore = "The member is looking for its newest intact backup. Do not delete its data.";
        return _restore = await DescribeRestoreAsync(memberId, directoryId, cancellation);
    }

    private static (ulong MemberId, ulong DirectoryId, int Others) ReadMeta(string dataDirectory)
    {
        try
        {
            using var directory = new DamagedDirectory(new PhysicalDisk(), Path.GetFullPath(dataDirectory));
            return (directory.Identity?.MemberId ?? 0, directory.Identities.Own, directory.Identities.Others.Count);
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            return (0, 0, 0);
        }
    }

    private static string[] Flag(string name, string? value) => string.IsNullOrEmpty(value) ? [] : [$"--{name}", value];

    private KnownMember Self(ulong memberId) => new(memberId, options.Member.Name, PeerUrls)
    {
        DataDirectory = DataDirectory,
        LogDirectory = options.Storage.WalDir is { } log ? Path.GetFullPath(log) : "",
    };

    private async Task<string> DescribeRestoreAsync(ulong memberId, ulong directoryId, CancellationToken cancellation)
    {
        BackupOptions backups = options.Backups;
        if (backups.Directory.Length == 0)
        {
            return $"This is the only member, and it has no --backup-dir. Restore the newest backup that you have.{RestoreSteps(memberId, [AnyBackup])}";
        }

        string[] access = [.. Flag("key-file", backups.KeyFile), .. Flag("s3-endpoint", backups.S3Endpoint), .. Flag("s3-region", backups.S3Region)];
        string place = backups.Directory;
        string problem;
        try
        {
            IBackupPlace opened = BackupPlaces.Open(place, backups.S3);
            place = opened.Address;
            OwnBackups own = await OwnBackups.FindAsync(opened, options.Member.Name, directoryId, DateTimeOffset.UtcNow, cancellation);
            BackupKey? key = new BackupKeyFile(backups.KeyFile).Read();
            if (await AdvisedBackup.ChooseAsync(opened, key, own.Names, cancellation) is ({ } backup, { } found))
            {
                string Advise(string loss, params string[] source) =>
                    $"This is the only member. {found} {loss}{RestoreSteps(memberId, [.. source, .. access])}";

                return backups.IsContinuous && own.Chain is { } chain && !own.NewerThanChain.Select(opened.AddressOf).Contains(backup)
                    ? Advise("The restore also applies the changes that were saved since.", place, "--chain", chain.Name, "--at", "latest")
                    : Advise("A restore loses the writes since that backup.", backup);
            }

            problem = $"{place} has no intact backup that is proven to be from this cluster";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            problem = $"its backups could not be listed {(error is OperationCanceledException ? "in time" : $"({error.Message.TrimEnd('.')})")}";
        }

        // A restore from the folder would take its newest file, which may be from another cluster.
        string list = CommandText.Of(["webetcd", "snapshot", "list", place, .. access]);
        var choose = new RecoveryStep(StepKind.Restore, [], "Choose the newest backup that has this cluster's keys", list);
        return $"This is the only member, and {problem}.{RestoreSteps(memberId, [AnyBackup, .. access], choose)}";
    }

    private string RestoreSteps(ulong memberId, string[] source, params RecoveryStep[] firstSteps)
    {
        KnownMember self = Self(memberId);
        string name = options.Member.Name;
        string restore = CommandText.Of(
        [
            .. source,
            "--data-dir", DataDirectory,
            .. Flag("wal-dir", self.LogDirectory),
            "--name", name,
            "--initial-cluster", string.Join(',', PeerUrls.Select(url => $"{name}={url}")),
            "--initial-advertise-peer-urls", string.Join(',', PeerUrls),
        ]);
        RecoveryStep setAside = RecoverySteps.SetAside(self, DamageChecks.FolderLabel);
        return RecoverySteps.Numbered([.. firstSteps, RecoverySteps.Stop(self), setAside, .. RecoverySteps.Restore(restore, [self])]);
    }
}
