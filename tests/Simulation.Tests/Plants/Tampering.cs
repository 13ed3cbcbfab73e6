using WebEtcd.Node.Consensus;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>
/// The points at which a planted bug can change the behaviour of a simulated cluster. This base class changes nothing; each bug overrides the members it
/// needs. The product itself has no switch for this.
/// </summary>
internal class Tampering
{
    /// <summary>
    /// When true, the simulation does not inspect the members: only the answers of clients and the events of watches are checked, and a member that fails is given up.
    /// This shows that a bug is also found from outside.
    /// </summary>
    public bool IsJudgedFromOutside { get; init; }

    public LogRules LogRules { get; init; } = new();

    public ReadRules ReadRules { get; init; } = new();

    /// <summary>Overrides some of the times that the node has derived.</summary>
    public virtual LeaseTimes Adjust(LeaseTimes times) => times;

    /// <summary>Called before the raft loop gets these proposals.</summary>
    public virtual void BeforeStep(MemberLife life, List<Proposal> proposals)
    {
    }

    /// <summary>Returns the disk that a member uses.</summary>
    public virtual IDisk DiskOf(SimulatedDisk disk, Action onSync) => new TimedDisk(disk, onSync);

    /// <summary>Damages the disk of a stopped member before it starts again.</summary>
    public virtual void BeforeStart(SimulatedMember member)
    {
    }

    /// <summary>Returns the message that is sent instead of the given one; null to lose it.</summary>
    public virtual Message? OnSend(SimulatedWorld world, Message message) => message;

    /// <summary>Called before a member gets a message.</summary>
    public virtual void OnReceive(MemberLife life, Message message)
    {
    }

    /// <summary>Returns the greeting of a connecting member.</summary>
    public virtual PeerHello OnHello(PeerHello hello) => hello;

    /// <summary>Returns the answer to a greeting.</summary>
    public virtual HelloAnswer OnAnswer(HelloAnswer answer) => answer;

    /// <summary>Returns the log entries that a client's write becomes.</summary>
    public virtual IEnumerable<InternalRaftRequest> OnRequest(InternalRaftRequest request) => [request];

    /// <summary>Returns the range request that the member gets.</summary>
    public virtual RangeRequest OnRange(RangeRequest request) => request;

    /// <summary>Renews a lease and returns its time to live in seconds; 0 when there is no such lease.</summary>
    /// <exception cref="EtcdException">The member cannot renew it.</exception>
    public virtual async ValueTask<long> RenewAsync(MemberLife life, long lease) =>
        (await life.Services.Leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = lease }, CallContext.None)).TTL;

    /// <summary>Makes a member check whether it leads with a slow disk.</summary>
    public virtual void CompareDisks(MemberLife life) => life.Observation.Handover.HandOverIfSlow();

    /// <summary>Returns the stream from a member to a watching client.</summary>
    public virtual IWatchSink SinkOf(IWatchSink sink) => sink;
}

/// <summary>Planted bug: some events are delivered to a watch twice.</summary>
internal sealed class DoubledEvents : Tampering
{
    public override IWatchSink SinkOf(IWatchSink sink) => new Sink(sink);

    private sealed class Sink(IWatchSink inner) : IWatchSink
    {
        private int _responses;

        public bool TrySend(WatchResponse response)
        {
            if (!inner.TrySend(response))
            {
                return false;
            }

            if (response.Events.Count > 0 && ++_responses % 10 == 0)
            {
                inner.TrySend(response.Clone());
            }

            return true;
        }
    }
}

/// <summary>Planted bug: events that do not fit into the buffer of a slow watch are dropped.</summary>
internal sealed class LostEvents : Tampering
{
    public override IWatchSink SinkOf(IWatchSink sink) => new Sink(sink);

    private sealed class Sink(IWatchSink inner) : IWatchSink
    {
        public bool TrySend(WatchResponse response) => inner.TrySend(response) || response.Events.Count > 0;
    }
}

/// <summary>Planted bug: the events of one revision are delivered in two responses.</summary>
internal sealed class SplitRevisions : Tampering
{
    public override IWatchSink SinkOf(IWatchSink sink) => new Sink(sink);

    private sealed class Sink(IWatchSink inner) : IWatchSink
    {
        public bool TrySend(WatchResponse response)
        {
            if (response.Events.Count < 2 || response.Events[0].Kv.ModRevision != response.Events[1].Kv.ModRevision)
            {
                return inner.TrySend(response);
            }

            var first = new WatchResponse { Header = response.Header.Clone(), WatchId = response.WatchId };
            first.Events.Add(response.Events[0]);
            if (!inner.TrySend(first))
            {
                return false;
            }

            var rest = new WatchResponse(response);
            rest.Events.RemoveAt(0);
            inner.TrySend(rest);
            return true;
        }
    }
}

