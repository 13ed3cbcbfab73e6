using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using WebEtcd.Cli.Playground;
using WebEtcd.Cli.Secrets;
using WebEtcd.Node.Consoles;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Hosting;

/// <summary>The container matches constructors only at run time. So each variant of a node makes all its services here.</summary>
public sealed class WiringTests : IDisposable
{
    /// <summary>The hosted services in the order of their start; they stop in reverse. Only some kinds of node have those marked with "?".</summary>
    private static readonly string[] s_hostedServices =
    [
        "?ConnectionGuardLoop", "ProposalSweeper", "CertificateWatch", "TokenTransfer", "TokenUses", "SignOutService", "LeaderlessStreams",
        "?HistoryWriter", "ClusterObserver", "PeerObservation", "HostedNode", "DivergenceReports", "DivergenceMonitor", "AutoCompaction",
        "ExpiredLeaseRevoker", "LeaseCheckpointer", "LeaderHandover", "PulseMonitor", "FullDiskMonitor", "DiskWatch", "DisplacementWatch",
        "FullBackupService", "?ContinuousBackupService", "?ClusterUidKeeper", "?FindingNotifier", "LoadSampler", "?JoinRounds",
        "?SourceReplicator", "?FollowService", "?UnusedFollowFlags", "?RootLogin", "?AuthenticationGate", "?MemoryLimitWatch",
        "?SystemdNotifier", "?ClusterHistory", "?StartPorts", "?SourceMirror", "?ClusterConsole",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-wiring-");

    /// <summary>No service is started, so the addresses of a source and of a receiver are never called.</summary>
    private readonly string _unusedUrl = $"http://127.0.0.1:{LoopbackPorts.Free()}";

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("alone", "HistoryWriter ClusterHistory")]
    [InlineData("no dashboard", "")]
    [InlineData("no archive", "ClusterHistory")]
    [InlineData("playground", "HistoryWriter ClusterHistory")]
    [InlineData("join", "HistoryWriter JoinRounds ClusterHistory StartPorts")]
    [InlineData("follow", "HistoryWriter SourceReplicator FollowService UnusedFollowFlags ClusterHistory")]
    [InlineData("audit log", "HistoryWriter ClusterHistory")]
    [InlineData("backups", "HistoryWriter ContinuousBackupService ClusterHistory")]
    [InlineData("notifications", "HistoryWriter ClusterUidKeeper FindingNotifier ClusterHistory")]
    [InlineData("forced start", "HistoryWriter ClusterUidKeeper ClusterHistory")]
    [InlineData("secret file", "HistoryWriter RootLogin AuthenticationGate ClusterHistory")]
    public async Task A_node_can_make_all_its_services(string variant, string optionalServices)
    {
        string scheme = variant == "secret file" ? "https" : "http";
        string peerUrl = $"{scheme}://127.0.0.1:{LoopbackPorts.Free()}";

        // The client port is not opened. With a secret file, an address beyond loopback adds the wait for authentication.
        string clientUrl = $"{scheme}://{(variant == "secret file" ? "0.0.0.0" : "127.0.0.1")}:{LoopbackPorts.Free()}";
        string[] flags =
        [
            $"--data-dir={PathOf("data")}",
            $"--listen-client-urls={clientUrl}",
            $"--advertise-client-urls={scheme}://127.0.0.1:{new Uri(clientUrl).Port}",
            $"--listen-peer-urls={peerUrl}",
            $"--initial-advertise-peer-urls={peerUrl}",
            .. FlagsOf(variant, peerUrl),
        ];
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        ServerProcess process = new(MemoryBudget.OfProcess(), new RuntimeHeap(), Unused<ProcessMemory>(), Unused<HeapGuard>(), Unused<FatalExit>());
        builder.AddServer(parsed.Options!, process, directory: null, variant == "playground" ? new PlaygroundAccess("token") : null);
        await using WebApplication app = builder.Build();
        using NodeRuntime node = await Task.Run(app.Services.GetRequiredService<NodeRuntime>).Soon();

        MakeAll(builder.Services, app.Services);

        AssertHostedServices(app.Services, $"ConnectionGuardLoop MemoryLimitWatch SystemdNotifier {optionalServices}");
        PeerMethod[] unanswered = variant switch
        {
            "join" => [PeerMethod.FollowProgress, PeerMethod.FollowCapacity],
            "follow" => [PeerMethod.Join],
            _ => [PeerMethod.Join, PeerMethod.FollowProgress, PeerMethod.FollowCapacity],
        };
        Assert.Equal(Enum.GetValues<PeerMethod>().Except(unanswered), app.Services.GetServices<PeerCall>().Select(call => call.Method).Order());
        await app.Services.GetRequiredService<StartPorts>().StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_console_can_make_all_its_services()
    {
        using var survey = new SourceSurvey(ConsoleOptions.Parse([_unusedUrl], _ => null), TimeProvider.System);
        var registered = new ServiceCollection();
        await using var host = new ConsoleHost(PathOf("data"), port: 0, ClusterLabel.None, writeRefusal: null, services =>
        {
            ClusterConsole.Register(services, survey);

            // A console maps no REST API, and lacks a service that it needs.
            registered.Add(services.Where(service => !IsIn("WebEtcd.Node.Api.Rest.", service.ServiceType)));
        });
        using NodeRuntime node = host.Services.GetRequiredService<NodeRuntime>();

        MakeAll(registered, host.Services);

        AssertHostedServices(host.Services, "ClusterHistory SourceMirror ClusterConsole");
    }

    [Fact]
    public async Task The_console_of_a_backup_runs_nothing_that_copies()
    {
        await using var host = new ConsoleHost(PathOf("data"), port: 0, ClusterLabel.None, writeRefusal: "a backup", static _ => { });
        using NodeRuntime node = host.Services.GetRequiredService<NodeRuntime>();

        AssertHostedServices(host.Services, "ClusterHistory");
    }

    private static void AssertHostedServices(IServiceProvider services, string optionalServices)
    {
        IEnumerable<string> expected = s_hostedServices
            .Where(name => !name.StartsWith('?') || optionalServices.Split(' ').Contains(name[1..]))
            .Select(static name => name.TrimStart('?'));
        IEnumerable<Type> hosted = services.GetServices<IHostedService>().Select(static service => service.GetType());
        Assert.Equal(string.Join('\n', expected), string.Join('\n', hosted.Where(type => IsIn("WebEtcd.", type)).Select(type => type.Name)));
    }

    /// <summary>The constructors of these parts would change the test's own process. Only a started service calls them.</summary>
    private static T Unused<T>() => (T)RuntimeHelpers.GetUninitializedObject(typeof(T));

    private static void MakeAll(IServiceCollection registered, IServiceProvider services)
    {
        registered.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true }).Dispose();

