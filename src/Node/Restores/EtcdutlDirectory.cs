using System.Globalization;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary>
/// Converts a data directory that <c>etcdutl snapshot restore</c> has made, and that etcd has not written to. Its folder <c>member</c> is
/// renamed, restored from, and renamed again to be kept. A start that finds the name in between goes on with the conversion.
/// </summary>
internal sealed class EtcdutlDirectory(string root, string? logDirectory)
{
    private const string DefaultToken = "etcd-cluster";

    private readonly PhysicalDisk _disk = new();

    private string Member => Path.Combine(root, "member");

    private string Pending => Path.Combine(root, ForeignFiles.ConvertingName);

    /// <summary>Returns a line for the log; null if there was nothing to convert.</summary>
    /// <exception cref="IOException">The directory cannot be converted. Its data is left in place.</exception>
    public static async Task<string?> ConvertAsync(NodeOptions options)
    {
        string root = Path.GetFullPath(options.Storage.DataDir);
        try
        {
            return await new EtcdutlDirectory(root, options.Storage.WalDir).ConvertAsync();
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            throw new IOException($"{root} holds data in etcd's format, which cannot be converted: {error.Message}", error);
        }
    }

    private static string DatabaseOf(string folder) => Path.Combine(folder, "snap", "db");

    private async Task<string?> ConvertAsync()
    {
        if (Directory.Exists(Pending))
        {
            // The start was interrupted: after the restore if 'member' has files.
            if (Directory.Exists(Member) && _disk.List(Member).Count > 0)
            {
                KeepOriginal();
            }
            else
            {
                PutBack();
            }
        }

        if (!File.Exists(DatabaseOf(Member)) || File.Exists(Path.Combine(Member, "META")) || ReadLog() is not { } log)
        {
            return null;
        }

        // An etcd that runs on the database has locked it, so this fails then.
        BackupFile.Open(DatabaseOf(Member)).Dispose();
        NodeOptions node = OptionsOf(log);
        MoveLogIntoMember();
        Rename(Member, Pending);
        RestoreResult result;
        List<string> remarks = [];
        try
        {
            result = await RestoreAsync(node, remarks.Add);
        }
        catch when (!Directory.Exists(Member))
        {
            PutBack();
            throw;
        }

        return $"Converted the data that etcdutl has restored: revision {result.Record.StartRevision}, {PlaceText.CountOf(result.KeyCount, "key")}, "
            + $"{PlaceText.CountOf(log.Founders.Count, "member")}. {string.Concat(remarks.Select(remark => remark + ' '))}"
            + $"The original is in {KeepOriginal()}; this node does not use it";
    }

    /// <summary>As etcd does, this reads the log in --wal-dir. It reads the one in <c>member</c> only if that directory has none.</summary>
    private EtcdutlLog? ReadLog() => EtcdutlLog.ReadUnused(HasOwnLogDirectory() ? logDirectory! : Path.Combine(Member, "wal"));

    private bool HasOwnLogDirectory() => Directory.Exists(logDirectory) && Directory.GetFiles(logDirectory, "0*.wal").Length > 0;

    private void MoveLogIntoMember()
    {
        string folder = Path.Combine(Member, "wal");
        if (HasOwnLogDirectory() && Path.GetFullPath(logDirectory!) != folder)
        {
            string kept = Path.Combine(folder, EtcdutlLog.FileName);
            string original = Path.Combine(logDirectory!, EtcdutlLog.FileName);
            _disk.CreateDirectory(folder);
            File.Copy(original, kept, overwrite: true);
            using (IDiskFile file = _disk.Open(kept, DiskOpenMode.Existing))
            {
                file.Sync();
            }

            _disk.SyncDirectory(folder);
            _disk.SyncDirectory(Member);
            File.Delete(original);
        }
    }

    /// <summary>
    /// As in etcd, the members are those of the restore, whatever the flags of this start say. The log lacks the token, so members keep their
    /// IDs only with the default one. In any case all members compute the same IDs.
    /// </summary>
    private NodeOptions OptionsOf(EtcdutlLog log)
    {
        EtcdutlFounder own = log.Founders.First(founder => founder.Id == log.MemberId);
        bool hasDefaultToken = log.Founders.All(founder => founder.Id == ClusterIds.MemberId(founder.PeerUrls, DefaultToken));
        string[] flags =
        [
            $"--data-dir={root}",
            $"--name={own.Name}",
            $"--initial-advertise-peer-urls={string.Join(',', own.PeerUrls)}",
            $"--initial-cluster={string.Join(',', log.Founders.SelectMany(founder => founder.PeerUrls.Select(url => $"{founder.Name}={url}")))}",
            $"--initial-cluster-token={(hasDefaultToken ? DefaultToken : log.ClusterId.ToString("x", CultureInfo.InvariantCulture))}",
            .. logDirectory is null ? Array.Empty<string>() : [$"--wal-dir={logDirectory}"],
        ];
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        return parsed.Options ?? throw new IOException(string.Join(' ', parsed.Errors));
    }

    /// <summary>etcdutl has checked the hash and cut it off, and has raised the revision if it was asked to.</summary>
    private async Task<RestoreResult> RestoreAsync(NodeOptions node, Action<string> remark)
    {
        string database = DatabaseOf(Pending);
        using var file = BackupFile.Open(database);
        var place = new DirectoryPlace(Path.GetDirectoryName(database)!);
        var restorer = new Restorer(place, key: null, new ScratchFiles(_disk, root), TimeProvider.System, remark);
        var request = new RestoreRequest(Bump: 0) { SkipsHashCheck = true };
        return await RestoreDirectory.FillAsync(node, target => restorer.RestoreAsync("db", file, request, target, CancellationToken.None));
    }

    private void PutBack()
    {
        if (Directory.Exists(Member))
        {
            Directory.Delete(Member);
        }

        Rename(Pending, Member);
    }

    private string KeepOriginal()
    {
        string kept = Path.Combine(root, ForeignFiles.ConvertedName);
        for (int copy = 2; Path.Exists(kept); copy++)
        {
            kept = Path.Combine(root, $"{ForeignFiles.ConvertedName}-{copy}");
        }

        Rename(Pending, kept);
        return kept;
    }

    private void Rename(string from, string to)
    {
        Directory.Move(from, to);
        _disk.SyncDirectory(root);
    }
}
