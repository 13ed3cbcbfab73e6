using System.Numerics;

namespace WebEtcd.Raft;

/// <summary>
/// Two sizes of entries. The encoded size (in etcd's encoding) limits messages and apply batches. The payload size limits uncommitted proposals. It counts
/// only the data, so that an empty entry is never rejected.
/// </summary>
internal static class EntrySize
{
    public const ulong NoLimit = ulong.MaxValue;

    public static ulong EncodedBytes(Entry entry)
    {
        int size = 2 + VarintSize(entry.Term) + VarintSize(entry.Index);
        if (entry.Type != EntryType.Normal)
        {
            size += 2;
        }

        int length = entry.Data.Length;
        return length == 0 ? (ulong)size : (ulong)(size + 1 + VarintSize((ulong)length)) + (ulong)length;
    }

    public static ulong EncodedBytes(IReadOnlyList<Entry> entries)
    {
        ulong size = 0;
        if (entries is EntrySlice slice)
        {
            foreach (Entry entry in slice.Span)
            {
                size += EncodedBytes(entry);
            }

            return size;
        }

        for (int i = 0; i < entries.Count; i++)
        {
            size += EncodedBytes(entries[i]);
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

    /// <summary>How many of the first entries fit into <paramref name="maxBytes"/>; at least one if there is any.</summary>
    public static int CountThatFits(ReadOnlySpan<Entry> entries, ulong maxBytes)
    {
        if (entries.Length <= 1 || maxBytes == NoLimit)
        {
            return entries.Length;
        }

        ulong size = EncodedBytes(entries[0]);
        for (int i = 1; i < entries.Length; i++)
        {
            size += EncodedBytes(entries[i]);
            if (size > maxBytes)
            {
                return i;
            }
        }

        return entries.Length;
    }

    public static int VarintSize(ulong value) => value == 0 ? 1 : (BitOperations.Log2(value) / 7) + 1;
}
