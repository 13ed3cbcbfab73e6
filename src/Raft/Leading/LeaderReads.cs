using System.Buffers.Binary;

namespace WebEtcd.Raft;

/// <param name="Remote">The request of another member; null if the leader's owner reads.</param>
internal readonly record struct ReadRequest(ReadOnlyMemory<byte> Context, Message? Remote);

/// <summary>Answers linearizable reads once it is proven that this member still leads (rules 33 to 35).</summary>
internal sealed class LeaderReads(ulong ownId, ulong term, MemberLog log, Replication replication, Outbox outbox)
{
    /// <summary>The reads that wait for the first commit of the term.</summary>
    private readonly Queue<ReadRequest> _arrived = [];

    /// <summary>The reads that wait for responses to heartbeats.</summary>
    private readonly Queue<NumberedRead> _numbered = [];

    /// <summary>The highest number that each member has repeated in this term.</summary>
    private readonly SortedList<ulong, ulong> _repeated = [];
    private ulong _lastNumber;

    /// <summary>The newest number while reads wait for heartbeats, and otherwise empty.</summary>
    public ReadOnlyMemory<byte> HeartbeatContext { get => _numbered.Count > 0 ? field : default; private set; }

    public void Add(ReadRequest request)
    {
        _arrived.Enqueue(request);
        BeginArrived();
    }

    /// <summary>Answers the reads that need no heartbeats, and starts one round for all others.</summary>
    public void BeginArrived()
    {
        if (_arrived.Count == 0 || log.TermAt(log.Commit) != term)
        {
            return;
        }

        ulong numberBefore = _lastNumber;
        while (_arrived.TryDequeue(out ReadRequest request))
        {
            if (ConfirmsItself(request, replication.Roster))
            {
                Answer(request, log.Commit);
            }
            else
            {
                _numbered.Enqueue(new NumberedRead(++_lastNumber, request, log.Commit));
            }
        }

        if (_lastNumber > numberBefore)
        {
            byte[] context = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(context, _lastNumber);
            HeartbeatContext = context;
            replication.SendHeartbeats(context);
        }
    }

    public void OnHeartbeatAnswered(ulong member, ReadOnlySpan<byte> context)
    {
        if (context.Length == sizeof(ulong)
            && BinaryPrimitives.ReadUInt64LittleEndian(context) is var number
            && number <= _lastNumber)
        {
            _repeated[member] = Math.Max(ConfirmedBy(member), number);
            AnswerConfirmed();
        }
    }

    public void AnswerConfirmed()
    {
        ulong confirmed = replication.Roster.ReachedByMajority(this, static (reads, id) => reads.ConfirmedBy(id));
        while (_numbered.TryPeek(out NumberedRead read) && read.Number <= confirmed)
        {
            _numbered.Dequeue();
            Answer(read.Request, read.Index);
        }
    }

    /// <summary>Rule 34. A request with a term proves that its sender was in this term after the read began.</summary>
    private static bool ConfirmsItself(ReadRequest request, Roster roster)
    {
        bool senderCounts = request.Remote is { Term: not 0 } remote && roster.IsVoter(remote.From);
        return (senderCounts ? 2 : 1) >= roster.Majority;
    }

    private ulong ConfirmedBy(ulong member) => member == ownId ? _lastNumber : _repeated.GetValueOrDefault(member);

    private void Answer(ReadRequest request, ulong index)
    {
        if (request.Remote is not { } remote)
        {
            outbox.Confirm(new ReadState(index, request.Context));
            return;
        }

        outbox.Send(remote.From, term, new Message
        {
            Type = MessageType.ReadIndexResponse,
            Index = index,
            Entries = remote.Entries,
            Commit = replication.Find(remote.From)?.SafeCommit(log.Commit) ?? 0,
        });
    }

    /// <param name="Index">The commit index when the read got its number.</param>
    private readonly record struct NumberedRead(ulong Number, ReadRequest Request, ulong Index);
}
