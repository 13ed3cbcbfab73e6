using System.Runtime.InteropServices;

namespace WebEtcd.Storage.Disk;

/// <summary>The owner and the identity of a file.</summary>
/// <param name="Device">The number of its device, as stat(2) and systemd give it.</param>
public sealed record FileStatus(uint User, uint Group, ulong Device, ulong Inode);

/// <summary>Reads and sets what the runtime does not expose of files on Linux.</summary>
public static partial class LinuxFiles
{
    private const int CurrentDirectory = -100; // AT_FDCWD
    private const int EmptyPath = 0x1000; // AT_EMPTY_PATH
    private const uint BasicFields = 0x7FF; // STATX_BASIC_STATS

    /// <summary>Follows links. Null on other systems, and if the file cannot be examined.</summary>
    public static FileStatus? FindStatus(string path) => FindStatus(CurrentDirectory, path, flags: 0);

    /// <summary>Null on other systems, and if the descriptor is not open.</summary>
    public static FileStatus? FindStatus(int descriptor) => FindStatus(descriptor, "", EmptyPath);

    /// <summary>Changes a link itself, never its target. Returns false if the file system refuses.</summary>
    public static bool TrySetOwner(string path, uint user, uint group) => ChangeOwner(path, user, group) == 0;

    /// <summary>Calls statx, whose result has the same layout on all processors.</summary>
    private static FileStatus? FindStatus(int directory, string path, int flags)
    {
        Span<byte> result = stackalloc byte[256];
        try
        {
            if (!OperatingSystem.IsLinux() || Statx(directory, path, flags, BasicFields, result) != 0)
            {
                return null;
            }
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            return null;
        }

        ulong major = BitConverter.ToUInt32(result[136..]);
        ulong minor = BitConverter.ToUInt32(result[140..]);
        ulong device = ((major & 0xFFF) << 8) | ((major >> 12) << 44) | (minor & 0xFF) | ((minor >> 8) << 20);
        return new FileStatus(BitConverter.ToUInt32(result[20..]), BitConverter.ToUInt32(result[24..]), device, BitConverter.ToUInt64(result[32..]));
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> result);

    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);
}
