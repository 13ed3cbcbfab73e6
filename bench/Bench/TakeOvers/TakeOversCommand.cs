using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.TakeOvers;

/// <summary>
/// Lets new WebEtcd clusters follow the same etcd and take over from it under load, again and again. Checks every acknowledged write and the hash of both histories, and
/// measures how long writes stood still.
/// </summary>
internal static class TakeOversCommand
{
    private const int LoadingClients = 64;
    private const int Members = 3;
    private const string User = "ann";
    private static readonly TimeSpan CopyDeadline = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestStop = TimeSpan.FromSeconds(2);

    /// <summary>Returns exit code 1 if a write was lost, a hash differed, or writes stood still for too long.</summary>
    public static async Task<int> RunAsync(TakeOversOptions options)
    {
        using var directory = new ScratchDirectory(options.Directory);
        using ServerProcess etcd = await ServerProcess.StartAsync(options.Etcd, directory.Data);
        await FillAsync(etcd.Endpoint, options.Keys);
        await AddUserAsync(etcd.Endpoint);
        Console.WriteLine($"{options.Keys} keys, {options.Rate} writes a second; {Environment.ProcessorCount} cores shared by {Members + 1} servers and the clients");
        Console.WriteLine("| takeover | copied in, s | killed | writes stood still, ms | acknowledged writes | lost | events of a watch | hashes |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        bool isGood = true;
        for (int round = 1; round <= options.Rounds; round++)
        {
            // The kills are spread over the rounds.
            bool kills = round * options.Kills / options.Rounds > (round - 1) * options.Kills / options.Rounds;
            isGood &= await RunRoundAsync(options, etcd.Endpoint, directory.Data, round, kills);
        }

        return isGood ? 0 : 1;
    }

    private static async Task<bool> RunRoundAsync(TakeOversOptions options, DnsEndPoint source, string data, int round, bool kills)
    {
        string sourceUrl = UrlOf(source);
        ServerCommand follower = options.WebEtcd with { Variables = new Dictionary<string, string> { ["ETCD_FOLLOW"] = sourceUrl } };
        var copying = Stopwatch.StartNew();
        using ServerGroup copy = await ServerGroup.StartAsync(follower, $"{data}-copy{round}", Members);
        using HttpClient http = new() { BaseAddress = new Uri(UrlOf(copy.Endpoint)) };
        await WaitInStepAsync(http);
        double copySeconds = copying.Elapsed.TotalSeconds;

        long firstRevision = await NewestRevisionAsync(source) + 1;
        using MovingWatch watch = await MovingWatch.OpenAsync(source, MovingWriters.PrefixOf(round), firstRevision);
        await using MovingWriters writers = await MovingWriters.StartAsync(source, copy.Endpoints, options.Rate, round);
        await Task.Delay(TimeSpan.FromSeconds(options.Seconds));
        using Process command = Run(options.WebEtcd, "take-over", "--fence", $"--endpoints={string.Join(',', copy.Endpoints.Select(UrlOf))}");
        if (kills)
        {
            // The takeover begins after the start of the command, and takes some tenths of a second.
            await writers.SourceRefused.WaitAsync(CopyDeadline);
            await Task.Delay(Random.Shared.Next(150));
            copy.Kill(copy.Leader);
        }

        string output = await command.StandardOutput.ReadToEndAsync();
        await command.WaitForExitAsync();
        DnsEndPoint member = copy.Endpoints.First(writers.IsAlive);
        await watch.MoveAsync(member);
        await Task.Delay(TimeSpan.FromSeconds(1));
        await writers.StopAsync();
        int lost = await writers.CountLostAsync();
        bool hasGap = await HasGapAsync(watch, member, round, firstRevision);
        bool hasUser = await HasUserAsync(member);
        bool areEqual = await AreHashesEqualAsync(source, copy.Endpoints, writers.IsAlive);
        TimeSpan stop = writers.LongestStop;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {round} | {copySeconds:F1} | {(kills ? "the copy's leader" : "")} | {stop.TotalMilliseconds:F0} | {writers.Acknowledged} | {lost} | {(hasGap ? "MISSING OR REPEATED" : "each once")} | {(areEqual ? "equal" : "DIFFERENT")} |"));
        if (!hasUser)
        {
            Console.WriteLine($"The copy does not have the user {User}.");
        }

        if (command.ExitCode != 0)
        {
            Console.WriteLine($"exit code {command.ExitCode}: {output}");
        }

        await UnfenceAsync(source);
        return command.ExitCode == 0 && lost == 0 && !hasGap && hasUser && areEqual && (kills || stop < LongestStop);
    }

    private static async Task FillAsync(DnsEndPoint server, int keys)
    {
        byte[] value = new byte[256];
        await Task.WhenAll(Enumerable.Range(0, LoadingClients).Select(async client =>
        {
            using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
            for (int key = client; key < keys; key += LoadingClients)
            {
                var put = new PutRequest { Key = ByteString.CopyFromUtf8($"/registry/{key % 100}/{key}"), Value = UnsafeByteOperations.UnsafeWrap(value) };
                await caller.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
            }
        }));
    }

    private static async Task AddUserAsync(DnsEndPoint server)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        await caller.CallAsync("/etcdserverpb.Auth/UserAdd", new AuthUserAddRequest { Name = User, Password = Guid.NewGuid().ToString() }, AuthUserAddResponse.Parser);
    }

