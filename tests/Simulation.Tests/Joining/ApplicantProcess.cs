using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>A process until its node starts. It runs the product's <see cref="MemberStart"/> with a simulated disk and ports.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The end of the process closes its directory.")]
internal sealed class ApplicantProcess : IProcess, IStartDirectory, IStartPorts
{
    private readonly JoinWorld _world;
    private readonly Pod _pod;
    private readonly NodeOptions _options;
    private OpenedDataDirectory? _directory;
    private DamagedDirectory? _damaged;

    /// <summary>Answers on the peer port; null while that is closed.</summary>
    private IApplicant? _applicant;

    public ApplicantProcess(JoinWorld world, Pod pod, NodeOptions options, JoinSettings settings)
    {
        _world = world;
        _pod = pod;
        _options = options;
        Settings = settings;
        Threads = new MemberThreads(() => world.Scheduler.After(20, () => Member.Arrive(this, () => Enter(Threads!.RunWaiting))));
    }

    public SimulatedMember Member => _pod.Host;

    public MemberThreads Threads { get; }

    public JoinSettings Settings { get; }

    public bool IsOver { get; private set; }

    /// <summary>Why the process waits; null before it has begun to wait.</summary>
    public JoinReason? Reason { get; private set; }

    public bool IsDamaged => _damaged is not null;

    public void Start()
    {
        var environment = new StartEnvironment(
            this, this, _world.NetworkOf(this, _pod), _world.ProbeOf(this, _pod), ReadRunningClusterAsync, Member.Time)
        {
            Random = new Random(_world.Scheduler.Random.Next()),
            CreateUrlMatcher = static () => new PeerUrlMatcher(0, static _ => [], static () => { }),
            ReadLoneMember = _world.Plant.ReadLoneMember,
            ReadBackups = cancellation => _world.ReadBackupsAsync(_pod, cancellation),
            CreateUrlProbe = static _ => throw new NotSupportedException("A simulated pod names its peer URL."),
        };
        MemberStart start = _pod.Start = new MemberStart(_options, Settings, environment, NullLogger.Instance);
        Enter(() => Threads.Run(() => RunAsync(start)));
    }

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
        catch (IOException error) when (error.Message.StartsWith("--force-new-cluster needs the data", StringComparison.Ordinal))
        {
            _world.Trace.Add("exits", Member.Id, text: error.Message);
            _world.OnForceRefused(_pod);
            return false;
        }
        catch (Exception error) when (error is StorageException or IOException && _world.Refusals is not null)
        {
            _world.Trace.Add("exits", Member.Id, text: error.Message);
            _world.OnStartRefused(_pod, error.Message);
            return false;
        }
    }

    public Task<ReadOnlyMemory<byte>> ServeAsync(PeerHello hello, PeerMethod method, ReadOnlyMemory<byte> request) =>
        _applicant is not null && hello.From == 0 && method == PeerMethod.Join
            ? Task.FromResult<ReadOnlyMemory<byte>>(_applicant.Answer(JoinNetwork.Parse(request)).ToByteArray())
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

    public override string ToString() => $"waits: {Reason?.Cause}";

    public OpenedDataDirectory Open()
    {
        _damaged = null;
        if (_pod.FoundDamage is { } planted)
        {
            _pod.FoundDamage = null;
            throw StorageException.Damage(planted.Text);
        }

        try
        {
            var disk = new TimedDisk(Member.Disk, SpendSync);
            return _directory = OpenedDataDirectory.Open(_world.Options, disk, Member.Time, derived => NodeSizes.Shrink(derived, _world.Settings));
        }
        catch (StorageException error) when (StorageException.FindDamage(error) is null && _world.Plant.FindDamage(error) is { } mistaken)
        {
            throw StorageException.Damage(mistaken.Text);
        }
    }

    public OpenedDataDirectory OpenWithoutPlacingLog() => throw new NotSupportedException("A simulated pod has no --wal-dir.");

    public DamagedDirectory OpenDamaged()
    {
        _world.Trace.Add("is damaged", Member.Id);
        return _damaged = new DamagedDirectory(Member.Disk, NodeSizes.DataDirectory);
    }

    public bool CanSetAside() => true;

    public string SetAside(ulong memberId)
    {
        _world.Checks.OnSetAside(_pod.Volume);
        return MoveDataTo($"member{RemovedData.Suffix}{memberId:x}");
    }

    public string SetUnusedAside(ulong memberId)
    {
        _world.Checks.OnGaveWay(_pod.Volume);
        return MoveDataTo($"member{RemovedData.UnusedSuffix}{memberId:x}");
    }

    public void Show(JoinReason reason, bool isHealthyAlone = false)
    {
        if (!reason.Equals(Reason))
        {
            _world.Trace.Add("waits", Member.Id, text: reason.Cause);
        }

        Reason = reason;
    }

    // The operator reads the reason without a client port.
    public Task OpenClientPortAsync() => Task.CompletedTask;

    public void OpenClientPortIfSlow()
    {
    }

    public Task CloseClientPortAsync() => Task.CompletedTask;

    public Task<IAsyncDisposable> OpenPeerPortAsync(IApplicant applicant)
    {
        _applicant = applicant;
        return Task.FromResult<IAsyncDisposable>(new OpenPeerPort(this));
    }

    /// <summary>An error of the start is thrown by a continuation on <see cref="Threads"/>, and so reaches <see cref="Enter"/>.</summary>
    private async void RunAsync(MemberStart start)
    {
        MemberLife life = await start.RunAsync((directory, member) => _world.OpenNode(_pod, directory, member));

        // The node owns the data directory from now on.
        IsOver = true;
        _world.RunNode(_pod, this, life);
    }

    private string MoveDataTo(string folder)
    {
        _world.SetAside(_pod, folder);
        return folder;
    }

    /// <summary>Only the steps of a node account for the time of syncs.</summary>
    private void SpendSync()
    {
        if (Member.Life is not null)
        {
            _world.SpendSync(Member);
        }
    }

    /// <summary>An operator starts an added member only when the cluster has accepted it.</summary>
    private async Task<MemberListResponse> ReadRunningClusterAsync()
    {
        int? count = _pod.AddedTo?.Count;
        while (true)
        {
            await Task.Delay(JoinTimes.ApplicantRound, Member.Time);
            if (_world.Leader is { } leader && leader.State.Membership.Members.Count == count)
            {
                return JoinWorld.MemberListOf(leader);
            }
        }
    }

    private sealed class OpenPeerPort(ApplicantProcess process) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            process._applicant = null;
            return ValueTask.CompletedTask;
        }
    }
}
