using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Streams;

public sealed class FeedTests : IDisposable
{
    private readonly FakeObserver _observer = new(Views.Cluster(3) with { RecentEvents = [Views.Happened(1, ClusterEventKind.NodeStarted, "before")] });
    private readonly PageUpdateThrottle _turns = new(TimeProvider.System);

    public void Dispose() => _turns.Dispose();

    [Fact]
    public async Task A_feed_shows_the_state_at_once_and_changes_after_it()
    {
        await using ClusterFeed feed = new(_observer, TimeProvider.System, _turns);
        Assert.Equal("before", feed.Events().Single().Text);
        TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        feed.Changed += () =>
        {
            if (feed.Events().Count == 2)
            {
                changed.TrySetResult();
            }

            return Task.CompletedTask;
        };
        feed.Follow();
        _observer.Publish(Views.Cluster(5), Views.Happened(2, ClusterEventKind.LeaderElected, "after"));
        await changed.Task.WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
        Assert.Equal(["after", "before"], feed.Events().Select(item => item.Text));
        Assert.Equal(5, feed.View.Members.Count);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_hidden_tab_is_updated_every_ten_seconds_and_when_it_is_shown()
    {
        var time = new SetSeconds();
        await using ClusterFeed feed = new(_observer, time, _turns) { IsHidden = true };
        (long Second, bool IsHidden)[] steps = [(9, true), (10, true), (19, true), (19, false), (19, true)];
        List<int> updatedSteps = [];
        int step = -1;
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // Each tick prepares the step of the next one.
        feed.ChangedEvenIfHidden += () =>
        {
            if (++step < steps.Length)
            {
                (time.Seconds, feed.IsHidden) = steps[step];
            }
            else
            {
                done.TrySetResult();
            }

            return Task.CompletedTask;
        };
        feed.Changed += () =>
        {
            updatedSteps.Add(step - 1);
            return Task.CompletedTask;
        };
        feed.Follow();
        await done.Task.WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
        Assert.Equal([1, 3], updatedSteps);
    }

    [Fact]
    public async Task Following_twice_subscribes_once_and_leaving_ends_it()
    {
        ClusterFeed feed = new(_observer, TimeProvider.System, _turns);
        feed.Follow();
        feed.Follow();
        Assert.Equal(1, _observer.Subscribers);
        await feed.DisposeAsync();
        Assert.Equal(0, _observer.Subscribers);
    }

    [Fact]
    public async Task Prerendering_needs_no_subscription()
    {
        await using ClusterFeed feed = new(_observer, TimeProvider.System, _turns);
        Assert.Equal(3, feed.View.Members.Count);
        Assert.Equal(0, _observer.Subscribers);
    }

    [Fact]
    public async Task Events_are_limited_and_skipped_ones_counted()
    {
        await using ClusterFeed feed = new(_observer, TimeProvider.System, _turns);
        TaskCompletionSource full = new(TaskCreationOptions.RunContinuationsAsynchronously);
        feed.Changed += () =>
        {
            if (feed.Skipped == 108)
            {
                full.TrySetResult();
            }

            return Task.CompletedTask;
        };
        feed.Follow();
        // 1 earlier event, 600 new ones and 7 lost ones, of which 500 are kept.
        _observer.Publish(Views.Cluster(3), 7, [.. Enumerable.Range(2, 600).Select(i => Views.Happened(i, ClusterEventKind.SlowSync, "e" + i))]);
        await full.Task.WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
        Assert.Equal(FakeObserver.EventsKept, feed.Events().Count);
        Assert.Equal("e601", feed.Events()[0].Text);
    }

    [Fact]
    public void History_drops_the_samples_that_a_corrected_clock_has_left_in_the_future()
    {
        var time = new SteppingTime();
        using ClusterHistory history = new(_observer, time);
        foreach (int hours in (int[])[0, 8, -7])
        {
            time.Step(TimeSpan.FromHours(hours));
            history.Sample();
        }

        Assert.Equal([Views.Start, Views.Start.AddHours(1)], history.Of(1).Select(sample => sample.At));
    }

    [Fact]
    public void History_is_limited_and_drops_removed_members()
    {
        using ClusterHistory history = new(_observer, TimeProvider.System);
        for (int i = 0; i < ClusterHistory.SamplesKept + 10; i++)
        {
            history.Sample();
        }

        Assert.Equal(ClusterHistory.SamplesKept, history.Of(3, int.MaxValue).Count);
        _observer.Publish(Views.Cluster(2));
        history.Sample();
        Assert.Empty(history.Of(3));
        Assert.Equal(96_000_000, history.Of(1)[^1].ResidentBytes);
    }
}
