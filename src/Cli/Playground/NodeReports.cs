using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>What a node says about itself. The playground reads it at the client port, which cuts do not affect.</summary>
/// <param name="Member">Null while the node is joining its cluster.</param>
/// <param name="MemberIds">The IDs of the members that have a name, by name.</param>
/// <param name="Damaged">
/// The damaged members that its leader knows, with the reason why each is not replaced; that is empty while the replacement advances.
/// </param>
/// <param name="Events">The node's own events; empty unless they were requested.</param>
internal sealed record NodeReport(
    MemberView? Member, IReadOnlyDictionary<string, ulong> MemberIds, IReadOnlyList<ulong> RemovedIds, IReadOnlyList<MemberTenure> Tenures,
    IReadOnlyDictionary<ulong, string> Damaged, IReadOnlyList<ClusterEvent> Events);

/// <summary>The latest report of each node. Thread-safe.</summary>
/// <param name="read">Reads the report of a node, with or without its events. Returns null if the node does not answer.</param>
internal sealed class NodeReports(Func<PlaygroundNode, bool, Task<NodeReport?>> read, TimeProvider time)
{
    /// <summary>A node that answers later than this must not delay the pages. Its report is used next time.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Task> _reads = [];
    private readonly Dictionary<int, NodeReport?> _reports = [];
    private readonly Dictionary<string, ulong> _memberIds = [];
    private readonly HashSet<ulong> _removedIds = [];
    private readonly HashSet<ulong> _damagedIds = [];

    public IReadOnlyList<ulong> RemovedIds
    {
        get
        {
            lock (_lock)
            {
                return [.. _removedIds];
            }
        }
    }

    /// <summary>Returns null if the node does not run or has not answered.</summary>
    public NodeReport? Of(PlaygroundNode node)
    {
        lock (_lock)
        {
            return node.Answers ? _reports.GetValueOrDefault(node.Number) : null;
        }
    }

    /// <summary>Returns 0 if no report has named the member.</summary>
    public ulong MemberIdOf(PlaygroundNode node)
    {
        lock (_lock)
        {
            return _memberIds.GetValueOrDefault(node.Name);
        }
    }

    /// <summary>Whether this node's member was removed for good; a damaged one comes back. A removal is final, so an old report proves it too.</summary>
    public bool IsRemoved(PlaygroundNode node)
    {
        lock (_lock)
        {
            ulong id = _memberIds.GetValueOrDefault(node.Name);
            return _removedIds.Contains(id) && !_damagedIds.Contains(id);
        }
    }

    /// <summary>Returns null unless this node's member is damaged.</summary>
    public PlaygroundHealing? HealingOf(PlaygroundNode node)
    {
        lock (_lock)
        {
            ulong id = _memberIds.GetValueOrDefault(node.Name);
            NodeReport? leader = _reports.Values.Where(report => report?.Member?.Raft.Role == "leader").MaxBy(report => report!.Member!.Raft.Term);
            string obstacle = leader?.Damaged.GetValueOrDefault(id) ?? "";
            return _damagedIds.Contains(id) ? new PlaygroundHealing(_removedIds.Contains(id), obstacle.Length > 0 ? obstacle : null) : null;
        }
    }

    /// <summary>Notes the flip of a bit, since the member may be removed before a report shows its damage.</summary>
    public void NoteDamage(PlaygroundNode node)
    {
        lock (_lock)
        {
            _damagedIds.Add(_memberIds[node.Name]);
        }
    }

    /// <summary>Forgets the report of a node's earlier process.</summary>
    public void Forget(PlaygroundNode node)
    {
        lock (_lock)
        {
            _reports.Remove(node.Number);
        }
    }

    public void SetMemberId(PlaygroundNode node, ulong id)
    {
        lock (_lock)
        {
            _memberIds[node.Name] = id;
        }
    }

    public async Task RefreshAsync(IEnumerable<PlaygroundNode> nodes, bool withEvents)
    {
        List<Task> reads = [];
        lock (_lock)
        {
            foreach (PlaygroundNode node in nodes.Where(node => node.Answers))
            {
                if (_reads.GetValueOrDefault(node.Number) is not { IsCompleted: false })
                {
                    reads.Add(_reads[node.Number] = Task.Run(() => ReadAsync(node, withEvents)));
                }
            }
        }

        await Task.WhenAll(reads).WaitAsync(MaxWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ReadAsync(PlaygroundNode node, bool withEvents)
    {
        NodeReport? report = await read(node, withEvents);
        lock (_lock)
        {
            _reports[node.Number] = report;
            if (report is null)
            {
                return;
            }

            _removedIds.UnionWith(report.RemovedIds);
            _damagedIds.UnionWith(report.Damaged.Keys);

            // A node that catches up lists earlier members of the same name, so the first ID stays until its member is replaced.
            foreach ((string name, ulong id) in report.MemberIds.Where(member => !_removedIds.Contains(member.Value)))
            {
                if (!_memberIds.TryGetValue(name, out ulong old) || (_removedIds.Contains(old) && _damagedIds.Contains(old)))
                {
                    _memberIds[name] = id;
                }
            }

            if (report.Member is { } own && !_removedIds.Contains(own.MemberId))
            {
                _memberIds[node.Name] = own.MemberId;
            }
        }
    }
}
