using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Leadership;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Storage;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>A whole cluster: members, network, time, and the checks of the invariants.</summary>
internal class SimulatedWorld
{
    private readonly SortedDictionary<ulong, SimulatedMember> _members = [];

    public SimulatedWorld(int seed, WorldSettings settings, Tampering tampering)
    {
        Settings = settings;
        Tampering = tampering;
        Scheduler = new Scheduler(seed);
        Trace = new Trace(Scheduler);
        Founding = new Founding(settings.Founders);
        Network = new SimulatedNetwork(this, tampering);
        History = new History(Scheduler);
        Overseer = new Overseer(tampering.IsJudgedFromOutside);
        for (ulong id = 1; id <= (ulong)settings.Founders; id++)
        {
            AddMember(id, isFounder: true);
        }
    }

    public WorldSettings Settings { get; }

    public Tampering Tampering { get; }

    /// <summary>With a small value, a few entries are a backlog that members apply in parts.</summary>
    public ulong MaxCommittedBytesPerReady { get; init; } = NodeEnvironment.DefaultCommittedBytesPerReady;

    public DivergenceRules DivergenceRules { get; set; } = new();

    public HandoverRules HandoverRules { get; init; } = new(isOn: true);

    public ResignationRules ResignationRules { get; init; } = new(isOn: true);

    /// <summary>An injected bug: a removed leader does not wait for the remaining voter.</summary>
    public bool ExitsWithoutVoter { get; set; }

    public Scheduler Scheduler { get; }

    public Trace Trace { get; }

    public Founding Founding { get; }

    public HostAddresses Addresses { get; } = new();

    public Distances Distances { get; } = new();

    public SimulatedNetwork Network { get; }

    public History History { get; }

    public Overseer Overseer { get; protected init; }

    public WorldEvents Events { get; } = new();

    /// <summary>Called after each start of a member.</summary>
    public Action<MemberLife> Started { get; set; } = static _ => { };

    public IReadOnlyDictionary<ulong, SimulatedMember> Members => _members;

    /// <summary>The life that leads in the highest term, or null.</summary>
    public MemberLife? Leader =>
        _members.Values.Where(member => member.IsUp && member.Life!.IsLeader).Select(member => member.Life).MaxBy(life => life!.Raft.HardState.Term);

    /// <summary>The checks of the cluster that a life belongs to.</summary>
    public virtual Overseer OverseerOf(MemberLife life) => Overseer;

    /// <summary>Lets a kind of world replace the dependencies of a member that starts.</summary>
    public virtual NodeEnvironment Adjust(NodeEnvironment environment, SimulatedMember member) => environment;

    public virtual void StartBackgroundWork(MemberLife life) => new BackgroundWork(this, life).Start();

    /// <summary>Called before a member passes a change of the members to Raft.</summary>
    public virtual void OnProposed(MemberLife life, ConfChange change)
    {
    }

    public virtual void OnSnapshotInstalled(MemberLife life)
    {
    }

    public SimulatedMember AddMember(ulong id, bool isFounder)
    {
        Addresses.Assign(id, HostAddresses.FirstAddressOf(id));
        return _members[id] = new SimulatedMember(id, Scheduler, isFounder);
    }

    /// <summary>Founds the cluster: every founder starts with the same log.</summary>
    public void Found()
    {
        foreach (SimulatedMember member in _members.Values)
        {
            member.Lives++;
            member.Life = MemberLife.Begin(this, member);
            Overseer.Introduce(member.Life);
        }

        foreach (SimulatedMember member in _members.Values)
        {
            member.Life!.Start();
        }
    }

    /// <summary>Runs the simulation for the given time.</summary>
    public void RunFor(long durationUs)
    {
        long end = Scheduler.NowUs + durationUs;
        while (Scheduler.RunNext(end))
        {
        }
    }

