using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Commands;

/// <summary>Runs a script against etcd and the program under test, each on a new directory, and lists all differences.</summary>
internal sealed class SideBySide : IAsyncDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly string _etcdctl = ServerProgram.EtcdTool("etcdctl");
    private readonly List<Side> _sides = [];

    public static async Task<SideBySide> StartAsync()
    {
        var pair = new SideBySide();
        try
        {
            foreach ((ServerProgram? program, string? name) in new[] { (ServerProgram.Etcd(), "reference"), (ServerProgram.Target(), "target") })
            {
                string folder = pair._directory[name];
                Directory.CreateDirectory(folder);

                // Each call of etcdctl with a user checks a password, which would take most of the time with the default cost.
                ServerNode node = await ServerNode.StartAsync(program, Path.Combine(folder, "data"), "--bcrypt-cost=4");
                pair._sides.Add(new Side(node, folder, []));
            }
        }
        catch
        {
            await pair.DisposeAsync();
            throw;
        }
        return pair;
    }

    /// <summary>Runs all steps on both sides, and returns the steps whose output differs.</summary>
    public async Task<string> DifferencesAsync(IReadOnlyList<CommandStep> steps)
    {
        var differences = new StringBuilder();
        foreach (CommandStep step in steps)
        {
            string[] outputs = await Task.WhenAll(_sides.Select(side => RunAsync(step, side)));
            (string expected, string actual) = (outputs[0], outputs[1]);
            if (expected != actual)
            {
                differences.Append($"\n=== etcdctl {step.Name}\n--- etcd:\n{expected}\n--- {_sides[1].Node.Program.Name}:\n{actual}\n");
            }
        }
        return differences.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Side side in _sides)
        {
            await side.Node.DisposeAsync();
        }
        _directory.Dispose();
    }

    private async Task<string> RunAsync(CommandStep step, Side side)
    {
        IReadOnlyList<string> words = Fill(step.Arguments, side);
        Func<Task>? meanwhile = step.Meanwhile.Count == 0 ? null : async () =>
        {
            foreach (global::System.Collections.Generic.IReadOnlyList<string> command in step.Meanwhile)
            {
                await CommandRun.OfAsync(_etcdctl, Fill(command, side));
            }
        };
        CommandRun run = step.StopAfterLines is { } lines
            ? await CommandRun.UntilLinesAsync(_etcdctl, words, lines, meanwhile)
            : await CommandRun.OfAsync(_etcdctl, words, step.Input is null ? null : Fill([step.Input], side)[^1]);
        string text = CommandOutput.Normalise(step, run, [side.Node.Ports], side.Captured);
        if (step.CaptureAs is { } name)
        {
            side.Captured[name] = Regex.Match(run.Output, step.CapturePattern) is { Success: true } match ? match.Groups[1].Value : "not-found";
            text = CommandOutput.Normalise(step, run, [side.Node.Ports], side.Captured);
        }
        return text;
    }

    private static IReadOnlyList<string> Fill(IReadOnlyList<string> words, Side side)
    {
        string Filled(string word) => side.Captured.Aggregate(
            word.Replace("{dir}", side.Folder, StringComparison.Ordinal).Replace("{peer}", side.Node.Ports.PeerUrl, StringComparison.Ordinal),
            (text, captured) => text.Replace($"{{{captured.Key}}}", captured.Value, StringComparison.Ordinal));
        return ["--endpoints", side.Node.Ports.ClientUrl, .. CommandStep.TimeLimits, .. words.Select(Filled)];
    }

    private sealed record Side(ServerNode Node, string Folder, Dictionary<string, string> Captured);
}

/// <summary>Removes from the output of etcdctl what differs between any two servers: IDs, terms, log indexes, sizes, versions, durations, ports.</summary>
internal static partial class CommandOutput
{
    public static string Normalise(CommandStep step, CommandRun run, IEnumerable<ServerPorts> ports, IReadOnlyDictionary<string, string> captured)
    {
        string output = Mask(run.Output, ports, captured);
        string errors = Mask(run.Errors, ports, captured);
        foreach (string pattern in step.Masks)
        {
            output = Regex.Replace(output, pattern, "#");
            errors = Regex.Replace(errors, pattern, "#");
        }
        if (step.AnyOrder)
        {
            output = string.Join('\n', output.Split('\n').Order(StringComparer.Ordinal));
        }
        return $"exit code {run.ExitCode}\n{output}{(errors.Length > 0 ? "stderr: " + errors : "")}";
    }

    private static string Mask(string text, IEnumerable<ServerPorts> ports, IReadOnlyDictionary<string, string> captured)
    {
        text = TokenNotThereYet().Replace(text, "");
        text = ClientLog().Replace(text, "client log: ${error}");
        foreach ((string? name, string? value) in captured)
        {
            text = text.Replace(value, $"<{name}>", StringComparison.Ordinal);
        }
        foreach (ServerPorts node in ports)
        {
            text = text.Replace($"127.0.0.1:{node.Client}", "<client>", StringComparison.Ordinal)
                .Replace($"127.0.0.1:{node.Peer}", "<peer>", StringComparison.Ordinal);
        }
        text = JsonNumber().Replace(text, "${name}#");
        text = FieldNumber().Replace(text, "${name}#");
        text = Size().Replace(text, "<size>");
        text = Duration().Replace(text, "<duration>");
        text = Release().Replace(text, "<version>");
        text = LongNumber().Replace(text, "<id>");
        text = HexId().Replace(text, "<id>");
        text = Line().Replace(text, "-");
        return Blanks().Replace(text, " ");
    }

    /// <summary>A member of etcd may not have the token of another member yet. The client logs that, and tries again.</summary>
    [GeneratedRegex("""^\{"level".*"error":"[^"]*invalid auth token"\}\n""", RegexOptions.Multiline)]
    private static partial Regex TokenNotThereYet();

    [GeneratedRegex("""^\{"level".*"error":"(?<error>.*)"\}""", RegexOptions.Multiline)]
    private static partial Regex ClientLog();

    [GeneratedRegex("""(?<name>"(cluster_id|member_id|raft_term|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse|dbSizeQuota|leader|ID|hash|storageVersion|version_)":)("[0-9a-f]+"|[0-9]+)""")]
    private static partial Regex JsonNumber();

    [GeneratedRegex("""(?<name>"(ClusterID|MemberID|RaftTerm|RaftIndex|RaftAppliedIndex|DBSize|DBSizeInUse|Leader|ID|Hash)" : )[0-9]+""")]
    private static partial Regex FieldNumber();

    [GeneratedRegex(@"\b[0-9.]+ (B|kB|MB|GB)\b")]
    private static partial Regex Size();

    [GeneratedRegex(@"\b[0-9.]+(ns|µs|ms|s)\b")]
    private static partial Regex Duration();

    [GeneratedRegex(@"\b3\.[0-9]+\.[0-9]+\b")]
    private static partial Regex Release();

    [GeneratedRegex(@"\b[0-9]{15,20}\b")]
    private static partial Regex LongNumber();

    [GeneratedRegex(@"\b[0-9a-f]{12,16}\b")]
    private static partial Regex HexId();

    [GeneratedRegex("[-─]{2,}")]
    private static partial Regex Line();

    [GeneratedRegex("  +")]
    private static partial Regex Blanks();
}
