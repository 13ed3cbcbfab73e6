using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Backups;

/// <summary>The recipes of docs/troubleshooting.md for data directories that are older than they were.</summary>
public sealed class NewestCopyTests : ClusterTest
{
    private const string Login = "--user=root:secret";

    [Fact]
    public async Task Two_machines_come_back_from_snapshots_and_the_cluster_keeps_the_writes_of_the_third()
    {
        using TestDirectory directory = new();
        await File.WriteAllTextAsync(directory["password"], "secret");
        string[] flags = [$"--root-password-file={directory["password"]}", "--bcrypt-cost=4"];
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), Flags = flags });
        (ClusterMember[] old, ClusterMember newest) = ([cluster.Members[0], cluster.Members[1]], cluster.Members[2]);
        await Task.WhenAll(cluster.Members.Select(cluster.RestartAsync));
        await SendAsync(newest, HttpMethod.Put, "keys/early");
        foreach (ClusterMember member in old)
        {
            await member.TerminateAsync();
            Copy(member.DataDirectory, directory[member.Name]);
            await cluster.RestartAsync(member);
        }

        await SendAsync(newest, HttpMethod.Put, "keys/late");
        foreach (ClusterMember member in old)
        {
            await member.KillAsync();
            Directory.Delete(member.DataDirectory, recursive: true);
            Copy(directory[member.Name], member.DataDirectory);
        }

        string force = $"--name {newest.Name} --data-dir {newest.DataDirectory} --force-new-cluster";
        await ExpectDoctorAsync(force, $"--endpoints={cluster.Endpoints}", Login);
        await ExpectDoctorAsync(
            $"The newest of these data sets is member {newest.Name}.",
            $"--endpoints={newest.Ports.ClientUrl}",
            Login,
            $"--data-dir={old[0].DataDirectory},{old[1].DataDirectory}");

        await newest.TerminateAsync();
        newest.Launch(cluster.InitialCluster, "new", [.. flags, "--force-new-cluster"]);
        await newest.WaitHealthyAsync();
        await SendAsync(newest, HttpMethod.Get, "keys/late");
        await ExpectDoctorAsync("there is nothing to recover", $"--endpoints={newest.Ports.ClientUrl}", Login, "--compare");
    }

    [Fact]
    public async Task Members_of_two_foundings_show_both_and_neither_is_told_to_start_empty()
    {
        using TestDirectory directory = new();
        ServerCluster cluster = await StartAsync(new ClusterOptions { Program = ServerProgram.WebEtcd(), Size = 2 });
        ClusterMember real = cluster.Members[0];
        await PutAsync(real, count: 3);
        await Task.WhenAll(cluster.Members.Select(member => member.TerminateAsync()));
        foreach (ClusterMember member in cluster.Members)
        {
            Directory.Move(member.DataDirectory, directory[member.Name]);
        }

        await cluster.StartAsync();
        await real.TerminateAsync();
        Directory.Delete(real.DataDirectory, recursive: true);
        Directory.Move(directory[real.Name], real.DataDirectory);
        cluster.Launch(real);

        await Eventually.PrintedAsync("the cluster was bootstrapped twice", () => cluster.Output);
        string line = cluster.Output.Split('\n').First(text => text.Contains("bootstrapped twice", StringComparison.Ordinal));
        Assert.Contains($"{real.Name} has: revision 4,", line, StringComparison.Ordinal);
        Assert.Contains($"{cluster.Members[1].Name} has: revision 1,", line, StringComparison.Ordinal);
        Assert.DoesNotContain("empty data directory", cluster.Output, StringComparison.Ordinal);
    }

    private static async Task PutAsync(ClusterMember member, int count)
    {
        for (int i = 0; i < count; i++)
        {
            Answer<PutResponse> answer = await member.Client.PutAsync(Requests.Put($"key/{i}", "value"), Eventually.Deadline);
            Assert.True(answer.IsOk, answer.ToString());
        }
    }

    private static Task SendAsync(ClusterMember member, HttpMethod method, string path) => Eventually.TrueAsync($"{method} {path}", async () =>
    {
        using var request = new HttpRequestMessage(method, $"/api/v1/{path}");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String("root:secret"u8));
        using HttpResponseMessage response = await member.Process.Http.SendAsync(request);
        return response.IsSuccessStatusCode;
    });

    private static Task ExpectDoctorAsync(string text, params string[] flags) => Eventually.TrueAsync($"doctor says '{text}'", async () =>
    {
        var program = ServerProgram.WebEtcd();
        CommandRun run = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "doctor", .. flags]);
        return run.Output.Contains(text, StringComparison.Ordinal);
    });

    private static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
