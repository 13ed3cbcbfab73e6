using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Records what consensus does while a request is traced. The request has no ID yet when recording
/// starts, so the events of similar requests are recorded too. Thread-safe.
/// </summary>
/// <param name="putBytes">The size of the encoded put; 0 for a read.</param>
internal sealed class TraceRecording(ConsensusState state, int putBytes)
{
    /// <summary>1.75 MiB.</summary>
    public const int MaxEvents = 1 << 15;

    /// <summary>Tells the traced call from the calls of other clients.</summary>
    private static readonly AsyncLocal<TraceRecording?> OfCall = new();

    private readonly Lock _lock = new();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly byte[] _putHeader = HeaderOfPut(putBytes);
    private TraceEvent[] _events = new TraceEvent[64];
    private int _count;
    private ulong _commitIndex;
    private volatile bool _isCut;

    public TimeSpan Now => Stopwatch.GetElapsedTime(_startedAt);

    public bool IsCut => _isCut;

    /// <summary>The ID of the traced put, on the member that has proposed it.</summary>
    public ulong RequestId { get; private set; }

    /// <summary>The round of the traced read, on the member that serves it.</summary>
    public ReadRound? Round { get; private set; }

    /// <summary>The events so far. Later ones do not change the result.</summary>
    public ReadOnlyMemory<TraceEvent> Events
    {
        get
        {
            lock (_lock)
            {
                return _events.AsMemory(0, _count);
            }
        }
    }

    private bool IsPut => putBytes > 0;

    public void Stop() => _isCut = true;

    /// <summary>Marks what the calling async method does from now on as the traced call.</summary>
    public void MarkCall() => OfCall.Value = this;

    public void OnProposed(Proposal proposal)
    {
        if (OfCall.Value == this && proposal.Request.Put is not null)
        {
            RequestId = proposal.Id;
            AddLocal(Proposed, 0, proposal.Id);
        }
    }

    public void OnReadJoined(ReadRound round)
    {
        if (OfCall.Value == this && !IsPut)
        {
            Round ??= round;
        }
    }

    public void OnReadReleased(ReadRound round, ulong index)
    {
        if (round == Round)
        {
            AddLocal(ReadReleased, index, round.LastContext);
        }
    }

    public void OnWork(DriverInbox.Work work)
    {
        if (IsPut)
        {
            return;
        }

        foreach (Message message in work.Messages)
        {
            if (message is { Type: MessageType.ReadIndex, Entries: [var request] })
            {
                AddLocal(ReadTaken, 0, NumberOf(request.Data));
            }
        }

        work.Reads.ForEach(context => AddLocal(ReadTaken, 0, NumberOf(context)));
    }

    /// <summary>Call when the log has the entries, and before the messages are sent. Raft thread only.</summary>
    public void OnReady(Ready ready)
    {
        if (!IsPut)
        {
            foreach (ReadState read in ready.ReadStates)
            {
                AddLocal(ReadConfirmed, read.Index, NumberOf(read.RequestContext));
            }

            return;
        }

        if (ready.Snapshot is not null || ready.Entries.Count > 0)
        {
            AddLocal(Replaced, ready.Snapshot is null ? ready.Entries[0].Index : 0);
        }

        AddEntries(Appended, ready.Entries, state.LeaderId, state.Term);
        if (ready.HardState is { } hardState && hardState.Commit > _commitIndex)
        {
            _commitIndex = hardState.Commit;
            AddLocal(state.Role == RaftRole.Leader ? Committed : CommitLearned, _commitIndex);
        }
    }

    public void OnSynced(ulong index)
    {
        if (IsPut)
        {
            AddLocal(Synced, index);
        }
    }

    /// <param name="revision">0 if the state machine has refused the request.</param>
    public void OnApplied(Entry entry, long revision)
    {
        if (IsPut && IdOfSimilarPut(entry) != 0)
        {
            AddLocal(Applied, entry.Index, (ulong)revision);
        }
    }

