using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>The three guarantees of docs/reference/leases.md as invariants. The times are those of the manual, not read from the product.</summary>
internal sealed class LeaseGuarantees(LeaseWorld world)
{
    public const string Early = "a lease ends early";
    public const string Lost = "a renewed lease is lost";
    public const string Late = "an abandoned lease ends late";

    private const long CheckIntervalUs = 50 * WorldSettings.Millisecond;

    /// <summary>The interval of the revoker, a commit, and two of these checks.</summary>
    private const long RoundUs = 650 * WorldSettings.Millisecond;

    private readonly Dictionary<long, long> _promisedUs = [];
    private readonly Dictionary<long, AbandonedLease> _abandoned = [];
    private int _seenRenewals;
    private ulong _term;
    private long _termBeganUs;
    private int _faults;
    private bool _isCalm = true;

    /// <summary>The leases whose client keeps renewing them.</summary>
    public HashSet<long> Steady { get; } = [];

    /// <summary>How many abandoned leases were seen to end in time.</summary>
    public int Ended { get; private set; }

    private long StallUs => Math.Max(2 * world.ElectionUs, WorldSettings.Second);

    private long GraceUs => Math.Max(3 * world.ElectionUs, 2 * WorldSettings.Second);

    /// <summary>The shortest time to live that survives every stall.</summary>
    public long SteadyTtlSeconds(long renewalIntervalUs) => ((renewalIntervalUs + StallUs + RoundUs) / WorldSettings.Second) + 1;

    public void Start() => world.Scheduler.After(CheckIntervalUs, () =>
    {
        Check();
        Start();
    });

    /// <summary>The client's last request for this lease has ended.</summary>
    public void Abandon(long id, long ttlSeconds) =>
        _abandoned[id] = new AbandonedLease(ttlSeconds * WorldSettings.Second) { TouchedUs = _isCalm ? world.NowUs : null, FaultsBefore = _faults };

    public void OnFaultBegan() => _isCalm = false;

    public void OnServesAgain()
    {
        _isCalm = true;
        _faults++;
        foreach (AbandonedLease lease in _abandoned.Values)
        {
            // The leader may have got the last request only now.
            lease.TouchedUs ??= world.NowUs;
            lease.AllowedUs += lease.OverdueUs > 0 ? RoundUs : 0;
        }
    }

    /// <summary>Call at the end: a response can come after the expiry that it contradicts.</summary>
    public void CheckExpiries()
    {
        if (LeaseChecker.Check(world.History, world.Committed, driftPercent: 0) is { } violation)
        {
            throw new InvalidOperationException($"{Early}: {violation}");
        }
    }

    private void Check()
    {
        if (world.ServingLeader is not { } leader)
        {
            return;
        }

        if (leader.State.AppliedTerm > _term)
        {
            (_term, _termBeganUs) = (leader.State.AppliedTerm, world.NowUs);
        }

        Lessor leases = leader.State.Leases;
        CheckCheckpoints(leases);
        foreach (long id in Steady)
        {
            Require(leases.Exists(id), Lost, id, "is revoked");
        }

        if (_isCalm)
        {
            CheckAbandoned(leases);
        }
    }

    /// <summary>A leader that was elected now must give each lease its promised time.</summary>
    private void CheckCheckpoints(Lessor leases)
    {
        for (; _seenRenewals < world.History.Renewals.Count; _seenRenewals++)
        {
            if (world.History.Renewals[_seenRenewals] is { Grant: null } renewal)
            {
                long untilUs = renewal.AtUs + (renewal.TtlSeconds * WorldSettings.Second);
                _promisedUs[renewal.LeaseId] = Math.Max(untilUs, _promisedUs.GetValueOrDefault(renewal.LeaseId));
            }
        }

        foreach (LeaseRecord lease in leases.Records().Where(static lease => lease.RemainingTtlSeconds > 0))
        {
            long promisedUs = _promisedUs.GetValueOrDefault(lease.Id) - world.NowUs;
            bool isCovered = (lease.RemainingTtlSeconds * WorldSettings.Second) + WorldSettings.Millisecond >= promisedUs;
            Require(isCovered, Early, lease.Id, $"has a checkpoint of {lease.RemainingTtlSeconds} s, but {promisedUs / 1e6:F3} s are promised");
        }
    }

    /// <summary>Counts only the time in which the cluster serves. All faults together add one grace.</summary>
    private void CheckAbandoned(Lessor leases)
    {
        foreach ((long id, AbandonedLease lease) in _abandoned.ToList())
        {
            if (!leases.Exists(id))
            {
                _abandoned.Remove(id);
                Ended++;
                continue;
            }

            long dueUs = Math.Max(lease.TouchedUs!.Value, _termBeganUs + world.ElectionUs) + lease.TtlUs;
            lease.OverdueUs = world.NowUs > dueUs ? lease.OverdueUs + CheckIntervalUs : 0;
            long allowedUs = RoundUs + (_faults > lease.FaultsBefore ? GraceUs + RoundUs + lease.AllowedUs : 0);
            Require(lease.OverdueUs <= allowedUs, Late, id, $"is {lease.OverdueUs / 1e6:F2} s overdue");
        }
    }

    private void Require(bool holds, string guarantee, long id, string observation)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"{guarantee}: at {world.NowUs / 1e6:F3}, lease {id} {observation}");
        }
    }

    private sealed class AbandonedLease(long ttlUs)
    {
        public long TtlUs => ttlUs;

        /// <summary>Null until the end of the fault in which the lease was abandoned.</summary>
        public long? TouchedUs { get; set; }

        public int FaultsBefore { get; init; }

        public long OverdueUs { get; set; }

        /// <summary>One round for each fault that came when the lease was already overdue.</summary>
        public long AllowedUs { get; set; }
    }
}
