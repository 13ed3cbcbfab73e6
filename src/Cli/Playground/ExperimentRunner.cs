using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Playground;

/// <summary>
/// Runs experiments with the nodes, one at a time, for the console and for the nodes' dashboards.
/// A restarted node keeps its cut or slow links and its disk delay.
/// </summary>
internal sealed class ExperimentRunner : IDisposable
{
    private const int MaxNotes = 30;
    private static readonly TimeSpan SettingsTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SettingsRetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ReplacementInterval = TimeSpan.FromSeconds(1);

    /// <summary>After links are healed, the members have exchanged their events within this time.</summary>
    private static readonly TimeSpan EventExchangeTime = TimeSpan.FromSeconds(15);

    /// <summary>A node starts within this time, and slow writes leave the latencies that findings rest on.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(20);

    private readonly IReadOnlyList<PlaygroundNode> _nodes;
    private readonly PlaygroundRemote _remote;
    private readonly PlaygroundTraffic _traffic;
    private readonly TimeProvider _time;
    private readonly NodeReports _reports;
    private readonly PlaygroundMembers _members;
    private readonly PlaygroundLag _lag;
    private readonly SemaphoreSlim _experimentLock = new(1, 1);
    private readonly Lock _stateLock = new();
    private readonly PlaygroundLinks _links = new();
    private readonly int[] _syncDelayMs;
    private readonly List<PlaygroundNote> _notes = [];
    private readonly HashSet<ulong> _restartedIds = [];
    private readonly Replacements _replacements = new();
    private readonly HashSet<string> _damagedNames = [];
    private readonly HashSet<string> _laggedNames = [];
    private long? _linksChangedAt;
    private long? _disturbedAt;
    private volatile bool _isDisposed;

    /// <param name="nodes">All places, also the free ones, by number.</param>
    public ExperimentRunner(IReadOnlyList<PlaygroundNode> nodes, PlaygroundRemote remote, PlaygroundTraffic traffic, TimeProvider time)
    {
        (_nodes, _remote, _traffic, _time) = (nodes, remote, traffic, time);
        _reports = new NodeReports(remote.ReadReportAsync, time);
        _members = new PlaygroundMembers(nodes, remote, _reports, Note, time);
        _lag = new PlaygroundLag(nodes, remote, traffic, Note, time);
        _syncDelayMs = new int[nodes.Count];
    }

    /// <summary>Prints the success of a replacement, which comes long after its experiment has returned.</summary>
    public Action<string>? Announce { get; init; }

    private int[] Numbers => [.. _nodes.Where(node => node.IsInUse).Select(node => node.Number)];

    private bool NeedsEvents
    {
        get
        {
            lock (_stateLock)
            {
                return _links.HasCuts || (_linksChangedAt is { } changedAt && _time.GetElapsedTime(changedAt) < EventExchangeTime);
            }
        }
    }

    private bool AwaitsReplacement
    {
        get
        {
            lock (_stateLock)
            {
                return _replacements.IsWaiting;
            }
        }
    }

    /// <summary>Returns the nodes with their own reports, the cut and slow links, the write traffic and the history for the dashboards. Thread-safe.</summary>
    public async Task<PlaygroundView> ReadViewAsync()
    {
        await _reports.RefreshAsync(_nodes, NeedsEvents);
        if (_experimentLock.CurrentCount > 0 && _nodes.Any(node => node.IsInUse && _reports.IsRemoved(node)))
        {
            _ = Task.Run(RetireRemovedAsync);
        }

        PlaygroundNode[] nodes = [.. _nodes.Where(node => node.IsInUse && !_reports.IsRemoved(node))];
        lock (_stateLock)
        {
            PlaygroundNodeView[] views = [.. nodes.Select(ViewOf)];
            foreach (string success in _replacements.Advance(views))
            {
                Note(success);
                _ = Task.Run(() => Announce?.Invoke(success));
            }

            return new PlaygroundView(views, _links.Cuts, _traffic.View, [.. _notes.AsEnumerable().Reverse()], ProcessSignal.CanPause)
            {
                SlowLinks = _links.Slow,
                Events = [.. nodes.SelectMany(node => _reports.Of(node)?.Events ?? [])],
                RemovedIds = _reports.RemovedIds,
                Tenures = nodes.Select(_reports.Of).MaxBy(report => report?.Member?.Raft.AppliedIndex)?.Tenures ?? [],
                IsSettling = _disturbedAt is { } disturbedAt && _time.GetElapsedTime(disturbedAt) < SettlingTime,
                DamagedNames = [.. _damagedNames],
                LaggedNames = [.. _laggedNames],
            };
        }
    }

