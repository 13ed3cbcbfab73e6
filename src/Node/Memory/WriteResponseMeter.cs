using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Counts the records in the responses to a batch of writes: previous values, and the ranges of transactions. A committed write can
/// neither wait nor be refused, so only its response is given up, and the state machine adds to the error what the write has done.
/// Used by the thread that applies entries.
/// </summary>
internal sealed class WriteResponseMeter(MemoryBudget budget) : IReadMeter
{
    /// <summary>Smaller responses always pass.</summary>
    private const long UncountedBytes = 64 * 1024;

    private long _bytes;
    private long _takenBytes;
    private long _takenByEarlierWrites;

    /// <summary>Begins the response to the next write of the batch.</summary>
    public WriteResponseMeter Begin()
    {
        _takenByEarlierWrites += _takenBytes;
        _takenBytes = 0;
        _bytes = 0;
        return this;
    }

    public void Add(int recordBytes)
    {
        _bytes += recordBytes + RangeMeter.RecordOverheadBytes;
        if (_bytes <= UncountedBytes)
        {
            return;
        }

        budget.Responses.Take(_bytes - _takenBytes);
        _takenBytes = _bytes;
        if (_bytes > budget.Of(Ceilings.Response) || budget.Responses.UsedBytes > budget.Responses.LimitBytes + budget.WorkBytes)
        {
            budget.Responses.Release(_takenBytes);
            _takenBytes = 0;
            budget.Responses.CountRefused();
            throw new EtcdException(StatusCode.ResourceExhausted, "the member has no memory for the records in its response");
        }
    }

    /// <summary>Releases the bytes of all responses. Their calls count them from now on.</summary>
    public void EndBatch()
    {
        Begin();
        if (_takenByEarlierWrites > 0)
        {
            budget.Responses.Release(_takenByEarlierWrites);
            _takenByEarlierWrites = 0;
        }
    }
}
