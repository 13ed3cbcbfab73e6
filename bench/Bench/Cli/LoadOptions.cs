using System.Net;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Operations;

namespace WebEtcd.Bench.Cli;

/// <summary>The description of one load.</summary>
internal sealed record LoadOptions
{
    /// <summary>Maximum length of a load, in seconds.</summary>
    public const double MaximumSeconds = 3600;

    public required LoadKind Load { get; init; }

    public required DnsEndPoint Server { get; init; }

    /// <summary>Uses the JSON gateway instead of gRPC, with one connection for each client.</summary>
    public bool Json { get; init; }

    /// <summary>Number of clients; for <see cref="LoadKind.Watch"/>, number of watchers.</summary>
    public int Clients { get; init; } = 1;

    /// <summary>Watchers of all keys, in addition to the clients.</summary>
    public int Watchers { get; init; } = 1;

    /// <summary>HTTP/2 connections that the clients share.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>Size of a key in bytes.</summary>
    public int KeySize { get; init; } = 32;

    /// <summary>Size of a value in bytes.</summary>
    public int ValueSize { get; init; } = 256;

    /// <summary>Number of different keys.</summary>
    public int Keys { get; init; } = 100_000;

    /// <summary>Maximum number of requests, or of writes for <see cref="LoadKind.Watch"/>; 0 to end the load only by time.</summary>
    public long Total { get; init; }

    /// <summary>Length of the load in seconds.</summary>
    public double Seconds { get; init; } = 10;

    /// <summary>Length of the warm-up in seconds, which is not counted.</summary>
    public double WarmupSeconds { get; init; }

    /// <summary>Requests a second of all clients together; 0 to send each request right after the last response.</summary>
    public double RatePerSecond { get; init; }

    public bool Serializable { get; init; }

    /// <summary>Revision at which pages are read; 0 for the newest revision.</summary>
    public long Revision { get; init; }

    /// <summary>Takes keys in order instead of at random.</summary>
    public bool Sequential { get; init; }

    /// <summary>Percentage of reads in the mixed load.</summary>
    public int ReadPercent { get; init; } = 70;

    /// <summary>The user of the login load.</summary>
    public (string Name, string Password) User { get; init; }

    public static LoadOptions Parse(LoadKind load, Flags flags)
    {
        int total = flags.Number("total", 0, 0, int.MaxValue);
        int clients = flags.Number("clients", 1, 1, 100_000);
        return new LoadOptions
        {
            Load = load,
            Server = EndpointFlags.Parse(flags),
            Json = ParseJson(load, flags),
            Clients = clients,
            Watchers = load == LoadKind.Follow ? flags.Number("watchers", 1, 1, 10_000) : 1,
            Connections = flags.Number("connections", Math.Min(clients, 16), 1, 10_000),
            KeySize = flags.Number("key-size", 32, KeySpace.MinimumKeySize, 4096),
            ValueSize = flags.Number("value-size", 256, load == LoadKind.Follow ? PutStamps.Size : 0, 60_000),
            Keys = flags.Number("keys", load is LoadKind.List or LoadKind.Stream ? 10_000 : 100_000, 1, 100_000_000),
            Total = total,
            Seconds = Math.Min(flags.Quantity("seconds", total > 0 ? MaximumSeconds : 10), MaximumSeconds),
            WarmupSeconds = flags.Quantity("warmup", 0),
            RatePerSecond = flags.Quantity("rate", 0),
            Serializable = flags.Switch("serializable"),
            Revision = flags.Number("revision", 0, 0, int.MaxValue),
            Sequential = flags.Switch("sequential"),
            ReadPercent = flags.Number("read-percent", 70, 0, 100),
            User = load == LoadKind.Login ? ParseUser(flags.Text("user")) : default,
        };
    }

    /// <summary>Describes the load in one line.</summary>
    public string Describe()
    {
        int connections = Json ? Clients : Math.Min(Connections, Clients);
        return $"{(Json ? "json " : "")}{Load.ToString().ToLowerInvariant()}{(Serializable ? " serializable" : "")}, "
            + $"{Clients} {(Load == LoadKind.Watch ? "watchers" : "clients")} on {connections} connections"
            + (Load == LoadKind.Follow ? $", {Watchers} watchers" : "")
            + (Load is LoadKind.Lease or LoadKind.Login ? "" : $", {KeySize} B keys, {ValueSize} B values, {Keys} keys")
            + (RatePerSecond > 0 ? $", paced at {RatePerSecond}/s" : "");
    }

    private static (string Name, string Password) ParseUser(string? text)
        => text?.Split(':', 2) is [{ Length: > 0 } name, { Length: > 0 } password] ? (name, password) : throw new UsageException("login needs --user NAME:PASSWORD");

    private static bool ParseJson(LoadKind load, Flags flags)
        => flags.Switch("json") && load is (LoadKind.Watch or LoadKind.Lease or LoadKind.Stream or LoadKind.PageStream or LoadKind.Follow)
            ? throw new UsageException($"--json does not support {load.ToString().ToLowerInvariant()}, only requests with one response")
            : flags.Switch("json");
}

/// <summary>The kinds of load.</summary>
internal enum LoadKind
{
    /// <summary>Each client writes single keys.</summary>
    Put,

    /// <summary>Each client reads single keys.</summary>
    Range,

    /// <summary>Each client reads all keys.</summary>
    List,

    /// <summary>Each client reads 500 keys from a random key on, at one revision.</summary>
    Page,

    /// <summary>Like <see cref="Page"/>, as a stream.</summary>
    PageStream,

    /// <summary>Each client reads all keys as a stream.</summary>
    Stream,

    /// <summary>Each client compares, writes and reads back in a transaction.</summary>
    Txn,

    /// <summary>Each client reads single keys and runs transactions.</summary>
    Mixed,

    /// <summary>One client writes a key; every other client watches it.</summary>
    Watch,

    /// <summary>Each client keeps a lease alive.</summary>
    Lease,

    /// <summary>Each client logs in with a name and password.</summary>
    Login,

    /// <summary>Each client writes; watchers of all keys receive each write.</summary>
    Follow,
}
