using System.Globalization;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>
/// The settings of one simulated world. Each seed draws which faults can occur and how often: with all faults at once, bugs that need a long quiet time or
/// only one kind of fault would stay hidden.
/// </summary>
internal sealed class WorldSettings
{
    public const long Second = 1_000_000;
    public const long Millisecond = 1_000;

    private WorldSettings(Random random)
    {
        Founders = random.Next(20) switch { 0 => 1, 1 => 2, 2 => 4, < 8 => 5, _ => 3 };
        HeartbeatMs = random.Next(3) == 0 ? 50 : 100;
        ElectionMs = HeartbeatMs * random.Next(5, 11);
        FaultsUs = random.Next(6, 14) * Second;

        LossPerMille = random.Next(3) switch { 0 => 0, 1 => random.Next(30), _ => random.Next(200) };
        DuplicatePerMille = random.Next(2) == 0 ? 0 : random.Next(100);
        IsOrdered = random.Next(2) == 0;
        MaxDelayUs = random.Next(3) switch { 0 => 1 * Millisecond, 1 => 5 * Millisecond, _ => 40 * Millisecond };
        SlowPerMille = random.Next(2) == 0 ? 0 : random.Next(50);
        SyncUs = random.Next(3) switch { 0 => 0, 1 => 300, _ => 5 * Millisecond };

        CrashWeight = Weight(random);
        CrashWithinWeight = Weight(random);
        DiskErrorWeight = Weight(random) / 2;
        PauseWeight = Weight(random);
        PartitionWeight = Weight(random);
        ClockWeight = Weight(random);
        SlowDiskWeight = Weight(random) / 2;
        TransferWeight = Weight(random);
        FaultEveryUs = random.Next(200, 1200) * Millisecond;
        ChangesMembers = random.Next(3) == 0;

        CatchUpEntries = (ulong)(random.Next(3) switch { 0 => random.Next(200), 1 => random.Next(10), _ => random.Next(3) });
        CheckpointLogBytes = random.Next(4) == 0 ? 64 << 10 : random.Next(2, 12) << 10;
        Writers = random.Next(2, 5);
        Watchers = random.Next(1, 4);
        LeaseHolders = random.Next(5);
        ThinkUs = random.Next(10, 100) * Millisecond;
        Keys = random.Next(3, 12);
        EndsInPowerLoss = random.Next(4) == 0;
        ComparesDisks = random.Next(4) == 0;
        StallWeight = Weight(random) / 2;
        WipeWeight = random.Next(3) == 0 ? random.Next(3, 20) : 0;
    }

    public int Founders { get; private init; }

    public int HeartbeatMs { get; private init; }

    public int ElectionMs { get; private init; }

    public bool PreVote { get; private init; } = true;

    /// <summary>Duration of the phase with faults.</summary>
    public long FaultsUs { get; private init; }

    public int LossPerMille { get; private init; }

    public int DuplicatePerMille { get; private init; }

    /// <summary>Messages between two members keep their order.</summary>
    public bool IsOrdered { get; private init; }

    public long MaxDelayUs { get; private init; }

    /// <summary>Share of messages that are delayed by up to a second.</summary>
    public int SlowPerMille { get; private init; }

    /// <summary>Longest duration of an ordinary sync.</summary>
    public long SyncUs { get; private init; }

    public int CrashWeight { get; private init; }

    /// <summary>Crashes between two disk operations, in the middle of a step.</summary>
    public int CrashWithinWeight { get; private init; }

    public int DiskErrorWeight { get; private init; }

    public int PauseWeight { get; private init; }

    public int PartitionWeight { get; private init; }

    public int ClockWeight { get; private init; }

    public int SlowDiskWeight { get; private init; }

    /// <summary>Disks with single syncs that take seconds.</summary>
    public int StallWeight { get; private init; }

    public int TransferWeight { get; private init; }

    /// <summary>Members that restart on an empty disk.</summary>
    public int WipeWeight { get; private init; }

    public long FaultEveryUs { get; private init; }

    public bool ChangesMembers { get; private init; }

    public ulong CatchUpEntries { get; private init; }

    public long CheckpointLogBytes { get; private init; }

    public int Writers { get; private init; }

    public int Watchers { get; private init; }

    public int LeaseHolders { get; private init; }

    public long ThinkUs { get; private init; }

    /// <summary>Number of keys that the writers share.</summary>
    public int Keys { get; private init; }

    /// <summary>At the end all members lose their unsynced data at the same moment.</summary>
    public bool EndsInPowerLoss { get; private init; }

    /// <summary>Members report the speed of their disks to each other, and a leader with a slow disk transfers leadership.</summary>
    public bool ComparesDisks { get; private init; }

    /// <summary>A member notices within seconds that its link to another member is lost.</summary>
    public bool NoticesLostLinks { get; private init; }

    /// <summary>Share of the messages of reads that arrive up to two seconds late, also behind a cut. Half of these arrive on time too.</summary>
    public int LateReadPerMille { get; private init; }

    /// <summary>Time between the calls of a <see cref="Clients.Crowd"/>; 0 for a world without one.</summary>
    public long CrowdEveryUs { get; private init; }

    /// <summary>Leaders that are cut off in the moment in which they hand over, so that they still believe to lead.</summary>
    public int DeposeWeight { get; private init; }

    /// <summary>The chance that the administrator promotes a learner in one turn.</summary>
    public int PromotionPercent { get; private init; } = 100;

    public int MostVoters { get; private init; } = 6;

