using System.Buffers.Binary;
using Google.Protobuf;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Sorts by keys or values. Comparing two of them follows references, which mostly miss the CPU's cache. So it sorts
/// numbers instead: the first eight bytes after the common prefix.
/// </summary>
/// <param name="compare">The whole order. It must agree with the byte order of <paramref name="bytesOf"/>, or its reverse.</param>
internal sealed class PrefixSort<T>(Func<T, ByteString> bytesOf, Comparison<T> compare, bool isDescending = false)
{
    private const int MinItems = 16;

    /// <summary>Limits the recursion, since clients choose the bytes.</summary>
    private const int MaxRounds = 4;

    public void Sort(Span<T> items) => Sort(items, MaxRounds);

    private void Sort(Span<T> items, int rounds)
    {
        if (items.Length < MinItems || rounds == 0)
        {
            items.Sort(compare);
            return;
        }

        ReadOnlySpan<byte> prefix = bytesOf(items[0]).Span;
        for (int i = 1; i < items.Length && !prefix.IsEmpty; i++)
        {
            prefix = prefix[..prefix.CommonPrefixLength(bytesOf(items[i]).Span)];
        }

        Span<ulong> numbers = new ulong[items.Length];
        for (int i = 0; i < items.Length; i++)
        {
            ulong number = NumberOf(bytesOf(items[i]).Span[prefix.Length..]);
            numbers[i] = isDescending ? ~number : number;
        }

        numbers.Sort(items);
        for (int start = 0, end = 1; end <= items.Length; end++)
        {
            if (end == items.Length || numbers[end] != numbers[start])
            {
                Sort(items[start..end], rounds - 1);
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