/// <summary>Planted bug: a transaction is applied in two steps, its last write separately.</summary>
internal sealed class SplitTransactions : Tampering
{
    public override IEnumerable<InternalRaftRequest> OnRequest(InternalRaftRequest request)
    {
        yield return request;
        if (request.Txn is not { Success.Count: > 1 } txn)
        {
            yield break;
        }

        PutRequest last = txn.Success[^1].RequestPut;
        txn.Success.RemoveAt(txn.Success.Count - 1);
        yield return new InternalRaftRequest { Put = last };
    }
}

/// <summary>Planted bug: every member answers linearizable reads at once, without confirming the leader.</summary>
internal sealed class StaleReads : Tampering
{
    public override RangeRequest OnRange(RangeRequest request) => new(request) { Serializable = true };
}

/// <summary>
/// Planted bug: after a snapshot a member proposes its open requests again, although the entries that the snapshot replaced may contain them.
/// </summary>
internal sealed class ForgottenGaps : Tampering
{
    public override Message OnSend(SimulatedWorld world, Message message)
    {
        if (message.Type == MessageType.AppendResponse && world.Members[message.From].Life is { SnapshotsInstalled: > 0 } life)
        {
            foreach (Proposal proposal in life.Runtime.Consensus.Tracker.FindProposedBefore(ulong.MaxValue))
            {
                proposal.IsOutcomeUnknown = false;
            }
        }

        return message;
    }
}

/// <summary>
/// Planted bug: a member repeats its open proposals as soon as it learns of a new leader, without waiting for the entries that this leader inherited.
/// </summary>
internal sealed class HastyRepeats : Tampering
{
    public override Message OnSend(SimulatedWorld world, Message message)
    {
        if (message is { Type: MessageType.AppendResponse, Reject: false } && world.Members[message.From].Life is { } life)
        {
            ulong term = message.Term;
            life.Runtime.Consensus.Inbox.Post(_ => life.Runtime.Consensus.Loop.OnTermBegan(term));
        }

        return message;
    }
}

/// <summary>Planted bug: forwarded proposals carry no term, so an old leader still accepts them after the member has proposed them again.</summary>
internal sealed class UnboundProposals : Tampering
{
    public override Message OnSend(SimulatedWorld world, Message message)
    {
        if (message.Type == MessageType.Propose)
        {
            message.Term = 0;
        }

        return message;
    }
}

/// <summary>Planted bug: a member that believes it leads renews a lease without confirming that.</summary>
internal sealed class UnconfirmedRenewals : Tampering
{
    public override ValueTask<long> RenewAsync(MemberLife life, long lease)
    {
        LeaseRenewal renewal = life.State.Leases.Renew(lease, life.Runtime.Clock.NowMs);
        return ValueTask.FromResult(renewal.Outcome == LeaseRenewalOutcome.Renewed ? renewal.TtlSeconds : 0);
    }
}

/// <summary>Planted bug: a leader with a slow disk never transfers leadership.</summary>
internal sealed class KeptLeadership : Tampering
{
    public override void CompareDisks(MemberLife life)
    {
    }
}

/// <summary>Planted bug: the log reports a sync that did not happen, so writes are acknowledged before they are on disk.</summary>
internal sealed class LyingDisk : Tampering
{
    public override IDisk DiskOf(SimulatedDisk disk, Action onSync) => new Disk(disk, onSync);

    private sealed class Disk(SimulatedDisk inner, Action onSync) : TimedDisk(inner, onSync)
    {
        protected override void Sync(IDiskFile file)
        {
            if (!Path.GetFileName(file.Path).StartsWith("raft.wal", StringComparison.Ordinal))
            {
                base.Sync(file);
            }
        }
    }
}

/// <summary>Planted bug: members do not send the id of their data directory, so one that lost its directory takes part as before.</summary>
internal sealed class NamelessDirectories : Tampering
{
    public override PeerHello OnHello(PeerHello hello) => hello with { Directory = default };

    public override HelloAnswer OnAnswer(HelloAnswer answer) => answer with { Directory = default };
}

/// <summary>Planted bug: a restarted member has lost the end of its log.</summary>
internal sealed class TruncatedLogs : Tampering
{
    private const int LostBytes = 300;

    public override void BeforeStart(SimulatedMember member)
    {
        foreach (string path in member.Disk.Files().Where(path => Path.GetFileName(path).StartsWith("raft.wal", StringComparison.Ordinal)).Reverse())
        {
            int end = member.Disk.Contents(path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            if (end > 0)
            {
                int lost = Math.Min(end, LostBytes);
                using IDiskFile file = member.Disk.Open(path, DiskOpenMode.Existing);
                file.Write(end - lost, new byte[lost]);
                file.Sync();
                return;
            }
        }
    }
}

/// <summary>Followers send no <see cref="TermMarks"/>, and ask for reads without a term. The other proofs must then show another history.</summary>
internal sealed class WithoutTermMarks : Tampering
{
    public override Message OnSend(SimulatedWorld world, Message message)
    {
        if (message.Type is MessageType.AppendResponse or MessageType.HeartbeatResponse or MessageType.ReadIndex)
        {
            (message.Commit, message.Vote) = (0, 0);
            message.Term = message.Type == MessageType.ReadIndex ? 0 : message.Term;
        }

        return message;
    }
}
