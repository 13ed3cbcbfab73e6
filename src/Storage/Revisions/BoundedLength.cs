using FASTER.core;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Gives FasterKV the length of a value. FasterKV uses the stored length before any checksum is checked: one flipped bit would make it allocate a gigabyte,
/// or take the value for a pointer. A value with an impossible length counts as empty instead, so its checksum fails.
/// </summary>
internal sealed class BoundedLength(int maxBytes) : IVariableLengthStruct<SpanByte>
{
    /// <summary>The bytes of a value in the log.</summary>
    internal ReadOnlySpan<byte> BytesOf(ref SpanByte stored) => stored.Serialized && IsPossible(ref stored) ? stored.AsReadOnlySpan() : default;

    public int GetInitialLength() => sizeof(int);

    public int GetLength(ref SpanByte t) => IsPossible(ref t) ? t.TotalSize : sizeof(int);

    public unsafe void Serialize(ref SpanByte source, void* destination) => default(SpanByteVarLenStruct).Serialize(ref source, destination);

    public unsafe ref SpanByte AsRef(void* source) => ref *(SpanByte*)source;

    public unsafe void Initialize(void* source, void* end) => default(SpanByteVarLenStruct).Initialize(source, end);

    private bool IsPossible(ref SpanByte value) => value.Length <= maxBytes && value.MetadataSize == 0;
}
