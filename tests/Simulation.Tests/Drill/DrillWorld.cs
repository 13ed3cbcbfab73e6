using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Observation;
using WebEtcd.Raft;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The backup flags of all pods in one seed.</summary>
internal sealed record DrillSettings(bool IsContinuous, TimeSpan Interval, int KeepCount)
{
    /// <summary>For the options of the nodes. Their backups take the interval from this record.</summary>
    public string[] Flags => ["--backup-dir=/backups", IsContinuous ? "--backup-continuous" : "--backup-schedule=1h"];

    public static DrillSettings Draw(int seed)
    {
        var random = new Random(unchecked((seed * 15_485_863) + 5));
        bool isContinuous = random.Next(5) != 0;
        bool isDaily = isContinuous && random.Next(3) == 0;
        return new DrillSettings(isContinuous, isDaily ? TimeSpan.FromDays(1) : TimeSpan.FromSeconds(random.Next(15, 30)), random.Next(1, 3));
    }
}

/// <summary>Three pods with backups in one bucket, a host for a cloned volume, and one for a test copy. A supervisor restarts them.</summary>
internal sealed class DrillWorld : JoinWorld
{
    public const int Size = 3;

    private readonly Dictionary<SimulatedMember, BackupJobs> _backups = [];
    private readonly Dictionary<Volume, (string Message, long AtUs)> _exits = [];
    private readonly Dictionary<Pod, Func<ContinuousBackup, Task>> _stops = [];

    /// <param name="size">With five pods there is no host for a clone or a test copy.</param>
    public DrillWorld(int seed, DrillPlant plant, int size = Size, DrillSettings? backups = null)
        : base(seed, ScenarioOf(seed, size), plant, (backups ?? DrillSettings.Draw(seed)).Flags)
    {
        Plant = plant;
        Bucket = new Bucket(plant);
        DivergenceRules = plant.DivergenceRules;
        Backups = backups ?? DrillSettings.Draw(seed);
        DeclaredSize = size;
        IsCalm = true;
        Network.Calm();
        Production = [.. Pods.Take(size)];
        foreach (Pod pod in Pods)
        {
            pod.Size = IsTestCopy(pod) ? 1 : size;
            pod.Exists = Production.Contains(pod);
        }

        Scheduler.Every(WorldSettings.Second / 2, Supervise);
    }

    public override DrillPlant Plant { get; }

    /// <summary>A change applies to later starts. Only a world that begins with a continuous backup can have one.</summary>
    public DrillSettings Backups { get; set; }

    public bool RunsWithJoin { get; init; } = true;

    public Bucket Bucket { get; }

    /// <summary>A pod whose calls to the bucket fail.</summary>
    public Pod? CutFromBucket { get; set; }

    public IReadOnlyList<Pod> Production { get; }

    public Pod Clone => Pods[Size];

    /// <summary>A cluster of one member, with the name and the backup flags of the first pod.</summary>
    public Pod TestCopy => Pods[Size + 1];

    /// <summary>The --name of <see cref="Clone"/>.</summary>
    public string CloneName { get; set; } = "";

    /// <summary>Set if bits flip in this world.</summary>
    public DamageOverseer? Damage { get; set; }

    /// <summary>Set if each restore is compared with the states that the clusters had.</summary>
    public RealStates? States { get; set; }

    /// <summary>Whether members may exit because the others reject their data.</summary>
    public bool ExpectsRejections { get; init; }

    /// <summary>The message with which the process on a pod's volume has ended in the last seconds; null if there is none.</summary>
    public string? ExitMessageOf(Pod pod) =>
        _exits.TryGetValue(pod.Volume, out (string Message, long AtUs) exit) && Scheduler.NowUs - exit.AtUs < 5 * WorldSettings.Second ? exit.Message : null;

    public BackupJobs? BackupsOf(Pod pod) => _backups.GetValueOrDefault(pod.Host);

