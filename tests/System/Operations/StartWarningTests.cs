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

    [Theory]
    [InlineData("info", "json")]
    [InlineData("debug", "json")]
    [InlineData("info", "console")]
    public async Task The_start_lists_defaults_only_at_the_debug_level_and_quotes_no_event(string level, string format)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has other lines");
        using TestDirectory directory = new();
        string[] flags = [$"--log-level={level}", $"--log-format={format}"];
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"], flags);
        Assert.Equal(0, await node.TerminateAsync());

        Assert.Contains($"log-level={level} (flag)", node.Output, StringComparison.Ordinal);
        Assert.Equal(level == "debug", node.Output.Contains("max-txn-ops=128 (default)", StringComparison.Ordinal));
        Assert.Contains(format == "json" ? "\"msg\":\"NodeStarted: Member" : " NodeStarted: Member", node.Output, StringComparison.Ordinal);
    }
}
