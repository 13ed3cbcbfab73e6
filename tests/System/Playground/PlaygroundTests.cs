using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Playground;

/// <c>webetcd playground</c>, used through its command line.
public sealed partial class PlaygroundTests
{
    [Fact]
    public async Task Typed_commands_kill_isolate_and_suspend_nodes()
    {
        using var directory = new TestDirectory();

        // The shell has the settings of a real node.
        using var playground = PlaygroundProcess.Start(
            directory["data"],
            ("ETCD_CONFIG_FILE", directory["real.yaml"]),
            ("ETCD_WAL_DIR", directory["real-log"]),
            ("ETCD_INITIAL_CLUSTER", "real=http://127.0.0.1:1"),
            ("Kestrel__Endpoints__Http__Url", "no address, which would end a server that reads it"));
        int leader = await LeaderAsync(playground, followers: 2);
        Assert.False(Directory.Exists(directory["real-log"]));

        await SayAsync(playground, $"kill {leader}", $"n{leader} is killed.");
        await LeaderAsync(playground, followers: 1, except: leader);
        await SayAsync(playground, $"restart {leader}", $"n{leader} was started.");
        int second = await LeaderAsync(playground, followers: 2);

        int[] others = new[] { 1, 2, 3 }.Where(node => node != second).ToArray();
        foreach (int other in others)
        {
            await SayAsync(playground, $"cut {second} {other}", $"n{second} and n{other} are cut off from each other.");
        }

        await LeaderAsync(playground, followers: 1, except: second);
        await SayAsync(playground, "heal", "All links work.");
        await LeaderAsync(playground, followers: 2);

        await playground.Process.StandardInput.WriteLineAsync("quit");
        using var patience = new CancellationTokenSource(Eventually.Deadline);
        await playground.Process.WaitForExitAsync(patience.Token);
        Assert.Equal(0, playground.Process.ExitCode);
    }

    [Fact]
    public async Task Slow_links_delay_reads_also_after_a_restart()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        await LeaderAsync(playground, followers: 2);
        await SayAsync(playground, "delay 1 2 9000", "Choose a round trip of 0 to 500 ms.");
        await SayAsync(playground, "delay 1 2 300", "A round trip between n1 and n2 takes 300 ms.");
        await SayAsync(playground, "delay 3 1 300", "A round trip between n3 and n1 takes 300 ms.");
        using var client = new EtcdClient(playground.Address(1).ToString());
        await Eventually.TrueAsync("reads that take the round trip", AreReadsSlowAsync);

        await SayAsync(playground, "restart 1", "n1 was started.");
        await Eventually.TrueAsync("reads that take the round trip after the restart", AreReadsSlowAsync);
        await SayAsync(playground, "heal", "All links work.");

