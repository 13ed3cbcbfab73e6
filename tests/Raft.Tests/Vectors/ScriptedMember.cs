namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>A Raft core and its owner. The owner always has a snapshot of its last applied entry.</summary>
internal sealed class ScriptedMember
{
    /// <summary>The vector checkquorum shows this value as the "remaining ticks" of a fresh lease.</summary>
    public const int ElectionTicks = 3;

    public const int DefaultWindow = 512;

    private readonly List<Message> _ownPromises = [];

    /// <param name="index">The log begins after a snapshot with this index; 0 for none.</param>
    public ScriptedMember(ulong id, ConfState members, ulong index = 0, bool preVote = false, int window = DefaultWindow)
    {
        Id = id;
        Log = new EntryStore(index, baseTerm: index == 0 ? 0UL : 1UL, members);
        Core = new RaftNode(new RaftConfig
        {
            Id = id,
            Log = Log,
            HardState = default,
            Members = members,
            Applied = index,
            Random = new LongestTimeout(),
            ElectionTicks = ElectionTicks,
            HeartbeatTicks = 1,
            PreVote = preVote,
            MaxInflightMessages = window,
        });
    }

    public ulong Id { get; }

    public EntryStore Log { get; }

    public RaftNode Core { get; }

    /// <summary>True if the script expects this member to answer candidates while it has a leader.</summary>
    public bool AnswersEveryCandidate { get; init; }

    public RoleFact Role => new(Core.SoftState.Role, Core.HardState.Term);

    public RaftResult Receive(Message message)
    {
        // Rule 3 of docs/raft.md cannot be turned off, but it exempts the campaign of a transfer.
        if (AnswersEveryCandidate && message.Type is MessageType.Vote or MessageType.PreVote)
        {
            message.Context = "CampaignTransfer"u8.ToArray();
        }

        return Core.Step(message);
    }

    /// <summary>Stores and applies one batch.</summary>
    /// <param name="sync">If false, the member does not get its own vote or acknowledgement yet.</param>
    public Ready FinishBatch(bool sync = true)
    {
        Ready batch = Core.Ready();
        foreach (Entry entry in batch.CommittedEntries)
        {
            ConfState members = entry.Type == EntryType.Normal
                ? Core.Membership
                : Core.ApplyConfChange(ConfChange.Decode(entry.Type, entry.Data.Span));
            Log.RecordSnapshot(entry.Index, members);
        }

        Core.AdvanceBeforeSync(_ownPromises);
        if (sync)
        {
            _ownPromises.ForEach(promise => Core.Step(promise));
            _ownPromises.Clear();
        }

        return batch;
    }

    /// <summary>Draws the highest value, so that a member can be silent for E ticks without campaigning.</summary>
    private sealed class LongestTimeout : Random
    {
        public override int Next(int maxValue) => maxValue - 1;

        public override int Next(int minValue, int maxValue) => maxValue - 1;
    }
}