    /// <summary>Runs an experiment after all earlier experiments have finished.</summary>
    /// <param name="userToken">Token of the user for write traffic and changes of members; null if authentication is off, or in the console.</param>
    public async Task<ExperimentOutcome> DoAsync(Experiment experiment, string? userToken = null)
    {
        await _experimentLock.WaitAsync();
        try
        {
            if (PlaygroundRules.FindProblem(experiment, Numbers) is { } problem)
            {
                return new ExperimentOutcome(false, problem);
            }

            // Findings can arise before the experiment returns.
            RecordDisturbance(experiment, isDone: false);
            ExperimentOutcome outcome = await RunExperimentAsync(experiment, _nodes.ElementAtOrDefault(experiment.Node - 1), userToken);
            if (outcome.Done)
            {
                RecordDisturbance(experiment, isDone: true);
                Note(outcome.Text);
            }

            return outcome;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new ExperimentOutcome(false, error.Message);
        }
        finally
        {
            ForgetFreePlaces();
            _experimentLock.Release();
        }
    }

    /// <summary>Returns why a node has ended without an experiment. The node of a removed member ends by itself; a damaged one is started again.</summary>
    public async Task<string> ExplainExitAsync(PlaygroundNode node, int exitCode)
    {
        await _reports.RefreshAsync(_nodes, NeedsEvents);
        await RetireRemovedAsync();
        if (await RestartDamagedAsync(node))
        {
            string text = $"{node.Name} has ended because of its damage. The playground starts it again, as systemd or Kubernetes would.";
            Note(text);
            _ = Task.Run(FollowReplacementsAsync);
            return text;
        }

        if (!node.IsInUse)
        {
            return $"{node.Name} has stopped, because its member was removed.";
        }

        Note($"{node.Name} has ended with code {exitCode}. Its log is {node.LogPath}.");
        return $"{node.Name} has ended with code {exitCode}. Its log is {node.LogPath}; restart {node.Number} starts it again.";
    }