    private static async Task<bool> HasUserAsync(DnsEndPoint server)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        return (await caller.CallAsync("/etcdserverpb.Auth/UserList", new AuthUserListRequest(), AuthUserListResponse.Parser)).Users.Contains(User);
    }

    /// <summary>Whether a watch that has moved from the source to the copy misses or repeats an event. Compares it with the history of the copy, whose hash is checked too.</summary>
    private static async Task<bool> HasGapAsync(MovingWatch watch, DnsEndPoint member, int round, long firstRevision)
    {
        string prefix = MovingWriters.PrefixOf(round);
        var last = ByteString.CopyFromUtf8(prefix + "last");
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(member);
        await caller.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = last }, PutResponse.Parser);
        using MovingWatch history = await MovingWatch.OpenAsync(member, prefix, firstRevision);
        return !(await watch.ReadToAsync(last)).SequenceEqual(await history.ReadToAsync(last));
    }

    private static async Task<long> NewestRevisionAsync(DnsEndPoint server)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        return await Revisions.NewestAsync(caller);
    }

    private static async Task WaitInStepAsync(HttpClient http)
    {
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < CopyDeadline)
        {
            JsonNode status = JsonNode.Parse(await http.GetStringAsync(new Uri("/api/v1/follow", UriKind.Relative)))!;
            if (status["phase"]!.GetValue<string>() == "following" && status["lag"]!.GetValue<long>() == 0 && status["sourceRevision"]!.GetValue<long>() > 0)
            {
                return;
            }

            await Task.Delay(PollInterval);
        }

        throw new TimeoutException("the copy is not complete in time");
    }

    /// <summary>Compares the histories up to the last revision of the source.</summary>
    private static async Task<bool> AreHashesEqualAsync(DnsEndPoint source, IReadOnlyList<DnsEndPoint> copies, Func<DnsEndPoint, bool> isAlive)
    {
        using GrpcCaller etcd = await GrpcCaller.ConnectAsync(source);
        var request = new HashKVRequest { Revision = await Revisions.NewestAsync(etcd) };
        uint expected = (await etcd.CallAsync("/etcdserverpb.Maintenance/HashKV", request, HashKVResponse.Parser)).Hash;
        foreach (DnsEndPoint endpoint in copies.Where(isAlive))
        {
            using GrpcCaller member = await GrpcCaller.ConnectAsync(endpoint);
            if ((await member.CallAsync("/etcdserverpb.Maintenance/HashKV", request, HashKVResponse.Parser)).Hash != expected)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Lets the source accept writes for the next round.</summary>
    private static async Task UnfenceAsync(DnsEndPoint source)
    {
        using GrpcCaller etcd = await GrpcCaller.ConnectAsync(source);
        AlarmResponse active = await etcd.CallAsync("/etcdserverpb.Maintenance/Alarm", new AlarmRequest(), AlarmResponse.Parser);
        foreach (AlarmMember alarm in active.Alarms)
        {
            var disarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
            await etcd.CallAsync("/etcdserverpb.Maintenance/Alarm", disarm, AlarmResponse.Parser);
        }
    }

    private static Process Run(ServerCommand program, params string[] arguments)
    {
        bool isAssembly = program.Path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);
        var start = new ProcessStartInfo(isAssembly ? "dotnet" : program.Path, isAssembly ? [program.Path, .. arguments] : arguments) { RedirectStandardOutput = true };
        return Process.Start(start) ?? throw new IOException($"cannot start {program.Path}");
    }

    private static string UrlOf(DnsEndPoint endpoint) => $"http://{endpoint.Host}:{endpoint.Port}";
}

/// <summary>The flags of <c>take-overs</c>.</summary>
internal sealed record TakeOversOptions(ServerCommand Etcd, ServerCommand WebEtcd, int Rounds, int Kills, int Keys, int Rate, double Seconds, string Directory)
{
    /// <exception cref="UsageException">A flag has an invalid value.</exception>
    public static TakeOversOptions Parse(Flags flags) => new(
        Compare.CompareOptions.EtcdOf(flags),
        Compare.CompareOptions.WebEtcdOf(flags),
        flags.Number("rounds", 20, 1, 1000),
        flags.Number("kills", 5, 0, 1000),
        flags.Number("keys", 100_000, 1, 10_000_000),
        flags.Number("rate", 2000, 1, 100_000),
        flags.Quantity("seconds", 2),
        flags.Text("directory") ?? Path.GetTempPath());
}
