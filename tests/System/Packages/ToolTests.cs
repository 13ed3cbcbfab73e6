using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Packages;

/// <summary>The package installs a command that works in any directory and keeps its data there.</summary>
public sealed class ToolTests
{
    [Fact]
    public async Task The_tool_keeps_its_data_in_the_working_directory()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd is no such tool");
        using TestDirectory directory = new();
        InstalledTool tool = await InstalledTool.InstallAsync(directory);
        LicenseFiles.AssertOwnInPackage(Assert.Single(Directory.GetFiles(directory["packages"], "*.nupkg")));
        string program = Assert.Single(Directory.GetFiles(directory["tools"], "webetcd.dll", SearchOption.AllDirectories));
        LicenseFiles.AssertOfProgram(Path.GetDirectoryName(program)!, hasRuntime: false);
        string home = Directory.CreateDirectory(directory["somewhere"]).FullName;
        CommandRun version = await RunAsync(tool, home, "--version");
        Assert.Equal(["etcd Version: 3.6.17", $"WebEtcd Version: {tool.PackageVersion}"], version.Output.Split('\n').Take(2));

        var ports = ServerPorts.Free();
        string[] flags = ServerNode.AddressFlags(ports);
        await using (var node = ServerNode.LaunchWith(tool.In(home), ports, flags))
        {
            await node.WaitHealthyAsync();
            using HttpResponseMessage asked = await node.Http.GetAsync(new Uri("/version", UriKind.Relative));
            Assert.Equal(tool.PackageVersion, Assert.Single(asked.Headers.GetValues("WebEtcd-Version")));
            Assert.Equal(["etcdserver", "etcdcluster"], JsonElement.Parse(await asked.Content.ReadAsStringAsync()).EnumerateObject().Select(member => member.Name));
            using HttpResponseMessage written = await node.Http.PutAsync(new Uri("/api/v1/keys/a", UriKind.Relative), new StringContent("1"));
            Assert.True(written.IsSuccessStatusCode);
            Assert.Contains("<html", await node.Http.GetStringAsync(new Uri("/ui", UriKind.Relative)), StringComparison.Ordinal);
            Assert.Contains("--", await node.Http.GetStringAsync(new Uri("/css/page.css", UriKind.Relative)), StringComparison.Ordinal);
            await SaveBackupAsync(node, Path.Combine(home, "backup.db"));
            Assert.Equal(0, await node.TerminateAsync());
        }
        Assert.Equal(["backup.db", "default.webetcd"], Directory.GetFileSystemEntries(home).Select(Path.GetFileName).Order(StringComparer.Ordinal));

        Assert.Contains("\"revision\":2", (await RunAsync(tool, home, "snapshot", "status", "backup.db", "-w", "json")).Output, StringComparison.Ordinal);
        await RunAsync(tool, home, "snapshot", "restore", "backup.db", "--data-dir", "restored");
        Assert.NotEmpty(Directory.GetFileSystemEntries(Path.Combine(home, "restored")));
        Assert.Contains("three nodes", (await RunAsync(tool, home, "playground", "--help")).Output, StringComparison.Ordinal);
    }

    private static async Task<CommandRun> RunAsync(InstalledTool tool, string folder, params string[] arguments)
    {
        ServerProgram program = tool.In(folder);
        CommandRun run = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, .. arguments]);
        Assert.True(run.ExitCode == 0, $"webetcd {string.Join(' ', arguments)}:\n{run.Output}{run.Errors}");
        return run;
    }

    private static async Task SaveBackupAsync(ServerNode node, string path)
    {
        using HttpResponseMessage answer = await node.Http.PostAsync(new Uri("/v3/maintenance/snapshot", UriKind.Relative), new StringContent("{}"));
        await using FileStream file = File.Create(path);
        foreach (string line in (await answer.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            file.Write(JsonElement.Parse(line).GetProperty("result").GetProperty("blob").GetBytesFromBase64());
        }
    }
}
