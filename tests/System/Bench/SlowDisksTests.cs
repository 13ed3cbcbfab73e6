using System.Diagnostics;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Disks;
using WebEtcd.Bench.SlowDisks;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Bench;

/// <c>slow-disks</c> really delays syncs, and only those of the chosen process.
public sealed class SlowDisksTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("fsync")]
    [InlineData("fdatasync")]
    public async Task A_sync_hangs_until_the_disk_is_released(string call)
    {
        ClusterTest.SkipWithoutSlowDisks();
        var start = new ProcessStartInfo("dd", ["if=/dev/zero", $"of={_directory["file"]}", "count=1", "status=none", $"conv={call}"]);
        var disk = new SlowDisk { IsHanging = true };
        using Process hanging = disk.Start(start)!;
        await Patience.UntilAsync(() => disk.WaitingSyncs == 1);
        using Process other = Process.Start(start)!;
        await Patience.UntilAsync(() => other.HasExited);
        Assert.False(hanging.HasExited);

        disk.IsHanging = false;
        await Patience.UntilAsync(() => hanging.HasExited);
        Assert.Equal((0, 0, 1), (hanging.ExitCode, other.ExitCode, disk.Syncs));
    }

    [Fact]
    public async Task Every_call_is_counted_and_puts_wait_for_slow_disks()
    {
        ClusterTest.SkipWithoutSlowDisks();
        string program = ServerProgram.Target() is { FirstArguments: [var assembly] } ? assembly : ServerProgram.Target().File;
        var flags = new Flags(["--system=webetcd", "--webetcd", program, "--cases=all-slow", "--warmup=0", "--directory", _directory.Root]);
        SlowDisksOptions options = SlowDisksOptions.Parse(flags) with { Seconds = 1 };
        DiskCase disks = Assert.Single(options.Cases);
        DiskResult result = await DiskRun.MeasureAsync(options.Systems[0], disks, options);
        Assert.Equal(options.PutsPerSecond, result.Puts.Operations + result.Puts.Errors);
        Assert.Equal(DiskRun.ReadsPerSecond, result.Reads.Operations + result.Reads.Errors);

        // A lower limit holds on any machine.
        Assert.InRange(result.Puts.P50Ms, disks.DelayMs, double.MaxValue);
    }

    /// <summary>The kernel allows one listener for a process, so it refuses a command that already runs on a slow disk.</summary>
    [Theory]
    [InlineData("slow-disks", "--cases=fast")]
    [InlineData("compare", "--sync-delay-ms=5")]
    public async Task A_system_that_cannot_delay_syncs_is_refused(string command, string flag)
    {
        ClusterTest.SkipWithoutSlowDisks();
        string bench = typeof(SlowDisk).Assembly.Location;
        var start = new ProcessStartInfo("dotnet", [bench, command, flag, "--etcd", bench, "--webetcd", bench]) { RedirectStandardError = true };
        using Process refused = new SlowDisk().Start(start)!;
        Assert.StartsWith("webetcd-bench: cannot delay syncs: ", await refused.StandardError.ReadToEndAsync().Soon(), StringComparison.Ordinal);
        await refused.WaitForExitAsync().Soon();
        Assert.Equal(1, refused.ExitCode);
    }
}
