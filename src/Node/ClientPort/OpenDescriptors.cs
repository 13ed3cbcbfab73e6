using System.Runtime.InteropServices;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.ClientPort;

/// <summary>
/// Counts the open files and sockets of this process on Linux. .NET's listing of a directory would make two system
/// calls for each of them, because the entries are symbolic links.
/// </summary>
internal static partial class OpenDescriptors
{
    private const string Folder = "/proc/self/fd";

    // From statx(2). Its structure is the same on all architectures.
    private const int CurrentDirectory = -100;
    private const uint SizeMask = 0x200;
    private const int StatusWords = 32;
    private const int SizeWord = 5;

    private static readonly bool HasStatx = CLibrary.FindExport("statx") != 0;

    public static bool AreKnown { get; } = OperatingSystem.IsLinux() && Directory.Exists(Folder);

    /// <summary>Returns 0 if the number is unknown.</summary>
    public static int Count()
    {
        if (!AreKnown)
        {
            return 0;
        }

        // Since Linux 6.2, the size of the folder is the number of its entries. Before, it is 0.
        Span<long> status = stackalloc long[StatusWords];
        bool hasSize = HasStatx && ReadStatus(CurrentDirectory, Folder, 0, SizeMask, status) == 0 && status[SizeWord] > 0;
        return hasSize ? (int)status[SizeWord] : CountNames(Folder);
    }

    internal static int CountNames(string folder)
    {
        nint listing = OpenListing(folder);
        if (listing == 0)
        {
            throw new IOException($"cannot list {folder}: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        int names = 0;
        while (ReadEntry(listing) != 0)
        {
            names++;
        }

        _ = CloseListing(listing);

        // Without "." and "..".
        return names - 2;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ReadStatus(int directory, string path, int flags, uint mask, Span<long> status);

    [LibraryImport("libc", EntryPoint = "opendir", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial nint OpenListing(string path);

    [LibraryImport("libc", EntryPoint = "readdir")]
    private static partial nint ReadEntry(nint listing);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int CloseListing(nint listing);
}
