using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Logic.Traces;

/// <summary>
/// What one member did at once: an arrival, what it caused, and the messages that followed.
/// A step is one row of the diagram.
/// </summary>
internal sealed class TraceStep
{
    /// <summary>A longer wait between two events gets a row of its own.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(3);

    public List<TraceMoment> Moments { get; } = [];

    /// <summary>Gives the step its time. It lies between the arrival and the sendings, so all arrows point down.</summary>
    public TraceMoment Main => Moments.FindLast(moment => !moment.Kind.IsSending()) ?? Moments[0];

    public static List<TraceStep> Group(List<TraceMoment> timeline)
    {
        List<TraceStep> steps = [];
        foreach (TraceMoment moment in timeline)
        {
            TraceStep? step = steps.FindLast(other => other.Main.Member == moment.Member);
            if (step is null || !Continues(step.Moments[^1], moment))
            {
                steps.Add(step = new TraceStep());
            }

            step.Moments.Add(moment);
        }

        return [.. steps.OrderBy(step => timeline.IndexOf(step.Main))];
    }

    private static bool Continues(TraceMoment last, TraceMoment next)
    {
        if (next.At - last.At > MaxPause || last.IsOfClient || next.IsOfClient || next.Kind.IsArrival())
        {
            return false;
        }

        return last.Kind.IsSending()
            ? next.Kind == last.Kind
            : next.Cause == last
                && (last.Kind, next.Kind) is not ((Appended, Synced) or (Synced, Committed) or (Committed, Applied) or (ReadConfirmed, _));
    }
}
