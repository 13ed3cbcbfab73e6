// Parts of this file were translated from progress.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// A leader's view of one member's log. In <see cref="ProgressState.Probe"/> it sends one append at a time to find where the logs agree. In
/// <see cref="ProgressState.Replicate"/> it sends appends without waiting for responses. In <see cref="ProgressState.Snapshot"/> it sends nothing until the
/// snapshot has arrived. Invariant: Match &lt; Next.
/// </summary>
internal sealed class Progress
{
    private const ulong LargeProbeBytes = 64 << 10;

    private ulong _sentCommit;

    /// <summary>The first index of an unanswered probe of more than <see cref="LargeProbeBytes"/>; otherwise 0.</summary>
    private ulong _largeProbeStart;

    public Progress(ulong id, ulong match, ulong next, bool isLearner, Inflights inflights)
    {
        Id = id;
        Match = match;
        Next = next;
        IsLearner = isLearner;
        Inflights = inflights;
    }

    public ulong Id { get; }

    /// <summary>Highest index up to which the member's log is known to equal the leader's.</summary>
    public ulong Match { get; private set; }

    /// <summary>Index of the next entry to send. Entries between <see cref="Match"/> and this index are in flight.</summary>
    public ulong Next { get; private set; }

    public ProgressState State { get; private set; }

    /// <summary>Index of the snapshot that is being sent; 0 in other states than Snapshot.</summary>
    public ulong PendingSnapshot { get; private set; }

    /// <summary>Set by each message from the member, cleared by each quorum check.</summary>
    public bool RecentActive { get; set; }

    /// <summary>What the last quorum check found in <see cref="RecentActive"/>. Only the status uses it.</summary>
    public bool WasActiveAtLastCheck { get; set; }

    /// <summary>True while appends wait for a response: one probe is in flight, or the window is full. A heartbeat response allows one more append.</summary>
    public bool FlowPaused { get; set; }

    public bool IsLearner { get; set; }

    public Inflights Inflights { get; }

    /// <summary>True when no append may be sent.</summary>
    public bool IsPaused => State == ProgressState.Snapshot || FlowPaused;

    /// <summary>
    /// False if the next append must be empty. A large probe is repeated without its entries, because responses to heartbeats can overtake it:
    /// each of them would put another copy on a link that is already full.
    /// </summary>
    public bool HasRoomForEntries => State == ProgressState.Replicate ? !Inflights.IsFull : _largeProbeStart == 0;

    public void BecomeProbe()
    {
        // After a delivered snapshot, probing starts with the entry after the snapshot.
        ulong next = State == ProgressState.Snapshot ? Math.Max(Match + 1, PendingSnapshot + 1) : Match + 1;
        EnterState(ProgressState.Probe);
        Next = next;
        _sentCommit = Math.Min(_sentCommit, Next - 1);
    }

    public void BecomeReplicate()
    {
        EnterState(ProgressState.Replicate);
        Next = Match + 1;
    }

    /// <summary>
    /// Handles an accepted probe. If only the empty repetition of a large probe was accepted, probing goes on: the member may have dropped
    /// the entries for lack of memory, and would drop a whole window too. Any other response ends probing, also a late one to an earlier append.
    /// Otherwise each of these would cause another large probe, which no window limits.
    /// </summary>
    public void OnProbeAccepted()
    {
        if (Match + 1 == _largeProbeStart)
        {
            _largeProbeStart = 0;
        }
        else
        {
            BecomeReplicate();
        }
    }

    public void BecomeSnapshot(ulong index)
    {
        EnterState(ProgressState.Snapshot);
        PendingSnapshot = index;
        Next = index + 1;
        _sentCommit = index;
    }

    /// <summary>Call if the snapshot was not delivered. Probing starts after the last confirmed index.</summary>
    public void AbortSnapshot()
    {
        PendingSnapshot = 0;
        BecomeProbe();
    }

    /// <summary>Records that an append message was sent.</summary>
    public void RecordSentEntries(int entries, ulong payloadBytes)
    {
        if (State == ProgressState.Replicate)
        {
            if (entries > 0)
            {
                Next += (ulong)entries;
                Inflights.Add(Next - 1, payloadBytes);
            }

            FlowPaused = Inflights.IsFull;
        }
        else if (State == ProgressState.Probe)
        {
            _largeProbeStart = payloadBytes > LargeProbeBytes ? Next : _largeProbeStart;
            FlowPaused |= entries > 0 || _largeProbeStart != 0;
        }
        else
        {
            throw new RaftInvariantException($"append message to {Id:x} while it receives a snapshot");
        }
    }

