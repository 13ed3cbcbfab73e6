using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Reports;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Checks that the raft thread takes work and that committed entries are applied. It asks for no leader, since a restart does not help a
/// member without a quorum. Used by one thread at a time.
/// </summary>
internal sealed class NodePulse(NodeRuntime node)
{
    private volatile bool _hasRaftAnswered = true;
    private ulong _appliedIndex;

    /// <summary>Whether the node has worked since the last call. Does not wait.</summary>
    public bool Check()
    {
        ulong applied = node.Consensus.State.AppliedIndex;
        bool isApplying = node.Consensus.Apply.Backlog == 0 || applied != _appliedIndex;
        _appliedIndex = applied;

        bool hasRaftAnswered = _hasRaftAnswered;
        if (hasRaftAnswered)
        {
            _hasRaftAnswered = false;
            node.Consensus.Inbox.Post(_ => _hasRaftAnswered = true);
        }

        NodeStorage storage = node.State.Storage;
        bool isDiskHanging = storage.DiskWaits.IsHanging;

        // With --wal-dir, the raft thread goes on while the data disk hangs. But it gets no more entries.
        bool refusesEntries = isDiskHanging && storage.IsCheckpointOverdue;

        // A snapshot of a large store may keep the raft thread as long as a start takes.
        bool isInstalling = node.Peers.Snapshots.IsInstalling && !isDiskHanging;
        return !node.FailStop.HasFailed && !refusesEntries && ((hasRaftAnswered && isApplying) || isInstalling);
    }
}

/// <summary>Publishes the <see cref="NodePulse"/> for <c>/livez</c>, and for the calls that must leave a member which applies nothing.</summary>
internal sealed partial class PulseMonitor(NodeRuntime node, RaftOptions raft, StateReport report, ILogger<PulseMonitor> logger) : BackgroundService
{
    /// <summary>A minute, like <c>WatchdogSec=</c> of the unit. Counting checks leaves out the time in which the process was frozen.</summary>
    public const int MaxMissedChecks = 60;

    /// <summary>Well before the watchdog kills the process.</summary>
    public const int MissedChecksOfReport = 30;

    /// <summary>A member that works misses single checks, for example while one entry waits.</summary>
    private const int MissedChecksOfStall = 3;

    /// <summary>A new term may wait for two slow syncs, which is no reason to end watches.</summary>
    private const int ElectionTimeoutsOfStall = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly NodePulse _pulse = new(node);
    private int _missedChecks;

    public void Check()
    {
        _missedChecks = _pulse.Check() ? 0 : _missedChecks + 1;
        ConsensusState state = node.Consensus.State;
        (TimeSpan wait, string path) = node.State.Storage.DiskWaits.Longest;

        // A large deletion keeps all members busy at once, so only a wait for the disk counts early.
        bool isDiskSilent = wait.TotalMilliseconds >= ElectionTimeoutsOfStall * raft.ElectionTimeoutMs;
        Pulse pulse = _missedChecks switch
        {
            0 => Pulse.Working,
            >= MaxMissedChecks => Pulse.Dead,
            >= MissedChecksOfStall when isDiskSilent => Pulse.Stalled,
            _ => state.Pulse,
        };

        // The clients of a sole voter have no other member to go to.
        state.Leader.ObserveStall(pulse != Pulse.Working && !state.SoleVoter.IsValid);
        if (pulse != state.Pulse)
        {
            state.Pulse = pulse;
            Log(pulse, path);
        }

        if (_missedChecks == MissedChecksOfReport)
        {
            // One entry for each section, because the Logs page truncates long messages.
            LogNoProgress(MissedChecksOfReport);
            foreach (string section in report.ReadSections())
            {
                LogSection(section);
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, node.Clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            Check();
        }
    }

    private void Log(Pulse pulse, string path)
    {
        switch (pulse)
        {
            case Pulse.Stalled:
                LogStalled(path);
                break;
            case Pulse.Dead:
                LogDead();
                break;
            default:
                LogWorking();
                break;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The disk does not answer for {Path}; this member applies nothing until it does")]
    private partial void LogStalled(string path);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This member has made no progress for {Seconds} s; its state report follows")]
    private partial void LogNoProgress(int seconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Section}")]
    private partial void LogSection(string section);

    [LoggerMessage(Level = LogLevel.Error, Message = "This member has made no progress for a minute, so /livez fails")]
    private partial void LogDead();

    [LoggerMessage(Level = LogLevel.Information, Message = "This member makes progress again")]
    private partial void LogWorking();
}
