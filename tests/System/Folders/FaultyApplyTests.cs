using System.Text.Json;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Folders;

/// <summary>Kills and freezes members, and cuts connections, during applies of several steps. WEBETCD_APPLY_SEEDS chooses the seeds.</summary>
public sealed class FaultyApplyTests : ClusterTest
{
    private const int Names = 120;

    private ServerCluster _cluster = null!;
    private CuttingProxy[] _proxies = [];

    private enum Fault
    {
        CutConnections,
        KillServing,
        KillLeader,
        FreezeServing,
        KillAll,
    }

    [Fact]
    public async Task The_folder_ends_as_the_command_says_and_its_rollback_restores_it()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the commands are those of WebEtcd");
        _cluster = await StartAsync();
        _proxies = [.. _cluster.Members.Select(member => new CuttingProxy(member.Ports.Client))];
        int interrupted = 0;
        foreach (int seed in SeedRange.Of("WEBETCD_APPLY_SEEDS", Enum.GetValues<Fault>().Length))
        {
            interrupted += await RunSeedAsync(seed) ? 1 : 0;
        }

        Assert.True(interrupted > 0, "no fault has met an apply");
    }

    public override ValueTask DisposeAsync()
    {
        Array.ForEach(_proxies, proxy => proxy.Dispose());
        return base.DisposeAsync();
    }

    private static SortedDictionary<string, string> DrawKeys(Random random) => new(
        Enumerable.Range(0, Names).Where(number => number == 0 || random.Next(4) > 0).ToDictionary(number => $"k{number}", _ => $"{random.Next(9)}"),
        StringComparer.Ordinal);

    private static Task<CommandRun> RunAsync(params string[] arguments) =>
        CommandRun.OfAsync(ServerProgram.Target().File, [.. ServerProgram.Target().FirstArguments, .. arguments]);

    /// <summary>Returns whether the command has noticed a fault.</summary>
    private async Task<bool> RunSeedAsync(int seed)
    {
        Random random = new(seed);
        var fault = (Fault)(seed % Enum.GetValues<Fault>().Length);
        Tell($"{fault}; replay with WEBETCD_APPLY_SEEDS={seed}-{seed}");
        string folder = $"seed{seed}/";
        SortedDictionary<string, string> before = random.Next(4) == 0 ? [] : DrawKeys(random);
        SortedDictionary<string, string> wanted = DrawKeys(random);
        using TestDirectory directory = new();
        foreach ((string name, string value) in wanted)
        {
            await File.WriteAllTextAsync(directory[name], value);
        }

        // The rate limit splits the apply into steps, over some seconds.
        await SendAsync("POST", $"/import/{folder}?from=&overwrite", JsonSerializer.SerializeToUtf8Bytes(before));
        await SendAsync("PUT", $"/limits/{folder}", """{"maxWritesPerSecond":20}"""u8.ToArray());
        long start = (await SendAsync("GET", "/keys?limit=1")).GetProperty("revision").GetInt64();
        int first = random.Next(_proxies.Length);
        string endpoints = string.Join(',', _proxies[first..].Concat(_proxies[..first]).Select(proxy => proxy.Url));
        ClusterMember leader = await _cluster.LeaderAsync();
        Task<CommandRun> applying = RunAsync("apply", directory.Root, folder, "--yes", "-w", "json", "--endpoints", endpoints);
        long faultRevision = start + random.Next(1, 5);
        await Eventually.TrueAsync("the first steps", async () =>
            applying.IsCompleted || (await SendAsync("GET", "/keys?limit=1")).GetProperty("revision").GetInt64() >= faultRevision);
        await InjectAsync(fault, _cluster.Members[first], leader, random, applying);
        CommandRun apply = await applying;
        await RepairAsync();

        Tell($"exit code {apply.ExitCode}\n{apply.Errors}");
        var report = JsonElement.Parse(apply.Output);
        SortedDictionary<string, string> after = await ReadAsync(folder);
        string[] changed = [.. before.Keys.Union(after.Keys).Where(name => before.GetValueOrDefault(name) != after.GetValueOrDefault(name))];
        string[] reported = [.. report.GetProperty("written").EnumerateArray().Select(key => key.GetString()![folder.Length..])];
        Assert.All(changed, name => Assert.Equal(wanted.GetValueOrDefault(name), after.GetValueOrDefault(name)));
        Assert.Empty(reported.Except(changed));
        if (apply.ExitCode == 0)
        {
            Assert.Equal(wanted, after);
            Assert.Empty(changed.Except(reported));
        }
        else
        {
            // On a busy machine, any fault can leave the cluster without a leader for too long.
            Assert.Equal((1, "no_member"), (apply.ExitCode, report.GetProperty("errors")[0].GetProperty("code").GetString()));
        }

        await SendAsync("DELETE", $"/limits/{folder}");
        if (report.GetProperty("rollback").GetString() is { } command)
        {
            CommandRun rollback = await RunAsync([.. command.Split(' ')[1..], "--yes"]);
            Assert.True(rollback.ExitCode == 0, rollback.Errors);
        }

        Assert.Equal(before, await ReadAsync(folder));
        return apply.Errors.Contains("Cannot use", StringComparison.Ordinal);
    }

    private async Task InjectAsync(Fault fault, ClusterMember serving, ClusterMember leader, Random random, Task applying)
    {
        await (fault switch
        {
            Fault.KillServing => serving.KillAsync(),
            Fault.KillLeader => leader.KillAsync(),
            Fault.FreezeServing => serving.PauseAsync(),
            Fault.KillAll => Task.WhenAll(_cluster.Members.Select(member => member.KillAsync())),
            _ => Task.CompletedTask,
        });
        for (int cuts = random.Next(fault == Fault.CutConnections ? 1 : 0, 4); cuts > 0; cuts--)
        {
            Array.ForEach(_proxies, proxy => proxy.Cut());
            await Task.WhenAny(applying, Task.Delay(random.Next(5000)));
        }
    }

    /// <summary>Returns when all members serve, and no operation is running.</summary>
    private async Task RepairAsync()
    {
        await Task.WhenAll(_cluster.Members.Select(member =>
            member.IsPaused ? member.ResumeAsync() : member.IsRunning ? Task.CompletedTask : _cluster.RestartAsync(member)));
        await Task.WhenAll(_cluster.Members.Select(member => member.WaitHealthyAsync()));
        await Eventually.TrueAsync("the end of all operations", async () =>
            !(await SendAsync("GET", "/runs")).GetProperty("runs").EnumerateArray().Any(run => run.GetProperty("state").ValueEquals("running")));
    }

    private async Task<SortedDictionary<string, string>> ReadAsync(string folder) => new(
        (await SendAsync("GET", $"/keys/{folder}?prefix&limit=1000")).GetProperty("keys").EnumerateArray()
            .ToDictionary(key => key.GetProperty("key").GetString()![folder.Length..], key => key.GetProperty("value").GetString()!),
        StringComparer.Ordinal);

    /// <summary>Repeats a request that meets an election.</summary>
    private async Task<JsonElement> SendAsync(string method, string target, byte[]? body = null)
    {
        using KeysClient client = new(_cluster.Members[0].Ports.ClientUrl);
        KeysAnswer answer = await Eventually.GetAsync(target, async () =>
            await client.SendAsync(method, target, body) is { Status: < 500 } served ? served : null);
        return answer.Ok().Json;
    }
}
