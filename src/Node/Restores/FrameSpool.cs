using System.Buffers.Binary;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary>
/// Keeps messages in a scratch file, which it owns. A restore gives their records new checksums, so they are checked when they are read back. A frame is
/// <c>u32 checksum of [4, 13), u32 checksum of the message, i32 length, u8 kind, message</c>.
/// </summary>
internal sealed class FrameSpool(IDiskFile file) : IDisposable
{
    private const int PrefixBytes = 13;

    public long Length { get; private set; }

    public void Add(FrameKind kind, IMessage message)
    {
        Span<byte> frame = new byte[PrefixBytes + message.CalculateSize()];
        message.WriteTo(frame[PrefixBytes..]);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], Crc32C.Compute(frame[PrefixBytes..]));
        BinaryPrimitives.WriteInt32LittleEndian(frame[8..], frame.Length - PrefixBytes);
        frame[12] = (byte)kind;
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Crc32C.Compute(frame[4..PrefixBytes]));
        file.Write(Length, frame);
        Length += frame.Length;
    }

    /// <exception cref="IOException">The disk has changed the file.</exception>
    public IEnumerable<byte[]> Read(FrameKind kind)
    {
        byte[] prefix = new byte[PrefixBytes];
        for (long offset = 0; offset < Length;)
        {
            RequireIntact(file.Read(offset, prefix) == PrefixBytes && Matches(prefix, prefix.AsSpan(4)));
            offset += PrefixBytes;
            int length = BinaryPrimitives.ReadInt32LittleEndian(prefix.AsSpan(8));
            if (prefix[12] == (byte)kind)
            {
                byte[] message = new byte[length];
                RequireIntact(file.Read(offset, message) == length && Matches(prefix.AsSpan(4), message));
                yield return message;
            }

            offset += length;
        }
    }

    public void Dispose() => file.Dispose();

    private static bool Matches(ReadOnlySpan<byte> checksum, ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.ReadUInt32LittleEndian(checksum) == Crc32C.Compute(bytes);

    private void RequireIntact(bool isIntact)
    {
        if (!isIntact)
        {
            throw new IOException($"the temporary file {file.Path} is damaged: its checksum does not match. Check that disk");
        }
    }
}
