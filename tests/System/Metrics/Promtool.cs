using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Metrics;

/// <summary>Prometheus' checker, from Debian's package <c>prometheus</c>.</summary>
internal static class Promtool
{
    /// <summary>The path of the program; skips the test if it is missing.</summary>
    public static string Path()
    {
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(System.IO.Path.PathSeparator);
        string? path = folders.Select(folder => System.IO.Path.Combine(folder, "promtool")).FirstOrDefault(File.Exists);
        if (path is null)
        {
            Assert.Skip("promtool is missing: install the package prometheus");
        }
        return path!;
    }

    /// <summary>Runs the program, and fails the test with its output if it reports an error.</summary>
    public static async Task CheckAsync(IEnumerable<string> arguments, string input = "")
    {
        CommandRun run = await CommandRun.OfAsync(Path(), arguments, input, Eventually.Deadline);
        Assert.True(run.ExitCode == 0, $"promtool {string.Join(' ', arguments)}: {run.Output}{run.Errors}");
    }
}
