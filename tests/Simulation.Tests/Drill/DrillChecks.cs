using System.Diagnostics.CodeAnalysis;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// The invariants of a drill. Every write that the production cluster has acknowledged is in the serving cluster or can be restored, unless the
/// operator chose to lose it or the manual names that loss. Members that serve agree. Data or backups in danger have a finding.
/// </summary>
internal sealed class DrillChecks
{
    /// <summary>The place is listed once a minute, and a finding needs some seconds more.</summary>
    public const long NoticeUs = 80 * WorldSettings.Second;

    /// <summary>A change of the leader, and then a member that takes over the saving.</summary>
    private const long SavingUs = 20 * WorldSettings.Second;

    private readonly DrillWorld _world;
    private readonly RestoreTool _tool;
    private readonly Dictionary<string, (long Revision, long AtUs)> _owed = [];
    private readonly Dictionary<(ulong Cluster, ulong Term, ulong Index), long> _revisions = [];

    public DrillChecks(DrillWorld world, RestoreTool tool)
    {
        _world = world;
        _tool = tool;
        Writer = new KeyWriter(world) { OnAcknowledged = OnAcknowledged, IsPaused = () => AreWritesPaused };
        Writer.Start();
        world.Scheduler.Every(WorldSettings.Second / 2, CheckAgreement);
    }

    public KeyWriter Writer { get; }

    /// <summary>The cluster that the operator regards as production; 0 while all its data is lost.</summary>
    public ulong ClusterId { get; set; }

    /// <summary>A volume that the operator has knowingly forced into a cluster of its own.</summary>
    public Volume? Rival { get; set; }

    /// <summary>Set while disks are set back. The members then need not agree or have every write, and these checks judge instead.</summary>
    public CopyChecks? Copies { get; set; }

    /// <summary>Set if the pods may be in several clusters, even with the same IDs. The operator then judges the end.</summary>
    public bool ExpectsSeveralClusters { get; set; }

    public bool AreWritesPaused { get; set; }

    /// <summary>The highest revision that clients of production have seen.</summary>
    public long HighestRevision { get; private set; }

    /// <summary>When the bucket was last down, or cut a file.</summary>
    public long TroubleUs { get; set; } = long.MinValue / 2;

    /// <summary>Since when production has had a quorum without an interruption by the operator.</summary>
    public long SteadySinceUs { get; set; }

    public IReadOnlyCollection<string> Owed => _owed.Keys;

    private long NowUs => _world.Scheduler.NowUs;

    [DoesNotReturn]
    public static void Fail(string violation) => throw new InvalidOperationException(violation);

    /// <summary>Whether a member has stopped with another history, or has the alarm for one.</summary>
    public static bool ReportsDifference(MemberLife life) =>
        life.Runtime.Consensus.Divergence.IsDeclared || life.State.Alarms.IsActive(AlarmType.Corrupt);

    /// <summary>The operator chooses this state, and so gives up the writes that it lacks.</summary>
    public void Choose(IReadOnlySet<string> keys, long? startRevision = null)
    {
        _revisions.Clear();
        foreach ((string key, (long revision, long atUs)) in _owed.ToList())
        {
            _owed.Remove(key);
            if (keys.Contains(key))
            {
                _owed[key] = (startRevision ?? revision, atUs);
            }
        }
    }

    public string? FindMissingKey(MemberLife life) => _owed.Keys.Except(KeyWriter.KeysOf(life)).FirstOrDefault();

    /// <summary>Call it after each step of the operator.</summary>
    public void CheckStep()
    {
        if (ExpectsSeveralClusters)
        {
            return;
        }

        if (Copies is { } copies)
        {
            copies.CheckStep();
            return;
        }

        foreach (Pod pod in _world.Pods.Where(IsServingProduction))
        {
            MemberLife life = pod.Host.Life!;
            HashSet<string> keys = KeyWriter.KeysOf(life);
            if (_owed.FirstOrDefault(write => write.Value.Revision <= life.State.Kv.CurrentRevision && !keys.Contains(write.Key)).Key is { } key)
            {
                Fail($"an acknowledged write is lost: {pod.Name} serves without {key}");
            }
        }

        if (ClusterId == 0 && FindUnsaved(long.MaxValue) is { } deleted)
        {
            Fail($"a saved write is lost: {deleted} can no longer be restored");
        }
    }

