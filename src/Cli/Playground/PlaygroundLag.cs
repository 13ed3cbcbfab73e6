using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Playground;

/// <summary>Lets a node fall so far behind that it needs a snapshot. One thread at a time may call it.</summary>
/// <param name="note">Adds a line to the history that the dashboards show.</param>
internal sealed class PlaygroundLag(
    IReadOnlyList<PlaygroundNode> places, PlaygroundRemote remote, PlaygroundTraffic traffic, Action<string> note, TimeProvider time)
{
    public const string Prefix = "/playground/missed/";

    /// <summary>The --snapshot-catchup-entries of the nodes.</summary>
    public const int CatchUpEntries = 2000;

    private const int MissedWrites = 6000;

    /// <summary>With this size, half of the writes fill more than a playground's WAL segment of 1 MiB.</summary>
    private const int ValueBytes = 360;

    /// <summary>The writes of a round run together, so that they share their syncs.</summary>
    private const int WritesPerRound = 100;

    /// <summary>So many rounds in a row without a write mean a refusal or a lost quorum. An election takes fewer.</summary>
    private const int MaxFailedRounds = 5;

    /// <summary>Spreads the writes over six seconds, so that users see the node fall behind.</summary>
    private static readonly TimeSpan RoundTime = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A page waits 90 seconds for the outcome of an experiment, and the last calls need some of them.</summary>
    private static readonly TimeSpan CutTimeout = TimeSpan.FromSeconds(80);

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns when the node is connected again. A note follows when it has caught up.</summary>
    /// <param name="changeLinks">Runs an experiment with the links.</param>
    public async Task<ExperimentOutcome> RunAsync(PlaygroundNode node, Func<Experiment, Task<ExperimentOutcome>> changeLinks, string? userToken)
    {
        long startedAt = time.GetTimestamp();
        if (!node.Answers)
        {
            return new ExperimentOutcome(false, $"{node.Name} does not run.");
        }

        DateTimeOffset cutAt = time.GetUtcNow();
        await changeLinks(new Experiment(ExperimentKind.Isolate, node.Number));
        note($"{node.Name} is cut off, and misses the writes under {Prefix}.");
        string? problem;
        try
        {
            PlaygroundNode[] others = [.. places.Where(place => place != node && place.Answers)];
            problem = await WriteAsync(others, userToken, startedAt) ?? await DropEntriesAsync(node, others, startedAt);
        }
        finally
        {
            await changeLinks(new Experiment(ExperimentKind.Heal));
        }

        if (problem is not null)
        {
            note($"{node.Name} is connected again.");
            return new ExperimentOutcome(false, $"{node.Name} may need no snapshot: {problem}.");
        }

        _ = Task.Run(() => FollowCatchUpAsync(node, cutAt));
        return new ExperimentOutcome(true, $"{node.Name} is connected again. The WALs of the others have dropped entries that it needs.");
    }

    /// <summary>Returns the error message; null for success.</summary>
    private async Task<string?> WriteAsync(PlaygroundNode[] others, string? userToken, long startedAt)
    {
        string? problem = others.Length == 0 ? "no other node runs" : null;
        int written = 0;
        int failedRounds = 0;
        while (written < MissedWrites && others.Length > 0 && failedRounds < MaxFailedRounds && time.GetElapsedTime(startedAt) < CutTimeout)
        {
            var pause = Task.Delay(RoundTime, time);
            string?[] problems = await Task.WhenAll(Enumerable.Range(0, Math.Min(WritesPerRound, MissedWrites - written))
                .Select(key => remote.PutAsync(others[key % others.Length], $"{Prefix}{key:d2}", ValueOf(written + key), userToken)));
            Array.ForEach(problems, traffic.CountWrite);
            written += problems.Count(text => text is null);
            problem = problems.FirstOrDefault(text => text is not null);
            failedRounds = Array.Exists(problems, text => text is null) ? 0 : failedRounds + 1;
            await pause;
        }

        return written >= MissedWrites ? null : problem ?? $"only {Units.Count(written)} writes were done in {CutTimeout.TotalSeconds} s";
    }

    private static string ValueOf(int number) => $"{number} ".PadRight(ValueBytes, '.');

    /// <summary>Any of the others may be the leader when the node is back, so all take a snapshot. Returns the error message; null for success.</summary>
    private async Task<string?> DropEntriesAsync(PlaygroundNode node, PlaygroundNode[] others, long startedAt)
    {
        if ((await remote.ReadReportAsync(node, withEvents: false))?.Member is not { } behind)
        {
            return $"{node.Name} does not answer";
        }

        // A snapshot during the writes may already drop entries that the node needs, but too few to delete a segment.
        ulong neededIndex = behind.Raft.LastIndex + (MissedWrites / 2);
        foreach (PlaygroundNode other in others)
        {
            // Each round asks again, because the node may not have applied all writes at the last snapshot.
            while (!((await remote.ReadReportAsync(other, withEvents: false))?.Member?.Storage.Wal?.FirstIndex > neededIndex))
            {
                if (time.GetElapsedTime(startedAt) >= CutTimeout)
                {
                    return $"the WAL of {other.Name} was not seen to drop entry {Units.Ordinal((long)neededIndex)}";
                }

                await remote.RequestSnapshotAsync(other);
                await Task.Delay(PollInterval * 2, time);
            }
        }

        return null;
    }

    private async Task FollowCatchUpAsync(PlaygroundNode node, DateTimeOffset cutAt)
    {
        long startedAt = time.GetTimestamp();
        while (node.IsInUse && time.GetElapsedTime(startedAt) < CatchUpTimeout)
        {
            await Task.Delay(PollInterval, time);
            NodeReport? report = await remote.ReadReportAsync(node, withEvents: true);
            if (report?.Events.Any(item => item.Kind == ClusterEventKind.SnapshotInstalled && item.At >= cutAt) == true)
            {
                note($"{node.Name} has caught up by a snapshot from the leader.");
                return;
            }
        }

        note($"{node.Name} was not seen to install a snapshot.");
    }
}
