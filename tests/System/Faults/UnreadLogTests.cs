using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Faults;

/// <summary>Standard error leads into a full pipe that no program reads.</summary>
public sealed class UnreadLogTests
{
    private const string Script = """mkfifo "$0"; exec 2<>"$0"; dd if=/dev/zero of="$0" bs=4096 oflag=nonblock 2>/dev/null; exec "$@" """;

    [Fact]
    public async Task The_node_names_its_log_output_and_still_stops_in_order()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only the dd of Linux fills a pipe without waiting");
        using TestDirectory directory = new();
        var webEtcd = ServerProgram.WebEtcd();
        var program = new ServerProgram(webEtcd.Name, "sh", ["-c", Script, directory["pipe"], webEtcd.File, .. webEtcd.FirstArguments]);
        await using ServerNode node = await ServerNode.StartAsync(program, directory["data"]);

        await Eventually.TrueAsync("the finding", async () =>
            (await node.Http.GetStringAsync("/api/v1/findings")).Contains("log-output-hangs", StringComparison.Ordinal));
        Assert.Equal(0, await node.TerminateAsync());
    }
}
