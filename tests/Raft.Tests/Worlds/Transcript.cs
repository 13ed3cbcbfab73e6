using System.Runtime.CompilerServices;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>Records the inputs of cores, and all that their owner can observe: as a hash, and on request as text.</summary>
internal sealed class Transcript(bool keepsLines) : IRaftTrace
{
    private StableHash _hash;

    public ulong Hash => _hash.Value;

    public List<string>? Lines { get; } = keepsLines ? [] : null;

    /// <summary>Sorted by receiver, because only the order for each receiver is specified.</summary>
    public static IEnumerable<(Message Message, bool IsPromise)> MessagesOf(Ready ready) => ready.AllMessages()
        .Select((message, position) => (message, position >= ready.ImmediateMessages.Count))
        .OrderBy(item => item.message.To);

    public static string Describe(Message message) =>
        $"{message.Type} {message.From}>{message.To} in term {message.Term}, at {message.LogTerm}/{message.Index}, "
        + $"commit {message.Commit}{(message.Reject ? $", rejected with hint {message.RejectHint}" : "")}"
        + string.Concat(message.Entries.Select(entry => $", entry {entry.Term}/{entry.Index}"));

    public void Add(string label, params ReadOnlySpan<ulong> values)
    {
        // Labels are interned, so both cores see the same object. Its hash code is cheaper than that of its text.
        _hash.Add(RuntimeHelpers.GetHashCode(label));
        foreach (ulong value in values)
        {
            _hash.Add(value);
        }

        Lines?.Add($"  {label} {string.Join(' ', values.ToArray())}");
    }

    /// <summary>Inputs follow from the seed and from earlier outputs, so the hash needs none.</summary>
    public void Add(ulong member, Input input) => Lines?.Add($"member {member}: {input}");

    public void Add(string label, Message message)
    {
        Lines?.Add($"  {Describe(message)}");
        Add(label, HashOf(MessageCodec.Encode(message)));
    }

    public void Add(Ready ready)
    {
        Add("batch: must sync", Bit(ready.MustSync));
        if (ready.HardState is { } hard)
        {
            Add("store term, vote, commit", hard.Term, hard.Vote, hard.Commit);
        }

        if (ready.SoftState is { } soft)
        {
            Add("new leader, role", soft.Leader, (ulong)soft.Role);
        }

        if (ready.Snapshot is { } snapshot)
        {
            Add("install", new Message { Type = MessageType.Snapshot, Snapshot = snapshot });
        }

        Add("store entry", ready.Entries);
        Add("apply entry", ready.CommittedEntries);
        foreach (ReadState read in ready.ReadStates)
        {
            Add("read", read.Index, HashOf(read.RequestContext.Span));
        }

        foreach ((Message message, bool isPromise) in MessagesOf(ready))
        {
            Add(isPromise ? "sent after the sync" : "sent at once", message);
        }
    }

    public void Add(RaftNode node, EntryStore log)
    {
        RaftStatus status = node.Status();
        Add("term, vote, commit", status.HardState.Term, status.HardState.Vote, status.HardState.Commit);
        Add("leader, role, transferee", status.SoftState.Leader, (ulong)status.SoftState.Role, status.LeadTransferee);
        Add("applied, last term, last index", status.Applied, status.LastTerm, status.LastIndex);
        Add("silence, timeout", (ulong)status.SilentTicks, (ulong)status.ElectionTimeoutTicks);
        Add("transferring, change pending", Bit(node.IsTransferringLeadership), Bit(node.IsConfChangePending));
        Add("snapshot pending, wanted", Bit(node.HasPendingSnapshot), Bit(log.IsSnapshotWanted));
        Add("sole voter, voters", [Bit(node.IsSoleVoter), .. status.ConfState.Voters]);
        Add("learners", [.. status.ConfState.Learners]);
        foreach ((ulong voter, bool isGranted) in status.Votes.OrderBy(vote => vote.Key))
        {
            Add("vote", voter, Bit(isGranted));
        }

        foreach (MemberProgress member in status.Progress)
        {
            Add("member, state, match, next", member.Id, (ulong)member.State, member.Match, member.Next);
            Add("learner, active, paused", Bit(member.IsLearner), Bit(member.RecentActive), Bit(member.IsPaused));
            Add("window, snapshot", (ulong)member.Inflight, member.PendingSnapshot);
        }
    }

    public void Happened(in RaftTraceEvent item)
    {
        Lines?.Add($"  {item}");
        Add("event", (ulong)item.Kind, item.Term, item.Member, (ulong)item.Reason, item.ReasonMember, Bit(item.IsPreVote));
        Add("its logs", item.Index, item.LogTerm, item.OwnIndex, item.OwnLogTerm);
        Add("its ticks and states", (ulong)item.Ticks, (ulong)item.Before, (ulong)item.After);
    }

    private void Add(string label, IReadOnlyList<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            Add(label, entry.Term, entry.Index, (ulong)entry.Type, HashOf(entry.Data.Span));
        }
    }

    private static ulong Bit(bool value) => value ? 1UL : 0;

    private static ulong HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = new StableHash(1);
        hash.Add(bytes);
        return hash.Value;
    }
}
