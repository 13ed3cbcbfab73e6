using WebEtcd.Node.Hosting;
using WebEtcd.Node.Leadership;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Services.Members;
using WebEtcd.Peers;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>The product, a baseline, or the product with an injected bug.</summary>
internal sealed record Variant(HandoverRules Handover, ResignationRules Resignation)
{
    public static Variant Product { get; } = new(new HandoverRules(isOn: true), new ResignationRules(isOn: true));

    /// <summary>As with --auto-leader-moves=false.</summary>
    public static Variant NoMoves { get; } = new(new HandoverRules(isOn: false), new ResignationRules(isOn: false));

    /// <summary>Raft alone: heartbeats wait behind the entries.</summary>
    public static Variant Plain { get; } = NoMoves with { HasBypass = false, HasReports = false };

    public bool HasBypass { get; init; } = true;

    public bool HasReports { get; init; } = true;

    public bool MarksLoadedPings { get; init; } = true;

    /// <summary>The host that is made leader after the faults, at one and a half times the load; 0 for none.</summary>
    public ulong PinnedLeader { get; init; }
}

/// <summary>
/// A cluster with the product's timeouts on links with bandwidth, which lives through a <see cref="MovePlan"/>. It measures
/// availability. Other worlds check safety, which would cost most of the time here.
/// </summary>
internal sealed class MoveWorld : SimulatedWorld
{
    /// <summary>Each byte of an entry counts as this many on the wire, and against the limits of Raft and the storage.</summary>
    public const int PayloadScale = 100;

    public const long UsualSyncUs = 2 * WorldSettings.Millisecond;

    private const long NearRoundTripUs = 400;

    private readonly HostLink[] _links;

    /// <param name="seed">Decides the election timeouts, and which segments are lost.</param>
    public MoveWorld(MovePlan plan, Variant variant, int seed)
        : base(seed, WorldSettings.Quiet(plan.Hosts.Count), new Tampering())
    {
        Plan = plan;
        Variant = variant;
        Overseer = new Overseer(isBlind: true) { IsOff = true };
        HandoverRules = variant.Handover;
        ResignationRules = variant.Resignation;
        _links = [.. plan.Hosts.Select(_ => new HostLink())];
        SetConditions();
        foreach (Fault fault in plan.Faults)
        {
            Scheduler.At(fault.From * WorldSettings.Second, () => Begin(fault));
            Scheduler.At(fault.Until * WorldSettings.Second, () => End(fault));
        }

        Scheduler.At(0, () => DelayCampaignsExceptOf(1, ticks: 100));
        Scheduler.At(10 * WorldSettings.Second, () => DelayCampaignsExceptOf(1, ticks: 0));
    }

    public MovePlan Plan { get; }

    public Variant Variant { get; }

    /// <summary>The last transfer to each process.</summary>
    public Dictionary<MemberLife, ModelSnapshot> Snapshots { get; } = [];

    public int Second => (int)(Scheduler.NowUs / WorldSettings.Second);

    public IEnumerable<Fault> ActiveFaults => Plan.Faults.Where(fault => fault.From <= Second && Second < fault.Until);

    /// <summary>Runs an action in a process: at once, after a pause, or never if the process has ended.</summary>
    public static void RunIn(MemberLife life, Action action)
    {
        if (life.Member.IsPaused)
        {
            life.Member.Arrive(life, () => life.Enter(action));
        }
        else
        {
            life.Enter(action);
        }
    }

    public static void Post(MemberLife life, Action<Raft.RaftNode> command) => RunIn(life, () => life.Runtime.Consensus.Inbox.Post(command));

    public static LeadershipTransfer TransferOf(MemberLife life) => new(
        life.State, life.Runtime.Consensus.Inbox, life.Runtime.Consensus.State, life.Port, life.Runtime.Clock, life.Runtime.Identity, timeoutMs: 3000);

    public void After(TimeSpan delay, MemberLife life, Action action) => Scheduler.After((long)delay.TotalMicroseconds, () => RunIn(life, action));

    /// <summary>Lets one host campaign first.</summary>
    public void DelayCampaignsExceptOf(ulong host, int ticks)
    {
        foreach (MemberLife life in Members.Values.Where(member => member.Id != host).Select(member => member.Life).OfType<MemberLife>())
        {
            Post(life, node => node.DelayCampaigns(ticks));
        }
    }

    public HostLink LinkOf(ulong host) => _links[host - 1];

    public long RoundTripUs(SimulatedMember one, SimulatedMember other) => NearRoundTripUs + LinkOf(one.Id).RoundTripUs + LinkOf(other.Id).RoundTripUs;

    public bool CanPass(SimulatedMember one, SimulatedMember other) =>
        !one.IsPaused && !other.IsPaused && !LinkOf(one.Id).IsCut && !LinkOf(other.Id).IsCut;

