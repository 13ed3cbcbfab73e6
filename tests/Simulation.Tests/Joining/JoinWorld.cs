using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>A world of pods that run with --join. Each start is a new process, which decides by the product's code what it becomes.</summary>
internal class JoinWorld : SimulatedWorld
{
    private const int MaxPods = 5;
    private const int SharedAddresses = 8;

    private readonly JoinPlant _plant;
    private readonly Dictionary<SimulatedMember, MembershipKeeper> _keepers = [];

    public JoinWorld(int seed, JoinScenario scenario, JoinPlant plant, string[] moreFlags)
        : base(seed, WorldSettings.DrawForJoining(seed), plant.Tampering)
    {
        _plant = plant;
        Scenario = scenario;
        Options = NodeSizes.Parse([.. NodeSizes.FlagsOf(Settings, scenario.MaxLearners), .. moreFlags]);
        Pods = [.. Enumerable.Range(0, MaxPods).Select(ordinal => new Pod(AddMember((ulong)ordinal + 1, isFounder: false), ordinal))];
        foreach (Pod pod in Pods)
        {
            Addresses.AddName(pod.Host.Id, pod.HostName);
        }
    }

    public JoinScenario Scenario { get; }

    public virtual JoinPlant Plant => _plant;

    public NodeOptions Options { get; }

    public JoinChecks Checks => field ??= CreateChecks();

    public IReadOnlyList<Pod> Pods { get; }

    /// <summary>The size that the operator wants. Pods get it one after the other.</summary>
    public int DeclaredSize { get; set; }

    /// <summary>The --initial-cluster-token of later starts without --join.</summary>
    public string Token { get; set; } = "etcd-cluster";

    /// <summary>Further flags for the steps before a node opens.</summary>
    public string[] StartFlags { get; set; } = [];

    /// <summary>The message of each pod's last refused start; null if such a start fails the seed.</summary>
    public Dictionary<Pod, string>? Refusals { get; init; }

    /// <summary>All faults have ended.</summary>
    public bool IsCalm { get; set; }

    /// <summary>The events of each node that has run.</summary>
    public List<EventRing> EventRings { get; } = [];

    /// <summary>The view of <see cref="Foremost"/> at the end of the run. Members of this world do not ask each other for events.</summary>
    public ClusterView? LastView { get; private set; }

    /// <summary>All volumes that still exist, mounted or not.</summary>
    public IEnumerable<Volume> Volumes => Pods.SelectMany(pod => pod.Detached.Append(pod.Volume));

    /// <summary>The running member that has applied the most entries.</summary>
    public MemberLife? Foremost => Pods.Select(pod => pod.Host.Life).OfType<MemberLife>().MaxBy(life => life.State.AppliedIndex);

    public static MemberListResponse MemberListOf(MemberLife life) =>
        new() { Header = life.Runtime.Headers.Fill(null), Members = { life.State.Membership.Members.Select(member => member.ToMessage()) } };

    /// <summary>The --name of a pod.</summary>
    public virtual string NameOf(Pod pod) => pod.Name;

    /// <summary>The flags of a restore, or of a first start without --join.</summary>
    public string[] ClusterFlagsOf(Pod pod, IEnumerable<Pod> members) =>
    [
        $"--name={NameOf(pod)}",
        $"--initial-advertise-peer-urls={HostAddresses.UrlOf(pod.HostName)}",
        $"--initial-cluster={string.Join(',', members.Select(member => $"{NameOf(member)}={HostAddresses.UrlOf(member.HostName)}"))}",
        "--allow-insecure-listen",
    ];

    /// <summary>Called only for a start that has <see cref="StartFlags"/> with a backup location.</summary>
    public virtual Task<PlaceListing> ReadBackupsAsync(Pod pod, CancellationToken cancellation) => throw new NotSupportedException("No backups.");

    public IJoinNetwork NetworkOf(ApplicantProcess process, Pod pod) => NetworkOf(process, pod, process.Settings);

    public IMemberProbe ProbeOf(ApplicantProcess process, Pod pod) =>
        _plant.ProbeOf(new PodNetwork(this, process, pod, process.Settings.Size), process.Settings);

    public MembershipKeeper? KeeperOf(Pod pod) => _keepers.GetValueOrDefault(pod.Host);

