using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>Measures each row for both systems in turn, never for both at once, and prints the table.</summary>
internal static class CompareCommand
{
    /// <summary>Returns exit code 1 if a request failed on either side.</summary>
    public static async Task<int> RunAsync(CompareOptions options, bool json)
    {
        var results = new List<RowResult>();
        foreach (Row row in Rows.Chosen(options))
        {
            List<Sample> etcd = [], webEtcd = [];
            for (int round = 1; round <= options.Rounds; round++)
            {
                etcd.Add(await MeasureAsync(row, options.Etcd, options, round));
                webEtcd.Add(await MeasureAsync(row, options.WebEtcd, options, round));
            }
            results.Add(new RowResult(row.Id, row.Title, row.Unit, row.HigherIsBetter, etcd, webEtcd));
        }
        if (json)
        {
            Console.WriteLine(ReportPrinter.ToJson(results));
        }
        else
        {
            CompareTable.Print(results, options);
        }
        return results.All(result => result.Errors == (0, 0)) ? 0 : 1;
    }

    private static async Task<Sample> MeasureAsync(Row row, ServerCommand command, CompareOptions options, int round)
    {
        using var directory = new ScratchDirectory(options.Directory);
        Sample sample = await row.Measure(new Measurement(command, directory.Data, options));
        string p99 = sample.P99Ms is { } ms ? string.Create(CultureInfo.InvariantCulture, $", p99 {ms:F2} ms") : "";
        string cpu = sample.ServerCpuPercent is { } serverPercent ? string.Create(CultureInfo.InvariantCulture, $", CPU server {serverPercent:F0} % client {sample.ClientCpuPercent:F0} %") : "";
        string peak = sample.ServerPeakMiB is { } peakMiB ? string.Create(CultureInfo.InvariantCulture, $", memory of the server at most {peakMiB:N0} MiB") : "";
        await Console.Error.WriteLineAsync(string.Create(CultureInfo.InvariantCulture,
            $"{row.Id} round {round} {command.Name}: {sample.Value:N2} {row.Unit}{p99}{cpu}{peak}, {sample.Errors} errors"));
        return sample;
    }
}

/// <summary>The flags of <c>compare</c>.</summary>
internal sealed record CompareOptions
{
    private const string EtcdFolderVariable = "WEBETCD_ETCD_BIN";

    public required ServerCommand Etcd { get; init; }

    public required ServerCommand WebEtcd { get; init; }

    /// <summary>The directory for all data, so that both systems use the same file system.</summary>
    public required string Directory { get; init; }

    /// <summary>IDs of the rows to measure, or the beginning of IDs followed by <c>*</c>; empty for all rows.</summary>
    public required IReadOnlyList<string> Rows { get; init; }

    /// <summary>Number of measurements of each row for each system.</summary>
    public int Rounds { get; init; }

    /// <summary>Length of a load in seconds.</summary>
    public double Seconds { get; init; }

    /// <summary>Length of the warm-up in seconds.</summary>
    public double WarmupSeconds { get; init; }

    /// <summary>Number of keys in the rows about start-up, memory, scattered lists, compaction and a follower that returns.</summary>
    public int Keys { get; init; }

    /// <summary>Number of watchers in the fan-out row, and of streams in the row about those of the REST API.</summary>
    public int Watchers { get; init; }

    /// <summary>Number of leases in the rows about leases.</summary>
    public int Leases { get; init; }

    public static CompareOptions Parse(Flags flags)
    {
        bool quick = flags.Switch("quick");
        int? syncDelayMs = flags.Number("sync-delay-ms", 0, 0, 1_000) is > 0 and var delayMs ? delayMs : null;
        return new CompareOptions
        {
            Etcd = EtcdOf(flags) with { SyncDelayMs = syncDelayMs },
            WebEtcd = WebEtcdOf(flags) with { SyncDelayMs = syncDelayMs },
            Directory = flags.Text("directory") ?? Path.GetTempPath(),
            Rows = (flags.Text("rows") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            Rounds = flags.Number("rounds", quick ? 1 : 3, 1, 100),
            Seconds = flags.Quantity("seconds", quick ? 2 : 5),
            WarmupSeconds = flags.Quantity("warmup", quick ? 3 : 10),
            Keys = flags.Number("keys", quick ? 20_000 : 200_000, 1, 10_000_000),
            Watchers = flags.Number("watchers", quick ? 100 : 1_000, 1, 100_000),
            Leases = flags.Number("leases", quick ? 1_000 : 100_000, 1, 1_000_000),
        };
    }

    /// <summary>The executable of <c>--etcd</c>, or the executable in the folder of <c>WEBETCD_ETCD_BIN</c>.</summary>
    /// <exception cref="UsageException">There is no such file.</exception>
    public static ServerCommand EtcdOf(Flags flags)
        => new("etcd", ExistingFile("etcd", flags.Text("etcd") ?? EtcdFromEnvironment())) { PrefersHttpPort = true };

    /// <summary>The executable of <c>--webetcd</c>, or the Release build in the repository of this program.</summary>
    /// <exception cref="UsageException">There is no such file.</exception>
    public static ServerCommand WebEtcdOf(Flags flags) => new("WebEtcd", ExistingFile("webetcd", flags.Text("webetcd") ?? FindReleaseBuild()));

    /// <summary>The executable of <c>--baseline</c>, another build of WebEtcd; null without that flag.</summary>
    /// <exception cref="UsageException">There is no such file.</exception>
    public static ServerCommand? BaselineOf(Flags flags) => flags.Text("baseline") is { } path ? new("baseline", ExistingFile("baseline", path)) : null;

    /// <summary>The systems that <c>--system</c> names; both unless it is given.</summary>
    public static IReadOnlyList<ServerCommand> SystemsOf(Flags flags) => flags.Text("system") switch
    {
        null or "both" => [EtcdOf(flags), WebEtcdOf(flags)],
        "etcd" => [EtcdOf(flags)],
        "webetcd" => [WebEtcdOf(flags)],
        var other => throw new UsageException($"--system is etcd, webetcd or both, not '{other}'"),
    };

    private static string? EtcdFromEnvironment()
        => Environment.GetEnvironmentVariable(EtcdFolderVariable) is { Length: > 0 } folder ? Path.Combine(folder, "etcd") : null;

    /// <summary>The Release build of the server in the repository that contains this program; null outside of a repository.</summary>
    private static string? FindReleaseBuild()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "WebEtcd.sln")))
            {
                return Path.Combine(folder.FullName, "src", "Node", "bin", "Release", "net11.0", "webetcd.dll");
            }
        }
        return null;
    }

    private static string ExistingFile(string flag, string? path)
    {
        if (path is null)
        {
            throw new UsageException($"--{flag} is missing" + (flag == "etcd" ? $" (or set {EtcdFolderVariable} to the folder of etcd's binaries)" : ""));
        }
        return File.Exists(path) ? Path.GetFullPath(path) : throw new UsageException($"--{flag}: there is no file {path}");
    }
}
