using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Packages;

/// <summary>The program as a single file needs no other files, keeps its data when it is killed, and reports its health.</summary>
public sealed class SingleFileTests
{
    private static readonly Uri Key = new("/api/v1/keys/greeting", UriKind.Relative);

    [Fact]
    public async Task The_single_file_runs_a_complete_node()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd is published otherwise");
        using TestDirectory directory = new();
        string file = await SingleFile.PublishAsync(directory);
        var program = ServerProgram.OfFile(file);
        var ports = ServerPorts.Free();

        await using (var first = ServerNode.Launch(program, directory["data"], ports))
        {
            await first.WaitHealthyAsync();
            Assert.Equal(0, await HealthAsync(program, ports));
            using HttpResponseMessage written = await first.Http.PutAsync(Key, new StringContent("hello"));
            Assert.True(written.IsSuccessStatusCode);
            Assert.Contains("<html", await first.Http.GetStringAsync(new Uri("/ui", UriKind.Relative)), StringComparison.Ordinal);
            Assert.Contains("Blazor", await first.Http.GetStringAsync(new Uri("/_framework/blazor.web.js", UriKind.Relative)), StringComparison.Ordinal);
            await first.KillAsync();
        }
        Assert.Equal(1, await HealthAsync(program, ports));

        await using var second = ServerNode.Launch(program, directory["data"], ports);
        await second.WaitHealthyAsync();
        Assert.Equal("hello", await second.Http.GetStringAsync(Key));
        Assert.Equal([file], Directory.GetFileSystemEntries(Path.GetDirectoryName(file)!));
    }

    private static async Task<int> HealthAsync(ServerProgram program, ServerPorts ports) =>
        (await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "health", "--timeout=60", "--endpoints", ports.ClientUrl])).ExitCode;
}
