using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Growth;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Bench;

/// <c>growth</c> measures a server that really has the keys.
public sealed class GrowthTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly string _program = ServerProgram.Target() is { FirstArguments: [var assembly] } ? assembly : ServerProgram.Target().File;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Growth_measures_everything_for_each_number_of_keys()
    {
        // Without a warm-up, since a slow first put would outlast it and the measured time, and no put would count.
        var options = GrowthOptions.Parse(new Flags(["--etcd", _program, "--webetcd", _program, "--keys", "1000,2000", "--seconds", "0.4", "--warmup", "0"]));
        Assert.Equal([1_000, 2_000], options.Keys);
        GrowthPoint point = await GrownServer.MeasureAsync(options.Systems[1], _directory["data"], options.Keys[0], options);
        Assert.Equal((1_000, "WebEtcd", 0), (point.Keys, point.System, point.Errors));
        Assert.All([point.PageMs, point.CountMs, point.PutsPerSecond, point.StartMs, point.StartAfterKillMs, point.MemoryMiB, point.BackupSeconds, point.PutP99BesideCompactionMs], value => Assert.True(value > 0));
    }

    [Theory]
    [InlineData("--keys", "1000,many")]
    [InlineData("--keys", "10")]
    [InlineData("--colour", "red")]
    public async Task Growth_refuses_invalid_flags(params string[] arguments)
        => Assert.Equal(2, await BenchCommand.RunAsync(["growth", "--etcd", _program, "--webetcd", _program, .. arguments]));
}
