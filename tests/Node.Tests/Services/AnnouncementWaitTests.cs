using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Foundation;

namespace WebEtcd.Node.Tests.Services;

public sealed class AnnouncementWaitTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    private readonly SteppedTime _time = new();

    [Fact]
    public async Task The_time_without_a_quorum_does_not_count_and_the_announcement_ends_the_wait()
    {
        var wait = new AnnouncementWait(_time);
        _time.Advance(AnnouncementWait.Limit * 10);
        Task waiting = wait.WaitAsync(CancellationToken.None);
        Assert.False(waiting.IsCompleted);

        wait.MarkAnnounced();
        await waiting.WaitAsync(Deadline, TestContext.Current.CancellationToken);
        Assert.True(wait.IsAnnounced);
    }

    [Fact]
    public async Task An_announcement_that_hangs_delays_only_the_first_calls()
    {
        var wait = new AnnouncementWait(_time);
        Task waiting = wait.WaitAsync(CancellationToken.None);
        _time.Advance(AnnouncementWait.Limit);

        await waiting.WaitAsync(Deadline, TestContext.Current.CancellationToken);
        Assert.True(wait.WaitAsync(CancellationToken.None).IsCompletedSuccessfully);
        Assert.False(wait.IsAnnounced);
    }

    [Fact]
    public async Task A_cancelled_probe_does_not_end_the_wait_of_the_next()
    {
        var wait = new AnnouncementWait(_time);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.WaitAsync(new CancellationToken(canceled: true)));
        Assert.False(wait.WaitAsync(CancellationToken.None).IsCompleted);
    }
}
