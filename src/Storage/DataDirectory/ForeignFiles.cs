using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// Rules for the files of other programs in a data directory. Beside a member's data they are ignored. A directory without such data is
/// used only if it has no files but the usual ones of a volume, because other files suggest a wrong path.
/// </summary>
public static class ForeignFiles
{
    /// <summary>The folder of a data directory in which a restore builds the member's data.</summary>
    public const string RestoreName = "restoring";

    /// <summary>The folder that keeps what etcdutl has restored, after a start has converted it.</summary>
    public const string ConvertedName = "member.etcdutl";

    /// <summary>The name of that folder during the conversion.</summary>
    public const string ConvertingName = "member.converting";

    /// <summary>Files of k3s and RKE2, and the certificates that etcd generates.</summary>
    private static readonly string[] NamesOfOtherPrograms = ["config", "name", "fixtures"];

    /// <summary>Copies of <c>member</c> and Bitnami's <c>member_id</c>, the log's own directory, and folders for backups.</summary>
    private static readonly string[] UsualPrefixes = ["member", "wal", "backup", "snapshot"];

    /// <summary>Whether a directory with this file still counts as empty.</summary>
    public static bool IsUsual(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return IsOfVolume(name)
            || ScratchFiles.IsScratch(name)
            || NamesOfOtherPrograms.Contains(name)
            || UsualPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            || name.Split('.').Skip(1).Any(extension => extension is "db" or "log");
    }

    /// <summary>
    /// Throws if a data directory has no member's data, and the directory above it has. That data was restored or copied one level too high,
    /// and an empty cluster would take its place. A member that is being replaced founds no cluster, and so may start.
    /// </summary>
    /// <param name="dataDirectory">A full path.</param>
    public static void ThrowIfBesideOtherData(IDisk disk, string dataDirectory)
    {
        ArgumentNullException.ThrowIfNull(disk);
        string root = Path.TrimEndingDirectorySeparator(dataDirectory);
        if (!HoldsMember(disk, root) && Path.GetDirectoryName(root) is { } parent && HoldsMember(disk, parent)
            && !(disk.DirectoryExists(root) && disk.List(root).Any(RemovedData.IsOfRemovedMember)))
        {
            string member = Path.Combine(parent, DirectoryLayout.MemberName);
            string reason = member == root
                ? $"is the 'member' folder of a data directory. Use --data-dir {parent}"
                : $"has no data, but {member} has. If that data is meant for this member, move the 'member' folder into this directory. "
                    + "If it is obsolete, rename it. If another server uses it, choose a data directory elsewhere";
            throw new StorageException(reason, root);
        }
    }

    /// <summary>Whether a directory is a data directory of this program or of etcd.</summary>
    public static bool HoldsMember(IDisk disk, string directory)
    {
        ArgumentNullException.ThrowIfNull(disk);
        string member = Path.Combine(directory, DirectoryLayout.MemberName);
        return disk.FileExists(Path.Combine(member, MetaFile.Name)) || disk.FileExists(Path.Combine(member, EtcdGuard.MarkerName, "db"));
    }

    /// <summary>Whether a file system or a file manager creates this file, such as <c>.snapshot</c> or <c>.DS_Store</c>.</summary>
    internal static bool IsOfVolume(string name) =>
        name.StartsWith('.') || name is "lost+found" or "System Volume Information" or "$RECYCLE.BIN" or "desktop.ini" or "Thumbs.db";

