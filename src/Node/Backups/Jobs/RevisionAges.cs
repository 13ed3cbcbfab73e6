namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// Remembers which revision this member had at which time of the monotonic clock. The time of a revision comes from
/// the leader's wall clock, so alone it gives a wrong age if clocks differ or are set. Thread-safe.
/// </summary>
internal sealed class RevisionAges
{
    /// <summary>Old samples are merged while their distance is below this part of their age. A year needs about 300.</summary>
    private const int Precision = 8;

    private readonly Lock _gate = new();
    private readonly List<(long Revision, long AtMs)> _samples = [];

    public void Record(long revision, long nowMs)
    {
        lock (_gate)
        {
            if (_samples is [.., var last] && (nowMs <= last.AtMs || revision < last.Revision))
            {
                return;
            }

            _samples.Add((revision, nowMs));
            for (int i = _samples.Count - 2; i > 0; i--)
            {
                if (_samples[i + 1].AtMs - _samples[i - 1].AtMs < (nowMs - _samples[i + 1].AtMs) / Precision)
                {
                    _samples.RemoveAt(i);
                }
            }
        }
    }

    /// <summary>Limits an age by the wall clocks to what this process has seen. Revisions from before its start have no upper limit.</summary>
    public long Correct(long revision, long wallAgeMs, long nowMs)
    {
        lock (_gate)
        {
            int before = _samples.FindLastIndex(sample => sample.Revision < revision);
            long maxMs = before >= 0 ? nowMs - _samples[before].AtMs : long.MaxValue;
            long minMs = before + 1 < _samples.Count ? nowMs - _samples[before + 1].AtMs : 0;
            return Math.Max(minMs, Math.Min(wallAgeMs, maxMs));
        }
    }
}
