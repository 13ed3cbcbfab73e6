using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>
/// A whole node loses power again and again while it works, and must keep every acknowledged write. The node runs on real threads: a seed fixes the requests,
/// the time of the fault and the unsynced data that is lost, but not the order of threads. A failing seed may need several runs to fail again.
/// </summary>
[Collection(nameof(RealThreads))]
[Trait(Needs.Trait, Needs.Time)]
public sealed class CrashTests
{
    private const int CrashSeeds = 10;
    private const int FaultSeeds = 5;

    public static TheoryData<int> CrashSeedData => [.. Seeds.Of(CrashSeeds)];

    public static TheoryData<int> FaultSeedData => [.. Seeds.Of(FaultSeeds)];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(CrashSeedData))]
    public Task Acknowledged_writes_survive_the_loss_of_power(int seed) => Seeds.ReplayableAsync(seed, async () =>
    {
        var scenario = new Scenario(seed);
        for (int i = 0; i < 5; i++)
        {
            await scenario.LiveAsync(scenario.NextFaultAt(), DiskFault.Crash, scenario.NextStyle());
        }

        await scenario.EndAsync();
    });

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(FaultSeedData))]
    public Task A_disk_that_fails_stops_the_node_and_loses_nothing(int seed) => Seeds.ReplayableAsync(seed, async () =>
    {
        var scenario = new Scenario(seed);
        DiskFault[] faults = [DiskFault.InputOutputError, DiskFault.ShortWrite];
        for (int i = 0; i < 3; i++)
        {
            bool hasFailed = await scenario.LiveAsync(scenario.NextFaultAt(), faults[(seed + i) % faults.Length], scenario.NextStyle());
            Assert.Equal(hasFailed, scenario.Failure is not null);
        }

        await scenario.EndAsync();
    });

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_sync_that_fails_stops_the_node()
    {
        // How requests share batches decides which operation has which number, so the test tries numbers until both kinds were hit.
        int syncs = 0;
        int writes = 0;
        for (int at = 60; at < 68 || (at < 200 && (syncs == 0 || writes == 0)); at++)
        {
            var scenario = new Scenario(at);
            if (await scenario.LiveAsync(at, DiskFault.InputOutputError, CrashStyle.LoseAll))
            {
                Assert.NotNull(scenario.Failure);
                syncs += scenario.FaultedOperation!.StartsWith("sync file", StringComparison.Ordinal) ? 1 : 0;
                writes += scenario.FaultedOperation.StartsWith("write", StringComparison.Ordinal) ? 1 : 0;
            }

            await scenario.EndAsync(requests: 5);
        }

        Assert.True(syncs > 0 && writes > 0, $"{syncs} syncs and {writes} writes were hit");
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(CrashStyle.LoseAll)]
    [InlineData(CrashStyle.Shuffle)]
    public async Task A_first_start_cut_short_at_any_operation_is_no_obstacle_to_the_next(CrashStyle style)
    {
        int at = 1;
        var scenario = new Scenario(at);
        while (await scenario.LiveAsync(at, DiskFault.Crash, style, writers: 1, requests: 1))
        {
            await scenario.EndAsync(requests: 2);
            scenario = new Scenario(++at);
        }

        Assert.True(at > 20, $"a first start takes more than {at} operations");
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task A_second_loss_of_power_during_recovery_is_survived(int seed) => Seeds.ReplayableAsync(seed, async () =>
    {
        var scenario = new Scenario(seed);

        // Fewer batches mean fewer disk operations.
        int lives = 1;
        while (!await scenario.LiveAsync(300, DiskFault.Crash, CrashStyle.Shuffle))
        {
            Assert.True(++lives < 20, "no life takes 300 operations");
        }

        int cutShort = 0;
        for (int at = 1; at <= 12; at++)
        {
            cutShort += await scenario.LiveAsync(at, DiskFault.Crash, scenario.NextStyle(), writers: 2, requests: 10) ? 1 : 0;
        }

        Assert.True(cutShort > 8, $"only {cutShort} recoveries were cut short");
        await scenario.EndAsync();
    });
}
