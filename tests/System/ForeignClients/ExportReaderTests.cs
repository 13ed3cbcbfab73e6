using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.ForeignClients;

public sealed class ExportReaderTests
{
    private static readonly ForeignClient Readers = new("python3-yaml", "export_readers.py", "/usr/bin/python3", ["-c", "from yaml import CSafeLoader"]);

    [Fact]
    public async Task The_readers_that_the_manual_names_get_the_stored_values()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no export");
        await Readers.RequireAsync();
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        Assert.Equal("json\nlibyaml\nPyYAML\nsh\nzipfile", (await Readers.RunAsync(node)).Trim());
    }
}
