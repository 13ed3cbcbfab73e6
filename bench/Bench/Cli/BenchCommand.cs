using WebEtcd.Bench.Browse;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Dashboards;
using WebEtcd.Bench.Growth;
using WebEtcd.Bench.Kubernetes;
using WebEtcd.Bench.LargeStore;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.SlowDisks;
using WebEtcd.Bench.TakeOvers;

namespace WebEtcd.Bench.Cli;

/// <summary>Parses and runs the command line. Exit codes: 0 if all requests succeeded, 1 if a request failed, 2 if the command line is invalid.</summary>
internal static class BenchCommand
{
    private const string Usage = """
        webetcd-bench put|range|list|page|pagestream|stream|txn|mixed|watch|follow|lease|login [flags]   one load against one endpoint
        webetcd-bench compare [flags]      etcd and WebEtcd side by side
        webetcd-bench slow-disks [flags]   three members with slow and hanging syncs, for both
        webetcd-bench growth [flags]       the cost of more keys, for both
        webetcd-bench read-growth [flags]  the cost of more keys for each reading REST route and each main page
        webetcd-bench large-store [flags]  lists, backups, restarts and compactions with many gigabytes, for both
        webetcd-bench kubernetes [flags]   how many nodes of a Kubernetes cluster both carry
        webetcd-bench browse [flags]       the dashboard's key browser with very many keys
        webetcd-bench dashboards [flags]   the cost of open dashboards: slower puts, memory, and how late a change appears
        webetcd-bench take-overs [flags]   WebEtcd clusters that follow etcd and take over from it under load
        webetcd-bench backup [flags]       the cost of a continuous backup: slower puts
        webetcd-bench verification [flags] the cost of a pass over the disk: slower puts
        See bench/README.md for the flags.
        """;

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments)
    {
        try
        {
            if (arguments.Count == 0 || arguments[0] == "help" || arguments.Any(argument => argument is "--help" or "-h"))
            {
                Console.WriteLine(Usage);
                return 0;
            }
            string[] rest = [.. arguments.Skip(1)];
            return await (arguments[0] switch
            {
                "compare" => RunAsync(new Flags(rest, "quick"), CompareOptions.Parse, CompareCommand.RunAsync),
                "slow-disks" => RunAsync(new Flags(rest), SlowDisksOptions.Parse, SlowDisksCommand.RunAsync),
                "growth" => RunAsync(new Flags(rest), GrowthOptions.Parse, GrowthCommand.RunAsync),
                "read-growth" => RunAsync(new Flags(rest), ReadGrowthCommand.Parse, command => command.RunAsync()),
                "large-store" => RunAsync(new Flags(rest, "no-copies"), LargeStoreOptions.Parse, LargeStoreCommand.RunAsync),
                "kubernetes" => RunAsync(new Flags(rest, "range-stream"), KubernetesOptions.Parse, KubernetesCommand.RunAsync),
                "browse" => RunAsync(new Flags(rest, "no-load"), BrowseOptions.Parse, BrowseCommand.RunAsync),
                "dashboards" => RunAsync(new Flags(rest, "no-compression", "heartbeats", "quick"), DashboardsOptions.Parse, DashboardsCommand.RunAsync),
                "take-overs" => RunAsync(new Flags(rest), TakeOversOptions.Parse, TakeOversCommand.RunAsync),
                "backup" => RunAsync(new Flags(rest), ContinuousBackupCommand.Parse, command => command.RunAsync()),
                "verification" => RunAsync(new Flags(rest), VerificationCommand.Parse, command => command.RunAsync()),
                var name when Enum.TryParse(name, true, out LoadKind load) && !char.IsDigit(name[0])
                    => RunAsync(new Flags(rest, "json", "serializable", "sequential"), flags => LoadOptions.Parse(load, flags), RunLoadAsync),
                var name => throw new UsageException($"unknown command '{name}'"),
            });
        }
        catch (UsageException e)
        {
            Console.Error.WriteLine($"webetcd-bench: {e.Message}");
            Console.Error.WriteLine(Usage);
            return 2;
        }
        catch (Exception e) when (e is IOException or HttpRequestException or System.Net.Sockets.SocketException or TimeoutException)
        {
            Console.Error.WriteLine($"webetcd-bench: {e.Message}");
            return 1;
        }
    }

    private static Task<int> RunAsync<TOptions>(Flags flags, Func<Flags, TOptions> parse, Func<TOptions, Task<int>> run)
    {
        TOptions options = parse(flags);
        flags.RejectUnknown();
        return run(options);
    }

    /// <summary>Runs a command that can print JSON.</summary>
    private static Task<int> RunAsync<TOptions>(Flags flags, Func<Flags, TOptions> parse, Func<TOptions, bool, Task<int>> run)
    {
        bool json = OutputIsJson(flags);
        return RunAsync(flags, parse, options => run(options, json));
    }

    private static async Task<int> RunLoadAsync(LoadOptions options, bool json)
    {
        LoadReport report = await Load.RunAsync(options);
        ReportPrinter.Print(report, json);
        return report.Errors == 0 && report.Operations > 0 ? 0 : 1;
    }

    private static bool OutputIsJson(Flags flags) => flags.Text("output") switch
    {
        null or "text" => false,
        "json" => true,
        var other => throw new UsageException($"--output is text or json, not '{other}'"),
    };
}
