using System.Text;
using WebEtcd.Cli.Playground;
using WebEtcd.Dashboard;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Logic.Formatting;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Playground;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Hosting;

/// <summary>The parts that exist once in a server's process, and are set up before its host.</summary>
internal sealed record ServerProcess(MemoryBudget Budget, IHeap Heap, ProcessMemory Memory, HeapGuard Guard, FatalExit FatalExit);

/// <summary>Registers everything that a server runs: its ports, the node, the APIs and the dashboard. It starts nothing.</summary>
internal static class ServerServices
{
    /// <param name="directory">The data directory, if another thread is already opening it.</param>
    /// <param name="playground">Null unless a playground has started this node.</param>
    public static void AddServer(
        this WebApplicationBuilder builder, NodeOptions options, ServerProcess process, DataDirectoryOpening? directory,
        PlaygroundAccess? playground)
    {
        IServiceCollection services = builder.Services;
        builder.AddPorts(options, process.Budget);
        StopOrder.AddTo(services);

        // Before the node, whose start lasts until it has caught up: the pool must follow the growing store meanwhile.
        services.AddHostedService<ConnectionGuardLoop>();
        services.AddNode(options, directory, process.Budget);
        services.AddSupervision(process.Memory, process.Guard, process.FatalExit).AddSingleton(process.Heap);
        services.AddSingleton(p => new ConnectionGuard(process.Budget, p.GetRequiredService<ILogger<ConnectionGuard>>())
        {
            AsksForCertificates = options.ClientTls.RequiresCertificate || options.ClientTls.SecretFile is not null,
        });
        if (playground is not null)
        {
            options.Storage.WalSegmentBytes = PlaygroundEndpoints.WalSegmentBytes;
            services.AddPlayground(playground);
        }

        services.AddApis(options);
        if (options.Dashboard.Enabled)
        {
            services.AddPages(options);
        }

        services.AddClusterHub();
        if (options.Join.IsOn)
        {
            services.AddHostedService(p => p.GetRequiredService<StartPorts>());
        }
    }

    private static void AddPorts(this WebApplicationBuilder builder, NodeOptions options, MemoryBudget memory)
    {
        ILookup<bool, Uri> clientUrls = options.Member.ListenClientUrls.ToLookup(UrlText.IsEncrypted);
        var clientPort = new ClientPortOptions
        {
            MaxStreamsPerConnection = Math.Min(options.Limits.MaxConcurrentStreams, new ClientPortOptions().MaxStreamsPerConnection),
            InitialStreamWindowBytes = RequestBuffers.WindowBytesOf(memory.Requests),
            MaxUnsentBytesPerConnection = memory.Responses.LimitBytes / 4,
            HasSmallSendBuffers = memory.LimitBytes > 0,
            KeepAlivePingDelay = options.Limits.KeepAliveInterval,
            KeepAlivePingTimeout = options.Limits.KeepAliveTimeout,
        };
        if (options.Member.HealthOnlyUrls.Count > 0)
        {
            builder.Services.AddSingleton<HealthOnlyConnections>();
            clientPort.ConfigurePlainAddress = (address, listen) => HealthOnlyPort.ConfigureEndpoint(options.Member, address, listen);
        }

        builder.ListenOnClientPort(ListenAddresses.Of(clientUrls[false]), clientPort);
        builder.ListenOnTlsPort(ListenAddresses.Of(clientUrls[true]), clientPort);
        builder.ListenOnMetricsPort(options.Metrics.ListenUrls);
    }

    private static void AddPages(this IServiceCollection services, NodeOptions options)
    {
        var restrictions = new DashboardRestrictions
        {
            IsReadOnly = options.Dashboard.IsReadOnly,
            MaskedPrefixes = [.. options.Dashboard.MaskedPrefixes.Select(Encoding.UTF8.GetBytes)],
        };
        services.AddDashboard(restrictions, options.Cluster.Label);
        services.AddSingleton(new ClientPortTls(
            IsFromSecret: options.ClientTls is { SecretFile: not null, CertFile: null },
            IsSelfSigned: options.ClientTls is { Auto: true, SecretFile: null, CertFile: null },
            options.ClientTls.RequiresCertificate));
    }
}