    /// <summary>Writes that no restore has must be recent, or a member must have a finding. A missing quorum is a finding of its own.</summary>
    public void CheckBackups()
    {
        // A schedule may also wait an interval after a failure.
        long intervalUs = _world.Backups.IsContinuous ? 0 : 2 * (long)_world.Backups.Interval.TotalMicroseconds;
        long savedBeforeUs = NowUs - SavingUs - intervalUs;
        bool isNoticed = NowUs - TroubleUs >= NoticeUs && savedBeforeUs > SteadySinceUs && _world.Production.Any(IsServingProduction);
        if (isNoticed && FindUnsaved(savedBeforeUs) is { } key && !HasBackupFinding())
        {
            Fail($"backups in danger have no finding: {key} cannot be restored. {DescribeBackups()}");
        }

        bool promises = _world.Production.Any(pod => IsServingProduction(pod) && pod.Host.Life!.IsLeader
            && _world.BackupsOf(pod)?.Continuous?.State is { } state
            && (state with { UnseenTime = TimeSpan.Zero }).Loss == "A disaster would lose nothing now.");
        if (promises && NowUs - TroubleUs >= NoticeUs && FindUnsaved(NowUs - WorldSettings.Second) is { } promised)
        {
            Fail($"a promise is wrong: a disaster would lose {promised}");
        }
    }

    /// <summary>All volumes are gone. The manual names the loss of what was not saved; the rest must stay restorable.</summary>
    public void OnDisaster()
    {
        ClusterId = 0;
        Choose(_tool.FindBest(Owed).Keys);
    }

    public void RequireFinding(string title, string when, params IEnumerable<Pod> pods)
    {
        if (!pods.SelectMany(_world.FindingsOf).Any(finding => finding.Title.Contains(title, StringComparison.Ordinal)))
        {
            Fail($"no finding '{title}' {when}");
        }

        _world.Checks.Count($"findings '{title}'");
    }

    public bool IsServingProduction(Pod pod) =>
        pod.Host.Life is { Raft.SoftState.Leader: not 0 } life && life.Runtime.Identity.ClusterId == ClusterId && pod.Volume != Rival;

    private string DescribeBackups()
    {
        IEnumerable<string> states = _world.Production.Select(pod => $"{pod.Name}: {_world.BackupsOf(pod)?.Continuous?.State.Loss}");
        return string.Join('\n', states.Concat(_world.Bucket.Files.Select(file => $"{file.Key}, {file.Value.Bytes.Length} bytes")));
    }

    private bool HasBackupFinding() => _world.Production.SelectMany(_world.FindingsOf).Any(
        finding => finding.Title.Contains("behind", StringComparison.Ordinal)
            || finding.Title.Contains("damaged", StringComparison.Ordinal)
            || finding.Title.Contains("problem", StringComparison.Ordinal));

    private string? FindUnsaved(long beforeUs)
    {
        string[] wanted = [.. _owed.Where(write => write.Value.AtUs < beforeUs).Select(write => write.Key)];
        return wanted.Length == 0 ? null : wanted.Except(_tool.FindBest(wanted).Keys).FirstOrDefault();
    }

    private void OnAcknowledged(MemberLife life, string key, long revision)
    {
        if (life.Runtime.Identity.ClusterId == ClusterId && Rival?.Pod.Host != life.Member)
        {
            _world.Checks.Count("writes acknowledged");
            _owed[key] = (revision, NowUs);
            HighestRevision = Math.Max(HighestRevision, revision);
        }
    }

    private bool CheckAgreement()
    {
        if (ExpectsSeveralClusters)
        {
            return true;
        }

        MemberLife[] lives = [.. _world.Pods.Where(pod => pod.Volume != Rival).Select(pod => pod.Host.Life).OfType<MemberLife>()];
        if (lives.DistinctBy(life => life.Runtime.Identity).Count() < lives.Length)
        {
            Fail("two processes run as one member");
        }

        if (Copies is not null)
        {
            return true;
        }

        if (lives.FirstOrDefault(ReportsDifference) is { } alarmed)
        {
            Fail($"a false alarm: host {alarmed.Member.Id} reports different histories. {alarmed.Runtime.Consensus.Divergence.Reason}");
        }

        foreach (MemberLife life in lives.Where(life => life.Raft.SoftState.Leader != 0 && life.State.AppliedTerm > 1))
        {
            (ulong, ulong, ulong) entry = (life.Runtime.Identity.ClusterId, life.State.AppliedTerm, life.State.AppliedIndex);
            long revision = life.State.Kv.CurrentRevision;
            if (!_revisions.TryAdd(entry, revision) && _revisions[entry] != revision)
            {
                Fail($"members that serve disagree: revisions {_revisions[entry]} and {revision} after the same entry");
            }
        }

        return true;
    }
}