    /// <summary>What answers doctor in the member that runs in a pod.</summary>
    public RunningCopies CopiesOf(Pod pod)
    {
        NodeRuntime node = pod.Host.Life!.Runtime;
        return new RunningCopies(
            Options, node.State.Storage, node.Consensus.Divergence, node.State.Machine, node.Consensus.State, node.Headers,
            node.Peers.Transport, node.Peers.DataDirectories, node.Consensus.Reads, node.Clock, _backups[pod.Host]);
    }

    /// <summary>The warnings and errors that the process of a pod reports about backups, other members and its flags.</summary>
    public IEnumerable<Finding> FindingsOf(Pod pod)
    {
        if (pod.Host.Life is not { } life)
        {
            return [];
        }

        IFindingSource?[] sources =
        [
            BackupsOf(pod),
            new RefusalFindings(life.Port, life.State, life.Member.Time),
            life.Services.Reports,
            life.Runtime.Peers.DataDirectories,
            pod.Restart is { } restart ? new ForceFlagFindings(restart) : null,
        ];
        return sources.SelectMany(source => source?.FindProblems() ?? []).Where(finding => finding.Level > FindingLevel.Advice);
    }

    /// <summary>Runs in place of the next step of the pod's continuous backup.</summary>
    public void AtNextBackupStep(Pod pod, Func<ContinuousBackup, Task> stop) => _stops[pod] = stop;

    public override Task<PlaceListing> ReadBackupsAsync(Pod pod, CancellationToken cancellation) =>
        PlaceListing.ReadAsync(PlaceOf(pod), pod.Host.Time.GetUtcNow(), cancellation);

    public override string NameOf(Pod pod) => Production.Contains(pod) ? pod.Name : pod == Clone ? CloneName : Pods[0].Name;

    public override void OnProposed(MemberLife life, ConfChange change) => Damage?.OnProposed(life, change);

    public override void OnSnapshotInstalled(MemberLife life) => Damage?.OnSnapshotInstalled(life);

    /// <summary>An operator who forces a cluster has chosen that pod's data, and no longer follows the message of its last exit.</summary>
    public void Force(Pod pod)
    {
        _exits.Remove(pod.Volume);
        pod.ForcesCluster = true;
    }

    /// <summary>With --join, the next process of the pod waits and gives its own advice.</summary>
    public override void OnRemoved(MemberLife life)
    {
        if (!RunsWithJoin)
        {
            Pod pod = Pods.First(pod => pod.Host == life.Member);
            _exits[pod.Volume] = (RestartReasons.AfterRemoval(JoinSettings.Of(OptionsOf(pod))), Scheduler.NowUs);
        }

        base.OnRemoved(life);
    }

    /// <summary>A node that damage has stopped leaves a note, as in <see cref="ServerProgram"/>.</summary>
    public override void OnFailed(MemberLife life)
    {
        if (ExpectsRejections && life.Failure is LostDataException or LostEntriesException)
        {
            OnRejected(life);
            return;
        }

        if (Damage?.OnStopped(life) != true)
        {
            base.OnFailed(life);
            return;
        }

        Trace.Add("stops", life.Member.Id, text: life.Failure!.Message);
        Plant.NoteFailure(life.Runtime.State.Storage, life.Failure);
        LosePower(life.Member, life, CrashStyle.KeepAll);
    }

    protected override JoinChecks CreateChecks() => new Unchecked(this);

    protected override IEnumerable<string> JoinUrlsOf(Pod pod) =>
        !RunsWithJoin ? []
        : IsTestCopy(pod) ? [OwnUrlOf(pod)]
        : base.JoinUrlsOf(pod);

