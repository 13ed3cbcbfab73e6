using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>A running cluster that is judged only by its leases.</summary>
internal sealed class LeaseWorld : SimulatedWorld, IDisposable
{
    private const long LagStepUs = 25 * WorldSettings.Millisecond;

    private long _lastLeaseId;

    public LeaseWorld(int seed, int founders, int electionMs, LeaseTampering tampering)
        : base(seed, WorldSettings.ForLeases(founders, electionMs), tampering)
    {
        Faults = tampering;
        Found();
        AwaitService();
    }

    public LeaseTampering Faults { get; }

    public long NowUs => Scheduler.NowUs;

    public long ElectionUs => Settings.ElectionMs * WorldSettings.Millisecond;

    /// <summary>The leader, unless a running member has a later term or the leader has applied no entry of its own term.</summary>
    public MemberLife? ServingLeader =>
        Leader is { } leader && leader.State.AppliedTerm == Members.Values.Max(member => member.Life?.Raft.HardState.Term) ? leader : null;

    public SimulatedMember[] Running => [.. Members.Values.Where(member => member.Life is not null)];

    public SimulatedMember[] Followers => [.. Members.Values.Where(member => member != Leader?.Member)];

    public IReadOnlyList<CommittedRequest> Committed => CommittedRequest.Of(Overseer.Committed.Entries);

    public long NextLeaseId() => ++_lastLeaseId;

    /// <summary>A member may stop only if the simulation has crashed it.</summary>
    public override void OnFailed(MemberLife life) =>
        throw new InvalidOperationException($"member {life.Member.Id} has stopped by itself: {life.Failure!.Message}", life.Failure);

    /// <summary>Grants leases at the leader, and waits for the responses.</summary>
    public long[] Grant(int count, long ttlSeconds)
    {
        long[] ids = [.. Enumerable.Range(0, count).Select(_ => NextLeaseId())];
        int granted = 0;
        foreach (long id in ids)
        {
            AskGrant(Leader!.Member, id, ttlSeconds, isGranted => granted += isGranted ? 1 : 0);
        }

        RunUntil(() => granted == count);
        return ids;
    }

    /// <param name="isReused">Whether the promise belongs only to this grant of the ID.</param>
    public void AskGrant(SimulatedMember member, long id, long ttlSeconds, Action<bool> onEnd, bool isReused = false) =>
        Writer.Ask(this, 0, member, new LeaseGrantRequest { ID = id, TTL = ttlSeconds }, call =>
        {
            if (call.Response is LeaseGrantResponse granted)
            {
                History.Renewals.Add(new Renewal(id, call.Member, call.AskedUs, granted.TTL, isReused ? call.Payload : null));
            }

            onEnd(call.Response is not null);
        });

    public Call AskPut(SimulatedMember member) =>
        Writer.Ask(this, 0, member, new PutRequest { Key = ByteString.CopyFromUtf8("k") }, static _ => { });

    /// <summary>Runs until every member has applied a new write.</summary>
    public void AwaitService()
    {
        for (int attempt = 0; attempt < 100; attempt++)
        {
            RunUntil(() => ServingLeader is not null);
            Call put = AskPut(Leader!.Member);
            RunFor(200 * WorldSettings.Millisecond);
            if (put.Response is not null && Members.Values.All(member => member.Life?.State.Kv.CurrentRevision >= put.Revision))
            {
                return;
            }
        }

        throw new InvalidOperationException($"the cluster does not serve again: {string.Join("; ", Members.Values)}");
    }

    public void PauseFor(IReadOnlyList<SimulatedMember> members, long durationUs)
    {
        foreach (SimulatedMember member in members)
        {
            member.Pause();
        }

        RunFor(durationUs);
        foreach (SimulatedMember member in members)
        {
            member.Resume();
        }
    }

    /// <summary>Lets the leader apply each entry this long after its commit, under steady writes.</summary>
    public void LagFor(long lagUs, long durationUs)
    {
        MemberLife life = Leader!;
        life.Runtime.Consensus.Apply.IsDelayed = true;
        for (long step = 0; step < durationUs / LagStepUs; step++)
        {
            if (step % 3 == 0)
            {
                AskPut(life.Member);
            }

            ulong committed = life.Raft.HardState.Commit;
            Scheduler.After(lagUs, () => Apply(life, committed));
            RunFor(LagStepUs);
        }

        life.Runtime.Consensus.Apply.IsDelayed = false;
        Apply(life, ulong.MaxValue);
    }

    public void HandOver(SimulatedMember successor)
    {
        MemberLife leader = Leader!;
        leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(node => node.TransferLeader(successor.Id)));
    }

    public void CutOff(SimulatedMember member)
    {
        foreach (ulong other in Members.Keys)
        {
            Network.Cut(member.Id, other);
            Network.Cut(other, member.Id);
        }
    }

    public void Dispose()
    {
        foreach (SimulatedMember member in Running)
        {
            member.Disk.Restart(0, CrashStyle.LoseAll);
            member.Life!.Release();
        }

        // The storage has reported the end of its disk as a failure.
        Environment.ExitCode = 0;
    }

    private static void Apply(MemberLife life, ulong maxIndex) => life.Member.Arrive(life, () =>
    {
        life.Enter(() => life.Runtime.Consensus.Apply.ApplyQueued(maxIndex));
        life.Wake();
    });
}
