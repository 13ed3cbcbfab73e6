using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Hosting;

/// <summary>Without a quorum, only the <see cref="ProposalSweeper"/> ends the proposal of a service that stops.</summary>
public sealed class StopOrderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-stop-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_with_a_waiting_proposal_does_not_hold_up_the_stop(bool stopsWhileStarting)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(
            ["--data-dir", _folder.FullName, "--listen-peer-urls", "http://127.0.0.1:0"], new Dictionary<string, string?>());
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddNode(parsed.Options!);

        // The proposing service takes the place of the one that stops last. The node does not start, so nothing is committed.
        ServiceDescriptor[] others =
        [
            .. builder.Services.Where(service => service.ServiceType == typeof(IHostedService))
                .Where(service => service.ImplementationType != typeof(ProposalSweeper)),
        ];
        builder.Services.Insert(
            builder.Services.IndexOf(others[0]),
            ServiceDescriptor.Singleton<IHostedService>(p => ActivatorUtilities.CreateInstance<ProposingService>(p, stopsWhileStarting)));
        Array.ForEach(others, service => builder.Services.Remove(service));
        IHost host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        using NodeRuntime node = host.Services.GetRequiredService<NodeRuntime>();

        await host.StartAsync(TestContext.Current.CancellationToken);
        await host.StopAsync(TestContext.Current.CancellationToken).Soon();

        Assert.Equal(1, node.Consensus.Tracker.Failed);
    }

    private sealed class ProposingService(ProposalTracker tracker, IHostApplicationLifetime lifetime, bool stopsWhileStarting) : IHostedService
    {
        private Task _proposal = Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _proposal = ProposeAsync();
            if (stopsWhileStarting)
            {
                lifetime.StopApplication();
            }

            return Task.CompletedTask;
        }

        public async Task StopAsync(CancellationToken cancellationToken) => await _proposal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        private async Task ProposeAsync() => await tracker.Register(new InternalRaftRequest(), lifetime.ApplicationStopping).Completion;
    }
}
