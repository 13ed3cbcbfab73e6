using System.Buffers.Binary;
using Google.Protobuf;

namespace WebEtcd.StateMachine.Lease;

/// <summary>
/// Sorts keys in byte order. Comparing two keys follows four references, which mostly miss the CPU's cache. So it sorts
/// numbers instead: the first eight bytes after the common prefix.
/// </summary>
internal static class KeySort
{
    private const int MinKeys = 16;

    /// <summary>Limits the recursion, since clients choose the keys.</summary>
    private const int MaxRounds = 4;

    public static void Sort(Span<ByteString> keys) => Sort(keys, MaxRounds);

    private static void Sort(Span<ByteString> keys, int rounds)
    {
        if (keys.Length < MinKeys || rounds == 0)
        {
            keys.Sort(static (left, right) => left.Span.SequenceCompareTo(right.Span));
            return;
        }

        ReadOnlySpan<byte> prefix = keys[0].Span;
        foreach (ByteString key in keys)
        {
            prefix = prefix[..prefix.CommonPrefixLength(key.Span)];
        }

        Span<ulong> numbers = new ulong[keys.Length];
        for (int i = 0; i < keys.Length; i++)
        {
            numbers[i] = NumberOf(keys[i].Span[prefix.Length..]);
        }

        numbers.Sort(keys);
        for (int start = 0, end = 1; end <= keys.Length; end++)
        {
            if (end == keys.Length || numbers[end] != numbers[start])
            {
                Sort(keys[start..end], rounds - 1);
                start = end;
            }
        }
    }

    /// <summary>Missing bytes count as zeros, so a key never gets a higher number than a later key.</summary>
    private static ulong NumberOf(ReadOnlySpan<byte> rest)
    {
        Span<byte> padded = [0, 0, 0, 0, 0, 0, 0, 0];
        rest[..Math.Min(rest.Length, padded.Length)].CopyTo(padded);
        return BinaryPrimitives.ReadUInt64BigEndian(padded);
    }
}
