using WebEtcd.Bench.Circuits;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;

namespace WebEtcd.Bench.Dashboards;

/// <summary>Measures the cost of open dashboards, on a node that it starts.</summary>
internal static class DashboardsCommand
{
    /// <summary>Returns exit code 1 if a put failed.</summary>
    public static async Task<int> RunAsync(DashboardsOptions options)
    {
        string directory = Path.Combine(options.Directory, $"webetcd-bench-{Guid.NewGuid():N}");
        Directory.CreateDirectory(directory);
        try
        {
            Console.WriteLine($"{options.Pages} dashboards ({options.Route ?? "all pages in turn"}{(options.Compressed ? "" : ", without compression")}); {Environment.ProcessorCount} cores shared with the client.");
            long errors = 0;
            if (options.Parts.Contains("speed"))
            {
                errors += await SpeedPart.RunAsync(options, Path.Combine(directory, "speed"));
            }
            if (options.Parts.Contains("memory"))
            {
                await MemoryPart.RunAsync(options, Path.Combine(directory, "memory"));
            }
            if (options.Parts.Contains("lateness"))
            {
                await LatenessPart.RunAsync(options);
            }
            if (options.Parts.Contains("updates"))
            {
                await UpdatesPart.RunAsync(options);
            }
            if (options.Parts.Contains("idle"))
            {
                errors += await BuildsPart.RunIdleAsync(options);
            }
            if (options.Parts.Contains("clients"))
            {
                errors += await BuildsPart.RunClientsAsync(options);
            }
            return errors == 0 ? 0 : 1;
        }
        finally
        {
            Directory.Delete(directory, true);
        }
    }
}

/// <summary>The flags of <c>dashboards</c>.</summary>
internal sealed record DashboardsOptions
{
    private static readonly string[] AllParts = ["speed", "memory", "lateness", "updates", "idle", "clients"];

    public required ServerCommand WebEtcd { get; init; }

    /// <summary>Another build, which the parts lateness, updates, idle and clients measure too; null for none.</summary>
    public required ServerCommand? Baseline { get; init; }

    public IReadOnlyList<ServerCommand> Builds => Baseline is null ? [WebEtcd] : [Baseline, WebEtcd];

    public required string Directory { get; init; }

    public required int Pages { get; init; }

    /// <summary>The page that all dashboards show, as a name of <see cref="PageRoutes"/> or an address; null for all pages in turn.</summary>
    public required string? Route { get; init; }

    /// <summary>Offers compression, as browsers do.</summary>
    public required bool Compressed { get; init; }

    public required IReadOnlyList<string> Parts { get; init; }

    /// <summary>Puts a second while lateness is measured.</summary>
    public required int LatenessPutRate { get; init; }

    /// <summary>Keys that are written before lateness is measured.</summary>
    public required int LatenessKeys { get; init; }

    /// <summary>The keys among which the part updates writes.</summary>
    public required int UpdatedKeys { get; init; }

    /// <summary>Whether these keys are written so often beforehand that the dashboard calls them busy.</summary>
    public required bool AreHeartbeats { get; init; }

    /// <summary>Numbers of clients for the loads without a fixed rate.</summary>
    public required IReadOnlyList<int> Clients { get; init; }

    /// <summary>Puts a second in the load with a fixed rate, which makes CPU times comparable; 0 skips this load.</summary>
    public required double PacedRate { get; init; }

    /// <summary>Number of measurements of each load, with and without dashboards.</summary>
    public required int Rounds { get; init; }

    /// <summary>Length of a load in seconds.</summary>
    public required double Seconds { get; init; }

    /// <summary>Length of the warm-up in seconds.</summary>
    public required double WarmupSeconds { get; init; }

    /// <summary>Puts a second while memory is measured.</summary>
    public required double MemoryPutRate { get; init; }

    /// <summary>Seconds after which the memory of open dashboards is read first.</summary>
    public required double SettleSeconds { get; init; }

    /// <summary>Seconds after which the memory of open dashboards is read again.</summary>
    public required double LongSeconds { get; init; }

    /// <summary>Seconds after which the server must have removed lost dashboards; 0 skips this reading.</summary>
    public required double LostSeconds { get; init; }

    public static DashboardsOptions Parse(Flags flags)
    {
        bool quick = flags.Switch("quick");
        string part = flags.Text("part") ?? "all";
        return new DashboardsOptions
        {
            WebEtcd = CompareOptions.WebEtcdOf(flags),
            Baseline = CompareOptions.BaselineOf(flags),
            Directory = flags.Text("directory") ?? Path.GetTempPath(),
            Pages = flags.Number("pages", 50, 1, 10_000),
            Route = RouteOf(flags.Text("route")),
            Compressed = !flags.Switch("no-compression"),
            Parts = part == "all" ? AllParts
                : AllParts.Contains(part) ? [part]
                : throw new UsageException($"--part is all or one of {string.Join(", ", AllParts)}, not '{part}'"),
            LatenessPutRate = flags.Number("lateness-rate", 100, 1, 10_000),
            LatenessKeys = flags.Number("lateness-keys", 0, 0, 10_000_000),
            UpdatedKeys = flags.Number("keys", quick ? 1000 : 1_000_000, 1, 10_000_000),
            AreHeartbeats = flags.Switch("heartbeats"),
            Clients = flags.Text("clients") is null ? [16, 256] : [.. flags.Text("clients")!.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ClientsOf)],
            PacedRate = flags.Quantity("paced", 2000),
            Rounds = flags.Number("rounds", quick ? 2 : 5, 1, 100),
            Seconds = flags.Quantity("seconds", quick ? 2 : 5),
            WarmupSeconds = flags.Quantity("warmup", quick ? 3 : 10),
            MemoryPutRate = flags.Quantity("rate", 200),
            SettleSeconds = flags.Quantity("settle", quick ? 3 : 10),
            LongSeconds = flags.Quantity("long", quick ? 10 : 60),
            LostSeconds = flags.Quantity("forgotten", quick ? 0 : 150),
        };
    }

    private static int ClientsOf(string text) => int.TryParse(text, System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture, out int clients) && clients is > 0 and <= 100_000
        ? clients
        : throw new UsageException($"--clients is a list of numbers like 16,256, not '{text}'");

    private static string? RouteOf(string? route) => route is null || route.StartsWith('/') || PageRoutes.All.Any(known => known.Name == route)
        ? route
        : throw new UsageException($"--route is an address like /ui/leases or one of {string.Join(", ", PageRoutes.All.Select(known => known.Name))}, not '{route}'");
}