    /// <summary>Throws if the directory has data of etcd, or has no member's data and seems to be meant for something else.</summary>
    internal static void ThrowIfUnusable(IDisk disk, DirectoryLayout layout)
    {
        if (!disk.DirectoryExists(layout.Root))
        {
            return;
        }

        bool hasOwnData = disk.FileExists(Path.Combine(layout.Member, MetaFile.Name));
        ThrowIfUsedByEtcd(disk, layout, hasOwnData);
        if (hasOwnData)
        {
            return;
        }

        if (disk.DirectoryExists(Path.Combine(layout.Root, RestoreName)))
        {
            throw new StorageException(
                "a restore into this directory is running, or was interrupted. "
                    + $"Run it again, or delete the '{RestoreName}' folder to start empty",
                layout.Root);
        }

        if (disk.DirectoryExists(layout.Member))
        {
            ThrowIfUnknownFile(disk, layout.Member, name => DirectoryLayout.IsOwnName(name) || IsOfVolume(name), "Choose another directory");
        }
        else
        {
            ThrowIfUnknownFile(disk, layout.Root, IsUsual,
                "Choose an empty directory, or create a 'member' folder in this one to use it anyway");
        }
    }

    /// <summary>The paths, below the data directory, of files that neither this program nor the volume has created.</summary>
    internal static IReadOnlyList<string> List(IDisk disk, DirectoryLayout layout)
    {
        IEnumerable<string> beside = disk.List(layout.Root)
            .Where(name => name is not (DirectoryLayout.MemberName or "wal") && !IsOfVolume(name) && !NamesOfOtherPrograms.Contains(name))
            .Where(name => !name.StartsWith(DirectoryLayout.MemberName + RemovedData.UnusedSuffix, StringComparison.Ordinal))
            .Where(name => !name.StartsWith(ConvertedName, StringComparison.Ordinal));
        IEnumerable<string> inside = disk.List(layout.Member).Where(name => !DirectoryLayout.IsOwnName(name) && !IsOfVolume(name));
        return [.. beside, .. inside.Select(name => Path.Combine(DirectoryLayout.MemberName, name))];
    }

    private static void ThrowIfUsedByEtcd(IDisk disk, DirectoryLayout layout, bool hasOwnData)
    {
        IReadOnlyList<string> logFiles = disk.DirectoryExists(layout.Wal) ? disk.List(layout.Wal) : [];

        // On exFAT, on shares and in archives, macOS puts the attributes of the marker into "._webetcd.wal".
        bool hasLogOfEtcd = logFiles.Any(name =>
            name.EndsWith(".wal", StringComparison.Ordinal) && name != EtcdGuard.LogMarkerName && !IsOfVolume(name));
        string snap = Path.Combine(layout.Member, EtcdGuard.MarkerName);
        if (!hasLogOfEtcd && !disk.FileExists(Path.Combine(snap, "db")))
        {
            return;
        }

        string reason = (hasOwnData, hasOwnLog: !hasLogOfEtcd && LogDirectory.HoldsLog(logFiles)) switch
        {
            (hasOwnData: false, _) =>
                "holds the data of an etcd server, which is kept as it is. "
                    + $"If etcd was shut down cleanly, create a new directory with 'webetcd snapshot restore {Path.Combine(snap, "db")} "
                    + "--skip-hash-check --data-dir <new>', and add this member's --name and --initial-advertise-peer-urls. "
                    + "All members must restore the same file, with one --initial-cluster that lists every member. "
                    + "After a crash that file may lack the last writes: then run etcd on it, "
                    + "and restore a backup taken with 'etcdctl snapshot save'",
            (_, hasOwnLog: true) =>
                "etcd was started on this data directory of WebEtcd. WebEtcd's log and store are still there: "
                + $"stop etcd, move {snap} out of the directory, and start again",
            _ =>
                "etcd was started on this data directory of WebEtcd, and has replaced its log. "
                    + "etcd began with an empty store, so a backup of it has none of WebEtcd's keys. "
                    + "If the other members are healthy, follow 'Replace a member' in docs/cluster.md. "
                    + "Otherwise restore an earlier backup with 'webetcd snapshot restore'",
        };
        throw new StorageException(reason, layout.Root);
    }

    private static void ThrowIfUnknownFile(IDisk disk, string directory, Func<string, bool> isKnown, string nextStep)
    {
        if (disk.List(directory).FirstOrDefault(name => !isKnown(name)) is { } unknownName)
        {
            throw new StorageException($"is not a data directory of this program: it holds '{unknownName}'. {nextStep}", directory);
        }
    }
}
