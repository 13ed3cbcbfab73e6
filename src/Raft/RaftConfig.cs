namespace WebEtcd.Raft;

/// <summary>Settings of a <see cref="RaftNode"/>. Times are in ticks; the owner decides how long a tick is.</summary>
public sealed class RaftConfig
{
    public const ulong DefaultSizePerMessage = 1 << 20;
    public const ulong DefaultRepeatedProbeBytes = 64 << 10;

    /// <summary>Id of this member; not 0.</summary>
    public required ulong Id { get; init; }

    /// <summary>The recovered log. From now on only the node adds or replaces its entries.</summary>
    public required EntryStore Log { get; init; }

    /// <summary>The term, vote and commit index on the disk; empty for a member that has never run.</summary>
    public required HardState HardState { get; init; }

    /// <summary>The configuration of the state machine at the start.</summary>
    public required ConfState Members { get; init; }

    /// <summary>Random source for election timeouts. The owner seeds it, so that a run can be repeated.</summary>
    public required Random Random { get; init; }

    /// <summary>Last index that the state machine has applied. Entries up to it are not handed out again.</summary>
    public ulong Applied { get; init; }

    /// <summary>
    /// Shortest election timeout. A follower campaigns after a random number of ticks without a message from a leader: at least this many, and fewer than
    /// twice as many.
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Ticks between a leader's heartbeats.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>Maximum bytes of entries in one append message. The first entry may exceed it.</summary>
    public ulong MaxSizePerMessage { get; init; } = DefaultSizePerMessage;

    /// <summary>A larger probe is repeated without its entries. On a slow link, its copies would queue up behind the first one.</summary>
    public ulong MaxRepeatedProbeBytes { get; init; } = DefaultRepeatedProbeBytes;

    /// <summary>Maximum bytes of committed entries in one <see cref="Ready"/>; 0 means <see cref="MaxSizePerMessage"/>.</summary>
    public ulong MaxCommittedSizePerReady { get; init; }

    /// <summary>Maximum bytes of proposals that are not applied yet; further proposals are dropped. 0 means no limit.</summary>
    public ulong MaxUnappliedBytes { get; init; }

    /// <summary>Maximum number of unanswered append messages to one follower.</summary>
    public int MaxInflightMessages { get; init; } = 512;

    /// <summary>Maximum bytes in unanswered append messages to one follower; 0 means no limit.</summary>
    public ulong MaxInflightBytes { get; init; }

    /// <summary>Before raising its term, a member asks whether it could win an election.</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>Receives the events of the protocol; null for none.</summary>
    public IRaftTrace? Trace { get; init; }

    /// <summary>Describes each setting with which a member could not work.</summary>
    internal string[] FindProblems()
    {
        (bool Holds, string Problem)[] requirements =
        [
            (Log is not null, "Log is missing"),
            (Members is not null, "Members is missing"),
            (Random is not null, "Random is missing"),
            (Id != 0, "Id is 0, which stands for no member"),
            (HeartbeatTicks > 0, $"HeartbeatTicks is {HeartbeatTicks}, but an interval takes at least one tick"),
            (HeartbeatTicks < ElectionTicks,
                $"ElectionTicks is {ElectionTicks}, so followers time out between heartbeats {HeartbeatTicks} apart"),
            (MaxInflightMessages > 0, $"MaxInflightMessages is {MaxInflightMessages}, so the window holds no append"),
            (MaxInflightBytes == 0 || MaxInflightBytes >= MaxSizePerMessage,
                $"MaxInflightBytes is {MaxInflightBytes}, so the window holds no append of {MaxSizePerMessage} bytes"),
        ];
        return [.. requirements.Where(requirement => !requirement.Holds).Select(requirement => requirement.Problem)];
    }
}
