using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// The last few pages of the log that long lists, backups and snapshots have read <see cref="IDiskFile.TryReadUncached">without the page cache</see>. Such a
/// scan takes its records from here. A page that is scanned again soon goes through the page cache, so that repeated lists are served from memory. Thread-safe.
/// </summary>
internal sealed class ScanPages(RevisionLayout layout)
{
    /// <summary>A scan uses two pages at a time. With more than four scans, pages are evicted early, and those scans read through the page cache.</summary>
    private const int SlotCount = 8;

    private readonly Slot[] _slots = [.. Enumerable.Range(0, SlotCount).Select(_ => new Slot(layout.PageBytes))];
    private readonly Lock _gate = new();

    /// <summary>The pages that were last read without the page cache, as a set and in their order.</summary>
    private readonly HashSet<long> _recent = [];
    private readonly Queue<long> _recentInOrder = new();
    private int _nextSlot;

    internal bool Contains(long address) => Find(address >> layout.PageBits) is not null;

    /// <summary>
    /// Begins to read the page of an address on the thread pool, unless the page is here, is in the page cache, or was scanned recently. The page must be complete on disk, and must no
    /// longer change.
    /// </summary>
    internal void Prepare(IDiskFile file, long address)
    {
        long page = address >> layout.PageBits;
        long offset = layout.OffsetInFile(page << layout.PageBits);
        if (Find(page) is null && file.IsMissingInCache(offset, layout.PageBytes) && TakeSlotUnlessRecent(page) is { } slot)
        {
            slot.Assign(page, file, offset);
            ThreadPool.UnsafeQueueUserWorkItem(slot, preferLocal: false);
        }
    }

    /// <summary>Returns false unless all bytes are in one of the pages. Waits if that page is being read.</summary>
    internal bool TryCopy(long address, Span<byte> target)
    {
        long page = address >> layout.PageBits;
        int offset = (int)(address & (layout.PageBytes - 1));
        return target.Length <= layout.PageBytes - offset && Find(page) is { } slot && slot.TryCopy(page, offset, target);
    }

    private Slot? TakeSlotUnlessRecent(long page)
    {
        lock (_gate)
        {
            if (!_recent.Add(page))
            {
                return null;
            }

            _recentInOrder.Enqueue(page);
            if (_recentInOrder.Count > layout.RepeatedScanBytes >> layout.PageBits)
            {
                _recent.Remove(_recentInOrder.Dequeue());
            }

            _nextSlot = (_nextSlot + 1) % SlotCount;
            return _slots[_nextSlot];
        }
    }

    private Slot? Find(long page)
    {
        foreach (Slot slot in _slots)
        {
            if (slot.Page == page)
            {
                return slot;
            }
        }

        return null;
    }

    /// <summary>Memory for one page, allocated at its first use. The thread that comes first reads the page, so a scan never waits for a free thread of the pool.</summary>
    private sealed class Slot(int pageBytes) : IThreadPoolWorkItem
    {
        private const long NoPage = -1;

        private readonly Lock _gate = new();
        private long _page = NoPage;
        private (IDiskFile File, long Offset)? _unread;
        private byte[]? _bytes;

        internal long Page => Volatile.Read(ref _page);

        internal void Assign(long page, IDiskFile file, long offset)
        {
            lock (_gate)
            {
                _unread = (file, offset);
                Volatile.Write(ref _page, page);
            }
        }

        internal bool TryCopy(long page, int offset, Span<byte> target)
        {
            lock (_gate)
            {
                ReadIfUnread();
                return _page == page && _bytes.AsSpan(offset, target.Length).TryCopyTo(target);
            }
        }

        public void Execute()
        {
            lock (_gate)
            {
                ReadIfUnread();
            }
        }

        private void ReadIfUnread()
        {
            if (_unread is (var file, var offset))
            {
                _unread = null;
                if (!file.TryReadUncached(offset, _bytes ??= GC.AllocateUninitializedArray<byte>(pageBytes)))
                {
                    Volatile.Write(ref _page, NoPage);
                }
            }
        }
    }
}
