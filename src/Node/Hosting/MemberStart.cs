using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// The start of a process until its node exists, in seven steps: discovery flags, lone, predecessor, restart, damage, join and the check of a
/// derived peer URL. Their rules are in <c>src/Node/Joining</c>. Files, ports and clocks come from the <see cref="StartEnvironment"/>, so the
/// simulation runs this class too. It leaves out the check of the URL, which opens its own sockets.
/// </summary>
internal sealed partial class MemberStart(NodeOptions options, JoinSettings settings, StartEnvironment environment, ILogger logger)
{
    private static readonly TimeSpan RestartRound = TimeSpan.FromSeconds(2);

    /// <summary>A wait to join is a warning when it has lasted this long, since members rarely start at the same moment.</summary>
    private static readonly TimeSpan JoinWarningDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly IStartDirectory _directory = environment.Directory;
    private readonly IStartPorts _ports = environment.Ports;
    private readonly TimeProvider _time = environment.Time;

    /// <summary>Also keeps the error of an opening that has failed, so that the next step gets it without a second attempt.</summary>
    private Lazy<OpenedDataDirectory> _opened = new(environment.Directory.Open);
    private JoinReason? _loneReason;

    private readonly PredecessorSearch _predecessors = new(options, environment.ReadBackups, environment.Time, logger);

    /// <summary>The last result of the step "restart"; that of an ordinary start if the directory had no member.</summary>
    public RestartOutcome Restart { get; private set; } = new(RestartVerdict.Resume, null, []);

    /// <summary>How this process became a member with --join; null after an ordinary restart.</summary>
    public string? JoinText { get; private set; }

    /// <summary>Opens the data directory if it is closed.</summary>
    private NodeStorage Storage => _opened.Value.Storage;

    /// <summary>A member that forces a new cluster asks no other member for a seat or for a replacement.</summary>
    private bool UsesJoin => settings.RunsWithJoin && Restart.Verdict != RestartVerdict.Force;

    /// <summary>Waits for as long as this process may not be a member. Call it once. The data directory is closed if it fails.</summary>
    /// <param name="openNode">Recovers the node. It is called again if it finds damage and the member is replaced.</param>
    /// <exception cref="IOException">A port cannot be used, or the data directory contradicts the options.</exception>
    /// <exception cref="StorageException">The data directory cannot be used.</exception>
    public async Task<TNode> RunAsync<TNode>(Func<OpenedDataDirectory, ClusterStart, TNode> openNode)
    {
        RefuseDiscoveryWithoutData();
        GiveWayIfLone();
        await RefuseEmptyStoreBesideBackupsAsync();
        while (true)
        {
            try
            {
                await CheckRestartAsync();
                if (UsesJoin)
                {
                    _ports.OpenClientPortIfSlow();
                    await CheckDamageMarkAsync();
                }

                ClusterStart start = UsesJoin ? await JoinAsync() : await FindStartByFlagsAsync();
                return openNode(_opened.Value, Restart.ApplyTo(start));
            }
            catch (Exception error)
            {
                CloseDirectory();
                if (!UsesJoin || DamagedProcess.FindDamage(error) is not { } damage || !await AwaitReplacementAsync(damage))
                {
                    throw;
                }
            }
        }
    }

    /// <summary>The settings, with what the data directory allows now.</summary>
    public JoinSettings ReadSettings() => settings with { CanSetDataAside = _directory.CanSetAside() };

    public IFindingSource CreateLoneFindings(MembershipStore membership) => new LoneFindings(_loneReason, membership);

    /// <summary>The step "lone": by <see cref="LoneRules"/>, a node that has only run alone gives way to the configured cluster.</summary>
    private void GiveWayIfLone()
    {
        int size = settings.RunsWithJoin ? settings.Size : options.Cluster.InitialCluster.DistinctBy(member => member.Name).Count();
        if (size <= 1 || ReadLoneMember() is not { } own)
        {
            return;
        }

        JoinSettings current = ReadSettings();
        LoneVerdict verdict = LoneRules.Decide(current, size, own);
        _loneReason = LoneRules.Explain(verdict, current, size);
        switch (verdict)
        {
            case LoneVerdict.GiveWay:
                CloseDirectory();
                string path = _directory.SetUnusedAside(own.Identity.MemberId);
                GivesWay(path);
                break;
            case LoneVerdict.Refuse:
                CloseDirectory();
                throw new IOException($"{_loneReason!.Cause} {_loneReason.NextStep}");
            case LoneVerdict.StayAlone or LoneVerdict.StayRestored:
                bool isSplit = verdict == LoneVerdict.StayAlone && !settings.RunsWithJoin;
                Advises(isSplit ? LogLevel.Error : LogLevel.Warning, _loneReason!.Cause, _loneReason.NextStep);
                break;
        }
    }

