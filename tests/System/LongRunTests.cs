using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests;

/// <summary>Runs the tests of other projects that have the trait of <see cref="Needs"/>, each project in its own process.</summary>
public sealed class LongRunTests
{
    /// <summary>A folder for the reports of these runs. <c>.ci/run</c> reads in them which tests were skipped.</summary>
    private const string ReportsVariable = "WEBETCD_TEST_REPORTS";

    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(30);

    [Theory]
    [InlineData("Raft")]
    [InlineData("Storage")]
    [InlineData("Simulation")]
    [InlineData("Node")]
    public async Task Tests_that_need_time_or_other_programs_pass(string project)
    {
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string folder = Path.Combine(SolutionFolder.Path, "tests", $"{project}.Tests", "bin", configuration, "net11.0");
        string length = $"{LongRun.Variable}={(LongRun.IsChosen ? "1" : LongRun.Medium)}";
        string[] report = Environment.GetEnvironmentVariable(ReportsVariable) is { Length: > 0 } reports
            ? ["-result-trx", Path.Combine(reports, $"{project}.Tests.trx")]
            : [];
        string[] command = [length, "dotnet", Path.Combine(folder, $"WebEtcd.{project}.Tests.dll"), "-trait", $"{Needs.Trait}=*", "-noColor", .. report];
        CommandRun run = await CommandRun.OfAsync("env", command, deadline: s_deadline);
        TestContext.Current.TestOutputHelper?.WriteLine(run.Output);
        Assert.True(run.ExitCode == 0, run.Output + run.Errors);
        Assert.Matches("Total: [1-9]", run.Output);
    }
}
