using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Consensus;

namespace WebEtcd.Simulation.Tests.Checks;

/// <summary>Holds what one life of a member says and does against what is on its disk.</summary>
internal sealed class DiskChecker(MemberLife life, Scheduler scheduler)
{
    /// <summary>The five seconds of the manual, on a clock that is a tenth slow.</summary>
    private const long MaxLeadUs = 5600 * WorldSettings.Millisecond;

    /// <summary>The second of the manual, on such a clock.</summary>
    private const long MaxCommitDelayUs = 1200 * WorldSettings.Millisecond;

    private readonly DurableLog _durable = new();
    private ulong _awaitedIndex;
    private long _awaitedSinceUs;
    private ulong? _seenCommit;
    private (ulong Index, long SinceUs)? _awaitedCommit;

    public DurableLog Durable => _durable.Refresh(life.Member.Disk);

    /// <summary>A later term on the disk proves that all of the message's term was synced before.</summary>
    public void OnSending(Message message)
    {
        if (message is not { Type: MessageType.AppendResponse or MessageType.VoteResponse or MessageType.Vote, Reject: false })
        {
            return;
        }

        HardState stored = Durable.HardState;
        bool isStored = message.Type switch
        {
            MessageType.AppendResponse => Has(message.Index),
            MessageType.VoteResponse => stored.Vote == message.To,
            _ => stored.Vote == message.From,
        };
        if (stored.Term < message.Term || (stored.Term == message.Term && !isStored))
        {
            Fail("SentIsDurable", $"sends {message.Type} of term {message.Term} and index {message.Index}");
        }
    }

    public void OnApplied(ulong index)
    {
        EntryStore log = life.Runtime.Consensus.Log;
        bool changesMembers = index >= log.FirstIndex && index <= log.LastIndex
            && log.Read(index, index)[0].Type != EntryType.Normal;
        if (changesMembers && (Durable.HardState.Commit < index || !Has(index)))
        {
            Fail("MembersAreDurable", $"has applied the change of members at {index}");
        }
    }

    public void OnStepped()
    {
        if (!Has(Durable.CheckpointIndex))
        {
            Fail("CheckpointFollowsLog", $"has a checkpoint at {Durable.CheckpointIndex}");
        }

        if (!Has(life.Runtime.Consensus.State.DurableIndex))
        {
            Fail("ReportedIsDurable", $"reports {life.Runtime.Consensus.State.DurableIndex} as durable");
        }

        ulong last = life.Runtime.Consensus.Log.LastIndex;
        if (Durable.Entries.LastIndex >= Math.Min(_awaitedIndex, last))
        {
            _awaitedIndex = last;
            _awaitedSinceUs = life.BusyUntilUs;
        }
        else if (scheduler.NowUs - _awaitedSinceUs > MaxLeadUs)
        {
            Fail("LeadIsLimited", $"works on, although entry {_awaitedIndex} has waited since {_awaitedSinceUs} us");
        }

        CheckCommit();
    }

    /// <summary>A sync may take any time. So a late commit index must be on the disk, or its flush must be running or about to begin.</summary>
    private void CheckCommit()
    {
        ulong commit = life.Raft.HardState.Commit;
        if (commit > _seenCommit)
        {
            _awaitedCommit ??= (commit, life.BusyUntilUs);
        }

        _seenCommit = commit;
        if (_awaitedCommit is not var (index, sinceUs))
        {
            return;
        }

        LogWriter writer = life.Runtime.Consensus.Writer;
        if (Durable.HardState.Commit >= index)
        {
            _awaitedCommit = Durable.HardState.Commit >= commit ? null : (commit, life.BusyUntilUs);
        }
        else if (scheduler.NowUs - sinceUs > MaxCommitDelayUs && !writer.NeedsFlush && !writer.HasFlushed)
        {
            Fail("CommitIsStored", $"does not flush, although the commit of {index} has waited since {sinceUs} us");
        }
    }

    /// <summary>Whether the disk has the entry that the log in memory has at an index. Compacted entries are not compared.</summary>
    private bool Has(ulong index) => Durable.Entries.FindTerm(index) is { } stored
        ? life.Runtime.Consensus.Log.FindTerm(index) is not { } term || term == stored
        : index < Durable.Entries.BaseIndex;

    private void Fail(string invariant, string what) => throw new InvariantViolationException(
        invariant, $"member {life.Member.Id} {what}, and its disk has {Durable.HardState} and entries up to {Durable.Entries.LastIndex}");
}
