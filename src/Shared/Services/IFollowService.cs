namespace WebEtcd.Shared.Services;

/// <summary>What a cluster knows about the cluster that it copies, and the steps to take over from it. Exists on nodes that were started with <c>--follow</c>.</summary>
public interface IFollowService
{
    FollowStatus Current { get; }

    /// <summary>Compares the hashes of both histories at one revision now. Needs the role root.</summary>
    Task<HistoryComparison> CompareAsync(CallContext call);

    /// <summary>Takes over, or shows with a dry run what is missing. Returns each step as it begins and ends. The leader goes on if the caller disconnects. Needs the role root.</summary>
    IAsyncEnumerable<TakeOverStep> TakeOverAsync(TakeOverOptions options, CallContext call);

    /// <summary>Makes this cluster follow again and lets the source accept writes. Refused if this cluster has accepted writes since it took over. Needs the role root.</summary>
    Task ReturnToSourceAsync(CallContext call);
}

public enum FollowPhase
{
    /// <summary>The first backup is being copied. Keys cannot be read yet.</summary>
    Copying,

    /// <summary>Changes of the source are applied as they happen. Writes are refused or forwarded.</summary>
    Following,

    /// <summary>A takeover has begun. Both clusters may refuse writes.</summary>
    TakingOver,

    /// <summary>This cluster accepts writes and follows no longer.</summary>
    Independent,
}

/// <summary>What the source does with the writes of its clients. Members send each other the numbers.</summary>
public enum SourceWrites
{
    Unknown = 0,
    Accepted = 1,
    Fenced = 2,

    /// <summary>Refused because of an alarm other than the fence, such as NOSPACE.</summary>
    Alarm = 3,
}

/// <param name="Source">Endpoints of the source, without credentials.</param>
/// <param name="Revision">Last revision that this cluster has copied.</param>
/// <param name="SourceRevision">Last known revision of the source; 0 while it is unknown.</param>
/// <param name="SourceSeenAt">When the source last answered.</param>
/// <param name="CopiedShare">Progress of the first copy, or of a repair, from 0 to 1; null at other times.</param>
/// <param name="SourceWritesPerSecond">Revisions per second that clients still write to the source.</param>
/// <param name="Problem">What prevents this cluster from following, and what to do; null if nothing does.</param>
public sealed record FollowStatus(
    FollowPhase Phase,
    string Source,
    long Revision,
    long SourceRevision,
    DateTimeOffset? SourceSeenAt,
    double? CopiedShare,
    double SourceWritesPerSecond,
    HistoryComparison? LastComparison,
    string? Problem)
{
    /// <summary>False until the first copy has ended. Reads are refused until then.</summary>
    public bool HasKeys => Phase != FollowPhase.Copying || Revision > 1;

    /// <summary>Steps of the running takeover, or of the last one, also if another client started it.</summary>
    public IReadOnlyList<TakeOverStep> Steps { get; init; } = [];

    /// <summary>Whether writes of clients are sent to the source instead of refused.</summary>
    public bool ForwardsWrites { get; init; }

    /// <summary>Whether this member never fences the source or takes over (<c>--follow-read-only</c>).</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether copying has stopped, because the source was restored or replaced. <see cref="Problem"/> says how that was found.</summary>
    public bool HasOtherHistory { get; init; }

    /// <summary>Whether the source has answered within the last seconds. Otherwise its revision is old, and its writes are not known.</summary>
    public bool IsSourceAnswering { get; init; }

    /// <summary>By the source's last answer.</summary>
    public SourceWrites SourceWrites { get; init; }

    /// <summary>Why the source refuses this cluster, although it runs; null if it does not.</summary>
    public string? SourceRefusal { get; init; }

    /// <summary>The revision of the takeover, if clients have changed the source after it; otherwise 0.</summary>
    public long PutAfterRevision { get; init; }

    /// <summary>Revisions that the source has and this cluster does not have yet.</summary>
    public long Lag => Math.Max(0, SourceRevision - Revision);
}

/// <summary>Hashes of both histories at one revision.</summary>
public sealed record HistoryComparison(DateTimeOffset At, long Revision, uint SourceHash, uint OwnHash)
{
    public bool AreEqual => SourceHash == OwnHash;
}

/// <param name="IsDryRun">Change nothing.</param>
/// <param name="FencesSource">Let the source refuse writes before this cluster accepts them.</param>
/// <param name="AcceptsLostSource">Take over although the source does not answer. Its last writes may be missing.</param>
public sealed record TakeOverOptions(bool IsDryRun, bool FencesSource, bool AcceptsLostSource);

/// <param name="Name">What the step does, such as "Fence the source".</param>
/// <param name="Detail">Figures, or the reason of a failure.</param>
public sealed record TakeOverStep(string Name, TakeOverStepState State, string Detail);

public enum TakeOverStepState
{
    Running,
    Done,

    /// <summary>A dry run does not execute this step.</summary>
    Planned,

    /// <summary>The takeover ends here, and its fence is removed when the source answers.</summary>
    Failed,
}
