using WebEtcd.Shared.Protos.Limits;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>A folder with a limit, and what it uses. Written on the apply thread, read on any thread.</summary>
public sealed class FolderUsage
{
    /// <summary>What each key counts beyond its name and its value.</summary>
    public const int KeyOverheadBytes = WriteTransaction.RecordOverheadBytes;

    private long _liveBytes;
    private long _addedHistoryBytes;
    private long _puts;
    private long _requestsBeyondBytes;

    internal FolderUsage(LimitRow limit, long liveBytes)
    {
        Limit = limit;
        _liveBytes = liveBytes;
    }

    /// <summary>Must not be modified. A changed limit gets a new <see cref="FolderUsage"/>.</summary>
    public LimitRow Limit { get; }

    /// <summary>Size of the records of the existing keys. It follows from the log alone, so it is the same on all members.</summary>
    public long LiveBytes => Volatile.Read(ref _liveBytes);

    /// <summary>Bytes that have become history since this member has had the limit. Compactions do not lower it.</summary>
    public long AddedHistoryBytes => Volatile.Read(ref _addedHistoryBytes);

    /// <summary>Keys that were put since this member has had the limit, through any member.</summary>
    public long Puts => Volatile.Read(ref _puts);

    /// <summary>Requests that were refused for their bytes since this member has had the limit, or that would have been.</summary>
    public long RequestsBeyondBytes => Volatile.Read(ref _requestsBeyondBytes);

    internal void CountChange(int recordBytes, int growthBytes, bool isPut)
    {
        Volatile.Write(ref _addedHistoryBytes, _addedHistoryBytes + recordBytes - growthBytes);
        Volatile.Write(ref _liveBytes, _liveBytes + growthBytes);
        Volatile.Write(ref _puts, _puts + (isPut ? 1 : 0));
    }

    internal void CountRequestBeyondBytes() => Volatile.Write(ref _requestsBeyondBytes, _requestsBeyondBytes + 1);
}

/// <summary>All folders with a limit, sorted. The set is immutable: setting a limit creates a new one.</summary>
public sealed class LimitedFolders
{
    public static readonly LimitedFolders None = new([]);

    private readonly FolderUsage[] _folders;

    /// <summary>For each folder, the position of the nearest folder around it; -1 for none.</summary>
    private readonly int[] _parents;

    internal LimitedFolders(IEnumerable<FolderUsage> folders)
    {
        _folders = [.. folders];
        Array.Sort(_folders, static (left, right) => left.Limit.Folder.Span.SequenceCompareTo(right.Limit.Folder.Span));
        _parents = new int[_folders.Length];
        for (int i = 0; i < _folders.Length; i++)
        {
            _parents[i] = FindFrom(i - 1, _folders[i].Limit.Folder.Span);
        }
    }

    public bool IsEmpty => _folders.Length == 0;

    public IReadOnlyList<FolderUsage> All => _folders;

    /// <summary>The folders that contain a key, the innermost first. Allocates nothing.</summary>
    public Enumerator Around(ReadOnlySpan<byte> key)
    {
        int low = 0;
        int high = _folders.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = _folders[middle].Limit.Folder.Span.SequenceCompareTo(key) <= 0 ? (middle + 1, high) : (low, middle);
        }

        return new Enumerator(this, FindFrom(low - 1, key));
    }

    /// <summary>A folder that contains the key also contains the last folder that sorts before the key, or is that folder.</summary>
    private int FindFrom(int position, ReadOnlySpan<byte> key)
    {
        while (position >= 0 && !key.StartsWith(_folders[position].Limit.Folder.Span))
        {
            position = _parents[position];
        }

        return position;
    }

    /// <summary>Walks from a folder to the folders around it.</summary>
    public struct Enumerator(LimitedFolders folders, int first)
    {
        private int _next = first;

        public FolderUsage Current { get; private set; } = null!;

        public readonly Enumerator GetEnumerator() => this;

        public bool MoveNext()
        {
            if (_next < 0)
            {
                return false;
            }

            Current = folders._folders[_next];
            _next = folders._parents[_next];
            return true;
        }
    }
}
