namespace WebEtcd.Storage.Disk;

/// <summary>
/// Reads another disk, and keeps all changes in memory. So the code of a start can open a data directory and leave every byte as it is.
/// It takes no locks. It reports no free space, so that no reserve or spare file is filled.
/// </summary>
public sealed class OverlayDisk(IDisk inner) : IDisk, IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<IDiskFile> _originals = [];

    /// <summary>The files that were opened, created or renamed; null for a deleted one.</summary>
    private readonly Dictionary<string, Content?> _files = [];

    /// <summary>Whether a directory that was created or deleted exists.</summary>
    private readonly Dictionary<string, bool> _directories = [];

    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        lock (_gate)
        {
            Content content = (Find(path), mode) switch
            {
                (null, DiskOpenMode.Existing) => throw new FileNotFoundException($"{path} does not exist.", path),
                (null, _) => new Content(original: null),
                (_, DiskOpenMode.CreateNew) => throw new IOException($"{path} exists already."),
                ({ } existing, _) => existing,
            };
            _files[path] = content;
            return new OverlayFile(path, content);
        }
    }

    /// <summary>Goes through <see cref="Open"/>, because the inner disk lacks the changes.</summary>
    public IDiskFile OpenToRead(string path) => Open(path, DiskOpenMode.Existing);

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    /// <summary>A handle would lead past the changes.</summary>
    public IDiskDirectory? OpenDirectory(string path) => null;

    public bool FileExists(string path)
    {
        lock (_gate)
        {
            return _files.TryGetValue(path, out Content? content) ? content is not null : inner.FileExists(path);
        }
    }

    public bool DirectoryExists(string path)
    {
        lock (_gate)
        {
            return _directories.TryGetValue(path, out bool exists) ? exists : inner.DirectoryExists(path);
        }
    }

    public IReadOnlyList<string> List(string directory)
    {
        lock (_gate)
        {
            IEnumerable<string> stored = inner.DirectoryExists(directory) ? inner.List(directory) : [];
            IEnumerable<string> changed = _files.Keys.Concat(_directories.Keys)
                .Select(path => (Path: path, Name: Path.GetFileName(path)))
                .Where(entry => entry.Path == Path.Combine(directory, entry.Name))
                .Select(entry => entry.Name);
            bool Exists(string name) => FileExists(Path.Combine(directory, name)) || DirectoryExists(Path.Combine(directory, name));
            return [.. stored.Union(changed).Where(Exists).Order(StringComparer.Ordinal)];
        }
    }

    public void CreateDirectory(string path)
    {
        lock (_gate)
        {
            _directories[path] = true;
        }
    }

    public void Rename(string from, string to)
    {
        lock (_gate)
        {
            _files[to] = Find(from) ?? throw new FileNotFoundException($"{from} does not exist.", from);
            _files[from] = null;
        }
    }

    public void Delete(string path)
    {
        lock (_gate)
        {
            _files[path] = null;
        }
    }

    public void DeleteDirectory(string path)
    {
        lock (_gate)
        {
            _directories[path] = false;
        }
    }

    public void SyncDirectory(string path)
    {
    }

    public IDisposable Lock(string path) => Stream.Null;

    public long FreeBytes(string path) => 0;

    public void Dispose() => _originals.ForEach(file => file.Dispose());

    private Content? Find(string path)
    {
        if (_files.TryGetValue(path, out Content? content) || DeniedAccess.IsMissing(inner, path))
        {
            return content;
        }

        _originals.Add(inner.OpenToRead(path));
        return new Content(_originals[^1]);
    }

    /// <summary>The bytes of a file: the written blocks, and below them the original. Thread-safe.</summary>
    private sealed class Content(IDiskFile? original)
    {
        private const int BlockBytes = 32 << 10;

        private readonly Lock _gate = new();
        private readonly Dictionary<long, byte[]> _blocks = [];
        private long _length = original?.Length ?? 0;

        /// <summary>After a truncation, the original counts only up to here.</summary>
        private long _originalLength = long.MaxValue;

        public long Length => Volatile.Read(ref _length);

        public int Read(long offset, Span<byte> buffer)
        {
            lock (_gate)
            {
                int count = (int)Math.Clamp(_length - offset, 0, buffer.Length);
                ReadOriginal(offset, buffer[..count]);
                for (int done = 0; done < count;)
                {
                    (long number, long start) = Math.DivRem(offset + done, BlockBytes);
                    int part = Math.Min(BlockBytes - (int)start, count - done);
                    if (_blocks.TryGetValue(number, out byte[]? block))
                    {
                        block.AsSpan((int)start, part).CopyTo(buffer[done..]);
                    }

                    done += part;
                }

                return count;
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            lock (_gate)
            {
                for (int done = 0; done < data.Length;)
                {
                    (long number, long start) = Math.DivRem(offset + done, BlockBytes);
                    if (!_blocks.TryGetValue(number, out byte[]? block))
                    {
                        _blocks[number] = block = new byte[BlockBytes];
                        ReadOriginal(number * BlockBytes, block);
                    }

                    int part = Math.Min(BlockBytes - (int)start, data.Length - done);
                    data.Slice(done, part).CopyTo(block.AsSpan((int)start));
                    done += part;
                }

                _length = Math.Max(_length, offset + data.Length);
            }
        }

        public void SetLength(long length)
        {
            lock (_gate)
            {
                foreach ((long number, byte[] block) in _blocks)
                {
                    block.AsSpan((int)Math.Clamp(length - (number * BlockBytes), 0, BlockBytes)).Clear();
                }

                _originalLength = Math.Min(_originalLength, length);
                _length = length;
            }
        }

        private void ReadOriginal(long offset, Span<byte> buffer)
        {
            int read = original?.Read(offset, buffer[..(int)Math.Clamp(_originalLength - offset, 0, buffer.Length)]) ?? 0;
            buffer[read..].Clear();
        }
    }

    private sealed class OverlayFile(string path, Content content) : IDiskFile
    {
        public string Path => path;

        public long Length => content.Length;

        public PathMatch CompareWithPath() => PathMatch.Unknown;

        public int Read(long offset, Span<byte> buffer) => content.Read(offset, buffer);

        public bool IsMissingInCache(long offset, int length) => false;

        public bool TryReadUncached(long offset, Span<byte> buffer) => false;

        public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

        public void Write(long offset, ReadOnlySpan<byte> data) => content.Write(offset, data);

        public bool TryWrite(long offset, ReadOnlySpan<byte> data)
        {
            Write(offset, data);
            return true;
        }

        public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => TryWrite(offset, data);

        public void SetLength(long length) => content.SetLength(length);

        public void Allocate(long length) => SetLength(length);

        public bool TryFree(long offset, long length) => false;

        public void Sync()
        {
        }

        public void StartWriting(long offset, long length)
        {
        }

        public void WaitForWriting(long offset, long length)
        {
        }

        public void DropCache()
        {
        }

        public void Dispose()
        {
        }
    }
}
