using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests;

/// <summary>Runs the fuzzer of <c>tests/Fuzz.Tests</c>, which reads its seed and its duration from the environment.</summary>
public sealed class FuzzRunTests
{
    [Fact]
    public async Task The_fuzzer_finds_no_bug()
    {
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string program = Path.Combine(SolutionFolder.Path, "tests", "Fuzz.Tests", "bin", configuration, "net11.0", "WebEtcd.Fuzz.Tests.dll");
        TimeSpan deadline = TimeSpan.FromMinutes(30) + TimeSpan.FromSeconds(LongRun.Count(0, 0, 0, "WEBETCD_FUZZ_SECONDS"));
        CommandRun run = await CommandRun.OfAsync("dotnet", [program, "fuzz"], deadline: deadline);
        TestContext.Current.TestOutputHelper?.WriteLine(run.Output);
        Assert.True(run.ExitCode == 0, run.Output + run.Errors);
        Assert.Matches(@"[1-9]\d* targets passed, 0 failed", run.Output);
    }
}
