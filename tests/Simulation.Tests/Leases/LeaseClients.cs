using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>The clients of a <see cref="LeaseRun"/>.</summary>
internal sealed class LeaseClients(LeaseWorld world, LeaseGuarantees guarantees)
{
    private const int SteadyLeases = 12;
    private const int LateHolders = 10;
    private const int ReusedIds = 3;
    private const long SteadyIntervalUs = 500 * WorldSettings.Millisecond;

    private readonly Scheduler _scheduler = world.Scheduler;
    private readonly long _minTtlSeconds = ((3 * world.Settings.ElectionMs / 2) + 999) / 1000;
    private readonly Dictionary<SimulatedMember, SimulatedStream> _streams = [];
    private long[] _steady = [];
    private bool _isStopped;

    public void Start()
    {
        _steady = world.Grant(SteadyLeases, guarantees.SteadyTtlSeconds(SteadyIntervalUs));
        guarantees.Steady.UnionWith(_steady);
        RenewSteadily();
        for (int i = 0; i < LateHolders; i++)
        {
            Later(WorldSettings.Second, HoldLate);
        }

        for (int i = 0; i < ReusedIds; i++)
        {
            long id = world.NextLeaseId();
            Later(WorldSettings.Second, () => Reuse(id));
        }
    }

    public void Stop()
    {
        _isStopped = true;
        guarantees.Steady.Clear();
    }

    /// <summary>Renews many leases on one stream to each member, and never gives up.</summary>
    private void RenewSteadily()
    {
        if (_isStopped)
        {
            return;
        }

        foreach (SimulatedMember member in world.Running)
        {
            if (!_streams.TryGetValue(member, out SimulatedStream? stream) || stream.IsOver)
            {
                _streams[member] = stream = new SimulatedStream(world, member.Life!);
            }

            if (stream.Responses.Find(static response => response.TTL == 0) is { } refusal)
            {
                throw new InvalidOperationException($"{LeaseGuarantees.Lost}: member {member.Id} has answered that lease {refusal.ID} is over");
            }

            stream.Responses.Clear();
            stream.Send(_steady);
        }

        _scheduler.After(SteadyIntervalUs, RenewSteadily);
    }

    /// <summary>Takes a lease that is long enough for checkpoints, renews it a few times at any moment of its life, and abandons it.</summary>
    private void HoldLate()
    {
        long id = world.NextLeaseId();
        long ttlSeconds = _minTtlSeconds + _scheduler.Random.Next(9);
        world.AskGrant(AnyMember(), id, ttlSeconds, _ => RenewLate(id, ttlSeconds, _scheduler.Random.Next(4)));
    }

    private void RenewLate(long id, long ttlSeconds, int renewalsLeft)
    {
        if (renewalsLeft == 0)
        {
            guarantees.Abandon(id, ttlSeconds);
            Later(WorldSettings.Second, HoldLate);
            return;
        }

        Later(ttlSeconds * WorldSettings.Second * 2 / 3, () =>
        {
            SimulatedMember member = AnyMember();
            var renewal = new KeepAlive(world, id, world.NowUs, () => RenewLate(id, ttlSeconds, renewalsLeft - 1));
            if (member.Life is null)
            {
                renewal.Abandon();
            }

            member.Arrive(life => life.Enter(() => renewal.Arrive(life)));
        });
    }

    /// <summary>Revokes a lease at about its expiry, and grants its ID again without waiting for the response.</summary>
    private void Reuse(long id)
    {
        SimulatedMember member = AnyMember();
        Writer.Ask(world, 0, member, new LeaseRevokeRequest { ID = id }, static _ => { });
        world.AskGrant(member, id, _minTtlSeconds, _ => Later(_minTtlSeconds * WorldSettings.Second, () => Reuse(id)), isReused: true);
    }

    private SimulatedMember AnyMember() => _scheduler.OneOf([.. world.Members.Values]);

    private void Later(long aboutUs, Action action) => _scheduler.After(_scheduler.Around(aboutUs), () =>
    {
        if (!_isStopped)
        {
            action();
        }
    });
}
