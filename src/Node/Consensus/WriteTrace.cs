using System.Diagnostics;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Consensus;

/// <summary>Splits the time of a slow write into the steps of its way through the log.</summary>
/// <param name="self">ID of this member.</param>
internal sealed class WriteTrace(LogTimes times, ulong self)
{
    /// <summary>A batch that comes later than this after a wait for the disk was not delayed by it. One millisecond, in timestamps.</summary>
    private static readonly long MaxGap = Stopwatch.Frequency / 1000;

    /// <param name="answeredAt">Timestamp at which the caller continued with the result.</param>
    public SlowRequest Describe(Proposal proposal, long answeredAt)
    {
        RequestSteps steps = new(proposal.ArrivedAt);
        steps.AddUntil(proposal.QueuedSince > 0 ? proposal.QueuedSince : proposal.RegisteredAt, RequestStepKind.FolderLimit, self);
        steps.AddUntil(proposal.RegisteredAt, RequestStepKind.Turn, self);
        if (proposal.WaitingSince > 0)
        {
            AddRaftThreadWait(steps, proposal.WaitingSince, RequestStepKind.Queue, self);
            steps.AddUntil(proposal.ProposedAt > proposal.WaitingSince ? proposal.ProposedAt : answeredAt, RequestStepKind.NoLeader);
        }

        AddRaftThreadWait(steps, proposal.ProposedAt > 0 ? proposal.ProposedAt : answeredAt, RequestStepKind.Queue, self);
        EntryTimes? entry = proposal.AppliedIndex == 0 ? null : times.Find(proposal.AppliedIndex);
        if (proposal.AppliedIndex == 0)
        {
            steps.AddUntil(answeredAt, proposal.LeaderId == 0 ? RequestStepKind.NoLeader : RequestStepKind.Quorum);
        }
        else if (entry is { Batch.IsLeader: true })
        {
            steps.AddUntil(entry.Batch.At, RequestStepKind.Queue, self);
            AddCommit(steps, entry);
        }
        else
        {
            long committedAt = entry is { CommittedAt: > 0 } ? entry.CommittedAt : proposal.ApplyStartedAt;
            AddRaftThreadWait(steps, committedAt, RequestStepKind.Leader, proposal.LeaderId == self ? 0 : proposal.LeaderId);
        }

        AddRaftThreadWait(steps, proposal.ApplyStartedAt, RequestStepKind.ApplyQueue, self);
        steps.AddUntil(proposal.AppliedAt, RequestStepKind.Apply, self);
        steps.AddUntil(answeredAt, RequestStepKind.Answer, self);
        return new SlowRequest
        {
            MemberId = self,
            Duration = steps.SinceStart(answeredAt),
            Steps = steps.Steps,
            Acks = entry is { Batch.IsLeader: true } ? AcksOf(entry, steps.SinceStart) : [],
            BatchSize = entry is { Batch.IsLeader: true } ? entry.Batch.Count : 0,
            Bytes = proposal.Payload.Length,
        };
    }

    /// <summary>Describes what this member, as the leader, did for the entry of another member's write; null if it does not know.</summary>
    public SlowRequest? DescribeAsLeader(ulong index)
    {
        if (times.Find(index) is not { Batch.IsLeader: true } entry)
        {
            return null;
        }

        // If the leader waited for its disk when the write arrived, so did the write. The leader does not know when the write arrived.
        long appendedAt = entry.Batch.At;
        RequestSteps steps = new(times.WaitsBetween(appendedAt - MaxGap, appendedAt) is [.., var wait] ? wait.StartedAt : appendedAt);
        steps.AddUntil(appendedAt, RequestStepKind.Sync, self);
        AddCommit(steps, entry);
        return new SlowRequest { MemberId = self, Duration = steps.SinceStart(steps.End), Steps = steps.Steps, Acks = AcksOf(entry, steps.SinceStart), BatchSize = entry.Batch.Count };
    }

    /// <summary>Adds the leader's part to a write that another member received. The rest of the time remains as the way to the leader and back.</summary>
    public static SlowRequest Join(SlowRequest request, SlowRequest leaderPart)
    {
        if (request.Steps.Where(step => step.Kind == RequestStepKind.Leader).MaxBy(step => step.Duration) is not { } way)
        {
            return request;
        }

        // The wait for an earlier sync may have begun before the write arrived at the leader, so it is cut to the time that is left.
        TimeSpan surplus = leaderPart.Duration - way.Duration;
        TimeSpan cut = surplus > TimeSpan.Zero ? surplus : TimeSpan.Zero;
        TimeSpan offset = way.Start + way.Duration - leaderPart.Duration;
        IEnumerable<RequestStep> leaderSteps = leaderPart.Steps
            .Select(step => step with
            {
                Start = (step.Start > cut ? step.Start : cut) + offset,
                Duration = step.Start + step.Duration - (step.Start > cut ? step.Start : cut),
            })
            .Where(step => step.Duration > TimeSpan.Zero);
        return request with
        {
            Steps =
            [
                .. request.Steps.TakeWhile(step => step != way),
                .. surplus < TimeSpan.Zero ? [way with { Duration = -surplus }] : Array.Empty<RequestStep>(),
                .. leaderSteps,
                .. request.Steps.SkipWhile(step => step != way).Skip(1),
            ],
            Acks = [.. leaderPart.Acks.Select(ack => ack with { After = ack.After + offset }).Where(ack => ack.After > TimeSpan.Zero)],
            BatchSize = leaderPart.BatchSize,
        };
    }

    /// <summary>The leader's own sync is a step only if it ended before the commit. Otherwise the followers were the quorum.</summary>
    private void AddCommit(RequestSteps steps, EntryTimes entry)
    {
        if (entry.SyncedAt <= entry.CommittedAt)
        {
            steps.AddUntil(entry.SyncedAt, RequestStepKind.Sync, self);
        }

        steps.AddUntil(entry.CommittedAt, RequestStepKind.Quorum, entry.QuorumMemberId);
    }

    private static IReadOnlyList<RequestAck> AcksOf(EntryTimes entry, Func<long, TimeSpan> sinceStart) =>
        [.. entry.Acks.OrderBy(ack => ack.Value).Select(ack => new RequestAck { MemberId = ack.Key, After = sinceStart(ack.Value) })];

    /// <summary>Adds a wait for the raft thread. The time in which that thread waited for the disk is a step of its own.</summary>
    public void AddRaftThreadWait(RequestSteps steps, long until, RequestStepKind kind, ulong memberId)
    {
        if (until <= steps.End)
        {
            return;
        }

        foreach (DiskWaitTime wait in times.WaitsBetween(steps.End, until))
        {
            steps.AddUntil(wait.StartedAt, kind, memberId);
            steps.AddUntil(Math.Min(wait.EndedAt, until), RequestStepKind.Sync, self);
        }

        steps.AddUntil(until, kind, memberId);
    }
}
