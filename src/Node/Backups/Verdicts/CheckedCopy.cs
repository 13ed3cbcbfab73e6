using WebEtcd.Shared.Values;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>Writes a temporary copy of a backup, and reads it back. A mismatch is an error of the local disk.</summary>
internal static class CheckedCopy
{
    public static async Task<IDiskFile> WriteAsync(StoredBackup backup, IAsyncEnumerable<ReadOnlyMemory<byte>> content, ScratchFiles scratch)
    {
        uint written = 0;
        IDiskFile copy = await backup.CopyAsync(content.Select(Add), scratch);
        try
        {
            uint read = HashCheck.PartsOf(copy, offset: 0).Aggregate(0u, (checksum, part) => Crc32C.Compute(part.Span, checksum));
            return read == written ? copy : throw new IOException($"The temporary copy of {copy.Path} differs from what was read. Check the local disk.");
        }
        catch
        {
            copy.Dispose();
            throw;
        }

        ReadOnlyMemory<byte> Add(ReadOnlyMemory<byte> part)
        {
            written = Crc32C.Compute(part.Span, written);
            return part;
        }
    }
}