    public override Overseer OverseerOf(MemberLife life) => Checks.OverseerOf(life);

    public override void OnProposed(MemberLife life, ConfChange change) => Checks.OnProposed(life, change);

    public override void StartBackgroundWork(MemberLife life) =>
        new BackgroundWork(this, life).StartWithoutClients(PodOf(life.Member)?.Name ?? ForeignLearner.Name);

    /// <summary>Starts the process of a pod that is down.</summary>
    public override void Start(SimulatedMember member)
    {
        Pod pod = PodOf(member)!;
        member.Lives++;
        pod.StartedUs = Scheduler.NowUs;
        if (Scenario.ChangesAddresses)
        {
            AssignAddress(pod);
        }

        Trace.Add("starts", member.Id, (ulong)pod.Size, text: Addresses.AddressOf(member.Id));
        NodeOptions options = OptionsOf(pod);
        var process = new ApplicantProcess(this, pod, options, JoinSettings.Of(options) with { RepairRules = _plant.RepairRules });
        pod.ForcesCluster &= pod.KeepsForceFlag;
        member.Applicant = process;
        member.Time.Process = process;
        process.Start();
    }

    /// <summary>Starts a node outside a pod, or leaves its host down if the disk fails during that.</summary>
    public void StartNode(SimulatedMember member, ClusterStart start, NodeOptions options)
    {
        member.Time.StallUs = 0;
        MemberLife life;
        try
        {
            life = MemberLife.Begin(this, member, options, directory: null, _ => start);
        }
        catch (Exception error) when (error is StorageException or IOException && member.Disk.FaultedOperation is not null)
        {
            Trace.Add("fails to start", member.Id, text: error.Message);
            LosePower(member, null);
            return;
        }

        Run(life);
    }

    /// <summary>The process of a pod has stopped waiting, and recovers its node.</summary>
    public MemberLife OpenNode(Pod pod, OpenedDataDirectory directory, ClusterStart start)
    {
        NodeIdentity identity = start.Identity;
        Trace.Add("is a member", pod.Host.Id, text: $"{identity.MemberId:x} of {identity.ClusterId:x} {pod.Start!.JoinText}");
        Checks.OnSeated(pod.Volume, identity);
        pod.Host.Time.StallUs = 0;
        return MemberLife.Begin(this, pod.Host, Options, directory, _ => start);
    }

    /// <summary>Runs the node of a pod with its keeper, connected as <see cref="JoinServices"/> connects them.</summary>
    public void RunNode(Pod pod, ApplicantProcess process, MemberLife life)
    {
        pod.Host.Applicant = null;
        Network.Calls.End(process);
        Run(life);
        life.Enter(() =>
        {
            if (process.Settings.RunsWithJoin)
            {
                StartKeeper(pod, life, process.Settings);
            }

            OnMemberStarted(pod, life);
        });
    }

    /// <summary>The simulated disk cannot rename a folder, so the process gets a volume that only has the names of the folders.</summary>
    public void SetAside(Pod pod, string folder)
    {
        Trace.Add("sets its data aside", pod.Host.Id, text: folder);
        Exchange(pod, Volume.WithFolder(pod, folder), keepsOld: false);
        pod.StartedUs = Scheduler.NowUs;
    }

    /// <summary>A process has ended, because an empty directory cannot force a cluster. The operator takes the flag out.</summary>
    public void OnForceRefused(Pod pod)
    {
        Checks.Count("forced starts refused");
        pod.ForcesCluster = false;
        LosePower(pod.Host, null, CrashStyle.KeepAll);
    }

    public void OnStartRefused(Pod pod, string message)
    {
        Refusals![pod] = message;
        LosePower(pod.Host, null, CrashStyle.KeepAll);
    }

    public void OnDiskFailed(Pod pod)
    {
        Events.DiskFaults++;
        LosePower(pod.Host, null);
    }

    public override void Crash(SimulatedMember member, CrashStyle style)
    {
        if (member.Process is not null)
        {
            Events.Crashes++;
            Trace.Add("crashes", member.Id, (ulong)style);
            LosePower(member, member.Life, style);
        }
    }

