using System.Net;
using WebEtcd.Bench.Cli;

namespace WebEtcd.Bench.Compare;

/// <summary>All rows of the comparison.</summary>
internal static class Rows
{
    private const int HotKeys = 10_000;
    private const int ThreeNodes = 3;
    private const int FiveNodes = 5;
    private static readonly DnsEndPoint NoServer = new("127.0.0.1", 2379);

    public static IReadOnlyList<Row> All(CompareOptions options) =>
    [
        Rate("put-1", "put, 1 client", LoadOf(LoadKind.Put, 1), false),
        Rate("put-16", "put, 16 clients", LoadOf(LoadKind.Put, 16), false),
        Rate("put-256", "put, 256 clients on 16 connections", LoadOf(LoadKind.Put, 256), false),
        Rate("put-16k-16", "put of 16 KiB values, 16 clients", LoadOf(LoadKind.Put, 16) with { Keys = HotKeys, ValueSize = 16 * 1024 }, false),
        Rate("range-1", "range linearizable, 1 client", HotKeysLoad(LoadKind.Range, 1), true),
        Rate("range-256", "range linearizable, 256 clients", HotKeysLoad(LoadKind.Range, 256), true),
        Rate("range-serializable-256", "range serializable, 256 clients", HotKeysLoad(LoadKind.Range, 256) with { Serializable = true }, true),
        Rate("json-put-64", "JSON put, 64 connections", LoadOf(LoadKind.Put, 64) with { Json = true }, false),
        Rate("json-range-64", "JSON range, 64 connections", HotKeysLoad(LoadKind.Range, 64) with { Json = true }, true),
        Rate("txn-64", "txn (compare, put, range), 64 clients", HotKeysLoad(LoadKind.Txn, 64), true),
        Rate("mixed-256", "70 % range, 30 % txn, 256 clients", HotKeysLoad(LoadKind.Mixed, 256), true),
        Rate("list-10k", "range of 10,000 keys, 4 clients", HotKeysLoad(LoadKind.List, 4), true),
        Rate("list-page", "range of a page of 500 keys at a revision, 4 clients", HotKeysLoad(LoadKind.Page, 4) with { Revision = HotKeys }, true),
        new("list-page-stream", "RangeStream of a page of 500 keys at a revision (range where it is missing), 4 clients", "/s", true,
            measurement => measurement.RunAsync(HotKeysLoad(LoadKind.PageStream, 4) with { Revision = HotKeys }, true, 1, fallback: LoadKind.Page)),
        new("list-stream", "RangeStream of 10,000 keys (range where it is missing), 4 clients", "/s", true,
            measurement => measurement.RunAsync(HotKeysLoad(LoadKind.Stream, 4), true, 1, fallback: LoadKind.List)),
        new("put-beside-list", "put, 16 clients, while 10,000 keys are listed 20 times a second", "/s", true,
            measurement => measurement.RunAsync(HotKeysLoad(LoadKind.Put, 16), true, 1, background: HotKeysLoad(LoadKind.List, 4) with { RatePerSecond = 20 })),
        Rate("watch-fanout", $"1 write to {options.Watchers:N0} watchers, events", LoadOf(LoadKind.Watch, options.Watchers), false),
        Rate("watch-prefix-100", "100 writers, 10 watchers of all their keys, events", LoadOf(LoadKind.Follow, 100) with { Watchers = 10 }, false),
        Rate("lease-keepalive", "lease keep-alive, 256 streams", LoadOf(LoadKind.Lease, 256), false),
        .. LeaseRows.All(options, LoadOf(LoadKind.Put, 16)),
        new("login-16", "login of one user with a password, 16 clients", "/s", true,
            measurement => measurement.RunAsync(LoadOf(LoadKind.Login, 16) with { User = RootUser.Login }, false, 1, prepare: RootUser.AddAsync)),
        Rate("put-3n-1", "3 nodes: put, 1 client", LoadOf(LoadKind.Put, 1), false, ThreeNodes),
        Rate("put-3n-16", "3 nodes: put, 16 clients", LoadOf(LoadKind.Put, 16), false, ThreeNodes),
        Rate("put-3n-256", "3 nodes: put, 256 clients", LoadOf(LoadKind.Put, 256), false, ThreeNodes),
        Rate("put-5n-16", "5 nodes: put, 16 clients", LoadOf(LoadKind.Put, 16), false, FiveNodes),
        Rate("put-5n-256", "5 nodes: put, 256 clients", LoadOf(LoadKind.Put, 256), false, FiveNodes),
        Rate("range-3n-256", "3 nodes: range linearizable, 256 clients", HotKeysLoad(LoadKind.Range, 256), true, ThreeNodes),
        .. ClusterReadRows.All(HotKeysLoad(LoadKind.Range, 256)),
        .. TlsRows(),
        new("start-empty", "start on an empty directory", "ms", false, StartupRows.EmptyAsync),
        new("first-calls", "first calls of six kinds after a start, together", "ms", false, FirstCallsRow.MeasureAsync),
        new("start-loaded", $"start with {options.Keys:N0} keys", "ms", false, StartupRows.LoadedAsync),
        .. MemoryRows("memory", "memory", options, server => server.ResidentMiB),
        .. OperatingSystem.IsLinux() ? MemoryRows("anonymous", "anonymous memory", options, server => server.AnonymousMiB) : [],
        new("cpu-idle", "CPU, idle and empty", "% of a core", false, FootprintRows.IdleCpuAsync),
        .. TracingRows.All(),
        .. CostRows.All(options),
        .. CallCostRows.All(),
        .. RestRows.All(options),
        .. ScenarioRows.All(options),
    ];