    /// <summary>Runs the simulation until the condition holds.</summary>
    /// <exception cref="InvalidOperationException">The condition did not hold within a minute of simulated time.</exception>
    public void RunUntil(Func<bool> condition)
    {
        long end = Scheduler.NowUs + (60 * WorldSettings.Second);
        while (!condition())
        {
            if (!Scheduler.RunNext(end))
            {
                throw new InvalidOperationException($"the expected state was not reached: {string.Join("; ", _members.Values)}\n{Trace.Text()}");
            }
        }
    }

    /// <summary>Runs the first read round of a member, which a real node requests at its start.</summary>
    public void CatchUp(MemberLife life)
    {
        life.Enter(() => _ = life.Runtime.Consensus.Reads.AskAsync());
        RunUntil(() => life.Runtime.Consensus.State.ClusterState.HasCaughtUp);
    }

    /// <summary>
    /// Call it when the clients have stopped. A member without a leader retries their last renewals for five seconds, and holds their slots meanwhile.
    /// </summary>
    public void AwaitFreeForwardingSlots()
    {
        long end = Scheduler.NowUs + (10 * WorldSettings.Second);
        while (_members.Values.Any(UsesForwardingSlots))
        {
            if (!Scheduler.RunNext(end))
            {
                RequireFreeForwardingSlots();
            }
        }
    }

    /// <summary>Call it when all renewals have ended. A follower whose slots leak stops forwarding renewals for good.</summary>
    public void RequireFreeForwardingSlots()
    {
        if (_members.Values.FirstOrDefault(UsesForwardingSlots) is { } leaking)
        {
            throw new InvalidOperationException($"member {leaking.Id} keeps {leaking.Life!.Services.UsedForwardingSlots} forwarding slots");
        }
    }

    private static bool UsesForwardingSlots(SimulatedMember member) => member.Life?.Services.UsedForwardingSlots > 0;

    /// <summary>Starts a member that is down. If its disk fails during that, it is down again.</summary>
    public virtual void Start(SimulatedMember member)
    {
        if (member.Life is not null || !member.CanRun)
        {
            return;
        }

        member.Lives++;
        member.Time.StallUs = 0;
        Trace.Add("starts", member.Id, (ulong)member.Lives);
        Tampering.BeforeStart(member);
        MemberLife life;
        try
        {
            life = MemberLife.Begin(this, member);
        }
        catch (Exception error) when (error is StorageException or IOException && member.Disk.FaultedOperation is not null)
        {
            Trace.Add("fails to start", member.Id, text: error.Message);
            LosePower(member, null);
            return;
        }
        catch (Exception error) when (Tampering.IsJudgedFromOutside)
        {
            Trace.Add("cannot start", member.Id, text: error.Message);
            member.IsLost = true;
            return;
        }

        member.Life = life;
        Overseer.OnStarted(life);
        life.Start();
    }

    /// <summary>The member loses power or its process is killed: it is down, and its disk keeps what the fault left.</summary>
    public virtual void Crash(SimulatedMember member, CrashStyle style)
    {
        if (member.Life is not { } life)
        {
            return;
        }

        if (life.BusyUntilUs > Scheduler.NowUs)
        {
            // Its current step counts as done when the wait for the disk ends.
            Scheduler.At(life.BusyUntilUs, () =>
            {
                if (member.Life == life)
                {
                    Crash(member, style);
                }
            });
            return;
        }

        Events.Crashes++;
        Trace.Add("crashes", member.Id, (ulong)style);
        LosePower(member, life, style);
    }

    /// <summary>The member is down, and will start as for the first time, with an empty disk.</summary>
    public void Wipe(SimulatedMember member)
    {
        Crash(member, CrashStyle.LoseAll);
        if (member.Life is null)
        {
            Events.DisksWiped++;
            Trace.Add("has an empty disk", member.Id);
            member.Disk = new SimulatedDisk();
            member.IsWiped = true;
        }
    }