    protected override void OnMemberStarted(Pod pod, MemberLife life)
    {
        Damage?.OnStarted(pod, life);
        life.Threads.Run(() => VerifyAsync(life, Damage is null ? TimeSpan.FromDays(1) : TimeSpan.FromSeconds(DamageOverseer.PassSeconds)));
        NodeRuntime node = life.Runtime;
        MemberTime time = pod.Host.Time;
        var settings = new BackupSettings(NameOf(pod), new BackupPace(Backups.Interval, null), Backups.IsContinuous, Backups.KeepCount);
        BackupJobs backups = _backups[pod.Host] = new BackupJobs(
            Plant.SettingsOf(settings),
            PlaceOf(pod),
            new SimulatedBackupMember(node),
            life.State,
            node.Consensus.State.Pressure,
            node.Memory,
            new TracedEvents(Trace, pod.Host.Id, node.Events),
            node.Clock,
            new Random(Scheduler.Random.Next()),
            NullLogger.Instance);
        life.Threads.Run(() => RepeatAsync(time, () => backups.Full.StepAsync(CancellationToken.None)));
        life.Threads.Run(() => RepeatAsync(time, () => life.Services.Comparison.StepAsync(CancellationToken.None)));
        life.Threads.Run(() => RepeatAsync(time, () => life.Services.Reports.StepAsync(CancellationToken.None)));
        if (backups.Continuous is { } continuous)
        {
            life.Threads.Run(() => RepeatAsync(time, () => _stops.Remove(pod, out Func<ContinuousBackup, Task>? stop)
                ? stop(continuous)
                : continuous.StepAsync(isForced: false, CancellationToken.None)));
        }
    }

    protected override void LosePower(SimulatedMember member, MemberLife? life, CrashStyle? style = null)
    {
        if (life is not null)
        {
            States?.Observe(life);
        }

        base.LosePower(member, life, style);
        _backups.Remove(member);
    }

    private static JoinScenario ScenarioOf(int seed, int size) =>
        JoinScenario.Draw(seed) with { FirstSize = size, Changes = [], JoinsByService = false, ChangesAddresses = false, MaxLearners = 1 };

    private static async void VerifyAsync(MemberLife life, TimeSpan interval)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(500), life.Member.Time);
            for (int step = 0; step < 20 && life.Runtime.State.Storage.Verifier.Step(interval, static () => { }); step++)
            {
            }
        }
    }

    private static async void RepeatAsync(TimeProvider time, Func<Task> step)
    {
        while (true)
        {
            await step();
            await Task.Delay(ContinuousBackup.StepInterval, time);
        }
    }

    /// <summary>The raft thread of a real node puts its own message in place of that of the log.</summary>
    private void OnRejected(MemberLife life)
    {
        Pod pod = Pods.First(pod => pod.Host == life.Member);
        LostDataException failure = life.Failure as LostDataException
            ?? new LostDataException(life.MemberId, pod.Name, NodeSizes.DataDirectory, [HostAddresses.UrlOf(pod.HostName)], RunsWithJoin);
        Trace.Add("exits", life.Member.Id, text: life.Failure!.Message);
        _exits[pod.Volume] = (failure.Message, Scheduler.NowUs);
        LosePower(life.Member, life, CrashStyle.KeepAll);
    }

    private SimulatedPlace PlaceOf(Pod pod) => new(Bucket, pod.Host.Time, maxMs => pod == CutFromBucket
        ? Task.FromException(new IOException("the bucket cannot be reached"))
        : Task.Delay(TimeSpan.FromMilliseconds(Scheduler.Random.Next(1, maxMs)), pod.Host.Time));

    private bool IsTestCopy(Pod pod) => pod == TestCopy && !Production.Contains(pod);

    private bool Supervise()
    {
        foreach (Pod pod in Pods.Where(pod => pod is { Exists: true, Host.Process: null } && Scheduler.NowUs >= pod.DownUntilUs))
        {
            // An empty process refuses the flag, so the operator has to take it out.
            pod.ForcesCluster &= pod.Volume.ClusterId != 0;
            Start(pod.Host);
        }

        return true;
    }

    /// <summary>The operator of a drill founds and forces clusters on purpose, so <see cref="DrillChecks"/> judges instead.</summary>
    private sealed class Unchecked(DrillWorld world) : JoinChecks(world)
    {
        private readonly DrillWorld _world = world;
        private readonly Overseer _overseer = new(isBlind: true) { IsOff = true };

        public override Overseer OverseerOf(MemberLife life) => _overseer;

        public override void OnSeated(Volume volume, NodeIdentity identity) =>
            (volume.ClusterId, volume.MemberId) = (identity.ClusterId, identity.MemberId);

        public override void OnSetAside(Volume volume)
        {
            Count("volumes set aside");
            _world.Damage?.OnSetAside(volume);
        }
    }
}
