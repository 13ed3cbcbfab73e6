using System.Diagnostics;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.LargeStore;

/// <summary>Fills one system, and then does what Kubernetes and an operator do with it: list, back up, restart, add a member, compact, defragment, restore.</summary>
internal sealed class LargeStoreRun(ServerCommand system, LargeStoreOptions options)
{
    private const long QuotaBytes = 1L << 40;
    private const int Writers = 64;
    private const int PutsBesideCompaction = 1_000;
    private const double Gigabyte = 1e9;

    private readonly List<Figure> _figures = [];
    private readonly KeySpace _keys = new(keySize: 32, options.ValueSize, options.Keys, sequential: false);

    /// <exception cref="IOException">A response is wrong or missing.</exception>
    public static Task<IReadOnlyList<Figure>> MeasureAsync(ServerCommand system, LargeStoreOptions options)
        => new LargeStoreRun(system with { QuotaBytes = QuotaBytes, StartDeadline = TimeSpan.FromMinutes(15) }, options).RunAsync();

    private async Task<IReadOnlyList<Figure>> RunAsync()
    {
        using var restored = new ScratchDirectory(options.Directories[0]);
        string backupFile = restored.Data + ".db";
        using (LargeCluster cluster = await LargeCluster.StartAsync(system, options))
        {
            await cluster.LetFirstMemberLeadAsync();
            await WriteAsync(cluster);
            await ReadAsync(cluster);
            await RecoverAsync(cluster);
            await CompactAsync(cluster);
            if (!options.MakesCopies)
            {
                return _figures;
            }
            await Backups.SaveAsync(cluster.Endpoint, backupFile);
        }

        await AddTimeAsync("restore of the compacted store, s", () => Backups.RestoreAsync(system, backupFile, restored.Data));
        using ServerProcess server = await ServerProcess.StartAsync(system, restored.Data);
        await FullLists.RequireAllKeysAsync(server.Endpoint, _keys);
        return _figures;
    }

    private async Task WriteAsync(LargeCluster cluster)
    {
        LoadOptions puts = LoadOf(cluster, LoadKind.Put, Writers) with { Sequential = true, Total = 2 * options.Keys, Seconds = LoadOptions.MaximumSeconds };
        Add($"put, {Writers} clients, /s", await PerSecondAsync(puts));
        Add("most memory while writing, MiB", cluster.PeakMiB);
        Add("disk space, GB", await cluster.DiskBytesAsync() / Gigabyte);
    }

    private async Task ReadAsync(LargeCluster cluster)
    {
        await cluster.WaitUntilQuietAsync();
        Add("page of 500 keys, 1 client, /s", await PerSecondAsync(LoadOf(cluster, LoadKind.Page, 1) with { Seconds = options.Seconds }));
        await AddTimeAsync($"all keys in pages of {FullLists.PageKeys:N0}, s", () => FullLists.ReadPagesAsync(cluster.Endpoint, _keys));
        if (await FullLists.HasRangeStreamAsync(cluster.Endpoint))
        {
            await AddTimeAsync("all keys by RangeStream, s", () => FullLists.ReadStreamAsync(cluster.Endpoint, _keys));
        }
        await AddTimeAsync("backup with history, s", () => Backups.ReceiveAsync(cluster.Endpoint, 2 * _keys.TotalBytes));
    }

    private async Task RecoverAsync(LargeCluster cluster)
    {
        if (options.MakesCopies)
        {
            Add("a new member has all data, s", (await cluster.JoinAsync()).TotalSeconds);
        }
        ServerProcess restarted = await cluster.KillAndRestartAsync();
        Add("start after kill -9, s", restarted.StartupTime.TotalSeconds);
        Add("memory after this start, MiB", restarted.ResidentMiB);
    }

    private async Task CompactAsync(LargeCluster cluster)
    {
        await cluster.WaitUntilQuietAsync();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(cluster.Endpoint);
        await AddPutsBesideAsync(cluster, "compaction", warmupSeconds: 1, () => AddTimeAsync("compaction of all history, s", () => Compaction.CompactAsync(caller, isPhysical: true)));
        await AddPutsBesideAsync(cluster, "return of its space", warmupSeconds: 0, async () => Add("disk space afterwards, GB", await cluster.DiskBytesAsync() / Gigabyte));
        await cluster.WaitUntilQuietAsync();
        await AddPutsBesideAsync(cluster, "defragmentation", warmupSeconds: 1, () => AddTimeAsync(
            "defragmentation, s", () => caller.CallAsync("/etcdserverpb.Maintenance/Defragment", new DefragmentRequest(), DefragmentResponse.Parser)));
    }

    private async Task AddPutsBesideAsync(LargeCluster cluster, string workName, double warmupSeconds, Func<Task> work)
    {
        LoadOptions load = LoadOf(cluster, LoadKind.Put, Writers) with { RatePerSecond = PutsBesideCompaction, WarmupSeconds = warmupSeconds };
        Tally puts = await PutsDuring.RunUntilEndAsync(load, work);
        Add($"p99 of {PutsBesideCompaction:N0} puts a second during the {workName}, ms", puts.Latencies.Quantile(0.99) / 1e6);
        Add($"failed puts during the {workName}", puts.Errors.Values.Sum());
    }

    private LoadOptions LoadOf(LargeCluster cluster, LoadKind kind, int clients)
        => new() { Load = kind, Server = cluster.Endpoint, Keys = _keys.Keys, KeySize = _keys.KeySize, ValueSize = options.ValueSize, Clients = clients, Connections = Math.Min(clients, 16) };

    private static async Task<double> PerSecondAsync(LoadOptions load)
    {
        LoadReport report = await Load.RunAsync(load);
        return report.Errors == 0 ? report.PerSecond : throw new IOException($"{report.Errors} requests failed: {string.Join("; ", report.ErrorTexts.Keys)}");
    }

    private async Task AddTimeAsync(string title, Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        Add(title, clock.Elapsed.TotalSeconds);
    }

    private void Add(string title, double value)
    {
        _figures.Add(new Figure(system.Name, title, value));
        Console.Error.WriteLine($"{system.Name}: {title}: {_figures[^1].Format()}");
    }
}
