using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>Warnings about options are lines of the log, so a collector that expects JSON can read all output.</summary>
public sealed class StartWarningTests
{
    [Fact]
    public async Task Warnings_about_options_have_the_format_of_the_log()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has other warnings");
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"], "--max-wals=9");
        Assert.Equal(0, await node.TerminateAsync());

        JsonElement[] lines = [.. node.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];
        Assert.Contains(lines, line => line.GetProperty("level").GetString() == "warn"
            && line.GetProperty("msg").GetString()!.StartsWith("--max-wals: ", StringComparison.Ordinal));
    }
}
