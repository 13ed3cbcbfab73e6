using System.Buffers;
using System.Buffers.Binary;

namespace WebEtcd.Storage.Bolt;

/// <summary>Builds a B+tree from pairs that are added in key order. Each page is written when it is full, so only one page of each level is in memory.</summary>
/// <param name="onFinished">Receives the number of the root page.</param>
internal sealed class BoltTreeWriter(BoltFileWriter file, Action<ulong> onFinished)
{
    /// <summary>When bbolt deletes pairs, it expects each page to have a neighbour to merge with.</summary>
    private const int MinChildren = 2;

    private readonly List<(uint Flags, int KeyBytes, int ValueBytes)> _leaf = [];

    /// <summary>The keys and values of the leaf, as they follow each other in the page.</summary>
    private readonly ArrayBufferWriter<byte> _leafData = new(BoltFormat.PageBytes);

    /// <summary>The unfinished branch of each level, from the parent of the leaves upwards.</summary>
    private readonly List<Branch> _branches = [];

    private int LeafBytes => BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * _leaf.Count) + _leafData.WrittenCount;

    /// <summary>Adds a pair, and returns the place of its value. Fill it before the next call.</summary>
    internal Span<byte> Add(scoped ReadOnlySpan<byte> key, int valueBytes, uint flags = 0)
    {
        int size = key.Length + valueBytes;
        if (_leaf.Count > 0 && LeafBytes + BoltFormat.ElementBytes + size > BoltFormat.PageBytes)
        {
            WriteLeaf();
        }

        Span<byte> pair = _leafData.GetSpan(size);
        key.CopyTo(pair);
        _leafData.Advance(size);
        _leaf.Add((flags, key.Length, valueBytes));
        return pair[key.Length..size];
    }

    /// <summary>Writes the remaining pages. An empty tree is one empty leaf.</summary>
    internal void Finish()
    {
        WriteLeaf();
        for (int level = 0; _branches[level].Children.Count > 1; level++)
        {
            WriteBranch(level, _branches[level].Children.Count);
        }

        onFinished(_branches[^1].Children[0].Page);
    }

    private void WriteLeaf()
    {
        Span<byte> page = file.AddPage(LeafBytes, BoltFormat.LeafPage, _leaf.Count, out ulong number);
        if (!file.IsMeasuring)
        {
            FillLeaf(page);
        }

        AddChild(0, new Child(_leaf.Count == 0 ? [] : _leafData.WrittenSpan[.._leaf[0].KeyBytes].ToArray(), number));
        _leaf.Clear();
        _leafData.ResetWrittenCount();
    }

    private void FillLeaf(Span<byte> page)
    {
        int at = BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * _leaf.Count);
        _leafData.WrittenSpan.CopyTo(page[at..]);
        for (int i = 0; i < _leaf.Count; i++)
        {
            (uint flags, int keyBytes, int valueBytes) = _leaf[i];
            int element = BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * i);
            Span<byte> to = page[element..];
            BinaryPrimitives.WriteUInt32LittleEndian(to, flags);
            BinaryPrimitives.WriteUInt32LittleEndian(to[4..], (uint)(at - element));
            BinaryPrimitives.WriteUInt32LittleEndian(to[8..], (uint)keyBytes);
            BinaryPrimitives.WriteUInt32LittleEndian(to[12..], (uint)valueBytes);
            at += keyBytes + valueBytes;
        }
    }

    private void AddChild(int level, Child child)
    {
        if (level == _branches.Count)
        {
            _branches.Add(new Branch());
        }

        Branch branch = _branches[level];
        branch.Children.Add(child);
        branch.Bytes += child.Bytes;
        if (BoltFormat.PageHeaderBytes + branch.Bytes > BoltFormat.PageBytes && branch.Children.Count >= 2 * MinChildren)
        {
            // Two children stay, so that the last branch of this level has enough.
            WriteBranch(level, branch.Children.Count - MinChildren);
        }
    }

    /// <summary>Writes a branch with the first children of a level.</summary>
    private void WriteBranch(int level, int count)
    {
        Branch branch = _branches[level];
        List<Child> children = branch.Children[..count];
        int bytes = children.Sum(child => child.Bytes);
        branch.Children.RemoveRange(0, count);
        branch.Bytes -= bytes;
        Span<byte> page = file.AddPage(BoltFormat.PageHeaderBytes + bytes, BoltFormat.BranchPage, count, out ulong number);
        if (!file.IsMeasuring)
        {
            FillBranch(page, children);
        }

        AddChild(level + 1, new Child(children[0].FirstKey, number));
    }

    private static void FillBranch(Span<byte> page, List<Child> children)
    {
        int at = BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * children.Count);
        for (int i = 0; i < children.Count; i++)
        {
            (byte[] key, ulong child) = children[i];
            int element = BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * i);
            BinaryPrimitives.WriteUInt32LittleEndian(page[element..], (uint)(at - element));
            BinaryPrimitives.WriteUInt32LittleEndian(page[(element + 4)..], (uint)key.Length);
            BinaryPrimitives.WriteUInt64LittleEndian(page[(element + 8)..], child);
            key.CopyTo(page[at..]);
            at += key.Length;
        }
    }

    private readonly record struct Child(byte[] FirstKey, ulong Page)
    {
        /// <summary>The space that it takes in its parent.</summary>
        internal int Bytes => BoltFormat.ElementBytes + FirstKey.Length;
    }

    private sealed class Branch
    {
        internal List<Child> Children { get; } = [];

        internal int Bytes { get; set; }
    }
}
