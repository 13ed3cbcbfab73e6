using System.Buffers.Binary;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>
/// A valid file whose pages are mostly zeros. An input is a list of changes to it, so it stays short and never shifts a page. A change has
/// three bytes: two choose one of the positions near data, and the third is the new byte there.
/// </summary>
internal sealed class PatchedFile(byte[] valid)
{
    private const int NearBytes = 16;

    private readonly int[] _positions =
        [.. Enumerable.Range(0, valid.Length).Where(at => valid.AsSpan(Math.Max(0, at - NearBytes)..(at + 1)).ContainsAnyExcept((byte)0))];

    public static IEnumerable<byte[]> Seeds() => [[0, 0, 1], [20, 0, 0xFF, 200, 1, 0]];

    /// <summary>Returns a disk that has only this file.</summary>
    public static SimulatedDisk DiskWith(string path, byte[] content)
    {
        SimulatedDisk disk = new();
        disk.CreateDirectory(Path.GetDirectoryName(path)!);
        using IDiskFile file = disk.Open(path, DiskOpenMode.OpenOrCreate);
        file.Write(0, content);
        return disk;
    }

    /// <param name="changes">A last byte that belongs to no change cuts the file.</param>
    public byte[] With(byte[] changes)
    {
        byte[] file = [.. valid];
        foreach (byte[] change in changes.Chunk(3).Where(change => change.Length == 3))
        {
            file[_positions[BinaryPrimitives.ReadUInt16LittleEndian(change) % _positions.Length]] = change[2];
        }

        return changes.Length % 3 == 1 ? file[.._positions[changes[^1] * _positions.Length / 256]] : file;
    }
}
