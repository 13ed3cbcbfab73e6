using System.Diagnostics;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Spans;

/// <summary>Adds the steps of a write, as Slow requests measures them, to the span of its request. Each step is an event at its start.</summary>
internal static class WriteSteps
{
    /// <summary>One request may make thousands of writes, as an import does.</summary>
    public const int MaxEvents = 32;

    /// <summary>The sampled span of the calling request; null without one, or if the work has outlived its request. Does not allocate.</summary>
    public static Activity? CurrentSpan =>
        Activity.Current is { Recorded: true, IsStopped: false, Source.Name: RequestSpans.SourceName } span ? span : null;

    /// <summary>Call at the end of the write.</summary>
    public static void AddTo(Activity span, SlowRequest write)
    {
        DateTimeOffset arrivedAt = DateTimeOffset.UtcNow - write.Duration;
        foreach (RequestStep step in write.Steps.Take(MaxEvents - span.Events.Count()))
        {
            ActivityTagsCollection tags = new() { ["webetcd.duration_ms"] = step.Duration.TotalMilliseconds };
            if (step.MemberId != 0)
            {
                tags["webetcd.member_id"] = Units.MemberId(step.MemberId);
            }

            span.AddEvent(new ActivityEvent(NameOf(step.Kind), arrivedAt + step.Start, tags));
        }
    }

    private static string NameOf(RequestStepKind kind) => kind switch
    {
        RequestStepKind.FolderLimit => "folder limit",
        RequestStepKind.Turn => "fair queue",
        RequestStepKind.Queue => "raft queue",
        RequestStepKind.NoLeader => "no leader",
        RequestStepKind.Leader => "leader",
        RequestStepKind.Sync => "WAL sync",
        RequestStepKind.Quorum => "quorum",
        RequestStepKind.ApplyQueue => "apply queue",
        RequestStepKind.Apply => "apply",
        RequestStepKind.Answer => "response",
        _ => kind.ToString(),
    };
}