    private LoneMember? ReadLoneMember()
    {
        string? rootPassword = options.Security.RootPassword?.Read();
        NodeStorage storage;
        try
        {
            storage = Storage;
        }
        catch (StorageException error) when (error.IsLogElsewhere)
        {
            // The settings of the cluster have brought --wal-dir. The log of a member that gives way need not move there.
            using NodeStorage unmoved = _directory.OpenWithoutPlacingLog().Storage;
            return environment.ReadLoneMember(unmoved, rootPassword);
        }
        catch (StorageException)
        {
            // The next step gets the same error, and damage then leads to a replacement.
            return null;
        }

        return environment.ReadLoneMember(storage, rootPassword);
    }

    private void RefuseDiscoveryWithoutData()
    {
        if (FirstStartRules.FindDiscoveryProblem(options) is { } problem && IsEmpty())
        {
            CloseDirectory();
            throw new BadOptionsException(ConfigFileAdvice.AddTo(problem, options));
        }
    }

    /// <summary>The step "predecessor", by <see cref="PredecessorRules"/>. A process that may still join a cluster is checked in "join".</summary>
    private async Task RefuseEmptyStoreBesideBackupsAsync()
    {
        if (!PredecessorRules.IsChecked(options) || !IsEmpty())
        {
            return;
        }

        bool runsAlone = PredecessorRules.WouldRunAlone(options, hasRunAlone: ReadLoneMember() is not null);
        if ((runsAlone || !options.Join.IsOn)
            && await _predecessors.FindObstacleAsync() is { } reason
            && (runsAlone || !await IsVouchedForAsync()))
        {
            CloseDirectory();
            throw new IOException($"{reason.Cause} {reason.NextStep}");
        }
    }

    /// <summary>Asks the other members of --initial-cluster whether the cluster that this process would bootstrap is running.</summary>
    private async Task<bool> IsVouchedForAsync()
    {
        var start = ClusterStart.Found(options);
        using var timeout = new CancellationTokenSource(JoinTimes.Call, _time);
        IReadOnlyList<MemberAnswer>[] answers = await Task.WhenAll(
            start.Peers.SelectMany(peer => peer.Urls).Select(url => environment.Probe.AskAsync(url, timeout.Token)));
        return answers.SelectMany(atUrl => atUrl).Any(answer => PredecessorRules.Vouches(answer, start.Identity.ClusterId));
    }

    /// <summary>A node that has run alone and was never written to counts as empty: each machine would stay a cluster of its own.</summary>
    private bool IsEmpty()
    {
        try
        {
            return ReadLoneMember() is { IsUnused: true } || (Storage.Recovered.LogLoss is null && !Recovery.HasLog(Storage.Recovered));
        }
        catch (StorageException)
        {
            // A later step gets the same error.
            return false;
        }
    }

    /// <summary>The step "restart": by <see cref="RestartRules"/>, a member with data resumes, forces a new cluster, or waits.</summary>
    private async Task CheckRestartAsync()
    {
        NodeStorage storage = Storage;
        try
        {
            if ((RestartCheck.FindMember(storage) ?? FindForcedFounder()) is { } own)
            {
                await WaitToResumeAsync(new RestartCheck(settings, own, storage, environment.Probe, _time));
            }

            if (Restart.Verdict != RestartVerdict.Force)
            {
                storage.ThrowIfLogLost();
            }
        }
        catch (StorageException damage)
        {
            throw damage.WithNextStep();
        }
    }

