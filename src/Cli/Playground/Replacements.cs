using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>Follows each damaged node until it votes as a new member. One thread at a time may call it.</summary>
internal sealed class Replacements
{
    /// <summary>The IDs of the damaged members, by the names of their nodes.</summary>
    private Dictionary<string, ulong> _damagedIds = [];

    public bool IsWaiting => _damagedIds.Count > 0;

    /// <summary>Returns a sentence for each replacement that has succeeded since the last call.</summary>
    public List<string> Advance(IEnumerable<PlaygroundNodeView> nodes)
    {
        List<string> successes = [];
        Dictionary<string, ulong> waiting = [];
        foreach (PlaygroundNodeView node in nodes)
        {
            if (node.Healing is not null)
            {
                waiting[node.Name] = node.MemberId;
            }
            else if (_damagedIds.TryGetValue(node.Name, out ulong damagedId))
            {
                if (node.Member is { IsLearner: false } member && member.MemberId != damagedId)
                {
                    successes.Add($"{node.Name} is replaced. It has copied the data of the others, and votes again.");
                }
                else
                {
                    waiting[node.Name] = damagedId;
                }
            }
        }

        _damagedIds = waiting;
        return successes;
    }
}