    public void OnSending(Message message) => AddMessage(message, message.To, isArrival: false);

    public void OnReceived(Message message) => AddMessage(message, message.From, isArrival: true);

    private static ulong NumberOf(ReadOnlyMemory<byte> context) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(context.Span, out ulong number) ? number : 0;

    private static byte[] HeaderOfPut(int bytes)
    {
        byte[] header = new byte[1 + CodedOutputStream.ComputeLengthSize(bytes)];
        using var output = new CodedOutputStream(header);
        output.WriteTag(InternalRaftRequest.PutFieldNumber, Google.Protobuf.WireFormat.WireType.LengthDelimited);
        output.WriteLength(bytes);
        return header;
    }

    /// <summary>Returns 0 unless the entry is a put of the traced size. The put is the field after the ID.</summary>
    private ulong IdOfSimilarPut(Entry entry)
    {
        ReadOnlySpan<byte> payload = entry.Data.Span;
        ulong id = entry.Type == EntryType.Normal ? ProposalTracker.PeekId(payload) : 0;
        return id != 0 && payload[(1 + CodedOutputStream.ComputeUInt64Size(id))..].StartsWith(_putHeader) ? id : 0;
    }

    private void AddMessage(Message message, ulong peer, bool isArrival)
    {
        switch (IsPut, message.Type)
        {
            case (true, MessageType.Propose):
                AddEntries(KindOf(PutSent), message.Entries, peer, message.Term);
                break;
            case (true, MessageType.Append):
                AddEntries(KindOf(EntrySent), message.Entries, peer, message.Term);

                // A follower commits no further than the message proves its log.
                Note(CommitSent, Math.Min(message.Commit, message.Index + (ulong)message.Entries.Count));
                break;
            case (true, MessageType.Heartbeat or MessageType.ReadIndexResponse):
                Note(CommitSent, message.Commit);
                break;
            case (true, MessageType.AppendResponse) when !message.Reject:
                Note(AckSent, message.Index);
                break;
            case (false, MessageType.ReadIndex) when message.Entries is [var request]:
                Note(ReadSent, 0, request.Data);
                break;
            case (false, MessageType.ReadIndexResponse) when message.Entries is [var request]:
                Note(ReadIndexSent, message.Index, request.Data);
                break;
            case (false, MessageType.Heartbeat) when !message.Context.IsEmpty:
                Note(HeartbeatSent, 0, message.Context);
                break;
            case (false, MessageType.HeartbeatResponse) when !message.Context.IsEmpty:
                Note(HeartbeatAckSent, 0, message.Context);
                break;
        }

        TraceEventKind KindOf(TraceEventKind sending) => isArrival ? sending.OtherEnd() : sending;

        void Note(TraceEventKind sending, ulong index, ReadOnlyMemory<byte> context = default) =>
            Add(KindOf(sending), peer, message.Term, index, NumberOf(context));
    }

    private void AddEntries(TraceEventKind kind, IReadOnlyList<Entry> entries, ulong peer, ulong term)
    {
        for (int i = 0; i < entries.Count && !_isCut; i++)
        {
            if (IdOfSimilarPut(entries[i]) is not 0 and var id)
            {
                Add(kind, peer, term, entries[i].Index, id);
            }
        }
    }

    private void AddLocal(TraceEventKind kind, ulong index, ulong number = 0) =>
        Add(kind, state.LeaderId, state.Term, index, number);

    private void Add(TraceEventKind kind, ulong peer, ulong term, ulong index, ulong number)
    {
        lock (_lock)
        {
            if (_isCut || _count == MaxEvents)
            {
                _isCut = true;
                return;
            }

            if (_count == _events.Length)
            {
                Array.Resize(ref _events, 2 * _count);
            }

            // The time is read under the lock, so that it never decreases.
            _events[_count++] = new TraceEvent(kind, Now, peer, term, index, number);
        }
    }
}