    /// <summary>Ends the process of a pod, as a deletion of the pod does.</summary>
    public void Terminate(Pod pod)
    {
        Stop(pod.Host);
        Crash(pod.Host, CrashStyle.KeepAll);
    }

    /// <summary>Ends the process of a pod, and gives the pod another volume.</summary>
    public void Mount(Pod pod, Volume volume, bool keepsOld)
    {
        Crash(pod.Host, CrashStyle.Shuffle);
        Trace.Add("has another volume", pod.Host.Id, text: $"member {volume.MemberId:x} instead of {pod.Volume.MemberId:x}");
        Exchange(pod, volume, keepsOld);
    }

    /// <summary>Gives a stopped pod another --name and host name. Its old host name leads nowhere.</summary>
    public void Move(Pod pod, string name, string hostName)
    {
        Trace.Add("moves", pod.Host.Id, text: $"{name} at {hostName}");
        Addresses.RemoveName(pod.HostName);
        Addresses.AddName(pod.Host.Id, hostName);
        pod.Name = name;
        pod.HostName = hostName;
    }

    /// <summary>A removed member notes that and ends. Its pod starts it again.</summary>
    public override void OnRemoved(MemberLife life)
    {
        Trace.Add("is removed", life.Member.Id);
        if (!_keepers.TryGetValue(life.Member, out MembershipKeeper? keeper) || life.Enter(keeper.NoteRemoved))
        {
            Crash(life.Member, CrashStyle.KeepAll);
        }
    }

    /// <summary>Runs the life of this world, and frees the memory of all processes.</summary>
    /// <param name="test">The class of tests that runs the seed again.</param>
    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public void RunSeed(int seed, string test, Action life)
    {
        try
        {
            life();
            LastView = Foremost?.Observation.View();
        }
#pragma warning disable CA1031 // Every exception is reported as a failure of the seed.
        catch (Exception error)
#pragma warning restore CA1031
        {
            throw new JoinFailure(seed, test, this, error);
        }
        finally
        {
            // Failures of members are intended, so they must not become the exit code of the test run.
            Environment.ExitCode = 0;
            Release();
        }
    }

    protected virtual JoinChecks CreateChecks() => new(this);

    /// <summary>Runs as part of a node that has just started.</summary>
    protected virtual void OnMemberStarted(Pod pod, MemberLife life)
    {
    }

    private void Release()
    {
        foreach (SimulatedMember member in Members.Values)
        {
            member.Disk.Restart(0, CrashStyle.LoseAll);
            member.Life?.Release();
            (member.Applicant as ApplicantProcess)?.End();
        }
    }

    protected override void LosePower(SimulatedMember member, MemberLife? life, CrashStyle? style = null)
    {
        var applicant = (ApplicantProcess?)member.Applicant;
        member.Applicant = null;
        base.LosePower(member, life, style);
        member.Time.StallUs = 0;
        if (applicant is not null)
        {
            applicant.End();
            Network.Calls.End(applicant);
        }

        if (PodOf(member) is { } pod)
        {
            member.IsRemoved = false;
            pod.Volume.EndedUs = life is null ? pod.Volume.EndedUs : Scheduler.NowUs;
            _keepers.Remove(member);
        }
    }

    private static ReadOnlyMemory<byte> ListMembers(MemberLife life) =>
        MemberProbe.Encode(MemberListOf(life), life.Runtime.Peers.DataDirectories.Own.Id, life.Runtime.Peers.Inbox.ForcedIds);

    private Pod? PodOf(SimulatedMember member) => member.Id <= MaxPods ? Pods[(int)member.Id - 1] : null;

    private IJoinNetwork NetworkOf(IProcess process, Pod pod, JoinSettings settings) =>
        _plant.NetworkOf(new PodNetwork(this, process, pod, settings.Size), this);

    /// <summary>The URLs of --join; none if the pod runs without that flag.</summary>
    protected virtual IEnumerable<string> JoinUrlsOf(Pod pod)
    {
        IEnumerable<string> names = Scenario.JoinsByService ? [Pod.ServiceName] : Pods.Take(pod.Size).Select(other => other.HostName);
        return pod.RunsAlone ? [] : names.Select(HostAddresses.UrlOf);
    }