    /// <summary>Adds a line to the history that the dashboards show.</summary>
    public void Note(string text)
    {
        lock (_stateLock)
        {
            _notes.Add(new PlaygroundNote(_time.GetUtcNow(), text));
            _notes.RemoveRange(0, Math.Max(0, _notes.Count - MaxNotes));
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _experimentLock.Dispose();
    }

    private static PlaygroundNodeState StateOf(PlaygroundNode node) =>
        !node.IsRunning ? PlaygroundNodeState.Stopped : node.IsPaused ? PlaygroundNodeState.Paused : PlaygroundNodeState.Running;

    private PlaygroundNodeView ViewOf(PlaygroundNode node) =>
        new(node.Number, node.Name, UrlText.Of(node.Address), StateOf(node), node.ExitCode, _syncDelayMs[node.Number - 1])
        {
            MemberId = _reports.MemberIdOf(node),
            Member = _reports.Of(node)?.Member,
            Healing = _reports.HealingOf(node),
        };

    private void RecordDisturbance(Experiment experiment, bool isDone)
    {
        lock (_stateLock)
        {
            _disturbedAt = experiment.Kind == ExperimentKind.Traffic ? _disturbedAt : _time.GetTimestamp();
            if (isDone && experiment.Kind == ExperimentKind.Damage)
            {
                _damagedNames.Add(_nodes[experiment.Node - 1].Name);
            }
        }
    }

    /// <summary>Restarts each damaged member once, so that a node that cannot start stays down.</summary>
    private async Task<bool> RestartDamagedAsync(PlaygroundNode node)
    {
        await _experimentLock.WaitAsync();
        try
        {
            return node is { IsInUse: true, IsRunning: false }
                && _reports.HealingOf(node) is not null
                && _restartedIds.Add(_reports.MemberIdOf(node))
                && (await RestartAsync(node)).Done;
        }
        finally
        {
            _experimentLock.Release();
        }
    }

    /// <summary>Reads the nodes until the damaged ones vote again, since no page may be open that does so.</summary>
    private async Task FollowReplacementsAsync()
    {
        try
        {
            await ReadViewAsync();
            while (AwaitsReplacement && !_isDisposed)
            {
                await Task.Delay(ReplacementInterval, _time);
                await ReadViewAsync();
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Note($"The playground cannot follow the replacement: {error.Message}");
        }
    }

    /// <summary>Frees the places of members that were removed without an experiment, such as by etcdctl.</summary>
    private async Task RetireRemovedAsync()
    {
        await _experimentLock.WaitAsync();
        try
        {
            foreach (PlaygroundNode node in _nodes.Where(node => node.IsInUse && _reports.IsRemoved(node)))
            {
                Note((await PlaygroundMembers.RetireAsync(node)).Text);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Note($"The data of a removed node cannot be set aside: {error.Message}");
        }
        finally
        {
            ForgetFreePlaces();
            _experimentLock.Release();
        }
    }

    /// <summary>The next node in a place starts without the cuts and the delays of the last one.</summary>
    private void ForgetFreePlaces()
    {
        lock (_stateLock)
        {
            foreach (PlaygroundNode node in _nodes.Where(node => !node.IsInUse))
            {
                _links.Forget(node.Number);
                _syncDelayMs[node.Number - 1] = 0;
            }
        }
    }

    private async Task<ExperimentOutcome> RunExperimentAsync(Experiment experiment, PlaygroundNode? node, string? userToken) => experiment.Kind switch
    {
        ExperimentKind.Kill => RunIfRunning(node!, Kill),
        ExperimentKind.Pause => RunIfRunning(node!, Pause),
        ExperimentKind.Resume => RunIfRunning(node!, Resume),
        ExperimentKind.Restart => await RestartAsync(node!),
        ExperimentKind.Slow => await SetDiskDelayAsync(node!, experiment.Amount),
        ExperimentKind.Traffic => await SetTrafficAsync(experiment.Amount, userToken),
        ExperimentKind.Add or ExperimentKind.AddLearner => await _members.AddAsync(experiment.Kind == ExperimentKind.AddLearner, userToken),
        ExperimentKind.Remove => await _members.RemoveAsync(node!, userToken),
        ExperimentKind.Damage => await _members.DamageAsync(node!, () => _traffic.TryWriteAsync(userToken)),
        ExperimentKind.Replace => await _members.ReplaceAsync(node!, userToken),
        ExperimentKind.FallBehind => await LetFallBehindAsync(node!, userToken),
        ExperimentKind.MissWrite => await new PlaygroundStaleKey(_nodes, _remote, _time).RunAsync(node!, ChangeLinksAsync, userToken),
        _ => await ChangeLinksAsync(experiment),
    };

    private static ExperimentOutcome Succeeded(string text) => new(true, text);

    private static ExperimentOutcome RunIfRunning(PlaygroundNode node, Func<PlaygroundNode, ExperimentOutcome> experiment) =>
        node.IsRunning ? experiment(node) : new ExperimentOutcome(false, $"{node.Name} is not running. Restart it first.");

    private static ExperimentOutcome Kill(PlaygroundNode node)
    {
        node.Kill();
        return Succeeded($"{node.Name} is killed.");
    }

    private static ExperimentOutcome Pause(PlaygroundNode node)
    {
        if (!ProcessSignal.CanPause)
        {
            return new ExperimentOutcome(false, "Processes cannot be paused on this system.");
        }

        node.Pause();
        return Succeeded($"{node.Name} is paused.");
    }

    private static ExperimentOutcome Resume(PlaygroundNode node)
    {
        if (!node.IsPaused)
        {
            return new ExperimentOutcome(false, $"{node.Name} is not paused.");
        }

        node.Resume();
        return Succeeded($"{node.Name} is resumed.");
    }

    private async Task<ExperimentOutcome> RestartAsync(PlaygroundNode node)
    {
        node.BeginStop();
        await node.EndStopAsync();
        _reports.Forget(node);
        node.Start();
        if (SettingsOf(node) is not ({ AllWork: true }, 0))
        {
            _ = Task.Run(() => RetrySettingsAsync(node));
        }

        return Succeeded($"{node.Name} was started.");
    }

    private async Task<ExperimentOutcome> SetDiskDelayAsync(PlaygroundNode node, int milliseconds)
    {
        lock (_stateLock)
        {
            _syncDelayMs[node.Number - 1] = milliseconds;
        }

        string? problem = await ApplySettingsAsync(node);
        if (problem is not null)
        {
            _ = Task.Run(() => RetrySettingsAsync(node));
        }

        string text = milliseconds == 0
            ? $"The disk of {node.Name} has its normal speed again."
            : $"Every sync of {node.Name} takes {milliseconds} ms longer.";
        return problem is null
            ? Succeeded(text)
            : new ExperimentOutcome(false, $"{problem}. The delay applies as soon as the node accepts it.");
    }

    /// <summary>Switches the traffic on even if the first write fails, because later writes can succeed, for example when a quorum is back.</summary>
    private async Task<ExperimentOutcome> SetTrafficAsync(int writesPerSecond, string? userToken)
    {
        string text = _traffic.SetRate(writesPerSecond, userToken);
        return writesPerSecond > 0 && await _traffic.TryWriteAsync(userToken) is { } problem
            ? new ExperimentOutcome(false, $"Nothing is written yet: {problem}.")
            : Succeeded(text);
    }

    private async Task<ExperimentOutcome> LetFallBehindAsync(PlaygroundNode node, string? userToken)
    {
        lock (_stateLock)
        {
            // The end of this experiment heals all links.
            if (!_links.AllWork)
            {
                return new ExperimentOutcome(false, "Heal all links first.");
            }

            _laggedNames.Add(node.Name);
        }

        return await _lag.RunAsync(node, ChangeLinksAsync, userToken);
    }

    private async Task<ExperimentOutcome> ChangeLinksAsync(Experiment experiment)
    {
        lock (_stateLock)
        {
            _links.Change(experiment, Numbers);
            _linksChangedAt = _time.GetTimestamp();
        }

        // The nodes at both ends of a link drop its messages, since one of the nodes may be dead or paused.
        foreach (PlaygroundNode node in _nodes.Where(node => node.IsRunning))
        {
            if (await ApplySettingsAsync(node) is not null)
            {
                _ = Task.Run(() => RetrySettingsAsync(node));
            }
        }

        return Succeeded(PlaygroundLinks.Describe(experiment, NameOf));
    }

    private string NameOf(int number) => _nodes[number - 1].Name;

    private (NodeLinks Links, int SyncDelayMs) SettingsOf(PlaygroundNode node)
    {
        lock (_stateLock)
        {
            return (_links.Of(node.Number, NameOf), _syncDelayMs[node.Number - 1]);
        }
    }

    private async Task<string?> ApplySettingsAsync(PlaygroundNode node)
    {
        (NodeLinks links, int syncDelayMs) = SettingsOf(node);
        return await _remote.SetRoundTripsAsync(node, links.RoundTripsMs)
            ?? await _remote.SetCutsAsync(node, links.CutInbound, links.CutOutbound)
            ?? await _remote.SetDiskDelayAsync(node, syncDelayMs);
    }

    /// <summary>Sends a node its links and disk delay until it accepts them, because it may be starting or paused. Gives up after a minute.</summary>
    private async Task RetrySettingsAsync(PlaygroundNode node)
    {
        long startedAt = _time.GetTimestamp();
        while (_time.GetElapsedTime(startedAt) < SettingsTimeout && await ApplySettingsAsync(node) is not null)
        {
            await Task.Delay(SettingsRetryInterval, _time);
        }
    }
}

/// <summary>Validates experiments.</summary>
internal static class PlaygroundRules
{
    /// <summary>Returns an error message; null if the experiment is possible.</summary>
    public static string? FindProblem(Experiment experiment, IReadOnlyList<int> numbers)
    {
        string choice = numbers[^1] == numbers.Count && numbers.Count > 1 ? $"1 to {numbers.Count}" : string.Join(" or ", numbers);
        bool isNodeValid = numbers.Contains(experiment.Node);
        bool areNodesValid = isNodeValid && numbers.Contains(experiment.Other) && experiment.Node != experiment.Other;
        return experiment.Kind switch
        {
            ExperimentKind.Kill or ExperimentKind.Pause or ExperimentKind.Resume or ExperimentKind.Restart or ExperimentKind.Isolate
                or ExperimentKind.Remove or ExperimentKind.Damage or ExperimentKind.Replace or ExperimentKind.FallBehind
                or ExperimentKind.MissWrite =>
                isNodeValid ? null : $"There is no node {experiment.Node}. Choose {choice}.",
            ExperimentKind.Cut or ExperimentKind.CutOneWay => areNodesValid ? null : $"Choose two different nodes, {choice}.",
            ExperimentKind.Heal => areNodesValid || experiment is { Node: 0, Other: 0 } ? null : $"Choose two different nodes, {choice}.",
            ExperimentKind.SlowLink when !areNodesValid => $"Choose two different nodes, {choice}.",
            ExperimentKind.SlowLink =>
                experiment.Amount is >= 0 and <= Experiment.MaxRoundTripMs ? null : $"Choose a round trip of 0 to {Experiment.MaxRoundTripMs} ms.",
            ExperimentKind.Slow when !isNodeValid => $"There is no node {experiment.Node}. Choose {choice}.",
            ExperimentKind.Slow =>
                experiment.Amount is >= 0 and <= Experiment.MaxMilliseconds ? null : $"Choose a delay of 0 to {Experiment.MaxMilliseconds} ms.",
            ExperimentKind.Traffic =>
                experiment.Amount is >= 0 and <= Experiment.MaxWritesPerSecond ? null : $"Choose 0 to {Experiment.MaxWritesPerSecond} writes per second.",
            ExperimentKind.Add or ExperimentKind.AddLearner => null,
            _ => "Unknown command.",
        };
    }
}
