namespace WebEtcd.Node.Tests.Consensus;

/// <summary>A clock that only <see cref="Advance"/> moves.</summary>
internal sealed class ManualTime : TimeProvider
{
    private long _ticks;

    /// <summary>Changes the wall clock only.</summary>
    public TimeSpan WallOffset { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(GetTimestamp()) + WallOffset;

    public void Advance(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);
}
