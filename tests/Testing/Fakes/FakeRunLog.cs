using WebEtcd.Shared.Services;

namespace WebEtcd.Testing.Fakes;

/// <summary>The unfinished runs of a <see cref="FakeStore"/>, as one member sees them.</summary>
public sealed class FakeRunLog(FakeStore store, ulong memberId = 1) : IRunLog
{
    /// <summary>Limits with which a few dozen keys take several steps.</summary>
    public static readonly RunLimits Small = new(1536 * 1024, 32);

    public RunLimits Limits { get; set; } = new(1536 * 1024, 10_000);

    public TimeSpan AdmitStep(IEnumerable<byte[]> puts, bool isOverdue) => TimeSpan.Zero;

    public ValueTask<RunList> ListAsync(CallContext context) => ValueTask.FromResult(new RunList("", memberId, store.Runs.All));
}
