using System.Buffers.Binary;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// What a restart must know of the passes. Times are milliseconds since 1970, and 0 for never.
/// <code>0 i64 began   8 i64 ended   16 i64 address   24 i64 end   32 i32 store   36 u8 is unfinished</code>
/// </summary>
/// <param name="BeganMs">When the last pass began.</param>
/// <param name="EndedMs">When the last pass without damage ended.</param>
/// <param name="IsUnfinished">Whether the last pass has to be continued at <paramref name="Cursor"/>.</param>
internal sealed record VerificationNote(long BeganMs, long EndedMs, bool IsUnfinished, StoreCursor Cursor)
{
    private const int Bytes = 37;

    public static VerificationNote None { get; } = new(0, 0, IsUnfinished: false, default);

    public static VerificationNote Decode(ReadOnlySpan<byte> from) => from.Length < Bytes ? None : new(
        BinaryPrimitives.ReadInt64LittleEndian(from),
        BinaryPrimitives.ReadInt64LittleEndian(from[8..]),
        from[36] != 0,
        new StoreCursor(
            BinaryPrimitives.ReadInt32LittleEndian(from[32..]),
            BinaryPrimitives.ReadInt64LittleEndian(from[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(from[24..])));

    public byte[] Encode()
    {
        byte[] bytes = new byte[Bytes];
        Span<byte> to = bytes;
        BinaryPrimitives.WriteInt64LittleEndian(to, BeganMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[8..], EndedMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[16..], Cursor.Address);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], Cursor.End);
        BinaryPrimitives.WriteInt32LittleEndian(to[32..], Cursor.Store);
        to[36] = IsUnfinished ? (byte)1 : (byte)0;
        return bytes;
    }
}
