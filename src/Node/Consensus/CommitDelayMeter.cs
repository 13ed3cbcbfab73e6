using WebEtcd.Raft;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Measures how long the oldest uncommitted entry of a leader has waited. It counts ticks, so a pause of this process
/// adds nothing: the acknowledgements may be waiting in its sockets. Raft thread only.
/// </summary>
internal sealed class CommitDelayMeter(long tickMs)
{
    /// <summary>Entries that find no room are marked later, so their delay is understated.</summary>
    private const int MaxMarks = 4096;

    private readonly Queue<(ulong LastIndex, long Tick)> _marks = new();
    private ulong _term;
    private long _tick;

    /// <summary>Returns zero unless this member leads and has uncommitted entries.</summary>
    public TimeSpan OnTick(RaftStatus status)
    {
        _tick++;
        bool isLeader = status.SoftState.Role == RaftRole.Leader;
        if (!isLeader || status.HardState.Term != _term)
        {
            _marks.Clear();
            _term = status.HardState.Term;
        }

        if (isLeader && _marks.Count < MaxMarks)
        {
            _marks.Enqueue((status.LastIndex, _tick));
        }

        while (_marks.Count > 0 && _marks.Peek().LastIndex <= status.HardState.Commit)
        {
            _marks.Dequeue();
        }

        return _marks.Count == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds((_tick - _marks.Peek().Tick) * tickMs);
    }
}
