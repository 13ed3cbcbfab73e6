using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Hosting.Tls;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Hosting;

/// <summary>Runs an <see cref="Applicant"/> until this process is a member. Meanwhile the peer port and <see cref="WaitingPort"/> answer for it.</summary>
internal sealed partial class JoinStart(
    NodeOptions options, JoinSettings settings, IJoinNetwork network, IPeerStreamFactory streams, NodeTls tls, TimeProvider time, ILogger<JoinStart> logger)
    : IHostedService
{
    /// <summary>A reason is logged as a warning when it has lasted this long, since members rarely start at the same moment.</summary>
    private static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>A member with data opens the waiting port only if its start takes this long. An ordinary start is over before.</summary>
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(5);

    private readonly WaitingPort _clientPort = new(options, tls);

    /// <summary>How this process became a member; null after an ordinary restart.</summary>
    public string? Text { get; private set; }

    private string Root => Path.GetFullPath(options.Storage.DataDir);

    /// <summary>Returns the open data directory, which is another one if the data was set aside, and the identity of the member.</summary>
    /// <exception cref="IOException">A port or the data directory cannot be used.</exception>
    public async Task<(DataDirectoryOpening Directory, ClusterStart Start)> RunAsync(DataDirectoryOpening directory)
    {
        _ = OpenPortLaterAsync();
        while (true)
        {
            NodeStorage storage = directory.WaitForDirectory().Storage;
            if (DamagedProcess.ReadMark(storage) is { } damage)
            {
                storage.Dispose();
                if (await AwaitReplacementAsync(directory, damage) is { } empty)
                {
                    directory = empty;
                    continue;
                }

                directory = directory.Reopen();
                storage = directory.WaitForDirectory().Storage;
                DamagedProcess.DropMark(storage, time);
                RunsWithDamage(damage.Text);
            }

            JoinOutcome outcome;
            try
            {
                outcome = await DecideAsync(new Applicant(ReadSettings(), storage, network, time, Random.Shared));
            }
            catch
            {
                storage.Dispose();
                throw;
            }

            if (outcome is JoinOutcome.Start start)
            {
                Text = start.Text;
                _clientPort.Reason = JoinReasons.CatchingUp;
                return (directory, start.ClusterStart);
            }

            storage.Dispose();
            directory = SetAside(directory, ((JoinOutcome.SetAside)outcome).MemberId);
        }
    }

    /// <summary>Waits with a closed, damaged data directory until its member was removed, and sets the data aside.</summary>
    /// <returns>The empty directory; null if the data stays in use.</returns>
    /// <exception cref="IOException">A port or the data directory cannot be used.</exception>
    public async Task<DataDirectoryOpening?> AwaitReplacementAsync(DataDirectoryOpening directory, DamageReport damage)
    {
        JoinOutcome? outcome = null;
        using (var damaged = new DamagedDirectory(directory.Disk, Root))
        {
            if (DamagedProcess.Create(ReadSettings(), damaged, damage, network, time) is { } process)
            {
                IsDamaged(damage.Text);
                outcome = await WaitWithOpenPortsAsync(process);
            }
        }

        return outcome is JoinOutcome.SetAside removed ? SetAside(directory, removed.MemberId) : null;
    }

    /// <summary>The settings, with what the data directory allows now.</summary>
    public JoinSettings ReadSettings() => settings with { CanSetDataAside = RemovedData.CanSetAside(Root, Directory.GetLogicalDrives()) };

    /// <summary>
    /// Frees the client addresses for the node. This is the last hosted service, because a member may take minutes to receive the store,
    /// and must pass liveness probes meanwhile.
    /// </summary>
    public Task StartAsync(CancellationToken cancellationToken) => _clientPort.CloseAsync();

    public Task StopAsync(CancellationToken cancellationToken) => _clientPort.CloseAsync();

    /// <summary>A member that was restarted may need the whole store too. If a probe ended it meanwhile, each start would begin the transfer again.</summary>
    private async Task OpenPortLaterAsync()
    {
        await Task.Delay(SlowStart, time);
        try
        {
            await _clientPort.OpenAsync();
        }
        catch (IOException)
        {
            // The node reports the address when it fails to bind it.
        }
    }

    private DataDirectoryOpening SetAside(DataDirectoryOpening closed, ulong memberId)
    {
        SetsAside(memberId, RemovedData.SetAside(closed.Disk, Root, memberId));
        return closed.Reopen();
    }

    private async Task<JoinOutcome> DecideAsync(Applicant applicant) =>
        applicant.IsMember && await applicant.StepAsync(CancellationToken.None) is JoinOutcome.Start resumed
            ? resumed
            : await WaitWithOpenPortsAsync(applicant);

    private async Task<JoinOutcome> WaitWithOpenPortsAsync(IApplicant applicant)
    {
        var handler = new NonMemberHandler(request => applicant.Answer(JoinNetwork.Parse(request)).ToByteArray());

        // Without a logger: members keep dialing the member that this process was, and each refusal would be logged.
        await using var peerPort = new PeerTransport(
            default, new PeerTransportOptions { Release = ApiVersion.WebEtcd }, handler, streams, time, NullLogger.Instance);
        peerPort.Start(PeerListener.Open(options.Member.ListenPeerUrls));
        _clientPort.Reason = JoinReasons.Asking;
        await _clientPort.OpenAsync();
        return await WaitAsync(applicant);
    }

    private async Task<JoinOutcome> WaitAsync(IApplicant applicant)
    {
        long began = time.GetTimestamp();
        TimeSpan nextWarning = WarningDelay;
        while (true)
        {
            JoinOutcome outcome = await applicant.StepAsync(CancellationToken.None);
            if (outcome is not JoinOutcome.Wait { Reason: var reason })
            {
                return outcome;
            }

            TimeSpan waited = time.GetElapsedTime(began);
            if (waited >= nextWarning && !reason.IsProgress)
            {
                nextWarning = waited + WarningInterval;
                Waits(LogLevel.Warning, reason.Cause, InstallerAdvice.AppendTo(reason.NextStep));
            }
            else if (!reason.Equals(_clientPort.Reason))
            {
                Waits(LogLevel.Information, reason.Cause, reason.NextStep);
            }

            _clientPort.Reason = reason;
            await Task.Delay(JoinTimes.ApplicantRound, time);
        }
    }

    [LoggerMessage(Message = "This process waits to join. {Cause} What to do: {NextStep}")]
    private partial void Waits(LogLevel level, string cause, string nextStep);

    [LoggerMessage(Level = LogLevel.Error, Message = "The data of this member is damaged, and its disk may be failing. It waits to be replaced: {Damage}")]
    private partial void IsDamaged(string damage);

    [LoggerMessage(Level = LogLevel.Error, Message = "This member runs despite damage, because no quorum of other members can replace it: {Damage}")]
    private partial void RunsWithDamage(string damage);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Member {Member:x} was removed, and joins again as a new member. Its old data stays in {Path}")]
    private partial void SetsAside(ulong member, string path);
}
