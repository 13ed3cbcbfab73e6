using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>Leaves a node cut off with the old value of a key that the others have changed.</summary>
internal sealed class PlaygroundStaleKey(IReadOnlyList<PlaygroundNode> places, PlaygroundRemote remote, TimeProvider time)
{
    /// <summary>If the node was the leader, writes fail until the others have elected one.</summary>
    private const int MaxAttempts = 5;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <param name="changeLinks">Runs an experiment with the links.</param>
    public async Task<ExperimentOutcome> RunAsync(
        PlaygroundNode node, Func<Experiment, Task<ExperimentOutcome>> changeLinks, string? userToken)
    {
        if (!node.Answers || places.FirstOrDefault(place => place != node && place.Answers) is not { } other)
        {
            return new ExperimentOutcome(false, $"{node.Name} and another node must run.");
        }

        // The node has applied a write when it answers it.
        if (await remote.PutAsync(node, Experiment.StaleKey, "old", userToken) is { } refusal)
        {
            return new ExperimentOutcome(false, $"{Experiment.StaleKey} could not be written: {refusal}");
        }

        if (await changeLinks(new Experiment(ExperimentKind.Isolate, node.Number)) is { Done: false } failure)
        {
            return failure;
        }

        for (int attempt = 1; await remote.PutAsync(other, Experiment.StaleKey, "new", userToken) is { } problem; attempt++)
        {
            if (attempt == MaxAttempts)
            {
                return new ExperimentOutcome(false, $"{node.Name} is cut off, but the write through {other.Name} failed: {problem}");
            }

            await Task.Delay(RetryInterval, time);
        }

        return new ExperimentOutcome(true, $"{node.Name} is cut off. The others have changed {Experiment.StaleKey} from old to new.");
    }
}
