using System.Diagnostics.CodeAnalysis;

namespace WebEtcd.Http2;

/// <summary>The open streams of a connection, and objects of closed streams that can be reused. Thread-safe.</summary>
internal sealed class OpenStreams(IConnectionMemory? memory)
{
    private const int MaxReusable = 64;
    private const int MaxReusableInCrowd = 2;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Http2Stream> _open = [];
    private readonly Stack<Http2Stream> _reusable = new();

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _open.Count;
            }
        }
    }

    public void Add(Http2Stream stream)
    {
        lock (_gate)
        {
            _open.Add(stream.Id, stream);
        }
    }

    public bool TryGet(int id, [NotNullWhen(true)] out Http2Stream? stream)
    {
        lock (_gate)
        {
            return _open.TryGetValue(id, out stream);
        }
    }

    /// <summary>Returns false if another thread has already removed the stream.</summary>
    public bool Remove(Http2Stream stream)
    {
        lock (_gate)
        {
            return _open.Remove(stream.Id);
        }
    }

    /// <summary>Keeps the object of a closed stream for another request.</summary>
    public void KeepForReuse(Http2Stream stream)
    {
        lock (_gate)
        {
            if (_reusable.Count < (memory is { IsCrowded: true } ? MaxReusableInCrowd : MaxReusable))
            {
                _reusable.Push(stream);
            }
        }
    }

    /// <summary>
    /// Returns the object of a closed stream for reuse; null if no such object is left. Only the connection's reader may call it, so that it never holds a reference to a reused object.
    /// </summary>
    public Http2Stream? TakeReusable()
    {
        lock (_gate)
        {
            return _reusable.TryPop(out Http2Stream? stream) ? stream : null;
        }
    }

    public Http2Stream[] GetAll()
    {
        lock (_gate)
        {
            return [.. _open.Values];
        }
    }
}
