namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>The real clock, but all measured durations are zero. A page stops following changes after a slow query.</summary>
internal sealed class InstantQueries : TimeProvider
{
    public override long GetTimestamp() => 0;
}
