using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Monitors;

/// <summary>The commands for a member with damaged data that is not replaced by itself, from what its flags and its backups say. Thread-safe.</summary>
internal sealed class DamageAdvice(NodeOptions options) : IFindingSource
{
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
        (ulong memberId, int others) = ReadMeta(options.Storage.DataDir);
        var advice = new DamageAdvice(options);
        if (options.Join.ClusterSize > 1)
        {
            // With --join, a start fails only if the process cannot ask to be replaced.
            return $"{DamageChecks.DiskWarning} If the other members have a quorum, --join replaces this member when it starts empty. "
                + DamageChecks.SetAsideOf(advice.Self(memberId));
        }

        bool isAlone = others == 0 && options.Cluster.InitialCluster.All(member => member.Name == options.Member.Name);
        return await advice.ExplainExitAsync(memberId, isAlone, MaxSearchAtStart);
    }

    public IEnumerable<Finding> FindProblems() => [];

    public Finding Explain(Finding finding) =>
        _restore is { } restore && finding.NextStep == DamageChecks.RestoreStep ? finding with { NextStep = restore } : finding;

    /// <summary>Returns what to do when damage ends the process.</summary>
    /// <param name="maxSearch">After this time of reading backups, the choice is left to the restore.</param>
    public async Task<string> ExplainExitAsync(ulong memberId, bool isAlone, TimeSpan maxSearch)
    {
        if (!isAlone && options.Join.IsOn)
        {
            return $"{DamageChecks.DiskWarning} Start the member again: with --join, the leader replaces it when that is safe.";
        }

        if (!isAlone)
        {
            string steps = DamageChecks.ReplacementOf(Self(memberId), []);
            return $"{DamageChecks.DiskWarning} If the other members have a quorum, replace this member; otherwise keep its data.{steps}";
        }

        using var limit = new CancellationTokenSource(maxSearch);
        return $"{DamageChecks.DiskWarning} {await DescribeRestoreAsync(memberId, limit.Token)}";
    }

    /// <summary>Works out the step of the finding for the only voter, which may take as long as reading a backup. Returns that step.</summary>
    /// <param name="canSaveBackup">Whether the stored values are not the damaged part.</param>
    public async Task<string> PrepareRestoreAsync(ulong memberId, bool canSaveBackup, CancellationToken cancellation)
    {
        if (canSaveBackup)
        {
            IEnumerable<string> endpoint = options.Member.AdvertiseClientUrls.Take(1).Select(url => $"--endpoints={UrlText.Of(url)}");
            string save = CommandText.Of(["etcdctl", .. endpoint, "snapshot", "save", "rescue.db"]);
            _restore = "Do not restart this member yet: the damage is outside its values, so nothing need be lost."
                + RestoreSteps(memberId, ["rescue.db"], $"Stop the clients, and save a backup: {save}");
            return _restore;
        }

        _restore = "The member is looking for its newest sound backup. Do not delete its data.";
        return _restore = await DescribeRestoreAsync(memberId, cancellation);
    }

    private static (ulong MemberId, int Others) ReadMeta(string dataDirectory)
    {
        try
        {
            using var directory = new DamagedDirectory(new PhysicalDisk(), Path.GetFullPath(dataDirectory));
            return (directory.Identity?.MemberId ?? 0, directory.Identities.Others.Count);
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            return (0, 0);
        }
    }

    private static string[] Flag(string name, string? value) => string.IsNullOrEmpty(value) ? [] : [$"--{name}", value];

    private MemberToReplace Self(ulong memberId) => new(memberId, options.Member.Name, PeerUrls, DataDirectory);

    private async Task<string> DescribeRestoreAsync(ulong memberId, CancellationToken cancellation)
    {
        BackupOptions backups = options.Backups;
        string withoutBackup = RestoreSteps(memberId, ["BACKUP.db"]);
        if (backups.Directory.Length == 0)
        {
            return $"This is the only member, and it has no --backup-dir. Restore the newest backup that you have.{withoutBackup}";
        }

        string[] access = [.. Flag("key-file", backups.KeyFile), .. Flag("s3-endpoint", backups.S3Endpoint), .. Flag("s3-region", backups.S3Region)];
        string place = backups.Directory;
        string? sound = null;
        string found;
        try
        {
            IBackupPlace opened = BackupPlaces.Open(place, backups.S3);
            place = opened.Address;
            BackupKey? key = new BackupKeyFile(backups.KeyFile).Read();
            sound = await SoundBackups.FindNewestAsync(opened, options.Member.Name, key, DateTimeOffset.UtcNow, cancellation);
            if (sound is null)
            {
                return $"This is the only member, and {place} has no sound backup of it. Restore the newest backup that you have.{withoutBackup}";
            }

            found = $"Its newest sound backup is {sound}.";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            string reason = error is OperationCanceledException ? "in time" : $"({error.Message.TrimEnd('.')})";
            found = $"Its backups could not be read {reason}; the restore takes the newest one, and verifies it.";
        }

        string[] source = backups.IsContinuous ? [place, "--at", "latest"] : [sound ?? place];
        string loss = backups.IsContinuous ? "The restore also applies the changes that were saved since." : "A restore loses the writes since that backup.";
        return $"This is the only member. {found} {loss}{RestoreSteps(memberId, [.. source, .. access])}";
    }

    private string RestoreSteps(ulong memberId, string[] source, params string[] firstSteps)
    {
        string name = options.Member.Name;
        string restore = CommandText.Of(
        [
            "webetcd", "snapshot", "restore", .. source,
            "--data-dir", DataDirectory,
            .. Flag("wal-dir", options.Storage.WalDir is { } log ? Path.GetFullPath(log) : null),
            "--name", name,
            "--initial-cluster", string.Join(',', PeerUrls.Select(url => $"{name}={url}")),
            "--initial-advertise-peer-urls", string.Join(',', PeerUrls),
        ]);
        return DamageChecks.Numbered([.. firstSteps, DamageChecks.SetAsideOf(Self(memberId)), $"Restore: {restore}", "Start it as before."]);
    }
}
