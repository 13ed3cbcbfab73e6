using System.Globalization;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Playground;

/// <summary>Runs the commands of the console.</summary>
internal sealed class PlaygroundConsole(IReadOnlyList<PlaygroundNode> places, ExperimentRunner runner, PlaygroundRemote remote)
{
    public int HighestNumber => places.Last(node => node.IsInUse).Number;

    /// <summary>Returns the text to print.</summary>
    public async Task<string> DoAsync(PlaygroundLine line) => line.Action switch
    {
        PlaygroundAction.Status => await DescribeNodesAsync(),
        PlaygroundAction.Kill => await DoAsync(new Experiment(ExperimentKind.Kill, line.First)),
        PlaygroundAction.Pause => await DoAsync(new Experiment(ExperimentKind.Pause, line.First)),
        PlaygroundAction.Resume => await DoAsync(new Experiment(ExperimentKind.Resume, line.First)),
        PlaygroundAction.Restart => await DoAsync(new Experiment(ExperimentKind.Restart, line.First)),
        PlaygroundAction.Cut => await DoAsync(new Experiment(line.OneWay ? ExperimentKind.CutOneWay : ExperimentKind.Cut, line.First, line.Second)),
        PlaygroundAction.Delay => await DoAsync(new Experiment(ExperimentKind.SlowLink, line.First, line.Second, line.RoundTripMs)),
        PlaygroundAction.Heal => await DoAsync(new Experiment(ExperimentKind.Heal)),
        PlaygroundAction.Slow => await DoAsync(new Experiment(ExperimentKind.Slow, line.First, Amount: line.Second)),
        PlaygroundAction.Traffic => await DoAsync(new Experiment(ExperimentKind.Traffic, Amount: line.Second)),
        PlaygroundAction.Add => await DoAsync(new Experiment(line.IsLearner ? ExperimentKind.AddLearner : ExperimentKind.Add)),
        PlaygroundAction.Remove => await DoAsync(new Experiment(ExperimentKind.Remove, line.First)),
        PlaygroundAction.Damage => await DoAsync(new Experiment(ExperimentKind.Damage, line.First)),
        PlaygroundAction.Replace => await DoAsync(new Experiment(ExperimentKind.Replace, line.First)),
        _ => PlaygroundLine.HelpText,
    };

    private async Task<string> DoAsync(Experiment experiment) => (await runner.DoAsync(experiment)).Text;

    private async Task<string> DescribeNodesAsync()
    {
        PlaygroundView view = await runner.ReadViewAsync();
        PlaygroundNode[] nodes = [.. places.Where(node => node.IsInUse)];
        PlaygroundStatus?[] states = await Task.WhenAll(
            nodes.Select(node => node.Answers ? remote.ReadStatusAsync(node) : Task.FromResult<PlaygroundStatus?>(null)));
        Dictionary<ulong, string> names = [];
        for (int i = 0; i < states.Length; i++)
        {
            if (states[i] is { } state)
            {
                names[state.MemberId] = nodes[i].Name;
            }
        }

        IEnumerable<string> healing = view.Nodes.Select(node => node.Healing?.Describe(node.Name,
            $"Type replace {node.Number} to continue.")).OfType<string>();
        return string.Join('\n', nodes.Select((node, i) => $"  {node.Name}  {DescribeNode(node, states[i], names)}").Concat(healing));
    }

    private static string DescribeNode(PlaygroundNode node, PlaygroundStatus? state, Dictionary<ulong, string> names) => (node, state) switch
    {
        ({ IsRunning: false }, _) => "does not run",
        ({ IsPaused: true }, _) => "is paused",
        (_, null) => "does not answer",
        (_, { LeaderId: 0 }) => $"knows no leader    term {state.Term}  revision {state.Revision}",
        (_, _) when state.LeaderId == state.MemberId => $"leads              term {state.Term}  revision {state.Revision}",
        _ => $"follows {MemberText.NameOrId(names.GetValueOrDefault(state.LeaderId), state.LeaderId),-10} "
                + $"term {state.Term}  revision {state.Revision}",
    };
}

/// <summary>A line of the console.</summary>
/// <param name="First">Number of a node, from 1; 0 for commands without a node.</param>
/// <param name="Second">For cut and delay, the number of the other node. For slow, the delay in milliseconds. For traffic, the writes per second.</param>
/// <param name="OneWay">For cut: drop only messages from the first node to the second.</param>
/// <param name="IsLearner">For add: the node stays a learner.</param>
/// <param name="RoundTripMs">For delay: the round trip between the two nodes.</param>
internal sealed record PlaygroundLine(PlaygroundAction Action, int First, int Second, bool OneWay = false, bool IsLearner = false, int RoundTripMs = 0)
{
    private const string OneWayWord = "oneway";

