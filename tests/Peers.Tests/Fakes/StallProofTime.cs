using System.Diagnostics;

namespace WebEtcd.Peers.Tests.Fakes;

/// <summary>
/// The system's clock, except that at most one step passes between two readings.
/// So a stall of the process does not look like a silent peer.
/// </summary>
internal sealed class StallProofTime(TimeSpan maxStep) : TimeProvider
{
    private readonly Lock _gate = new();
    private long _lastReading = Stopwatch.GetTimestamp();
    private long _now;

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            long reading = Stopwatch.GetTimestamp();
            _now += Math.Min(reading - _lastReading, (long)(maxStep.TotalSeconds * TimestampFrequency));
            _lastReading = reading;
            return _now;
        }
    }
}
