using System.Text;

namespace WebEtcd.Raft.Tests;

/// <summary>A node with its storage. The test handles its Readys.</summary>
internal sealed class TestNode
{
    /// <summary>The node's promises to itself, for each batch that is not synced.</summary>
    private readonly Queue<List<Message>> _unsynced = new();

    public TestNode(ulong id, TestNodeOptions options)
    {
        Id = id;
        Storage = options.Storage;
        Node = new RaftNode(options.ToConfig(id));
    }

    public ulong Id { get; }

    public RaftNode Node { get; }

    public EntryStore Storage { get; }

    public List<Entry> Applied { get; } = [];

    public List<ReadState> Reads { get; } = [];

    public ulong Term => Node.HardState.Term;

    public ulong Vote => Node.HardState.Vote;

    public ulong Commit => Node.HardState.Commit;

    public ulong Leader => Node.SoftState.Leader;

    public RaftRole Role => Node.SoftState.Role;

    public IReadOnlyList<Entry> LogEntries => Storage.ReadAll();

    /// <summary>The log as "term/index term/index ...".</summary>
    public string LogText => string.Join(' ', LogEntries.Select(entry => $"{entry.Term}/{entry.Index}"));

    public RaftResult Step(Message message) => Node.Step(message);

    public RaftResult Propose(params string[] texts) =>
        Node.Propose([.. texts.Select(text => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(text))]);

    public void Tick(int ticks = 1)
    {
        for (int i = 0; i < ticks; i++)
        {
            Node.Tick();
        }
    }

    public MemberProgress ProgressOf(ulong id) => Node.Status().Progress.Single(member => member.Id == id);

    /// <summary>Handles one Ready, and syncs everything.</summary>
    public Ready HandleReady()
    {
        Ready ready = HandleWithoutSync();
        SyncAll();
        return ready;
    }

    public Ready HandleWithoutSync()
    {
        Ready ready = Node.Ready();
        Apply(ready.CommittedEntries);
        Reads.AddRange(ready.ReadStates);
        Advance();
        return ready;
    }

    public void AdvanceAndSync()
    {
        Advance();
        SyncAll();
    }

    public void SyncOldest() => _unsynced.Dequeue().ForEach(promise => Step(promise));

    public void Apply(IReadOnlyList<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            Assert.True(Applied.Count == 0 || entry.Index > Applied[^1].Index, "an entry was handed out twice");
            Applied.Add(entry);
            if (entry.Type != EntryType.Normal)
            {
                Node.ApplyConfChange(ConfChange.Decode(entry.Type, entry.Data.Span));
            }
        }
    }

    /// <summary>Handles every Ready until there is none, and returns the messages that left.</summary>
    public List<Message> Drain()
    {
        var messages = new List<Message>();
        for (int batches = 0; Node.HasReady; batches++)
        {
            Assert.True(batches < 1000, "the node does not come to rest");
            messages.AddRange(HandleReady().AllMessages());
        }

        return messages;
    }

    /// <summary>Campaigns, and wins the pre-vote if there is one. The candidate's first Ready is not taken.</summary>
    public void BecomeCandidate()
    {
        Node.Campaign();
        if (Role == RaftRole.PreCandidate)
        {
            Grant(HandleReady().AllMessages());
        }

        Assert.Equal(RaftRole.Candidate, Role);
    }

    /// <summary>Makes the node leader with the votes of all others. Returns its first appends.</summary>
    public List<Message> BecomeLeader()
    {
        BecomeCandidate();
        Grant(HandleReady().AllMessages());
        Assert.Equal(RaftRole.Leader, Role);
        return Drain();
    }

    private void Grant(IReadOnlyList<Message> sent)
    {
        foreach (Message request in sent.Where(message => message.Type is MessageType.Vote or MessageType.PreVote))
        {
            MessageType type = request.Type == MessageType.Vote ? MessageType.VoteResponse : MessageType.PreVoteResponse;
            Step(new Message { Type = type, From = request.To, To = request.From, Term = request.Term });
        }
    }

    private void Advance()
    {
        List<Message> promises = [];
        Node.AdvanceBeforeSync(promises);
        _unsynced.Enqueue(promises);
    }

    private void SyncAll()
    {
        while (_unsynced.Count > 0)
        {
            SyncOldest();
        }
    }
}

/// <summary>Settings of a <see cref="TestNode"/>. The default limits are within the range that a server uses.</summary>
internal sealed class TestNodeOptions
{
    public required EntryStore Storage { get; set; }

    public required ConfState Members { get; init; }

    public HardState HardState { get; set; }

    public int Seed { get; set; } = 1;

    /// <summary>Replaces the generator that <see cref="Seed"/> gives.</summary>
    public Random? Random { get; set; }

    public ulong Applied { get; set; }

    public int ElectionTicks { get; set; } = 10;

    public int HeartbeatTicks { get; set; } = 1;

    public ulong MaxSizePerMessage { get; set; } = 1 << 20;

    public ulong MaxCommittedSizePerReady { get; set; }

    public ulong MaxUnappliedBytes { get; set; } = 256 << 20;

    public int MaxInflightMessages { get; set; } = 65_536;

    public ulong MaxInflightBytes { get; set; } = 16 << 20;

    public bool PreVote { get; set; }

    public IRaftTrace? Trace { get; set; }

    public RaftConfig ToConfig(ulong id) => new()
    {
        Id = id,
        Log = Storage,
        HardState = HardState,
        Members = Members,
        Random = Random ?? new Random(Seed),
        Applied = Applied,
        ElectionTicks = ElectionTicks,
        HeartbeatTicks = HeartbeatTicks,
        MaxSizePerMessage = MaxSizePerMessage,
        MaxCommittedSizePerReady = MaxCommittedSizePerReady,
        MaxUnappliedBytes = MaxUnappliedBytes,
        MaxInflightMessages = MaxInflightMessages,
        MaxInflightBytes = MaxInflightBytes,
        PreVote = PreVote,
        Trace = Trace,
    };
}

/// <summary>Records the trace events of a node as short lines.</summary>
internal sealed class RecordedTrace : IRaftTrace
{
    private readonly List<RaftTraceEvent> _events = [];

    public IReadOnlyList<RaftTraceEvent> Events => _events;

    /// <summary>Lines since the last call.</summary>
    public string[] Take()
    {
        string[] lines = _events.Select(Line).ToArray();
        _events.Clear();
        return lines;
    }

    public void Happened(in RaftTraceEvent item) => _events.Add(item);

    private static string Line(RaftTraceEvent item)
    {
        string about = item.ReasonMember == 0 ? "" : $"({item.ReasonMember})";
        string progress = item.Kind == RaftTraceKind.ProgressChanged ? $" {item.Before}>{item.After}" : "";
        return $"{(item.IsPreVote ? "Pre" : "")}{item.Kind} t{item.Term}"
            + (item.Member == 0 ? "" : $" m{item.Member}")
            + progress
            + (item.Reason == RaftTraceReason.None ? "" : $" {item.Reason}{about}")
            + (item.Ticks == 0 || item.Kind == RaftTraceKind.VoteGranted ? "" : $" {item.Ticks}ticks");
    }
}
