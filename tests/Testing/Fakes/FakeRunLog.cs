using WebEtcd.Shared.Services;

namespace WebEtcd.Testing.Fakes;

/// <summary>The unfinished runs of a <see cref="FakeStore"/>, as one member sees them.</summary>
public sealed class FakeRunLog(FakeStore store, ulong memberId = 1) : IRunLog
{
    /// <summary>Limits with which a few dozen keys take several steps.</summary>
    public static readonly RunLimits Small = new(1536 * 1024, 32);

    public RunLimits Limits { get; set; } = new(1536 * 1024, 10_000);

    public TimeSpan AdmitStep(IEnumerable<byte[]> puts, bool isOverdue) => TimeSpan.Zero;

    /// <summary>Runs before each list, and so before the start of each run. It can hold the list up or fail it.</summary>
    public Func<Task>? BeforeList { get; set; }

    public async ValueTask<RunList> ListAsync(CallContext context)
    {
        await (BeforeList?.Invoke() ?? Task.CompletedTask);
        return new RunList("", memberId, store.Runs.All);
    }
}