        // The validation does not look into factories.
        IEnumerable<Type> own = registered
            .Where(service => service.Lifetime == ServiceLifetime.Singleton)
            .Select(service => service.ServiceType)
            .Where(type => type == typeof(IHostedService) || IsIn("WebEtcd.", type));
        Assert.All(own.Distinct(), type => Assert.NotEmpty(services.GetServices(type)));
    }

    private static bool IsIn(string prefix, Type type) => type.FullName!.StartsWith(prefix, StringComparison.Ordinal);

    private string[] FlagsOf(string variant, string peerUrl) => variant switch
    {
        "no dashboard" => ["--dashboard=false"],
        "no archive" => ["--history-size=0"],
        "forced start" => ["--force-new-cluster"],
        "join" => [$"--join={peerUrl}", "--cluster-size=1"],
        "follow" => [$"--follow={_unusedUrl}", "--follow-forward-writes", $"--audit-log={PathOf("audit.log")}"],
        "audit log" => [$"--audit-log={PathOf("audit.log")}"],
        "backups" => ["--backup-schedule=6h", "--backup-continuous", $"--backup-dir={PathOf("backups")}"],
        "notifications" => [$"--notify-url={_unusedUrl}"],
        "secret file" => CreateSecrets(),
        _ => [],
    };

    private string[] CreateSecrets()
    {
        var secrets = new SecretFolder(_folder.FullName);
        secrets.Create(ClusterSecret.Create(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(9)));
        return [$"--tls-secret-file={secrets.SecretFile}", $"--root-password-file={PathOf("root.password")}"];
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);
}