    /// <summary>True if this commit index was not sent yet, and sending it can advance the member's commit index.</summary>
    public bool NeedsCommitIndex(ulong index) => index > _sentCommit && _sentCommit < Next - 1;

    public void RecordSentCommit(ulong index) => _sentCommit = index;

    /// <summary>Records that the member has stored all entries up to <paramref name="index"/>. Returns false if this was already known.</summary>
    public bool TryUpdate(ulong index)
    {
        if (index <= Match)
        {
            return false;
        }

        Match = index;
        Next = Math.Max(Next, index + 1);
        FlowPaused = false;
        return true;
    }

    /// <summary>
    /// Handles a rejected append: the member does not have entry <paramref name="rejected"/>, and the logs may agree at <paramref name="matchHint"/>. Returns
    /// false if the rejection is outdated, or if the member rejects an entry that it had confirmed. Then the next probe is sent after the next
    /// heartbeat response.
    /// </summary>
    public bool TryDecrease(ulong rejected, ulong matchHint)
    {
        if (State == ProgressState.Replicate)
        {
            if (rejected <= Match)
            {
                return false;
            }

            Next = Match + 1;
            _sentCommit = Math.Min(_sentCommit, Next - 1);
            return true;
        }

        if (Next - 1 != rejected)
        {
            return false;
        }

        if (rejected == Match && Match > 0)
        {
            // The member's log has lost entries that it had confirmed. There is no lower index to probe, and an immediate retry would repeat forever.
            return false;
        }

        Next = Math.Max(Math.Min(rejected, matchHint + 1), Match + 1);
        _sentCommit = Math.Min(_sentCommit, Next - 1);
        _largeProbeStart = 0;
        FlowPaused = false;
        return true;
    }

    /// <summary>The progress of the same member at the start of a new term.</summary>
    public Progress CopyForNewTerm(ulong match, ulong next, Inflights inflights) => new(Id, match, next, IsLearner, inflights);

    private void EnterState(ProgressState state)
    {
        _largeProbeStart = 0;
        FlowPaused = false;
        PendingSnapshot = 0;
        State = state;
        Inflights.Reset();
    }
}

/// <summary>
/// The unanswered append messages to one follower, as a ring of (last index, bytes). The number of messages never exceeds its limit; their total size may
/// exceed its limit by one message.
/// </summary>
internal sealed class Inflights(int maxMessages, ulong maxBytes)
{
    private (ulong Index, ulong Bytes)[] _ring = [];
    private int _start;
    private ulong _bytes;

    public int Count { get; private set; }

    public bool IsFull => Count == maxMessages || (maxBytes != 0 && _bytes >= maxBytes);

    /// <summary>
    /// Records a message that was sent. <paramref name="index"/> is the index of its last entry, and must be higher than in the message before.
    /// </summary>
    public void Add(ulong index, ulong bytes)
    {
        if (IsFull)
        {
            throw new RaftInvariantException("an append message was sent beyond the bound of messages in flight");
        }

        if (Count == _ring.Length)
        {
            Grow();
        }

        _ring[(_start + Count) % _ring.Length] = (index, bytes);
        Count++;
        _bytes += bytes;
    }

    /// <summary>Removes the messages that were acknowledged: those that end at <paramref name="index"/> or before it.</summary>
    public void RemoveUpTo(ulong index)
    {
        while (Count > 0 && _ring[_start].Index <= index)
        {
            _bytes -= _ring[_start].Bytes;
            _start = (_start + 1) % _ring.Length;
            Count--;
        }
    }

    public void Reset()
    {
        _start = 0;
        _bytes = 0;
        Count = 0;
    }

    private void Grow()
    {
        var grown = new (ulong, ulong)[Math.Min(maxMessages, Math.Max(4, _ring.Length * 2))];
        for (int i = 0; i < Count; i++)
        {
            grown[i] = _ring[(_start + i) % _ring.Length];
        }

        _ring = grown;
        _start = 0;
    }
}
