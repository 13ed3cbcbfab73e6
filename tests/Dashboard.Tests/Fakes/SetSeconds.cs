namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>A monotonic clock that the test sets. Its timers run in real time.</summary>
internal sealed class SetSeconds : TimeProvider
{
    public long Seconds { get; set; }

    public override long TimestampFrequency => 1;

    public override long GetTimestamp() => Seconds;
}
