using WebEtcd.Node.Hosting.Tls;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Hosting;

/// <summary>Runs a <see cref="RestartCheck"/> until the member may start. Meanwhile <see cref="WaitingPort"/> says why it waits.</summary>
internal sealed partial class RestartGate(NodeOptions options, IPeerStreamFactory streams, NodeTls tls, TimeProvider time, ILogger<RestartGate> logger)
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>The last result; that of an ordinary start before <see cref="PassAsync"/> has ended.</summary>
    public RestartOutcome Outcome { get; private set; } = new(RestartVerdict.Resume, null, []);

    /// <summary>Returns when the member may start. Closes the storage if it fails.</summary>
    /// <exception cref="IOException">A port or the data directory cannot be used.</exception>
    public async Task PassAsync(NodeStorage storage)
    {
        LogEndFindings.Log(storage.Recovered.DiscardedLogEnd, logger);
        try
        {
            if ((RestartCheck.FindMember(storage) ?? FindForcedFounder()) is { } own)
            {
                var probe = new MemberProbe(new PeerClient(new PeerTransportOptions { Release = ApiVersion.WebEtcd }, streams));
                await WaitAsync(new RestartCheck(JoinSettings.Of(options), own, storage, probe, time));
            }
        }
        catch (Exception error)
        {
            storage.Dispose();
            if (error is StorageException damage)
            {
                throw damage.WithNextStep();
            }

            throw;
        }
    }

    /// <summary>A founder that has lost its data would remove the members of --initial-cluster too.</summary>
    private RestartingMember? FindForcedFounder()
    {
        if (!options.Cluster.ForceNewCluster)
        {
            return null;
        }

        if (options.Join.IsOn || options.Cluster.JoinExisting)
        {
            throw new IOException($"--force-new-cluster needs the data of a member, and {options.Storage.DataDir} has none. Start it without the flag.");
        }

        FirstStartRules.Require(options, PeerUrlMatcher.ForStart());
        var start = ClusterStart.Found(options);
        return new RestartingMember(start.Identity, DirectoryId: 0, start.Founders);
    }

    private async Task WaitAsync(RestartCheck check)
    {
        var clientPort = new WaitingPort(options, tls);
        long? warnedAt = null;
        try
        {
            while ((Outcome = await check.StepAsync(CancellationToken.None)) is { Waits: true, Reason: { } reason })
            {
                if (warnedAt is not { } last || time.GetElapsedTime(last) >= WarningInterval || !reason.Equals(clientPort.Reason))
                {
                    warnedAt = time.GetTimestamp();
                    Waits(reason.Cause, InstallerAdvice.AppendTo(reason.NextStep));
                }

                clientPort.Reason = reason;
                await clientPort.OpenAsync();
                await Task.Delay(Round, time);
            }
        }
        finally
        {
            await clientPort.CloseAsync();
        }

        if (Outcome.Reason is { } flag)
        {
            HasForceFlag(flag.Cause, flag.NextStep);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "This process waits, and does not start as a member. {Cause} What to do: {NextStep}")]
    private partial void Waits(string cause, string nextStep);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Cause} What to do: {NextStep}")]
    private partial void HasForceFlag(string cause, string nextStep);
}
