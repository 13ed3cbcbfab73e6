using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Testing.Disk;

/// <summary>Changes the files of a simulated disk behind the back of their owner, and durably.</summary>
public static class DiskEdits
{
    public static void Zero(this SimulatedDisk disk, string path, long offset, long count)
    {
        using IDiskFile file = disk.Open(path, DiskOpenMode.Existing);
        file.Write(offset, new byte[count]);
        file.Sync();
    }

    /// <param name="content">Null to delete the file.</param>
    public static void Put(this SimulatedDisk disk, string path, byte[]? content)
    {
        if (content is null)
        {
            disk.Delete(path);
        }
        else
        {
            using IDiskFile file = disk.Open(path, DiskOpenMode.OpenOrCreate);
            file.SetLength(0);
            file.Write(0, content);
            file.Sync();
        }

        disk.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>The paths of the files whose names begin so, in order.</summary>
    public static string[] Named(this SimulatedDisk disk, string prefix) =>
        [.. disk.Files().Where(path => Path.GetFileName(path).StartsWith(prefix, StringComparison.Ordinal))];

    /// <summary>Path, length and checksum of META, the WAL and the stores.</summary>
    public static string[] DescribeData(this SimulatedDisk disk) =>
    [
        .. disk.Files()
            .Where(path => Path.GetFileName(path) is not "LOCK" && !Path.GetFileName(path).StartsWith("scratch-", StringComparison.Ordinal))
            .Select(path => $"{path} {disk.Contents(path).Length} {Crc32C.Compute(disk.Contents(path))}"),
    ];
}
