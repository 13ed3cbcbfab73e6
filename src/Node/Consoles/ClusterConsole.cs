using WebEtcd.Node.Hosting;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consoles;

/// <summary>A console on a running cluster: keys come from a copy that follows it, and everything about members from the members themselves.</summary>
internal sealed class ClusterConsole(SourceSurvey survey, CopyCluster copy, FollowProgressHolder progress) : BackgroundService, IConsoleService
{
    public const string WriteRefusal = "This console is read-only. Start it with --allow-writes to change keys and leases.";

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    public ConsoleSubject Current => survey.Current with
    {
        Problem = progress.Current.CopyProblem,
        HasOtherHistory = copy.Follow is { OtherHistory.Length: > 0 },
    };

    /// <summary>Says what will be copied, and checks that it can be.</summary>
    /// <exception cref="IOException">The cluster has no leader, or the disk is too full.</exception>
    public static async Task AnnounceAsync(RunningSource source, ConsoleDirectory directory, TextWriter remarks)
    {
        SourceMemberStatus[] statuses = [.. source.Members.Select(static member => member.Status).OfType<SourceMemberStatus>()];
        if (statuses.Length == 0)
        {
            // A learner lists no members. etcd's gRPC proxy lists proxies, and answers with the status of a member that is not among them.
            throw new IOException(source.Members.Count == 0
                ? $"{source.Name} is a learner, which gives out no keys. Name a voting member."
                : $"{source.Name} seems to be etcd's gRPC proxy: it hides the members and caches reads, "
                    + "so the console cannot replicate it. Name a member, such as one of the proxy's --endpoints.");
        }

        if (source.LeaderId == 0)
        {
            throw new IOException(
                $"The cluster at {source.Name} has no leader, so its changes cannot be followed. "
                + "To see its keys, open a backup or a clone of etcd's data directory: webetcd console DIRECTORY");
        }

        SourceMemberStatus largest = statuses.MaxBy(static status => status.DatabaseBytes)!;
        string members = source.Members.Count == 1 ? "1 member" : FormattableString.Invariant($"{source.Members.Count} members");
        await remarks.WriteLineAsync(
            $"{source.Name} is etcd {largest.Version} with {members} and {Units.Bytes(largest.DatabaseBytes)}. "
            + $"Copying all keys, also secrets, to {directory.Root}.");

        // The downloaded backup, and its records in the log and in the store.
        directory.RequireSpace(largest.DatabaseBytes + (2 * largest.UsedBytes));
    }

    public static void Register(IServiceCollection services, SourceSurvey survey)
    {
        // Also a read-only console forwards, since only the source knows the time left of a lease. Its connection sends no writes.
        services.AddCopy(survey.Source).AddForwarding(survey.Source);
        services.AddSingleton<SourceMirror>();
        services.AddHostedService(p => p.GetRequiredService<SourceMirror>());
        services.AddSingleton(p => new ClusterConsole(survey, p.GetRequiredService<CopyCluster>(), p.GetRequiredService<FollowProgressHolder>()));
        services.AddSingleton<IConsoleService>(p => p.GetRequiredService<ClusterConsole>());
        services.AddHostedService(p => p.GetRequiredService<ClusterConsole>());
    }

    /// <exception cref="FollowSourceException">The source refuses the copy, or it fails again and again.</exception>
    public static async Task WaitForFirstCopyAsync(IServiceProvider services, ConsoleProgress shown, CancellationToken cancellation)
    {
        SourceMirror mirror = services.GetRequiredService<SourceMirror>();
        FollowProgressHolder copied = services.GetRequiredService<FollowProgressHolder>();
        while (!mirror.HasFirstCopy)
        {
            if (mirror.FirstCopyFailure is { } failure)
            {
                throw new FollowSourceException(failure);
            }

            shown.Report(copied.Current.CopiedShare ?? 0);
            await Task.Delay(ProgressInterval, cancellation);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => survey.RunAsync(stoppingToken);
}
