using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>How the members of one seed find each other, and what happens to them. A fault with the weight 0 does not occur.</summary>
internal sealed record JoinScenario
{
    public required int FirstSize { get; init; }

    /// <summary>The sizes that are declared later, one after the other.</summary>
    public required IReadOnlyList<SizeChange> Changes { get; init; }

    /// <summary>--join is one name for all pods, instead of a list of their names.</summary>
    public required bool JoinsByService { get; init; }

    /// <summary>Pods advertise their addresses, which change between starts and are reused by other pods.</summary>
    public required bool ChangesAddresses { get; init; }

    /// <summary>Share of the addresses that DNS omits.</summary>
    public required int DnsLossPercent { get; init; }

    /// <summary>Faults are frequent during the first seconds.</summary>
    public required bool TroublesFounding { get; init; }

    public required long FaultsUs { get; init; }

    public required long FaultEveryUs { get; init; }

    public required int CrashWeight { get; init; }

    public required int PauseWeight { get; init; }

    public required int PartitionWeight { get; init; }

    public required int WipeWeight { get; init; }

    public required int OldVolumeWeight { get; init; }

    /// <summary>Volumes are also lost while the cluster cannot spare them.</summary>
    public required bool WipesMajority { get; init; }

    public required bool AddsForeignLearner { get; init; }

    public required int MaxLearners { get; init; }

    public static JoinScenario Draw(int seed)
    {
        var random = new Random(unchecked((seed * 104_729) + 3));
        int size = random.Next(12) switch { 0 => 1, 1 => 2, 2 => 4, < 5 => 5, _ => 3 };
        bool joinsByService = random.Next(2) == 0;
        return new JoinScenario
        {
            FirstSize = size,
            Changes = DrawChanges(random, size),
            JoinsByService = joinsByService,
            ChangesAddresses = joinsByService && random.Next(3) == 0,
            DnsLossPercent = random.Next(2) == 0 ? 0 : random.Next(40),
            TroublesFounding = random.Next(3) == 0,
            FaultsUs = random.Next(15, 45) * WorldSettings.Second,
            FaultEveryUs = random.Next(2, 7) * WorldSettings.Second,
            CrashWeight = Weight(random),
            PauseWeight = Weight(random) / 2,
            PartitionWeight = Weight(random),
            WipeWeight = Weight(random),
            OldVolumeWeight = Weight(random),
            WipesMajority = random.Next(4) == 0,
            AddsForeignLearner = random.Next(5) == 0,
            MaxLearners = random.Next(1, 3),
        };
    }

    public override string ToString() =>
        $"size {string.Join(", then ", Changes.Select(change => change.ToString()).Prepend($"{FirstSize}"))}; by service {JoinsByService}, "
        + $"addresses change {ChangesAddresses}, DNS loses {DnsLossPercent} %, troubled founding {TroublesFounding}; "
        + $"faults for {FaultsUs / WorldSettings.Second} s every {FaultEveryUs / WorldSettings.Second} s; weights: crash {CrashWeight}, "
        + $"pause {PauseWeight}, partition {PartitionWeight}, wipe {WipeWeight}, old volume {OldVolumeWeight}; wipes majority {WipesMajority}, "
        + $"foreign learner {AddsForeignLearner}, at most {MaxLearners} learners";

    private static List<SizeChange> DrawChanges(Random random, int size)
    {
        List<SizeChange> changes = [];
        for (int count = random.Next(8) switch { < 4 => 0, < 7 => 1, _ => 2 }; changes.Count < count;)
        {
            int next = random.Next(8) switch { 0 => 1, 1 => 2, 2 => 4, < 5 => 5, _ => 3 };
            if (next != size)
            {
                // Deleting half of the pods at once would end the quorum for good.
                changes.Add(new SizeChange(next, KeepsPods: next < size && (2 * next <= size || random.Next(2) == 0)));
                size = next;
            }
        }

        return changes;
    }

    private static int Weight(Random random) => random.Next(4) == 0 ? 0 : random.Next(1, 10);
}

/// <param name="KeepsPods">Surplus pods are deleted only after the cluster has removed their members.</param>
internal sealed record SizeChange(int Size, bool KeepsPods)
{
    public override string ToString() => KeepsPods ? $"{Size} in two steps" : $"{Size}";
}
