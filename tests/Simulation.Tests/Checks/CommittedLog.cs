using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Simulation.Tests.Checks;

/// <summary>The committed entries by index, taken from the first member that shows them. ConsensusInvariants checks that all members agree.</summary>
internal sealed class CommittedLog
{
    private readonly List<Entry> _entries = [];

    public IReadOnlyList<Entry> Entries => _entries;

    public void Take(EntryStore log, ulong commit)
    {
        ulong next = (ulong)_entries.Count + 1;
        ulong last = Math.Min(commit, log.LastIndex);
        if (last < next || log.FirstIndex > next)
        {
            return;
        }

        _entries.AddRange(log.Read(next, last));
    }
}

/// <summary>A request from a committed entry.</summary>
internal sealed record CommittedRequest(ulong Index, ReadOnlyMemory<byte> Payload, InternalRaftRequest Request)
{
    /// <summary>The requests among the committed entries, without the empty entries of new leaders and the configuration changes.</summary>
    public static IReadOnlyList<CommittedRequest> Of(IEnumerable<Entry> entries) =>
    [
        .. entries.Where(entry => entry.Type == EntryType.Normal && !entry.Data.IsEmpty)
            .Select(entry => new CommittedRequest(entry.Index, entry.Data, EntryPayload.Decode(entry.Data)))
            .Where(committed => committed.Request.ClusterMemberAttrSet is null),
    ];
}
