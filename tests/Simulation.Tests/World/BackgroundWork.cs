using WebEtcd.Node.Startup;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>
/// The work that a node does on threads other than the raft thread: serves lagging watches, deletes compacted revisions, connects to peers.
/// </summary>
internal sealed class BackgroundWork(SimulatedWorld world, MemberLife life)
{
    private static readonly TimeSpan s_observationInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_sweepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_rareSweepInterval = TimeSpan.FromSeconds(5);

    private readonly Scheduler _scheduler = world.Scheduler;
    private bool _hasWatchWork = true;

    public void Start()
    {
        life.State.Watches.WorkAvailable = () => _hasWatchWork = true;
        _scheduler.Every(20 * WorldSettings.Millisecond, FeedWatchers);
        _scheduler.Every(WorldSettings.Second, Compact);
        _scheduler.Every(WorldSettings.Second, Connect);
        _scheduler.Every(WorldSettings.Second, () => Announce($"n{life.Member.Id}"));
        life.Threads.Run(ExpireLeasesAsync);
        life.Threads.Run(CheckpointLeasesAsync);
        life.Threads.Run(() => SweepProposalsAsync(s_sweepInterval));
        if (world.Settings.ComparesDisks)
        {
            StartHandover();
        }
    }

    /// <summary>Starts the exchange of views, and the rules by which a leader hands over.</summary>
    public void StartHandover() => life.Threads.Run(CompareDisksAsync);

    /// <summary>Starts only the work of a member without watchers, leases and compactions.</summary>
    public void StartWithoutClients(string name)
    {
        Connect();
        _scheduler.Every(WorldSettings.Second, Connect);
        _scheduler.Every(2 * WorldSettings.Second, () => Announce(name));
        life.Threads.Run(() => SweepProposalsAsync(s_rareSweepInterval));
    }

    /// <summary>Starts the work of a member that has a transport of its own, and no watchers and compactions.</summary>
    public void StartWithoutTransport()
    {
        _scheduler.Every(2 * WorldSettings.Second, () => Announce($"n{life.Member.Id}"));
        life.Threads.Run(ExpireLeasesAsync);
        life.Threads.Run(CheckpointLeasesAsync);
        life.Threads.Run(() => SweepProposalsAsync(s_rareSweepInterval));
        StartHandover();
    }

    private async void CompareDisksAsync()
    {
        while (true)
        {
            await Task.Delay(s_observationInterval, life.Member.Time);
            _ = life.Observation.AskOthersAsync();
            world.Tampering.CompareDisks(life);
        }
    }

    private async void ExpireLeasesAsync() => await life.Services.Expirer.RunAsync(CancellationToken.None);

    private async void CheckpointLeasesAsync() => await life.Services.Checkpointer.RunAsync(CancellationToken.None);

    private async void SweepProposalsAsync(TimeSpan interval)
    {
        while (true)
        {
            await Task.Delay(interval, life.Member.Time);
            life.Runtime.Consensus.Tracker.Sweep();
        }
    }

    private bool FeedWatchers()
    {
        if (life.Member.IsUp && _hasWatchWork)
        {
            _hasWatchWork = false;
            life.Enter(() =>
            {
                _hasWatchWork |= life.State.Watches.RetryVictims();
                _hasWatchWork |= life.State.Watches.FeedUnsynced(_scheduler.Random.Next(1, 50));
            });
        }

        return !life.IsOver;
    }

    /// <summary>Reopens broken connections, also when this member has nothing to send: that is how it learns that it was removed.</summary>
    private bool Connect()
    {
        if (life.Member.IsUp)
        {
            foreach (ulong peer in life.Port.Peers)
            {
                world.Network.Greet(life, peer);
            }
        }

        return !life.IsOver;
    }

    /// <summary>Publishes the name and the data directory of this member.</summary>
    private bool Announce(string name)
    {
        ulong id = life.MemberId;
        var announcement = new MemberAnnouncement(name, []);
        if (life.Member.IsUp && life.Raft.SoftState.Leader != 0 && life.State.Membership.Find(id) is { } known
            && announcement.DiffersFrom(known, life.Runtime.Peers.DataDirectories.Own.Id))
        {
            life.Enter(() => life.Runtime.Consensus.Inbox.Post(life.Runtime.Consensus.Tracker.Register(
                announcement.ToRequest(id, life.Runtime.Peers.DataDirectories.Own.Id), CancellationToken.None)));
        }

        return !life.IsOver;
    }

    private bool Compact()
    {
        if (life.Member.IsUp && life.State.Kv.IsCompactionPending)
        {
            life.Enter(() => life.State.Kv.CompactPhysically(static () => false));
        }

        return !life.IsOver;
    }
}
