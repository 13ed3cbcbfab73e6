using WebEtcd.Node.Observation;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Reassurance;

/// <summary>A cluster without clients whose members observe each other. It may start from copied disks, so Raft's invariants are not checked.</summary>
internal sealed class WatchedWorld : SimulatedWorld
{
    private readonly Overseer _blind = new(isBlind: true) { IsOff = true };

    public WatchedWorld(int seed, int founders, Tampering? tampering = null)
        : base(seed, WorldSettings.ForObserving(founders), tampering ?? new Tampering()) => Truth = new Truth(this);

    public Truth Truth { get; }

    public IEnumerable<MemberLife> Running => Members.Values.Where(member => member.IsUp).Select(member => member.Life!);

    public override Overseer OverseerOf(MemberLife life) => _blind;

    public override void Start(SimulatedMember member)
    {
        if (member.Life is null && member.CanRun)
        {
            member.Lives++;
            member.Life = MemberLife.Begin(this, member);
            member.Life.Start();
        }
    }

    public override void StartBackgroundWork(MemberLife life)
    {
        var memberList = new MemberListSampler(life.State, life.Runtime.Consensus.State, maxLearners: 1);
        DateTimeOffset startedAt = life.Member.Time.GetUtcNow();
        ulong processId = (ulong)Scheduler.Random.NextInt64(1, long.MaxValue);
        life.Observation.Complete = view => view with
        {
            StartedAt = startedAt,
            ProcessId = processId,
            MemberList = memberList.Sample(),
            Comparison = NodeSampler.Of(life.Services.Hashes.Last),
            Links = [.. life.Port.Links.Select(NodeSampler.Of)],
        };
        new BackgroundWork(this, life).StartWithoutClients($"n{life.MemberId}");
        life.Threads.Run(() => ObserveAsync(life));
        life.Threads.Run(() => CompareAsync(life));
    }

    /// <summary>Runs the world for a second, and records the truth five times.</summary>
    public void PassSecond()
    {
        for (int i = 0; i < 5; i++)
        {
            RunFor(WorldSettings.Second / 5);
            Truth.Record();
        }
    }

    private static async void CompareAsync(MemberLife life)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), life.Member.Time);
            await life.Services.Comparison.StepAsync(CancellationToken.None);
        }
    }

    private static async void ObserveAsync(MemberLife life)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), life.Member.Time);
            _ = life.Observation.AskOthersAsync();
        }
    }
}
