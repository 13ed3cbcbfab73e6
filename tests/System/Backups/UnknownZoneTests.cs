using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Backups;

/// <summary>With a <c>TZ</c> that cannot be loaded, the runtime uses UTC, so a local time would mean another hour.</summary>
public sealed class UnknownZoneTests : IDisposable
{
    private const string Refusal = "the time zone of TZ=No/Where cannot be loaded";

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("2026-01-31 14:00", true)]
    [InlineData("2026-01-31 14:00 +01:00", false)]
    public async Task A_restore_refuses_only_a_local_time(string moment, bool isRefused)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows ignores TZ");
        var program = ServerProgram.WebEtcd();
        string[] restore = ["snapshot", "restore", _directory.Root, $"--at={moment}", $"--data-dir={_directory["data"]}"];

        CommandRun run = await CommandRun.OfAsync("env", ["TZ=No/Where", program.File, .. program.FirstArguments, .. restore]);

        Assert.True(isRefused == run.Errors.Contains(Refusal, StringComparison.Ordinal), run.Errors);
    }
}
