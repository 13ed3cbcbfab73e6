using System.Globalization;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Observation;

/// <summary>Reports changes that a wrong clock has dated.</summary>
internal sealed class ChangeTimeFindings(EtcdStateMachine stateMachine, TimeProvider time) : IFindingSource
{
    private static readonly TimeSpan StepReportTime = TimeSpan.FromDays(1);

    public IEnumerable<Finding> FindProblems()
    {
        DateTimeOffset now = time.GetUtcNow();
        long revision = stateMachine.Kv.CurrentRevision;
        if (stateMachine.Browser.OriginOf(revision) is { } last && WallClock.IsInFuture(last.Time, now))
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ChangeInFuture,
                "The last change is dated in the future",
                $"Revision {revision} has the time {Format(last.TimeMs)}: the leader's clock was ahead, or this member's clock is behind.",
                "Synchronize the clocks of all members. The next change then has the right time.");
        }

        if (stateMachine.Browser.LastClockStep is { } step && (now - DateTimeOffset.FromUnixTimeMilliseconds(step.ToMs)).Duration() < StepReportTime)
        {
            yield return new Finding(
                FindingLevel.Advice,
                FindingCodes.ClockSetBack,
                "The leader's clock was set back",
                $"Revision {step.Revision} has the time {Format(step.ToMs)}, but the change before it has the time {Format(step.FromMs)}.",
                "Check that the clocks are now correct. For changes that were made while a clock was wrong, "
                    + "use revisions instead of times.");
        }
    }

    private static string Format(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
