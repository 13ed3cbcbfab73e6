// Parts of this file were translated from read_only.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using System.Buffers.Binary;

namespace WebEtcd.Raft;

/// <summary>
/// Answers read requests with the commit index, after the request itself or a round of heartbeats has shown that this member
/// is still leader. Before the first commit of its term a leader does not know what its predecessors committed, so requests wait for that commit.
/// </summary>
internal sealed class ReadCoordinator(RaftCore core)
{
    private readonly PendingReads _pendingReads = new();
    private readonly List<Message> _postponedRequests = [];

    public ReadOnlyMemory<byte> HeartbeatContext() => _pendingReads.HeartbeatContext();

    public void Request(Message request)
    {
        if (!HasCommittedInOwnTerm)
        {
            _postponedRequests.Add(request);
            return;
        }

        int waiting = _pendingReads.Count;
        AnswerOrEnqueue(request);
        if (_pendingReads.Count > waiting)
        {
            RequestConfirmation();
        }
    }

    /// <summary>
    /// Call after the commit index or the configuration has changed. Answers the reads that are confirmed now (the new quorum may be smaller), and
    /// after the first commit of the term also the postponed requests.
    /// </summary>
    public void AnswerReadyReads()
    {
        AnswerConfirmedReads();
        if (_postponedRequests.Count == 0 || !HasCommittedInOwnTerm)
        {
            return;
        }

        foreach (Message request in _postponedRequests)
        {
            AnswerOrEnqueue(request);
        }

        _postponedRequests.Clear();
        RequestConfirmation();
    }

    public void OnHeartbeatResponse(ulong from, ReadOnlyMemory<byte> context)
    {
        if (context.Length > 0)
        {
            _pendingReads.Ack(from, context);
            AnswerConfirmedReads();
        }
    }

    private bool HasCommittedInOwnTerm => core.Log.TermOrZero(core.Log.Committed) == core.Term;

    private void AnswerConfirmedReads()
    {
        while (_pendingReads.TryTakeConfirmed(core.Tracker.Voters, out PendingRead read))
        {
            Answer(read.Request, read.Index);
        }
    }

    /// <summary>
    /// Answers at once if this member is the only voter, or if the request confirms itself.
    /// Otherwise the read waits for heartbeats.
    /// </summary>
    private void AnswerOrEnqueue(Message request)
    {
        bool isCertainToLead = core.Tracker.Voters.Count == 1 || ConfirmsItself(request);
        if (isCertainToLead)
        {
            Answer(request, core.Log.Committed);
        }
        else
        {
            _pendingReads.Add(core.Log.Committed, request);
        }
    }

    /// <summary>
    /// The sender and this member were both in this term after the read began. If they are a quorum, no later leader existed at that time.
    /// The request may have been under way for long, so it proves nothing for any other read.
    /// </summary>
    private bool ConfirmsItself(Message request) => request.Term == core.Term && core.Tracker.Voters.IsQuorum(core.Id, request.From);

    /// <summary>Sends one round of heartbeats for all waiting reads.</summary>
    private void RequestConfirmation()
    {
        if (!_pendingReads.IsEmpty)
        {
            _pendingReads.AckAll(core.Id);
            core.Replicator.BroadcastHeartbeat(_pendingReads.HeartbeatContext());
        }
    }

    private void Answer(Message request, ulong index)
    {
        if (request.From == RaftCore.None || request.From == core.Id)
        {
            core.ReadStates.Add(new ReadState(index, request.Entries[0].Data));
        }
        else
        {
            // The reader waits for the commit index, and no heartbeat may have brought it. As in a heartbeat, it ends where the logs are known to match.
            ulong commit = Math.Min(core.Tracker.Progress.Find(request.From)?.Match ?? 0, core.Log.Committed);
            core.Send(new Message { Type = MessageType.ReadIndexResponse, To = request.From, Index = index, Commit = commit, Entries = request.Entries });
        }
    }
}

/// <summary>A read that waits until a quorum confirms this leader.</summary>
/// <param name="Request">The request, from this member or a follower.</param>
/// <param name="Index">Commit index when the request arrived.</param>
internal readonly record struct PendingRead(Message Request, ulong Index);

/// <summary>
/// Reads that wait until a quorum confirms this leader. They are numbered in order of arrival. A heartbeat contains the number of the last read, and a
/// response confirms all reads up to that number. So one round of heartbeats confirms any number of reads.
/// </summary>
internal sealed class PendingReads : IAckedIndexes
{
    private readonly Dictionary<ulong, ulong> _ackedNumbers = [];
    private readonly Queue<PendingRead> _waiting = new();
    private ulong _answeredCount;

    public int Count => _waiting.Count;

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>The number of the last waiting read, for the next heartbeats; empty if no read waits.</summary>
    public ReadOnlyMemory<byte> HeartbeatContext()
    {
        if (_waiting.Count == 0)
        {
            return default;
        }

        byte[] context = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(context, LastNumber);
        return context;
    }

    private ulong LastNumber => _answeredCount + (ulong)_waiting.Count;

    public void Add(ulong commitIndex, Message request) => _waiting.Enqueue(new PendingRead(request, commitIndex));

    /// <summary>Records the leader's own confirmation of all waiting reads.</summary>
    public void AckAll(ulong self) => _ackedNumbers[self] = LastNumber;

    /// <summary>Records a heartbeat response. A context that is not the number of a read of this leader is ignored.</summary>
    public void Ack(ulong from, ReadOnlyMemory<byte> context)
    {
        if (context.Length != sizeof(ulong))
        {
            return;
        }

        ulong number = BinaryPrimitives.ReadUInt64LittleEndian(context.Span);
        if (number <= LastNumber && number > _ackedNumbers.GetValueOrDefault(from))
        {
            _ackedNumbers[from] = number;
        }
    }

    public bool TryGetAcked(ulong voter, out ulong index) => _ackedNumbers.TryGetValue(voter, out index);

    /// <summary>Takes the next read that a quorum has confirmed.</summary>
    public bool TryTakeConfirmed(IdSet voters, out PendingRead read)
    {
        read = default;
        if (_waiting.Count == 0 || voters.CommittedIndex(this) <= _answeredCount)
        {
            return false;
        }

        read = _waiting.Dequeue();
        _answeredCount++;
        return true;
    }
}
