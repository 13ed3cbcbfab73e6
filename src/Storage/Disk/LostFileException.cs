using WebEtcd.Shared.Findings;

namespace WebEtcd.Storage.Disk;

/// <summary>Another program has deleted, moved or replaced files of the running storage. That is neither damage nor a failure of the disk.</summary>
public sealed class LostFileException : IOException
{
    private LostFileException(string message)
        : base(message)
    {
    }

    internal static LostFileException Replaced(string path) =>
        new($"{path} was replaced by another file while the member was running. Stop a member before you change its files");

    internal static LostFileException Missing(string path) =>
        new($"{path} was deleted or moved away while the member was running. {RecoverySteps.PutFilesBack}");

    internal static LostFileException NoHandlePath(string path) =>
        new($"{path} can no longer be reached, because /proc was unmounted while the member was running. "
            + "Mount /proc again, and start the member with the same data");

    internal static LostFileException DeletedDirectory(string path) =>
        new($"{path} was deleted while the member was running. Replace this member, or restore a backup if it is the only one");

    /// <summary>Throws if another file has taken the place of an open one. Files that are written beside it would damage both copies.</summary>
    internal static void ThrowIfReplaced(IDiskFile file)
    {
        if (file.CompareWithPath() == PathMatch.Other)
        {
            throw Replaced(file.Path);
        }
    }
}