    /// <exception cref="UsageException">A name matches no row.</exception>
    public static IReadOnlyList<Row> Chosen(CompareOptions options)
    {
        IReadOnlyList<Row> all = All(options);
        if (options.Rows.FirstOrDefault(name => !all.Any(row => Matches(row, name))) is { } unmatchedName)
        {
            throw new UsageException($"--rows: '{unmatchedName}' matches none of {string.Join(", ", all.Select(row => row.Id))}");
        }
        return options.Rows.Count == 0 ? all : [.. all.Where(row => options.Rows.Any(name => Matches(row, name)))];
    }

    private static Row[] MemoryRows(string id, string title, CompareOptions options, Func<ServerProcess, double> memoryOf) =>
    [
        new($"{id}-loaded", $"{title} with {options.Keys:N0} keys", "MiB", false, run => FootprintRows.LoadedMemoryAsync(run, memoryOf)),
        new($"{id}-idle", $"{title}, idle and empty", "MiB", false, run => FootprintRows.IdleMemoryAsync(run, memoryOf)),
    ];

    /// <summary>Each of these loads but the first is also a row in clear text.</summary>
    private static Row[] TlsRows() =>
    [
        TlsRate("put-tls-64", "put, 64 clients on 16 connections", LoadOf(LoadKind.Put, 64), false),
        TlsRate("tls-range-256", "range linearizable, 256 clients", HotKeysLoad(LoadKind.Range, 256), true),
        TlsRate("tls-list-10k", "range of 10,000 keys, 4 clients", HotKeysLoad(LoadKind.List, 4), true),
        TlsRate("tls-list-page", "range of a page of 500 keys, 4 clients", HotKeysLoad(LoadKind.Page, 4) with { Revision = HotKeys }, true),
        TlsRate("tls-watch-prefix-100", "100 writers, 10 watchers, events", LoadOf(LoadKind.Follow, 100) with { Watchers = 10 }, false),
        TlsRate("tls-put-3n-256", "3 nodes: put, 256 clients", LoadOf(LoadKind.Put, 256), false, ThreeNodes),
    ];

    private static Row TlsRate(string id, string title, LoadOptions load, bool preload, int members = 1)
        => new(id, $"TLS: {title}", "/s", true, measurement => measurement.OverTls().RunAsync(load, preload, members));

    private static bool Matches(Row row, string name) => row.Id == name || (name.EndsWith('*') && row.Id.StartsWith(name[..^1], StringComparison.Ordinal));

    private static Row Rate(string id, string title, LoadOptions load, bool preload, int members = 1)
        => new(id, title, "/s", true, measurement => measurement.RunAsync(load, preload, members));

    private static LoadOptions LoadOf(LoadKind kind, int clients)
        => new() { Load = kind, Server = NoServer, Clients = clients, Connections = Math.Min(clients, 16) };

    private static LoadOptions HotKeysLoad(LoadKind kind, int clients) => LoadOf(kind, clients) with { Keys = HotKeys };
}