    public override NodeEnvironment Adjust(NodeEnvironment environment, SimulatedMember member) => environment with
    {
        Disk = new LogTimedDisk(member.Disk, () => SpendSync(member)),
        Transport = (identity, handler) => new ModelPort(this, member, new PeerIdentity(identity.ClusterId, identity.MemberId), handler),
        PayloadScale = PayloadScale,
        AdjustStorage = derived => derived with
        {
            GuardsAgainstEtcd = false,
            WalSegmentBytes = 64 << 10,
            CheckpointLogBytes = (32 << 20) / PayloadScale,
            CatchUpBytes = (128 << 20) / PayloadScale,
            CatchUpEntries = Plan.CatchUpEntries,
            RevisionMemoryBytes = 1 << 14,
            RevisionSegmentBytes = 1 << 13,
            RevisionPageBits = 12,
            RevisionIndexBytes = 1 << 12,
            ReserveBytes = 1 << 16,
            InlineBackgroundWork = true,
        },
    };

    public override void StartBackgroundWork(MemberLife life)
    {
        // No rule reads the WAL view, and encoding it would take much of a run.
        life.Observation.Complete = view =>
            view with { Links = [.. life.Port.Links.Select(NodeSampler.Of)], Storage = view.Storage with { Wal = null, SyncCounts = [] } };
        life.Removed += life.Runtime.MarkRemoved;
        ((ModelPort)life.Port).Begin(this, life);

        // Real processes do not start in step.
        Scheduler.After(Scheduler.Random.NextInt64(WorldSettings.Second), () => RunIn(life, new BackgroundWork(this, life).StartWithoutTransport));
    }

    protected override void LosePower(SimulatedMember member, MemberLife? life, CrashStyle? style = null)
    {
        base.LosePower(member, life, style);
        foreach (SimulatedMember other in Members.Values)
        {
            if (other.Life is { } peer && !LinkOf(member.Id).IsCut && !LinkOf(other.Id).IsCut)
            {
                After(TimeSpan.FromMicroseconds(RoundTripUs(member, other) / 2), peer, () => ModelLink.Of(peer, member)?.OnReset());
            }
        }
    }

    private void Begin(Fault fault)
    {
        SetConditions();
        SimulatedMember member = Members[fault.Host];
        switch (fault.Kind)
        {
            case FaultKind.Stop when member.Life is { } life:
                RunIn(life, () => life.Threads.Run(() => StopAsync(life)));
                break;
            case FaultKind.Kill:
                Crash(member, CrashStyle.KeepAll);
                break;
            case FaultKind.PowerLoss:
                Crash(member, CrashStyle.LoseAll);
                break;
            case FaultKind.Pause:
                member.Pause();
                break;
        }
    }

    private async void StopAsync(MemberLife life)
    {
        await life.Observation.Handover.HandOverBeforeStopAsync(TransferOf(life));
        Scheduler.After(0, () => Stop(life.Member));
    }

    private void End(Fault fault)
    {
        SetConditions();
        if (fault.Kind == FaultKind.Pause)
        {
            Members[fault.Host].Resume();
        }
        else if (fault.IsOutage)
        {
            Start(Members[fault.Host]);
        }
    }

    private void SetConditions()
    {
        foreach (SimulatedMember member in Members.Values)
        {
            HostPlan usual = Plan.Hosts[(int)member.Id - 1];
            Fault[] faults = [.. ActiveFaults.Where(fault => fault.Host == member.Id)];
            long? SizeOf(FaultKind kind) => Array.Find(faults, fault => fault.Kind == kind)?.Size;
            HostLink link = LinkOf(member.Id);
            link.BytesPerSecond = Math.Min(usual.BytesPerSecond, SizeOf(FaultKind.Thin) ?? long.MaxValue);
            link.RoundTripUs = (usual.RoundTripMs + (SizeOf(FaultKind.Far) ?? 0)) * WorldSettings.Millisecond;
            link.LossPercent = (int)(SizeOf(FaultKind.Lossy) ?? 0);
            link.IsCut = Array.Exists(faults, fault => fault.Kind is FaultKind.Cut or FaultKind.PowerLoss);
            member.SyncDelayUs = (SizeOf(FaultKind.SlowDisk) * WorldSettings.Millisecond) ?? UsualSyncUs;
        }
    }

    /// <summary>Only syncs of the log take time. The product writes its checkpoints on another thread, and the simulation does not.</summary>
    private sealed class LogTimedDisk(SimulatedDisk inner, Action onLogSync) : TimedDisk(inner, static () => { })
    {
        protected override void Sync(IDiskFile file)
        {
            if (Path.GetFileName(file.Path).StartsWith("raft.wal", StringComparison.Ordinal))
            {
                onLogSync();
            }

            base.Sync(file);
        }
    }
}