        // Several reads, since a single one can be slow by chance.
        async Task<bool> AreReadsSlowAsync()
        {
            for (int read = 0; read < 5; read++)
            {
                var clock = Stopwatch.StartNew();
                if (!(await client.RangeAsync(Requests.Get("key"), Eventually.Deadline)).IsOk || clock.ElapsedMilliseconds < 300)
                {
                    return false;
                }
            }

            return true;
        }
    }

    [Fact]
    public async Task A_leader_with_a_slow_disk_hands_leadership_over_and_its_log_says_why()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        int leader = await LeaderAsync(playground, followers: 2);
        await SayAsync(playground, "traffic 50", "50 values a second");
        await SayAsync(playground, $"slow {leader} 150", $"n{leader}");

        // On a busy machine there may be an election first. The slow node then leads later, or not at all.
        string log = Path.Combine(directory["data"], $"n{leader}.log");
        await Eventually.TrueAsync(
            "a handover",
            async () => await ReadAsync(log) is var text && text.Contains($"n{leader} hands leadership to n", StringComparison.Ordinal) && text.Contains("because its disk is slow", StringComparison.Ordinal),
            TimeSpan.FromMinutes(3));
        await LeaderAsync(playground, followers: 2, except: leader);
    }

    [Fact]
    public async Task A_leader_that_waits_for_its_disk_renews_no_lease_that_has_expired_elsewhere()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        int leader = await LeaderAsync(playground, followers: 2);
        using var stalled = new EtcdClient(playground.Address(leader).ToString());
        using var other = new EtcdClient(playground.Address((leader % 3) + 1).ToString());
        long lease = (await stalled.LeaseGrantAsync(10)).Value.ID;
        Assert.True((await stalled.PutAsync(new PutRequest(Requests.Put("lock", "mine")) { Lease = lease }, Eventually.Deadline)).IsOk);
        Assert.True(await RenewAsync(stalled, lease) > 0);

        await SayAsync(playground, $"slow {leader} 30000", $"n{leader}");
        Task<Answer<PutResponse>> write = stalled.PutAsync(Requests.Put("stalls", "x"), Eventually.Deadline);
        while (await other.RangeAsync(Requests.Get("lock"), Eventually.Deadline) is not { IsOk: true, Response.Kvs.Count: 0 })
        {
            await RenewAsync(stalled, lease);
        }

        // From now on, another client may hold the lock.
        Assert.Equal(0, await RenewAsync(stalled, lease));
        await SayAsync(playground, $"slow {leader} 0", $"n{leader}");
        await write;
    }

    [Fact]
    public async Task Ports_in_use_are_an_error_that_names_them()
    {
        using var directory = new TestDirectory();
        using var taken = new TcpListener(IPAddress.Loopback, PlaygroundProcess.FreePort());
        taken.Start();
        int port = ((IPEndPoint)taken.LocalEndpoint).Port;
        ServerProgram program = PlaygroundProcess.Program();
        CommandRun run = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "playground", "--data-dir", directory["data"], "--first-port", $"{port}"], deadline: Eventually.Deadline);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"port {port}, which node n1 needs for clients, is in use", run.Errors, StringComparison.Ordinal);
    }

    /// <summary>The time to live after a renewal, in seconds; 0 if it was rejected or got no response.</summary>
    private static async Task<long> RenewAsync(EtcdClient client, long lease)
    {
        using var patience = new CancellationTokenSource(Eventually.Deadline);
        try
        {
            using EtcdStream stream = client.OpenKeepAlive(patience.Token);
            await stream.SendAsync(new LeaseKeepAliveRequest { ID = lease });
            return await stream.ReceiveAsync(LeaseKeepAliveResponse.Parser) is { } answer ? answer.TTL : 0;
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException)
        {
            return 0;
        }
    }

    private static async Task<string> ReadAsync(string log)
    {
        await using var file = new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var reader = new StreamReader(file);
        return await reader.ReadToEndAsync();
    }

    /// <summary>Types a line and waits for its response.</summary>
    private static async Task SayAsync(PlaygroundProcess playground, string line, string answer)
    {
        int before = playground.Printed.Length;
        await playground.Process.StandardInput.WriteLineAsync(line);
        await Eventually.TrueAsync(
            $"'{answer}' after '{line}', in\n{playground.Printed}", () => Task.FromResult(playground.Printed[before..].Contains(answer, StringComparison.Ordinal)));
    }

    /// <summary>Repeats the status command until the output matches.</summary>
    private static Task<string> StatusAsync(PlaygroundProcess playground, Predicate<string> wanted) => Eventually.GetAsync("a status as wanted", async () =>
    {
        int before = playground.Printed.Length;
        await playground.Process.StandardInput.WriteLineAsync("status");
        string status = await Eventually.GetAsync("a status", () => Task.FromResult(StatusLines().Count(playground.Printed[before..]) >= 3 ? playground.Printed[before..] : null));
        return wanted(status) ? status : null;
    });

    /// <summary>Waits until a node leads and this number of others agree. Under load the leadership may move at any time, so any node is accepted.</summary>
    private static async Task<int> LeaderAsync(PlaygroundProcess playground, int followers, int except = 0)
    {
        string status = await StatusAsync(playground, text => Leader(text) != 0);
        return Leader(status);

        int Leader(string text) => Leaders().Matches(text).Select(match => int.Parse(match.Groups[1].Value))
            .FirstOrDefault(node => node != except && Regex.Count(text, $"follows n{node}") == followers);
    }

    [GeneratedRegex("n([123])  leads")]
    private static partial Regex Leaders();

    [GeneratedRegex("(?m)^  n[123]  (leads|follows|knows|does|is) ")]
    private static partial Regex StatusLines();
}