    /// <summary>The tests that run such worlds.</summary>
    public string TestClass { get; private init; } = nameof(ClusterTests);

    /// <summary>A world without random faults, for tests that cause their own.</summary>
    public static WorldSettings Quiet(
        int founders, bool comparesDisks = false, bool noticesLostLinks = false, long checkpointLogBytes = 4 << 10,
        bool preVote = true) => new(new Random(1))
    {
        PreVote = preVote,
        Founders = founders,
        HeartbeatMs = 100,
        ElectionMs = 1000,
        LossPerMille = 0,
        DuplicatePerMille = 0,
        IsOrdered = true,
        MaxDelayUs = Millisecond,
        SlowPerMille = 0,
        SyncUs = 0,
        WipeWeight = 0,
        CatchUpEntries = 0,
        CheckpointLogBytes = comparesDisks ? 1 << 20 : checkpointLogBytes,
        ComparesDisks = comparesDisks,
        NoticesLostLinks = noticesLostLinks,
    };

    /// <summary>A world without random faults, whose runs cause one long fault after the other.</summary>
    public static WorldSettings ForLeases(int founders, int electionMs) => new(new Random(1))
    {
        TestClass = nameof(Leases.LeaseGuaranteeTests),
        Founders = founders,
        HeartbeatMs = electionMs / 5,
        ElectionMs = electionMs,
        LossPerMille = 0,
        DuplicatePerMille = 0,
        IsOrdered = true,
        MaxDelayUs = 2 * Millisecond,
        SlowPerMille = 0,
        SyncUs = 0,
        CatchUpEntries = 100,
        CheckpointLogBytes = 16 << 10,
        ComparesDisks = false,
    };

    /// <summary>A world whose members join by themselves. Its runs last minutes, so heartbeats are slow, which makes them cheap.</summary>
    public static WorldSettings DrawForJoining(int seed) => new(new Random(unchecked((seed * 7919) + 2)))
    {
        Founders = 0,
        HeartbeatMs = 500,
        ElectionMs = 2500,
        NoticesLostLinks = true,
    };

    /// <summary>A world without random faults whose members notice lost links. Its runs last minutes, so heartbeats are slow.</summary>
    public static WorldSettings ForObserving(int founders) => new(new Random(1))
    {
        Founders = founders,
        HeartbeatMs = 500,
        ElectionMs = 2500,
        LossPerMille = 0,
        DuplicatePerMille = 0,
        IsOrdered = true,
        MaxDelayUs = 5 * Millisecond,
        SlowPerMille = 0,
        SyncUs = 0,
        NoticesLostLinks = true,
    };

    /// <summary>A world with many overlapping reads and many leaders. It mostly has three voters, and learners stay for a while.</summary>
    public static WorldSettings DrawForReads(int seed)
    {
        var random = new Random(unchecked((seed * 7919) + 3));
        return new(random)
        {
            TestClass = nameof(LateReadTests),
            PreVote = HasPreVote(seed),
            Founders = random.Next(10) switch { 0 => 2, 1 => 5, _ => 3 },
            FaultsUs = 8 * Second,
            FaultEveryUs = random.Next(400, 1200) * Millisecond,
            MaxDelayUs = random.Next(3) switch { 0 => 2 * Millisecond, 1 => 15 * Millisecond, _ => 60 * Millisecond },
            LossPerMille = random.Next(2) == 0 ? 0 : random.Next(50),
            LateReadPerMille = random.Next(10, 200),
            CrowdEveryUs = random.Next(6, 25) * Millisecond,
            DeposeWeight = random.Next(5, 40),
            CrashWeight = random.Next(1, 8),
            TransferWeight = random.Next(1, 5),
            DiskErrorWeight = 0,
            WipeWeight = 0,
            ChangesMembers = random.Next(2) == 0,
            PromotionPercent = 25,
            MostVoters = 4,
            CheckpointLogBytes = random.Next(8, 64) << 10,
            Writers = 1,
            Watchers = 0,
            ComparesDisks = false,
        };
    }

    public static WorldSettings Draw(int seed) => new(new Random(unchecked((seed * 7919) + 1))) { PreVote = HasPreVote(seed) };

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Founders} founders, heartbeat {HeartbeatMs} ms, election {ElectionMs} ms, faults for {FaultsUs / Second} s every {FaultEveryUs / Millisecond} ms, loss {LossPerMille}, twice {DuplicatePerMille}, "
        + $"ordered {IsOrdered}, delay {MaxDelayUs} us, slow {SlowPerMille}, sync {SyncUs} us; weights: crash {CrashWeight}, within {CrashWithinWeight}, disk {DiskErrorWeight}, pause {PauseWeight}, "
        + $"partition {PartitionWeight}, clock {ClockWeight}, slow disk {SlowDiskWeight}, stall {StallWeight}, transfer {TransferWeight}, wipe {WipeWeight}; members change {ChangesMembers}, catch up {CatchUpEntries}, checkpoint {CheckpointLogBytes}, "
        + $"{Writers} writers, {Watchers} watchers, {LeaseHolders} lease holders, think {ThinkUs} us, {Keys} keys, "
        + $"pre-vote {PreVote}, power loss {EndsInPowerLoss}, disks compared {ComparesDisks}, "
        + $"late reads {LateReadPerMille}, crowd every {CrowdEveryUs} us, depose {DeposeWeight}");

    private static bool HasPreVote(int seed) => seed % 5 != 2;

    private static int Weight(Random random) => random.Next(3) == 0 ? 0 : random.Next(1, 10);
}
