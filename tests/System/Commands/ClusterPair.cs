using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Commands;

/// <summary>A cluster of etcd and one of the program under test. Collects all differences in the output of etcdctl.</summary>
internal sealed class ClusterPair(ClusterSide reference, ClusterSide target)
{
    private readonly StringBuilder _differences = new();

    /// <summary>All differences so far.</summary>
    public string Differences => _differences.ToString();

    /// <summary>Runs a command on both clusters.</summary>
    /// <param name="words">The arguments of <c>etcdctl</c>.</param>
    /// <param name="whileMatches">Repeats the command while its output matches.</param>
    /// <param name="masks">Patterns of other texts that differ between any two clusters.</param>
    /// <param name="captureAs">Stores the first ID of the output under this name.</param>
    public async Task CompareAsync(string words, string endpoints = "{all}", string? whileMatches = null, IReadOnlyList<string>? masks = null, string? captureAs = null)
    {
        CommandStep step = CommandStep.Of(words) with { AnyOrder = true, Masks = masks ?? [], CaptureAs = captureAs };
        string[] outputs = await Task.WhenAll(reference.RunAsync(step, endpoints, whileMatches), target.RunAsync(step, endpoints, whileMatches));
        (string expected, string actual) = (outputs[0], outputs[1]);
        if (expected != actual)
        {
            _differences.Append($"\n=== etcdctl {words}\n--- etcd:\n{expected}\n--- webetcd:\n{actual}\n");
        }
    }

    public async Task EachAsync(Func<ClusterSide, Task> act)
    {
        await act(reference);
        await act(target);
    }
}

/// <summary>One of two clusters that receive the same commands.</summary>
internal sealed partial class ClusterSide(ServerCluster cluster)
{
    private static readonly string Etcdctl = ServerProgram.EtcdTool("etcdctl");
    private readonly Dictionary<string, string> _captured = [];

    public ServerCluster Cluster => cluster;

    /// <summary>The member to whose address <c>{new-peer}</c> refers.</summary>
    public ClusterMember? Added { get; set; }

    /// <summary>Runs a command and returns its output in a comparable form. It is repeated while a line of the output matches.</summary>
    /// <param name="step">The command. Its arguments may contain the names of <see cref="FillAsync"/>.</param>
    /// <param name="endpoints">The name of the endpoints to use.</param>
    /// <param name="whileMatches">Matches output that changes with time.</param>
    public async Task<string> RunAsync(CommandStep step, string endpoints, string? whileMatches)
    {
        string[] words = ["--endpoints", await FillAsync(endpoints), .. CommandStep.TimeLimits, .. await Task.WhenAll(step.Arguments.Select(FillAsync))];
        CommandRun? run = null;
        await Eventually.TrueAsync($"another answer than '{whileMatches}' to etcdctl {step.Name}", async () =>
        {
            run = await CommandRun.OfAsync(Etcdctl, words);
            return whileMatches is null || !Regex.IsMatch(run.Output + run.Errors, whileMatches);
        });
        if (step.CaptureAs is { } name)
        {
            _captured[name] = Regex.Match(run!.Output, step.CapturePattern) is { Success: true } match ? match.Groups[1].Value : "not-found";
        }
        string text = CommandOutput.Normalise(step, run!, cluster.Members.Select(member => member.Ports), _captured);
        return MemberName().Replace(text, "<name>");
    }

    /// <summary>Replaces names by values that differ between two clusters.</summary>
    private async Task<string> FillAsync(string word)
    {
        // In the order of the members, for users who may not read which one leads.
        word = cluster.Members.Take(3).Select((member, i) => (Name: $"{{n{i + 1}}}", member.Ports.ClientUrl))
            .Aggregate(word, (text, place) => text.Replace(place.Name, place.ClientUrl, StringComparison.Ordinal));
        if (!word.Contains('{', StringComparison.Ordinal))
        {
            return word;
        }
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader && member.IsRunning);
        word = word.Replace("{all}", cluster.Endpoints, StringComparison.Ordinal)
            .Replace("{leader}", leader.Ports.ClientUrl, StringComparison.Ordinal)
            .Replace("{follower}", follower.Ports.ClientUrl, StringComparison.Ordinal)
            .Replace("{leader-id}", $"{leader.Id:x}", StringComparison.Ordinal)
            .Replace("{follower-id}", $"{follower.Id:x}", StringComparison.Ordinal)
            .Replace("{new-peer}", Added?.AdvertisedPeerUrl, StringComparison.Ordinal);
        return _captured.Aggregate(word, (text, captured) => text.Replace($"{{{captured.Key}}}", captured.Value, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"\bn[1-9]\b")]
    private static partial Regex MemberName();
}
