using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Locks;

/// <summary>
/// An impatient client of one lock or election. It often abandons a call, and then repeats it with the same lease at any member, or takes a
/// new lease. It never renews a lease, so a key that stays in the queue blocks it only for seconds.
/// </summary>
internal sealed class QueueClient(QueueRun run, bool campaigns)
{
    private const long TtlSeconds = 3;

    private readonly Scheduler _scheduler = run.World.Scheduler;

    public void TakeLease()
    {
        long lease = run.World.NextLeaseId();
        run.World.AskGrant(_scheduler.OneOf(run.World.Running), lease, TtlSeconds, isGranted => Continue(lease, repeatPercent: isGranted ? 100 : 0));
    }

    private void Continue(long lease, int repeatPercent) => _scheduler.After(_scheduler.Around(WorldSettings.Millisecond), () =>
    {
        if (run.IsOver)
        {
            return;
        }

        if (_scheduler.Chance(repeatPercent))
        {
            Ask(lease);
        }
        else
        {
            TakeLease();
        }
    });

    private void Ask(long lease)
    {
        string? value = campaigns ? _scheduler.OneOf(["a", "b"]) : null;
        QueueCall call = run.AddCall(_scheduler.OneOf(run.World.Running).Life!, lease, value);
        bool isWaiting = true;
        call.Send(run.DrawDelayUs(), onEnd: () =>
        {
            if (isWaiting)
            {
                isWaiting = false;
                OnAnswer(call, lease);
            }
        });

        long patienceUs = _scheduler.Around(_scheduler.OneOf([4, 40, 400, 2000]) * WorldSettings.Millisecond);
        _scheduler.After(patienceUs, () =>
        {
            if (isWaiting)
            {
                isWaiting = false;
                call.Cancel(run.DrawDelayUs());
                Continue(lease, repeatPercent: 80);
            }
        });
    }

    private void OnAnswer(QueueCall call, long lease)
    {
        if (call.Outcome != QueueOutcome.Held)
        {
            Continue(lease, repeatPercent: 30);
            return;
        }

        _scheduler.After(_scheduler.Around(_scheduler.OneOf([10, 200]) * WorldSettings.Millisecond), () =>
        {
            call.Release();
            Continue(lease, repeatPercent: 20);
        });
    }
}
