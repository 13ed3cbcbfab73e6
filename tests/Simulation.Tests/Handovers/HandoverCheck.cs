using WebEtcd.Node.Observation;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Handovers;

/// <summary>
/// The invariant of handovers for distance, judged by the true distances and not by pings. A leader hands over only if it has lately been
/// distant and its successor a near voter, at most once an hour, and never if it has been distant since a transfer made it leader.
/// A transfer that has failed may be tried twice more.
/// </summary>
internal sealed class HandoverCheck
{
    private const long Second = WorldSettings.Second;

    /// <summary>A window of simulated pings, which come irregularly.</summary>
    private const long PingsUs = 45 * Second;

    /// <summary>The time in which a ping, and the view that reports it, reach the leader.</summary>
    private const long NewsUs = 6 * Second;

    private readonly SimulatedWorld _world;
    private readonly Dictionary<MemberLife, Record> _records = [];

    public HandoverCheck(SimulatedWorld world)
    {
        _world = world;
        world.Started += life =>
        {
            life.Observation.Complete = view => view with { Links = [.. life.Port.Links.Select(NodeSampler.Of)] };
            _records[life] = new Record { NotDistantUs = NowUs };
        };
        world.Scheduler.After(0, Look);
    }

    /// <summary>While every ping of the leader is delayed, no rule can tell load from distance.</summary>
    public bool AreAllPingsLate { get; set; }

    /// <summary>The texts of the handovers for distance so far.</summary>
    public List<string> Handovers { get; } = [];

    private long NowUs => _world.Scheduler.NowUs;

    /// <summary>Whether a voter is truly far nearer to a quorum than this member, if all voters run.</summary>
    public bool IsDistant(MemberLife life) => life.Conf.Voters.Any(voter => IsFarNearer(life, voter, static _ => true));

    private void Look()
    {
        foreach ((MemberLife life, Record record) in _records.Where(pair => !pair.Key.IsOver))
        {
            Observe(life, record);
            foreach (ClusterEvent item in life.Observation.Events.After(record.Sequence))
            {
                record.Sequence = item.Sequence;
                Judge(record, item);
            }
        }

        _world.Scheduler.After(Second / 2, Look);
    }

    private void Observe(MemberLife life, Record record)
    {
        if (AreAllPingsLate || !IsDistant(life))
        {
            record.NotDistantUs = NowUs;
        }

        foreach (ulong voter in life.Conf.Voters.Where(voter => AreAllPingsLate || IsFarNearer(life, voter, life.Port.IsConnected)))
        {
            record.NearerUs[voter] = NowUs;
        }
    }

    private void Judge(Record record, ClusterEvent item)
    {
        if (item is { Kind: ClusterEventKind.CampaignStarted, Reason: ClusterEventReason.Transfer })
        {
            record.Transfer = (item.Term, NowUs);
        }

        if (item.Kind != ClusterEventKind.DistanceHandover)
        {
            return;
        }

        record.Attempts = (item.Term, record.Attempts.Term == item.Term ? record.Attempts.Count + 1 : 1);
        bool isRetry = record.Attempts.Count is 2 or 3;
        string? fault = !record.NearerUs.TryGetValue(item.OtherMemberId, out long nearerUs) || NowUs - nearerUs > PingsUs ? "the successor is no nearer voter"
            : NowUs - record.HandoverUs < 3599 * Second && !isRetry ? "it is the second within an hour"
            : record.Transfer.Term == item.Term && record.NotDistantUs < record.Transfer.AtUs - NewsUs ? "it undoes a transfer"
            : null;
        record.HandoverUs = NowUs;
        Handovers.Add(item.Text);
        if (fault is not null)
        {
            throw new InvalidOperationException($"a handover is wrong, because {fault}: {item.Text}");
        }
    }

    /// <param name="isReached">Whether the member reaches another one.</param>
    private bool IsFarNearer(MemberLife life, ulong voter, Func<ulong, bool> isReached)
    {
        long ownUs = QuorumUs(life, life.MemberId, isReached);
        return ownUs is >= 50 * WorldSettings.Millisecond and < long.MaxValue && QuorumUs(life, voter, static _ => true) <= ownUs / 5;
    }

    private long QuorumUs(MemberLife life, ulong from, Func<ulong, bool> isReached)
    {
        ulong HostOf(ulong member) => member == life.MemberId ? life.Member.Id : life.Port.HostOf(member);
        long RoundTripUs(ulong to) => to == from ? 0 : isReached(to) ? _world.Distances.RoundTripUs(HostOf(from), HostOf(to)) : long.MaxValue;
        long[] sorted = [.. life.Conf.Voters.Select(RoundTripUs).Order()];
        return sorted[sorted.Length / 2];
    }

    private sealed class Record
    {
        public long Sequence { get; set; }

        /// <summary>When each voter was last seen to be far nearer than this member.</summary>
        public Dictionary<ulong, long> NearerUs { get; } = [];

        public long NotDistantUs { get; set; }

        public long? HandoverUs { get; set; }

        public (ulong Term, int Count) Attempts { get; set; }

        public (ulong Term, long AtUs) Transfer { get; set; }
    }
}
