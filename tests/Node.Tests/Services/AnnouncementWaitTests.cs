using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>A member that has not announced its name and client URLs is not healthy yet.</summary>
public sealed class AnnouncementWaitTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_health_check_waits_for_the_announcement_or_for_the_limit(bool isAnnounced)
    {
        var time = new WatchedTime();
        await using AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-announce-").FullName, [], services => services.AddSingleton(new AnnouncementWait(time)));

        Task check = node.Get<INodeHealth>().LinearizableReadAsync(CancellationToken.None).AsTask();
        await Task.WhenAny(check, time.Started.Task).Soon();

        Assert.False(check.IsCompleted);
        (TimeSpan limit, Action reachLimit) = await time.Started.Task;
        Assert.Equal(AnnouncementWait.Limit, limit);
        (isAnnounced ? node.Get<AnnouncementWait>().MarkAnnounced : reachLimit)();
        await check.Soon();
    }

    /// <summary>Hands its first timer to the test, and never fires it.</summary>
    private sealed class WatchedTime : TimeProvider
    {
        public TaskCompletionSource<(TimeSpan, Action)> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Started.TrySetResult((dueTime, () => callback(state)));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
