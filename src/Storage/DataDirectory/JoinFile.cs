using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// The file in which --join keeps its notes, also before the directory belongs to a member. Every start notes there what
/// it has learned about copies and forced clusters.
/// </summary>
public sealed class JoinFile : NoteFile
{
    internal const string Name = ScratchFiles.Prefix + "join";
    private const string Memory = "whether it is a copy, was removed or was forced out, and whether --force-new-cluster was used already. "
        + "Remove that flag first, and make sure that no other process runs as this member";

    private readonly IDisk _disk;
    private readonly DirectoryLayout _layout;

    internal JoinFile(IDisk disk, DirectoryLayout layout)
        : base(disk, layout, Name, "WEJ1"u8, Memory)
    {
        _disk = disk;
        _layout = layout;
    }

    /// <summary>The name of a folder in which <see cref="RemovedData"/> has left the data of an earlier member; null if the data directory has none.</summary>
    public string? FindRemovedData() => _disk.List(_layout.Root).FirstOrDefault(RemovedData.IsOfRemovedMember);
}

/// <summary>Moves the data of a removed or unused member aside, so that its data directory can be used for a new member.</summary>
public static class RemovedData
{
    internal const string Suffix = ".removed-";
    internal const string UnusedSuffix = ".unused-";

    /// <summary>
    /// False if <c>member</c> or a folder in it is a link or a mount point. A rename would fail, or the new member would leave that volume,
    /// and find the old files in its directory when the volume is mounted again.
    /// </summary>
    /// <param name="mountPoints">Full paths without links. On Windows, a volume that is mounted in a folder is a link.</param>
    public static bool CanSetAside(string dataDirectory, IEnumerable<string> mountPoints)
    {
        var member = new DirectoryInfo(Path.Combine(dataDirectory, DirectoryLayout.MemberName));
        string prefix = RealPath.Of(member.FullName) + Path.DirectorySeparatorChar;
        return member.LinkTarget is null
            && member.EnumerateDirectories().All(folder => folder.LinkTarget is null)
            && !mountPoints.Any(path => (path + Path.DirectorySeparatorChar).StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>Renames the folder <c>member</c> of a closed data directory, and returns its new path.</summary>
    /// <exception cref="IOException">The folder cannot be renamed.</exception>
    public static string SetAside(IDisk disk, string dataDirectory, ulong memberId) => Rename(disk, dataDirectory, memberId, Suffix, "was removed");

    /// <summary>Like <see cref="SetAside"/>, for a member that was never written to. This folder does not keep the process from founding a cluster.</summary>
    public static string SetUnusedAside(IDisk disk, string dataDirectory, ulong memberId) =>
        Rename(disk, dataDirectory, memberId, UnusedSuffix, "must be set aside to join the configured cluster");

    internal static bool IsOfRemovedMember(string name) => name.StartsWith(DirectoryLayout.MemberName + Suffix, StringComparison.Ordinal);

    private static string Rename(IDisk disk, string dataDirectory, ulong memberId, string suffix, string reason)
    {
        ArgumentNullException.ThrowIfNull(disk);
        string member = new DirectoryLayout(disk, dataDirectory).Member;
        string target = $"{member}{suffix}{memberId:x}";
        for (int copy = 2; Path.Exists(target); copy++)
        {
            target = $"{member}{suffix}{memberId:x}-{copy}";
        }

        try
        {
            Directory.Move(member, target);

            // Without this folder, files of other programs would make the directory look like a wrong path.
            disk.CreateDirectory(member);
            disk.SyncDirectory(dataDirectory);
            return target;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"member {memberId:x} {reason}, and {member} cannot be renamed: {error.Message} Move its files away, and restart.", error);
        }
    }
}
