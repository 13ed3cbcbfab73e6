using System.Buffers.Binary;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// A small file in the folder <c>member</c> that is replaced as a whole. Existing directories have it under the name
/// of a scratch file. Not thread-safe.
/// <code>0 u32 crc32c over [4, end)   4 u32 magic   8 content</code>
/// </summary>
public class NoteFile
{
    internal const string RestoreName = ScratchFiles.Prefix + "restore";
    internal const string VerificationName = ScratchFiles.Prefix + "verify";
    internal const string DamageName = ScratchFiles.Prefix + "damage";
    internal const string AddressesName = ScratchFiles.Prefix + "addresses";
    private const int HeaderBytes = 8;
    private const int MaxBytes = 4 << 20;

    private readonly IDisk _disk;
    private readonly DirectoryLayout _layout;
    private readonly string _path;
    private readonly byte[] _magic;
    private readonly string? _memory;

    /// <param name="memory">What the member forgets without this note; null if a damaged file may count as missing.</param>
    internal NoteFile(IDisk disk, DirectoryLayout layout, string name, ReadOnlySpan<byte> magic, string? memory = null)
    {
        _memory = memory;
        _disk = disk;
        _layout = layout;
        _path = Path.Combine(layout.Member, name);
        _magic = magic.ToArray();
    }

    /// <summary>The note that a restore has made the directory.</summary>
    internal static NoteFile OfRestore(IDisk disk, DirectoryLayout layout) =>
        new(disk, layout, RestoreName, "WER1"u8, "that it was restored, and from which backup");

    /// <summary>Returns no bytes if the file is missing.</summary>
    /// <exception cref="StorageException">The file is damaged, and the member must not forget it. That proves nothing about the data.</exception>
    public byte[] Read() => TryRead(out StorageException? problem) is var content && problem is null ? content : throw problem;

    /// <summary>As <see cref="Read"/>, for a caller that only describes the directory. A damaged file gives no bytes.</summary>
    public byte[] TryRead(out StorageException? problem)
    {
        problem = null;
        if (!_disk.FileExists(_path))
        {
            return [];
        }

        // The last process may have ended before it synced the rename, and the content must be durable before it is acted on.
        _layout.SyncParentDirectories();
        using IDiskFile file = _disk.Open(_path, DiskOpenMode.Existing);
        byte[] bytes = new byte[Math.Min(file.Length, MaxBytes)];
        bool isValid = file.Read(0, bytes) >= HeaderBytes
            && bytes.AsSpan(4).StartsWith(_magic)
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes.AsSpan(4));
        if (!isValid && _memory is not null)
        {
            // The file is synced before it gets its name, so no crash leaves it like this.
            string reason = "this note cannot be read: its checksum does not match. Put an intact copy of it back. "
                + $"If you delete it instead, the member starts, but forgets {_memory}";
            problem = new StorageException(reason, _path) { HasNextStep = true };
        }

        return isValid ? bytes[HeaderBytes..] : [];
    }

    /// <summary>Replaces the content and makes it durable. After a crash the file has the old or the new content.</summary>
    public void Write(ReadOnlySpan<byte> content)
    {
        byte[] bytes = [0, 0, 0, 0, .. _magic, .. content];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes.AsSpan(4)));
        string unfinished = _path + ".tmp";
        using (IDiskFile file = _disk.Open(unfinished, DiskOpenMode.OpenOrCreate))
        {
            file.SetLength(0);
            file.Write(0, bytes);
            file.Sync();
        }

        _disk.Rename(unfinished, _path);
        _layout.SyncParentDirectories();
    }
}
