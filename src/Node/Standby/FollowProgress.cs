using System.Collections.Immutable;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Standby;

/// <summary>What the leader knows about the source and the current takeover. Other members get it from the leader. Immutable.</summary>
/// <param name="SourceSeenAt">This member's <see cref="CopyCluster.Uptime"/> when the source last answered the leader.</param>
/// <param name="CopyProblem">Why no revisions are copied; null if they are.</param>
/// <param name="CheckProblem">Why source and copy cannot be compared; null if they can.</param>
/// <param name="TakeOverId">The takeover to which <paramref name="Steps"/> belong.</param>
internal sealed record FollowProgress(
    long SourceRevision,
    TimeSpan? SourceSeenAt,
    double? CopiedShare,
    double SourceWritesPerSecond,
    HistoryComparison? LastComparison,
    string? CopyProblem,
    string? CheckProblem,
    ulong TakeOverId,
    ImmutableArray<TakeOverStep> Steps)
{
    public static FollowProgress None { get; } = new(0, null, null, 0, null, null, null, 0, []);

    public string? Problem => CopyProblem ?? CheckProblem;

    public SourceWrites SourceWrites { get; init; }

    /// <summary>The revision of the last takeover after which clients have changed the source; 0 for none.</summary>
    public long PutAfterRevision { get; init; }

    /// <summary>Why the source has refused the last check, although it answers; null if it has not.</summary>
    public string? Refusal { get; init; }

    /// <summary>Takes over the leader's knowledge. A leader that has just started may be unable to find the source's late keys again.</summary>
    public FollowProgress Adopt(FollowProgress leaders) => leaders with { PutAfterRevision = Math.Max(PutAfterRevision, leaders.PutAfterRevision) };

    /// <summary>Times are sent as ages, because the clocks of members differ.</summary>
    public FollowProgressMessage ToMessage(DateTimeOffset now, TimeSpan uptime)
    {
        var message = new FollowProgressMessage
        {
            SourceRevision = SourceRevision,
            SourceWritesPerSecond = SourceWritesPerSecond,
            CopyProblem = CopyProblem ?? "",
            CheckProblem = CheckProblem ?? "",
            TakeOverId = TakeOverId,
            SourceWrites = (int)SourceWrites,
            PutAfterRevision = PutAfterRevision,
            Refusal = Refusal ?? "",
            Steps = { Steps.Select(static step => new TakeOverStepMessage { Name = step.Name, State = (int)step.State, Detail = step.Detail }) },
        };
        if (SourceSeenAt is { } seenAt)
        {
            message.SourceAgeMs = Math.Max(0, (long)(uptime - seenAt).TotalMilliseconds);
        }

        if (CopiedShare is { } share)
        {
            message.CopiedShare = share;
        }

        if (LastComparison is { } last)
        {
            message.LastComparison = new HistoryComparisonMessage { AgeMs = AgeMs(last.At, now), Revision = last.Revision, SourceHash = last.SourceHash, OwnHash = last.OwnHash };
        }

        return message;
    }

    public static FollowProgress Of(FollowProgressMessage message, DateTimeOffset now, TimeSpan uptime) => new(
        message.SourceRevision,
        message.HasSourceAgeMs ? uptime - TimeSpan.FromMilliseconds(message.SourceAgeMs) : null,
        message.HasCopiedShare ? message.CopiedShare : null,
        message.SourceWritesPerSecond,
        message.LastComparison is { } last ? new HistoryComparison(now.AddMilliseconds(-last.AgeMs), last.Revision, last.SourceHash, last.OwnHash) : null,
        TextOrNull(message.CopyProblem),
        TextOrNull(message.CheckProblem),
        message.TakeOverId,
        [.. message.Steps.Select(static step => new TakeOverStep(step.Name, (TakeOverStepState)step.State, step.Detail))])
    {
        SourceWrites = (SourceWrites)message.SourceWrites,
        PutAfterRevision = message.PutAfterRevision,
        Refusal = TextOrNull(message.Refusal),
    };

    private static long AgeMs(DateTimeOffset at, DateTimeOffset now) => Math.Max(0, (long)(now - at).TotalMilliseconds);

    private static string? TextOrNull(string text) => text.Length == 0 ? null : text;
}

/// <summary>Holds the current <see cref="FollowProgress"/>. Thread-safe.</summary>
internal sealed class FollowProgressHolder
{
    private readonly Lock _gate = new();
    private volatile FollowProgress _current = FollowProgress.None;

    public FollowProgress Current => _current;

    public void Update(Func<FollowProgress, FollowProgress> change)
    {
        lock (_gate)
        {
            _current = change(_current);
        }
    }
}
