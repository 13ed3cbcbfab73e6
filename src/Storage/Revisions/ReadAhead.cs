using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Reads ahead if a thread reads records sequentially, as for lists of keys that were written in their order, because FasterKV reads each record with a separate call. Each thread
/// has its own object.
/// </summary>
internal sealed class ReadAhead
{
    /// <summary>Longer reads are not buffered.</summary>
    public const int MaxBufferedRead = 16 * 1024;

    private const int ChunkBytes = 64 * 1024;

    // The next record may come after the unused end of a page, or after records that are skipped.
    public const int MaxGapBytes = 4096;

    // Read ahead only after this many consecutive reads, so that random reads cost nothing.
    private const int MinSequentialReads = 3;

    [ThreadStatic]
    private static ReadAhead? s_forThread;

    private byte[] _chunk = [];
    private ReadPlace _chunkPlace;
    private int _chunkLength;
    private ReadPlace _lastReadEnd;
    private int _sequentialReads;

    public static ReadAhead ForThread => s_forThread ??= new ReadAhead();

    /// <summary>Reads like <see cref="IDiskFile.Read"/>.</summary>
    /// <param name="place">The position to read from. Data that was read ahead with another <see cref="ReadPlace.ChangeCount"/> is not used.</param>
    public int Read(IDiskFile file, ReadPlace place, Span<byte> target)
    {
        if (TryCopy(place, target))
        {
            _lastReadEnd = place with { Offset = place.Offset + target.Length };
            return target.Length;
        }

        _sequentialReads = place.IsInSameFile(_lastReadEnd) && place.Offset >= _lastReadEnd.Offset - MaxBufferedRead && place.Offset <= _lastReadEnd.Offset + MaxGapBytes ? _sequentialReads + 1 : 0;
        _lastReadEnd = place with { Offset = place.Offset + target.Length };
        if (_sequentialReads >= MinSequentialReads)
        {
            FillChunk(file, place);
            if (TryCopy(place, target))
            {
                return target.Length;
            }
        }

        return file.Read(place.Offset, target);
    }

    private bool TryCopy(ReadPlace place, Span<byte> target)
    {
        long from = place.Offset - _chunkPlace.Offset;
        if (_chunkLength == 0 || !place.IsInSameFile(_chunkPlace) || place.ChangeCount != _chunkPlace.ChangeCount || from < 0 || from + target.Length > _chunkLength)
        {
            return false;
        }

        _chunk.AsSpan((int)from, target.Length).CopyTo(target);
        return true;
    }

    private void FillChunk(IDiskFile file, ReadPlace place)
    {
        _chunkLength = 0;
        _chunk = _chunk.Length == 0 ? new byte[ChunkBytes] : _chunk;
        _chunkLength = file.Read(place.Offset, _chunk);
        _chunkPlace = place;
    }

    /// <summary>A position in the files of a store.</summary>
    /// <param name="Store">Number of the store, unique in the process.</param>
    /// <param name="ChangeCount">Number of changes to the store so far.</param>
    internal readonly record struct ReadPlace(long Store, int Segment, long Offset, long ChangeCount)
    {
        public bool IsInSameFile(in ReadPlace other) => Store == other.Store && Segment == other.Segment;
    }
}