    /// <summary>A founder that has lost its data would remove the members of --initial-cluster too.</summary>
    private RestartingMember? FindForcedFounder()
    {
        if (!settings.ForcesCluster)
        {
            return null;
        }

        if (settings.RunsWithJoin || options.Cluster.JoinExisting)
        {
            throw new IOException(
                $"--force-new-cluster needs the data of a member, and {options.Storage.DataDir} has none. "
                    + "Check --data-dir: it must name the member's own directory on this machine. "
                    + "Remove the flag only if this member should start without data.");
        }

        FirstStartRules.Require(options, environment.CreateUrlMatcher());
        var start = ClusterStart.Found(options);
        return new RestartingMember(start.Identity, DirectoryId: 0, start.Founders);
    }

    private async Task WaitToResumeAsync(RestartCheck check)
    {
        try
        {
            await WaitAsync(
                async () => Restart = await check.StepAsync(CancellationToken.None),
                static outcome => outcome.Waits ? outcome.Reason : null,
                new Waiting(RestartRound, WarningDelay: TimeSpan.Zero, WaitsToResume));
        }
        finally
        {
            await _ports.CloseClientPortAsync();
        }

        if (Restart.Reason is { } forceFlag)
        {
            Advises(LogLevel.Warning, forceFlag.Cause, forceFlag.NextStep);
        }
    }

    /// <summary>The step "damage": a member that damage has stopped is replaced, or runs again if the others need it.</summary>
    private async Task CheckDamageMarkAsync()
    {
        if (DamagedProcess.ReadMark(Storage) is not { } damage)
        {
            return;
        }

        CloseDirectory();
        if (!await AwaitReplacementAsync(damage))
        {
            DamagedProcess.DropMark(Storage, _time);
            RunsWithDamage(damage.Text);
        }
    }

    /// <summary>Waits with a closed, damaged data directory until its member was removed, and sets the data aside.</summary>
    /// <returns>False if the data stays, because no other members can replace this one.</returns>
    private async Task<bool> AwaitReplacementAsync(DamageReport damage)
    {
        JoinOutcome? outcome = null;
        using (DamagedDirectory damaged = _directory.OpenDamaged())
        {
            if (DamagedProcess.Create(ReadSettings(), damaged, damage, environment.Network, _time) is { } process)
            {
                IsDamaged(damage.Text);
                outcome = await WaitToJoinAsync(process);
            }
        }

        if (outcome is not JoinOutcome.SetAside removed)
        {
            return false;
        }

        SetAside(removed.MemberId);
        return true;
    }

    /// <summary>The step "join": an <see cref="Applicant"/> resumes, founds or joins. A removed member begins again empty.</summary>
    private async Task<ClusterStart> JoinAsync()
    {
        while (true)
        {
            NodeStorage storage = Storage;
            var applicant = new Applicant(ReadSettings(), storage, environment.Network, _time, environment.Random)
            {
                FindPredecessor = PredecessorRules.IsChecked(options) ? _predecessors.FindObstacleAsync : null,
            };

            // An ordinary restart ends with its first step, and opens no port.
            JoinOutcome outcome = applicant.IsMember && await applicant.StepAsync(CancellationToken.None) is JoinOutcome.Start resumed
                ? resumed
                : await WaitToJoinAsync(applicant);
            if (outcome is JoinOutcome.Start start)
            {
                JoinText = start.Text;
                _ports.Show(JoinReasons.CatchingUp);
                return start.ClusterStart;
            }

            CloseDirectory();
            SetAside(((JoinOutcome.SetAside)outcome).MemberId);
        }
    }

    /// <summary>The step "join" without --join: the data or --initial-cluster says which member this is.</summary>
    private async Task<ClusterStart> FindStartByFlagsAsync()
    {
        ClusterStart start = await ClusterStart.FindAsync(
            options, Storage.Recovered, environment.ReadRunningCluster, environment.CreateUrlMatcher);

        // A restart and a single member have no peers here.
        if (start.Peers.Count > 0 && options.Member.ArePeerUrlsDerived)
        {
            await using OwnUrlProbe probe = environment.CreateUrlProbe(start);
            await WaitForOwnUrlAsync(probe);
        }

        return start;
    }

