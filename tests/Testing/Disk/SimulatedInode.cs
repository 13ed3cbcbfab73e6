namespace WebEtcd.Testing.Disk;

/// <summary>Contents of a simulated file: the version that readers see, the durable one, and the unsynced versions of each sector.</summary>
/// <remarks>The arrays grow with the written data. The rest of the length reads as zeros, so preallocated space takes no memory.</remarks>
internal sealed class SimulatedInode
{
    internal const int SectorBytes = 512;
    private byte[] _current = [];
    private byte[] _durable = [];
    private long _durableLength;
    private long _freedUntil;
    private readonly SortedDictionary<long, List<byte[]>> _unsynced = [];

    internal bool IsDirectory { get; init; }

    internal long Length { get; private set; }

    /// <summary>Used disk space: the length without the freed range at the start.</summary>
    internal long TakenBytes => Math.Max(Length - _freedUntil, 0);

    internal int Read(long offset, Span<byte> buffer)
    {
        int count = (int)Math.Clamp(Length - offset, 0, buffer.Length);
        int stored = (int)Math.Clamp(_current.Length - offset, 0, count);
        _current.AsSpan((int)Math.Min(offset, _current.Length), stored).CopyTo(buffer);
        buffer[stored..count].Clear();
        return count;
    }

    internal void ReadDurable(long offset, Span<byte> buffer)
    {
        long count = Math.Clamp(Math.Min(_durableLength, _durable.Length) - offset, 0, buffer.Length);
        _durable.AsSpan((int)Math.Min(offset, _durable.Length), (int)count).CopyTo(buffer);
    }

    internal void Write(long offset, ReadOnlySpan<byte> data)
    {
        if (data.IsEmpty)
        {
            return;
        }

        Length = Math.Max(Length, offset + data.Length);
        EnsureCapacity(ref _current, offset + data.Length);
        data.CopyTo(_current.AsSpan((int)offset));
        for (long sector = offset / SectorBytes; sector * SectorBytes < offset + data.Length; sector++)
        {
            Remember(sector);
        }
    }

    internal void SetLength(long length)
    {
        if (length < Length)
        {
            EnsureCapacity(ref _current, Length);
            _current.AsSpan((int)length, (int)(Length - length)).Clear();
            for (long sector = length / SectorBytes; sector * SectorBytes < Length; sector++)
            {
                Remember(sector);
            }
        }

        Length = length;
    }

    /// <summary>Frees the space of a range, which then reads as zeros.</summary>
    internal void Free(long offset, long length)
    {
        Write(offset, new byte[Math.Min(length, Math.Max(Length - offset, 0))]);
        _freedUntil = offset <= _freedUntil ? Math.Max(_freedUntil, offset + length) : _freedUntil;
    }

    internal void Sync()
    {
        foreach (long sector in _unsynced.Keys)
        {
            EnsureCapacity(ref _durable, (sector + 1) * SectorBytes);
            SectorOf(_current, sector).CopyTo(_durable.AsSpan((int)(sector * SectorBytes)));
        }

        _durableLength = Length;
        _unsynced.Clear();
    }

    /// <summary>The effect of a failed sync on Linux: the pages count as clean, but their contents are not on the disk.</summary>
    internal void ForgetUnsynced() => _unsynced.Clear();

    /// <summary>From now on readers see the contents of the disk, except for data that is still to be written.</summary>
    internal void DropCache()
    {
        byte[] current = new byte[_current.Length];
        _durable.AsSpan(0, Math.Min(_durable.Length, current.Length)).CopyTo(current);
        foreach (long sector in _unsynced.Keys)
        {
            SectorOf(_current, sector).CopyTo(SectorOf(current, sector));
        }

        _current = current;
    }

    /// <summary>Chooses for each unsynced sector one of its versions or the durable one.</summary>
    internal void Crash(Random random, CrashStyle style)
    {
        long length = _durableLength;
        foreach ((long sector, List<byte[]> versions) in _unsynced)
        {
            int chosen = style switch
            {
                CrashStyle.LoseAll => -1,
                CrashStyle.KeepAll => versions.Count - 1,
                CrashStyle.KeepFirstSector => sector == _unsynced.Keys.First() ? versions.Count - 1 : -1,
                _ => random.Next(-1, versions.Count),
            };
            if (chosen >= 0)
            {
                long end = (sector + 1) * SectorBytes;
                EnsureCapacity(ref _durable, end);
                versions[chosen].CopyTo(_durable.AsSpan((int)(sector * SectorBytes)));
                length = Math.Max(length, Math.Min(end, Math.Max(Length, _durableLength)));
            }
        }

        if (style == CrashStyle.KeepAll || (style == CrashStyle.Shuffle && random.Next(2) == 0))
        {
            length = Math.Max(length, Length);
        }

        _unsynced.Clear();
        Length = _durableLength = length;
        _current = _durable.AsSpan().ToArray();
    }

    private static Span<byte> SectorOf(byte[] bytes, long sector) => bytes.AsSpan((int)(sector * SectorBytes), SectorBytes);

    private static void EnsureCapacity(ref byte[] bytes, long length)
    {
        long needed = (length + SectorBytes - 1) / SectorBytes * SectorBytes;
        if (bytes.Length < needed)
        {
            Array.Resize(ref bytes, (int)Math.Max(needed, Math.Min(bytes.Length * 2L, needed + (16 << 20))));
        }
    }

    private void Remember(long sector)
    {
        if (!_unsynced.TryGetValue(sector, out List<byte[]>? versions))
        {
            _unsynced[sector] = versions = [];
        }

        if (versions.Count == 4)
        {
            versions.RemoveAt(1);
        }

        EnsureCapacity(ref _current, (sector + 1) * SectorBytes);
        versions.Add(SectorOf(_current, sector).ToArray());
    }
}

/// <summary>A file or directory that was created, renamed or deleted.</summary>
internal sealed record NameChange(string? From, string? To, SimulatedInode Inode)
{
    public string Directory => Path.GetDirectoryName(From ?? To)!;

    /// <summary>
    /// False for a rename whose file does not have the old name: an earlier rename of it was lost. No file system keeps the later one then, since the file
    /// would have two names.
    /// </summary>
    public bool HasSource(Dictionary<string, SimulatedInode> names) => From is null || (names.TryGetValue(From, out SimulatedInode? inode) && inode == Inode);

    public void ApplyTo(Dictionary<string, SimulatedInode> names)
    {
        if (From is not null && names.TryGetValue(From, out SimulatedInode? there) && there == Inode)
        {
            names.Remove(From);
        }

        if (To is not null)
        {
            names[To] = Inode;
        }
    }
}
