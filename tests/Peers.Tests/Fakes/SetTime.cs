namespace WebEtcd.Peers.Tests.Fakes;

/// <summary>A clock that only the test moves.</summary>
internal sealed class SetTime : TimeProvider
{
    public TimeSpan Elapsed { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddYears(60) + Elapsed;
}