    /// <summary>The URL may be a Service that forwards only to pods which pass a local health check, so that check must succeed.</summary>
    private async Task WaitForOwnUrlAsync(OwnUrlProbe probe)
    {
        probe.Listen();
        try
        {
            (_, JoinReason? refusal) = await WaitAsync(
                probe.StepAsync,
                static outcome => outcome.Verdict == OwnUrlVerdict.Wait ? outcome.Reason : null,
                new Waiting(JoinTimes.ApplicantRound, JoinWarningDelay, WaitsToResume, IsHealthyAlone: true));
            if (refusal is not null)
            {
                throw new BadOptionsException(ConfigFileAdvice.AddTo($"{refusal.Cause} {refusal.NextStep}", options));
            }
        }
        finally
        {
            await _ports.CloseClientPortAsync();
        }
    }

    private async Task<JoinOutcome> WaitToJoinAsync(IApplicant applicant)
    {
        await using IAsyncDisposable peerPort = await _ports.OpenPeerPortAsync(applicant);
        _ports.Show(JoinReasons.Asking);
        await _ports.OpenClientPortAsync();
        return await WaitAsync(
            () => applicant.StepAsync(CancellationToken.None),
            static outcome => (outcome as JoinOutcome.Wait)?.Reason,
            new Waiting(JoinTimes.ApplicantRound, JoinWarningDelay, WaitsToJoin));
    }

    /// <summary>Repeats a step until its outcome has no reason to wait. Meanwhile the log and the client port give the reason.</summary>
    private async Task<TOutcome> WaitAsync<TOutcome>(Func<Task<TOutcome>> step, Func<TOutcome, JoinReason?> findReason, Waiting waiting)
    {
        long began = _time.GetTimestamp();
        TimeSpan nextWarning = waiting.WarningDelay;
        JoinReason shown = JoinReasons.Asking;
        while (true)
        {
            TOutcome outcome = await step();
            if (findReason(outcome) is not { } reason)
            {
                return outcome;
            }

            TimeSpan waited = _time.GetElapsedTime(began);
            bool isNew = !reason.Equals(shown);
            bool isWarningDue = waited >= nextWarning || (isNew && waiting.WarningDelay == TimeSpan.Zero);
            if (isWarningDue && !reason.IsProgress)
            {
                nextWarning = waited + WarningInterval;
                waiting.Log(LogLevel.Warning, reason.Cause, InstallerAdvice.AppendTo(reason.NextStep));
            }
            else if (isNew)
            {
                waiting.Log(LogLevel.Information, reason.Cause, reason.NextStep);
            }

            shown = reason;
            _ports.Show(reason, waiting.IsHealthyAlone);
            await _ports.OpenClientPortAsync();
            await Task.Delay(waiting.Round, _time);
        }
    }

    private void SetAside(ulong memberId)
    {
        string path = _directory.SetAside(memberId);
        SetsAside(memberId, path);
    }

    /// <summary>The next use of <see cref="Storage"/> opens the directory again.</summary>
    private void CloseDirectory()
    {
        if (_opened.IsValueCreated)
        {
            Storage.Dispose();
        }

        _opened = new Lazy<OpenedDataDirectory>(_directory.Open);
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "This node ran as a single-member cluster and was never written to, so it starts over as a member of the configured "
            + "cluster. Its old files are in {Path}")]
    private partial void GivesWay(string path);

    [LoggerMessage(Message = "{Cause} What to do: {NextStep}")]
    private partial void Advises(LogLevel level, string cause, string nextStep);

    [LoggerMessage(Message = "This process waits, and does not start as a member. {Cause} What to do: {NextStep}")]
    private partial void WaitsToResume(LogLevel level, string cause, string nextStep);

    [LoggerMessage(Message = "This process waits to join. {Cause} What to do: {NextStep}")]
    private partial void WaitsToJoin(LogLevel level, string cause, string nextStep);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The data of this member is damaged, and its disk may be failing. It waits to be replaced: {Damage}")]
    private partial void IsDamaged(string damage);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "This member runs despite damage, because no quorum of other members can replace it: {Damage}")]
    private partial void RunsWithDamage(string damage);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Member {Member:x} was removed, and joins again as a new member. Its old data stays in {Path}")]
    private partial void SetsAside(ulong member, string path);

    /// <param name="Round">The pause between two steps.</param>
    /// <param name="WarningDelay">The time before the first warning. Zero makes each new reason a warning.</param>
    /// <param name="Log">Gets the level, the cause and the next step.</param>
    private sealed record Waiting(TimeSpan Round, TimeSpan WarningDelay, Action<LogLevel, string, string> Log, bool IsHealthyAlone = false);
}
