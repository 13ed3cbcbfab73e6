using System.Runtime.InteropServices;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Disk;

/// <summary>Tells a missing file from one that may not be read, and words the advice for files of another user.</summary>
public static partial class DeniedAccess
{
    /// <summary>The deepest files are those of a store: <c>member/store-1/rev.log.0</c>.</summary>
    private const int MaxDepth = 3;

    /// <summary>
    /// True only if the file does not exist. <see cref="IDisk.FileExists"/> is also false in a directory that may not be searched.
    /// </summary>
    /// <exception cref="UnauthorizedAccessException">The directory may not be searched.</exception>
    internal static bool IsMissing(IDisk disk, string path)
    {
        if (disk.FileExists(path))
        {
            return false;
        }

        try
        {
            if (disk.DirectoryExists(path))
            {
                return true;
            }

            disk.OpenToRead(path).Dispose();
            return false;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return true;
        }
    }

    /// <summary>Throws if a directory on the way to a path may not be searched.</summary>
    public static void ThrowIfOutOfReach(string path)
    {
        if (FindClosedParent(path) is not { } closed)
        {
            return;
        }

        string advice = AdviseOnParent(closed) ?? "Let the user that runs webetcd enter that directory";
        throw new StorageException($"permission denied, so {RealPath.Of(path)} cannot be read. {advice}", closed) { HasNextStep = true };
    }

    /// <summary>Advice to append to the message of a denied access; null after other errors, and if no file has another owner.</summary>
    /// <param name="directories">The data directory, and the directory of its log if that is elsewhere.</param>
    internal static string? FindOwnerAdvice(Exception error, string[] directories)
    {
        if (error is not UnauthorizedAccessException)
        {
            return null;
        }

        if (directories.Select(FindClosedParent).OfType<string>().Select(AdviseOnParent).FirstOrDefault() is { } advice)
        {
            return $". {advice}";
        }

        foreach (string path in directories.SelectMany(directory => ListTree(directory, MaxDepth)))
        {
            if (FindOtherOwner(path) is { } owner)
            {
                return $". {DescribeOwners(RealPath.Of(path), owner)}, run: {ChownCommand(directories)}";
            }
        }

        return null;
    }

    internal static string ChownCommand(uint user, uint group, string[] directories) =>
        CommandText.Of(["chown", "-R", $"{user}:{group}", .. directories]);

    private static string ChownCommand(string[] directories) => ChownCommand(GetUser(), GetGroup(), directories);

    /// <summary>Ends with the condition for a change of the owner, which would stop a member that runs as the other user.</summary>
    private static string DescribeOwners(string path, uint owner) => $"{path} belongs to user {owner}, but webetcd runs as user {GetUser()}. "
        + $"If the member runs as user {owner}, run the same command as that user. Only if it runs as user {GetUser()}";

    private static string? AdviseOnParent(string closed) => FindOtherOwner(closed) is { } owner
        ? $"{DescribeOwners(closed, owner)}, let it enter that directory. "
            + $"If the directory is only for this member, run: {ChownCommand([closed])}"
        : null;

    /// <summary>The ancestor of a path that the process may not search; null if no such directory is found.</summary>
    private static string? FindClosedParent(string path)
    {
        string real = RealPath.Of(path);
        string closed = real;
        while (IsDenied(closed) && Path.GetDirectoryName(closed) is { } parent)
        {
            closed = parent;
        }

        return closed == real ? null : closed;
    }

    private static uint? FindOtherOwner(string path) =>
        LinuxFiles.FindStatus(path) is { } status && status.User != GetUser() ? status.User : null;

    /// <summary>Children come first, because the root of a volume often belongs to root without any harm.</summary>
    private static IEnumerable<string> ListTree(string path, int depth)
    {
        string[] entries = [];
        try
        {
            entries = depth > 0 && Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The owner of the directory itself is still known.
        }

        return entries
            .Where(entry => Path.GetFileName(entry) != "lost+found")
            .SelectMany(entry => ListTree(entry, depth - 1))
            .Append(path);
    }

    private static bool IsDenied(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error is UnauthorizedAccessException;
        }
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetUser();

    [LibraryImport("libc", EntryPoint = "getegid")]
    private static partial uint GetGroup();
}
