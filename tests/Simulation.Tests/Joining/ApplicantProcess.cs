using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>A process from its start until its node starts. It steps the product's <see cref="Applicant"/> as <see cref="JoinStart"/> does.</summary>
internal sealed class ApplicantProcess : IProcess
{
    private readonly JoinWorld _world;
    private readonly Pod _pod;
    private OpenedDataDirectory? _directory;
    private Applicant? _applicant;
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

    public void Start() => Enter(() =>
    {
        var disk = new TimedDisk(Member.Disk, SpendSync);
        _directory = OpenedDataDirectory.Open(_world.Options, disk, Member.Time, NodeSizes.Of(_world.Settings));
        var random = new Random(_world.Scheduler.Random.Next());
        _applicant = new Applicant(Settings, _directory.Storage, _world.NetworkOf(this, _pod), Member.Time, random);
        _isPortOpen = !_applicant.IsMember;
        Threads.Run(DecideAsync);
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

    private async void DecideAsync()
    {
        while (true)
        {
            JoinOutcome outcome = await _applicant!.StepAsync(CancellationToken.None);
            if (outcome is not JoinOutcome.Wait { Reason: var reason })
            {
                _world.OnDecided(_pod, this, outcome);
                return;
            }

            if (!reason.Equals(Reason))
            {
                _world.Trace.Add("waits", Member.Id, text: reason.Cause);
            }

            Reason = reason;
            _isPortOpen = true;
            await Task.Delay(JoinTimes.ApplicantRound, Member.Time);
        }
    }
}
