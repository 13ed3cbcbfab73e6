using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Describes in words where the time of a slow request went.</summary>
public static class SlowRequestText
{
    /// <summary>The longest part of a request, such as "312 of 340 ms: disk of n2".</summary>
    /// <param name="nameOf">Returns the name of a member.</param>
    public static string CauseOf(SlowRequest request, Func<ulong, string> nameOf)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (LongestOf(request) is not { } longest)
        {
            return Units.LatencyInSentence(request.Duration);
        }

        string part = Units.LatencyInSentence(longest.Duration);
        string total = Units.LatencyInSentence(request.Duration);

        // "312 of 340 ms" has the unit once.
        string times = part == total ? total
            : part.Split(' ')[1] == total.Split(' ')[1] ? $"{part.Split(' ')[0]} of {total}"
            : $"{part} of {total}";
        return $"{times}: {NameOf(longest, nameOf)}";
    }

    /// <summary>The kind of step and member that took longest, with the sum of their steps; null for a request without steps.</summary>
    public static RequestStep? LongestOf(SlowRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.Steps
            .GroupBy(step => (step.KindName, step.MemberId))
            .Select(steps => steps.First() with { Duration = new TimeSpan(steps.Sum(step => step.Duration.Ticks)) })
            .MaxBy(step => step.Duration);
    }

    /// <summary>What the request waited for in a step.</summary>
    public static string NameOf(RequestStep step, Func<ulong, string> nameOf)
    {
        ArgumentNullException.ThrowIfNull(step);
        ArgumentNullException.ThrowIfNull(nameOf);
        string member = step.MemberId == 0 ? "" : nameOf(step.MemberId);
        return step.Kind switch
        {
            RequestStepKind.FolderLimit => "delayed by the limit of a folder",
            RequestStepKind.Turn => $"waiting for its turn among the writes at {member}",
            RequestStepKind.Queue => $"waiting for the raft thread of {member}",
            RequestStepKind.NoLeader => "waiting for a leader",
            RequestStepKind.Leader => member.Length == 0 ? "on the way to the leader and back" : $"on the way to leader {member} and back",
            RequestStepKind.Sync => $"sync of {member}'s disk",
            RequestStepKind.Quorum => member.Length == 0 ? "no answer from a quorum" : $"answer of {member}",
            RequestStepKind.ApplyQueue => $"earlier writes are applied on {member}",
            RequestStepKind.Apply => $"applying on {member}",
            RequestStepKind.Answer => $"{member} is busy: the answer waits for a thread",
            RequestStepKind.ReadQueue => "waiting for the next confirmation of the leader",
            RequestStepKind.ReadIndex => member.Length == 0 ? "the leader confirms that it still leads" : $"leader {member} confirms that it still leads",
            RequestStepKind.AppliedIndex => $"{member} receives and applies earlier writes",
            RequestStepKind.Read => $"reading on {member}",
            _ => "another step",
        };
    }
}
