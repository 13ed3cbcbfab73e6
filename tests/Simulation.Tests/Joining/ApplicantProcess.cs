using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>
/// A process from its start until its node starts. It steps the product's <see cref="RestartCheck"/> and <see cref="Applicant"/> as
/// <see cref="RestartGate"/> and <see cref="JoinStart"/> do.
/// </summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The end of the process closes its directory.")]
internal sealed class ApplicantProcess : IProcess
{
    private readonly JoinWorld _world;
    private readonly Pod _pod;
    private OpenedDataDirectory? _directory;
    private DamagedDirectory? _damaged;
    private IApplicant? _applicant;
    private bool _isPortOpen;

    public ApplicantProcess(JoinWorld world, Pod pod, JoinSettings settings)
    {
        _world = world;
        _pod = pod;
        Settings = settings;
        Threads = new MemberThreads(() => world.Scheduler.After(20, () => Member.Arrive(this, () => Enter(Threads!.RunWaiting))));
    }

    public SimulatedMember Member => _pod.Host;

    public MemberThreads Threads { get; }

    public JoinSettings Settings { get; }

    public bool IsOver { get; private set; }

    /// <summary>Why the process waits; null before its first step has ended.</summary>
    public JoinReason? Reason { get; private set; }

    public bool IsDamaged => _damaged is not null;

    public void Start() => Enter(() =>
    {
        DamageReport? damage = _pod.FoundDamage;
        _pod.FoundDamage = null;
        try
        {
            _directory = damage is null ? Open() : null;
        }
        catch (StorageException error) when (_world.Plant.FindDamage(error) is { } found)
        {
            damage = found;
        }

        Threads.Run(() => DecideAsync(damage));
    });

    public bool Enter(Action action)
    {
        if (IsOver)
        {
            return false;
        }

        try
        {
            action();
            return true;
        }
        catch (Exception error) when (error is StorageException or IOException && Member.Disk.FaultedOperation is not null)
        {
            _world.Trace.Add("fails to join", Member.Id, text: error.Message);
            _world.OnDiskFailed(_pod);
            return false;
        }
    }

    public Task<ReadOnlyMemory<byte>> ServeAsync(PeerHello hello, PeerMethod method, ReadOnlyMemory<byte> request) =>
        _isPortOpen && hello.From == 0 && method == PeerMethod.Join
            ? Task.FromResult<ReadOnlyMemory<byte>>(_applicant!.Answer(JoinNetwork.Parse(request)).ToByteArray())
            : Task.FromException<ReadOnlyMemory<byte>>(new EtcdException(EtcdErrors.TimeoutDueToConnectionLost));

    /// <summary>Ends the process and closes its data directory.</summary>
    public void End()
    {
        IsOver = true;
        try
        {
            _damaged?.Dispose();
            _directory?.Storage.Dispose();
        }
        catch (Exception error) when (error is IOException or StorageException)
        {
            // The disk has crashed.
        }
    }

    /// <summary>Ends this part of the process, and passes its open data directory on to the node.</summary>
    public OpenedDataDirectory HandOver()
    {
        IsOver = true;
        return _directory!;
    }

    public override string ToString() => $"waits: {Reason?.Cause}";

    /// <summary>Only the steps of a node account for the time of syncs.</summary>
    private void SpendSync()
    {
        if (Member.Life is not null)
        {
            _world.SpendSync(Member);
        }
    }

    private OpenedDataDirectory Open() =>
        OpenedDataDirectory.Open(_world.Options, new TimedDisk(Member.Disk, SpendSync), Member.Time, NodeSizes.Of(_world.Settings));