    public const string HelpText = """
          kill N        kill node N, like a crash
          pause N       freeze node N, like a machine that hangs; resume N continues it
          restart N     stop node N and start it again, also after a kill
          cut N M       drop all messages between nodes N and M; heal restores all links
          cut N M oneway  drop only messages from node N to node M
          delay N M MS  make a round trip between nodes N and M take MS milliseconds; 0 for normal speed
          slow N MS     delay each disk sync of node N by MS milliseconds; 0 for normal speed
          traffic R     write R small values per second under /playground/traffic/; 0 to stop
          add           start another node, up to five; add learner starts one without a vote
          remove N      remove node N from the cluster, and stop it
          damage N      flip a bit on the disk of node N; the leader replaces the node, twice a day at most
          replace N     replace a damaged node that the leader leaves to you
          status        show the leader, and the term and revision of each node
          quit          stop all nodes and exit, like Ctrl+C
        """;

    /// <summary>Returns the command or an error message; both are null for an empty line.</summary>
    public static (PlaygroundLine? Line, string? Error) Parse(string text, int nodeCount)
    {
        string[] words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0)
        {
            return (null, null);
        }

        if (!Enum.TryParse(words[0], ignoreCase: true, out PlaygroundAction action) || !Enum.IsDefined(action) || char.IsDigit(words[0][0]))
        {
            return (null, $"'{words[0]}' is not a command; help lists them.");
        }

        return action switch
        {
            PlaygroundAction.Cut => ParseTwoNodes(action, words, nodeCount),
            PlaygroundAction.Delay => ParseLinkAndDelay(action, words, nodeCount),
            PlaygroundAction.Traffic => ParseRate(action, words),
            PlaygroundAction.Slow => ParseNodeAndDelay(action, words, nodeCount),
            PlaygroundAction.Add => ParseAddition(words),
            PlaygroundAction.Kill or PlaygroundAction.Pause or PlaygroundAction.Resume or PlaygroundAction.Restart
                or PlaygroundAction.Remove or PlaygroundAction.Damage or PlaygroundAction.Replace => ParseNode(action, words, nodeCount),
            _ => words.Length == 1 ? (new PlaygroundLine(action, 0, 0), null) : (null, $"{words[0]} takes no arguments."),
        };
    }

    private static (PlaygroundLine?, string?) ParseAddition(string[] words) =>
        words.Length == 1 || (words.Length == 2 && words[1].Equals("learner", StringComparison.OrdinalIgnoreCase))
            ? (new PlaygroundLine(PlaygroundAction.Add, 0, 0, IsLearner: words.Length == 2), null)
            : (null, $"{words[0]} takes no argument, or the word learner.");

    private static (PlaygroundLine?, string?) ParseNode(PlaygroundAction action, string[] words, int nodeCount) =>
        words.Length == 2 && NumberOf(words[1], nodeCount) is > 0 and int node
            ? (new PlaygroundLine(action, node, 0), null)
            : (null, $"{words[0]} takes the number of a node, from 1 to {nodeCount}.");

    private static (PlaygroundLine?, string?) ParseTwoNodes(PlaygroundAction action, string[] words, int nodeCount) =>
        (words.Length == 3 || (words.Length == 4 && words[3].Equals(OneWayWord, StringComparison.OrdinalIgnoreCase)))
        && NumberOf(words[1], nodeCount) is > 0 and int first && NumberOf(words[2], nodeCount) is > 0 and int second && first != second
            ? (new PlaygroundLine(action, first, second, words.Length == 4), null)
            : (null, $"{words[0]} takes the numbers of two nodes, from 1 to {nodeCount}.");

    private static (PlaygroundLine?, string?) ParseLinkAndDelay(PlaygroundAction action, string[] words, int nodeCount) =>
        words.Length == 4 && ParseTwoNodes(action, words[..3], nodeCount) is ({ } link, _)
        && int.TryParse(words[3], NumberStyles.None, CultureInfo.InvariantCulture, out int milliseconds)
            ? (link with { RoundTripMs = milliseconds }, null)
            : (null, $"{words[0]} takes the numbers of two different nodes, from 1 to {nodeCount}, and milliseconds, as in delay 1 2 200.");

    private static (PlaygroundLine?, string?) ParseRate(PlaygroundAction action, string[] words) =>
        words.Length == 2 && int.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out int rate)
            ? (new PlaygroundLine(action, 0, rate), null)
            : (null, $"{words[0]} takes a number of writes per second; 0 to stop.");

    private static (PlaygroundLine?, string?) ParseNodeAndDelay(PlaygroundAction action, string[] words, int nodeCount) =>
        words.Length == 3 && NumberOf(words[1], nodeCount) is > 0 and int node
        && int.TryParse(words[2], NumberStyles.None, CultureInfo.InvariantCulture, out int milliseconds)
            ? (new PlaygroundLine(action, node, milliseconds), null)
            : (null, $"{words[0]} takes the number of a node, from 1 to {nodeCount}, and milliseconds.");

    /// <summary>Returns the number of a node, which may be written as n1 or 1; 0 if there is no such node.</summary>
    private static int NumberOf(string word, int nodeCount) =>
        int.TryParse(word.TrimStart('n', 'N'), NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= 1 && number <= nodeCount
            ? number
            : 0;
}

/// <summary>A command of the playground's console.</summary>
internal enum PlaygroundAction
{
    Kill,
    Pause,
    Resume,
    Restart,
    Cut,
    Delay,
    Heal,
    Slow,
    Traffic,
    Add,
    Remove,
    Damage,
    Replace,
    Status,
    Help,
    Quit,
}