    protected string OwnUrlOf(Pod pod) => HostAddresses.UrlOf(Scenario.ChangesAddresses ? Addresses.AddressOf(pod.Host.Id) : pod.HostName);

    /// <summary>The options of a pod's next start, from which the node's own code derives its <see cref="JoinSettings"/>.</summary>
    protected NodeOptions OptionsOf(Pod pod)
    {
        IEnumerable<Pod> members = pod.RunsAlone ? [pod] : pod.AddedTo ?? Pods.Take(pod.Size);
        string[] clusterFlags = string.Join(',', JoinUrlsOf(pod)) is { Length: > 0 } joinUrls
            ?
            [
                $"--name={NameOf(pod)}", $"--initial-advertise-peer-urls={OwnUrlOf(pod)}", "--allow-insecure-listen",
                $"--join={joinUrls}", $"--cluster-size={pod.Size}", "--initial-cluster-token=token",
            ]
            :
            [
                .. ClusterFlagsOf(pod, members),
                $"--initial-cluster-state={(pod.AddedTo is null ? "new" : "existing")}", $"--initial-cluster-token={Token}",
            ];
        return NodeSizes.Parse(
            [.. NodeSizes.FlagsOf(Settings, Scenario.MaxLearners), .. clusterFlags, .. StartFlags, $"--force-new-cluster={pod.ForcesCluster}"]);
    }

    /// <summary>Half of the starts get another address, which may be that of a pod that is down.</summary>
    private void AssignAddress(Pod pod)
    {
        ulong id = pod.Host.Id;
        if (Addresses.HostOf(Addresses.AddressOf(id)) == id && Scheduler.Chance(50))
        {
            return;
        }

        string[] free = [.. Enumerable.Range(1, SharedAddresses)
            .Select(number => HostAddresses.FirstAddressOf((ulong)number))
            .Where(address => Members.GetValueOrDefault(Addresses.HostOf(address))?.Process is null)];
        Addresses.Assign(id, Scheduler.OneOf(free));
    }

    private void Exchange(Pod pod, Volume volume, bool keepsOld)
    {
        pod.Volume.WasLost = true;
        pod.Volume.Disk = pod.Host.Disk;
        if (keepsOld)
        {
            pod.Detached.Add(pod.Volume);
        }

        pod.Detached.Remove(volume);
        volume.WasSurplus |= pod.Ordinal >= DeclaredSize;
        pod.Volume = volume;
        pod.FoundDamage = null;
        pod.Host.Disk = volume.Disk;
    }

    private void Run(MemberLife life)
    {
        life.Member.Life = life;
        EventRings.Add(life.Observation.Events);
        life.Runtime.Peers.Calls.Add(PeerMethod.Members, (_, _) => Task.FromResult(ListMembers(life)));
        OverseerOf(life).OnStarted(life);
        life.Start();
    }

    private void StartKeeper(Pod pod, MemberLife life, JoinSettings settings)
    {
        NodeRuntime node = life.Runtime;
        IJoinCluster cluster = _plant.ClusterOf(JoinServices.ClusterOf(node));
        var notes = new JoinNotes(node.State.Storage);
        var events = new TracedEvents(Trace, pod.Host.Id, node.Events);
        var keeper = new MembershipKeeper(settings, notes, cluster, NetworkOf(life, pod, settings), events, pod.Host.Time);
        _keepers[pod.Host] = keeper;
        node.Peers.Calls.Add(PeerMethod.Join, keeper.AnswerAsync);
        life.Threads.Run(() => KeepAsync(life, keeper, cluster));
    }

    private async void KeepAsync(MemberLife life, MembershipKeeper keeper, IJoinCluster cluster)
    {
        while (!life.IsRemoved)
        {
            await Task.Delay(JoinTimes.KeeperRound, life.Member.Time);
            Checks.OnRoundBegan(life);
            await keeper.StepAsync(CancellationToken.None);
            await _plant.AfterRoundAsync(cluster);
        }
    }

    protected sealed class TracedEvents(Trace trace, ulong host, IEventSink node) : IEventSink
    {
        public void Add(ClusterEventKind kind, string text, ulong otherMemberId = 0, EventDetail? detail = null)
        {
            trace.Add("reports", host, text: text);
            node.Add(kind, text, otherMemberId, detail);
        }
    }
}
