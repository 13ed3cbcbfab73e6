using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Takes the memory of one read before its records leave the store. A read cannot wait in the middle. So if the memory is used up,
/// the read ends with <see cref="MustWait"/>, and its caller waits and reads again. Used by one thread at a time.
/// </summary>
internal sealed class ReadPermit(RunningReads reads) : IReadMeter, IDisposable
{
    /// <summary>Smaller reads touch no shared counter.</summary>
    private const int FreeBytes = 64 * 1024;

    private long _takenBytes;
    private long _missedBytes;
    private bool _hasWaited;

    public bool MustWait => _missedBytes > 0;

    /// <summary>For the read of a single key. <see cref="RangeMeter"/> adds up the records of other reads.</summary>
    public void Expect(int recordBytes) => Cover(recordBytes);

    public void Add(int recordBytes)
    {
    }

    /// <summary>Makes sure that the read may hold this much.</summary>
    /// <exception cref="EtcdException">The memory is used up.</exception>
    public void Cover(long bytes)
    {
        if (bytes <= _takenBytes + FreeBytes)
        {
            return;
        }

        // A read waits only once, since it could otherwise lose its turn for ever.
        if (_hasWaited)
        {
            reads.Take(bytes - _takenBytes);
        }
        else if (!reads.TryTake(bytes - _takenBytes))
        {
            _missedBytes = bytes;
            throw new EtcdException(MemoryErrors.UsedUp(reads.Share));
        }

        _takenBytes = bytes;
    }

    /// <summary>Waits for the memory that the read has missed, and at least for all that a <see cref="RangeMeter"/> leaves uncounted.</summary>
    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        Dispose();
        long bytes = Math.Max(_missedBytes, RangeMeter.StepBytes);
        _missedBytes = 0;
        await reads.TakeAsync(bytes, cancellation);
        _takenBytes = bytes;
        _hasWaited = true;
    }

    public void Dispose()
    {
        if (_takenBytes > 0)
        {
            reads.Release(_takenBytes);
            _takenBytes = 0;
        }
    }
}