    /// <summary>The member stops in order, with a last checkpoint.</summary>
    public void Stop(SimulatedMember member)
    {
        if (member.Life is not { } life || member.IsPaused)
        {
            return;
        }

        Trace.Add("stops", member.Id);
        if (life.Enter(life.Runtime.Dispose))
        {
            Events.Stops++;
            LosePower(member, life, CrashStyle.KeepAll);
        }
    }

    /// <summary>A node has stopped because of an error. The only allowed cause is a planned fault of its disk.</summary>
    public virtual void OnFailed(MemberLife life)
    {
        SimulatedMember member = life.Member;
        if (life.Failure is LostDataException refusal && member.IsWiped)
        {
            Events.MembersRefused++;
            Trace.Add("is refused", member.Id, text: refusal.Message);
            member.IsLost = true;
            LosePower(member, life);
            return;
        }

        if (member.Disk.FaultedOperation is null && !Tampering.IsJudgedFromOutside)
        {
            throw new InvalidOperationException($"member {member.Id} has stopped by itself: {life.Failure!.Message}", life.Failure);
        }

        Events.DiskFaults++;
        Trace.Add("fails", member.Id, text: $"{member.Disk.FaultedOperation}: {life.Failure!.Message}");
        LosePower(member, life);
    }

    /// <summary>The member has learned that it was removed, and stops for good.</summary>
    public virtual void OnRemoved(MemberLife life)
    {
        Trace.Add("is removed", life.Member.Id);
        life.Member.IsRemoved = true;
        LosePower(life.Member, life, CrashStyle.KeepAll);
    }

    /// <summary>Another member has refused the connection of this one, and says why.</summary>
    public void Refuse(SimulatedMember from, PeerHello hello, SimulatedMember refusing, HelloAnswer answer)
    {
        if (!Network.IsCut(refusing.Id, from.Id))
        {
            from.Arrive(life =>
            {
                if (life.Port.Handler.Directory.Id == hello.Directory.Id)
                {
                    life.Port.OnRefused(hello.To, answer);
                    life.Enter(() => HelloValidator.Report(answer, life.Port.Handler));
                    life.Wake();
                }
            });
        }
    }

    /// <summary>Adds the duration of a sync to the member's step. It begins when the running sync of the log has ended.</summary>
    public void SpendSync(SimulatedMember member)
    {
        LogFlusher? flusher = member.Life?.Flusher;
        long busyUs = (flusher?.SyncEndsUs ?? 0) - Scheduler.NowUs;
        member.Time.StallUs = flusher is { IsRunning: true } ? 0 : Math.Max(member.Time.StallUs, busyUs) + DrawSyncUs(member);
    }

    public long DrawSyncUs(SimulatedMember member)
    {
        long most = member.SlowSyncUs > 0 ? member.SlowSyncUs : Settings.SyncUs;
        long durationUs = member.SyncDelayUs + member.StallUs + (most == 0 ? 0 : Scheduler.Random.NextInt64(most));
        member.StallUs = 0;
        return durationUs;
    }

    protected virtual void LosePower(SimulatedMember member, MemberLife? life, CrashStyle? style = null)
    {
        Events.CrashesAheadOfDisk += life?.State.AppliedIndex > life?.Runtime.Consensus.State.DurableIndex ? 1 : 0;
        life?.Flusher.Interrupt();
        member.Disk = member.Disk.Restart(Scheduler.Random.Next(), style ?? Scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.Shuffle, CrashStyle.KeepAll]));
        member.Life = null;
        if (member.IsPaused)
        {
            member.Resume();
        }

        if (life is null)
        {
            return;
        }

        // The member must not start again: its operator was told that it is no longer part of the cluster.
        member.IsRemoved |= life.IsRemoved;
        life.End();
        Network.Snapshots.End(life);
        Network.Calls.End(life);
        Network.ReportEnded(life);
        OverseerOf(life).OnEnded(life);
        life.Release();
    }
}
