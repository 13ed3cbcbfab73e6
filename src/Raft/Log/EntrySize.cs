using System.Numerics;

namespace WebEtcd.Raft;

/// <summary>
/// Two sizes of entries. The encoded size (in etcd's encoding) limits messages and apply batches. The payload size limits uncommitted proposals. It counts
/// only the data, so that an empty entry is never rejected.
/// </summary>
internal static class EntrySize
{
    public const ulong NoLimit = ulong.MaxValue;

    public static ulong EncodedBytes(Entry entry) => EncodedBytes(entry.Term, entry.Index, entry.Type, entry.Data.Length);

    public static ulong EncodedBytes(ulong term, ulong index, EntryType type, int length)
    {
        int size = 2 + VarintSize(term) + VarintSize(index);
        if (type != EntryType.Normal)
        {
            size += 2;
        }

        return length == 0 ? (ulong)size : (ulong)(size + 1 + VarintSize((ulong)length)) + (ulong)length;
    }

    public static ulong PayloadBytes(IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        ulong size = 0;
        for (int i = 0; i < payloads.Count; i++)
        {
            size += (ulong)payloads[i].Length;
        }

        return size;
    }

    public static ulong PayloadBytes(IReadOnlyList<Entry> entries)
    {
        ulong size = 0;
        if (entries is EntrySlice slice)
        {
            foreach (Entry entry in slice.Span)
            {
                size += (ulong)entry.Data.Length;
            }

            return size;
        }

        for (int i = 0; i < entries.Count; i++)
        {
            size += (ulong)entries[i].Data.Length;
        }

        return size;
    }

    public static int VarintSize(ulong value) => value == 0 ? 1 : (BitOperations.Log2(value) / 7) + 1;
}