    private async void DecideAsync(DamageReport? damage)
    {
        if (damage is not null)
        {
            Decide(await AwaitReplacementAsync(damage));
            return;
        }

        NodeStorage storage = _directory!.Storage;
        if (RestartCheck.FindMember(storage) is { } own)
        {
            var check = new RestartCheck(Settings, own, storage, _world.ProbeOf(this, _pod), Member.Time);
            while ((_pod.Restart = await check.StepAsync(CancellationToken.None)).Waits)
            {
                await WaitAsync(_pod.Restart.Reason!);
            }

            if (_pod.Restart.Verdict == RestartVerdict.Force)
            {
                Decide(new JoinOutcome.Start(new ClusterStart(own.Identity, [], []), "forces a new cluster"));
                return;
            }
        }

        if (!Settings.RunsWithJoin)
        {
            Decide(new JoinOutcome.Start(await FindStartWithoutJoinAsync(storage.Recovered), null));
            return;
        }

        if (DamagedProcess.ReadMark(storage) is { } mark)
        {
            storage.Dispose();
            _directory = null;
            if (await AwaitReplacementAsync(mark) is JoinOutcome.SetAside removed)
            {
                Decide(removed);
                return;
            }

            _directory = Open();
            storage = _directory.Storage;
            DamagedProcess.DropMark(storage, Member.Time);
        }

        var applicant = new Applicant(Settings, storage, _world.NetworkOf(this, _pod), Member.Time, new Random(_world.Scheduler.Random.Next()));
        _isPortOpen = !applicant.IsMember;
        Decide(await StepAsync(applicant));
    }

    /// <summary>As <see cref="ClusterStart.Of"/>, which blocks its thread while it asks the running cluster.</summary>
    private async Task<ClusterStart> FindStartWithoutJoinAsync(RecoveredState recovered)
    {
        if (recovered.Identity is { } identity && Recovery.HasLog(recovered))
        {
            return new ClusterStart(identity, [], []);
        }

        IReadOnlyList<Pod> members = _pod.AddedTo ?? [.. _world.Pods.Take(_pod.Size)];
        NodeOptions options = NodeSizes.Parse(_world.ClusterFlagsOf(_pod, members));
        while (_pod.AddedTo is not null)
        {
            await Task.Delay(JoinTimes.ApplicantRound, Member.Time);
            MemberLife? leader = _world.Leader;
            if (leader?.State.Membership.Members.Count == members.Count)
            {
                return ClusterStart.Join(options, JoinWorld.MemberListOf(leader), new PeerUrlMatcher(0, static _ => [], static () => { }));
            }
        }

        return ClusterStart.Found(options);
    }

    private async Task<JoinOutcome> AwaitReplacementAsync(DamageReport damage)
    {
        _world.Trace.Add("is damaged", Member.Id, text: damage.Text);
        _damaged = new DamagedDirectory(Member.Disk, NodeSizes.DataDirectory);
        JoinOutcome outcome = await StepAsync(DamagedProcess.Create(Settings, _damaged, damage, _world.NetworkOf(this, _pod), Member.Time)
            ?? throw new InvalidOperationException($"{_pod.Name} cannot report its damage: {damage.Text}"));
        _damaged.Dispose();
        _damaged = null;
        return outcome;
    }

    private async Task<JoinOutcome> StepAsync(IApplicant applicant)
    {
        _applicant = applicant;
        JoinOutcome outcome;
        while ((outcome = await applicant.StepAsync(CancellationToken.None)) is JoinOutcome.Wait { Reason: var reason })
        {
            _isPortOpen = true;
            await WaitAsync(reason);
        }

        return outcome;
    }

    private void Decide(JoinOutcome outcome) => _world.OnDecided(
        _pod, this, outcome is JoinOutcome.Start start && _pod.Restart is { } restart ? start with { ClusterStart = restart.ApplyTo(start.ClusterStart) } : outcome);

    private Task WaitAsync(JoinReason reason)
    {
        if (!reason.Equals(Reason))
        {
            _world.Trace.Add("waits", Member.Id, text: reason.Cause);
        }

        Reason = reason;
        return Task.Delay(JoinTimes.ApplicantRound, Member.Time);
    }
}
