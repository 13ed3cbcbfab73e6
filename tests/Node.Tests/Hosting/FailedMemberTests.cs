using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class FailedMemberTests : IDisposable
{
    public void Dispose() => Environment.ExitCode = 0;

    [Fact]
    public async Task Calls_that_wait_for_a_compaction_end_with_the_failure()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        using IDisposable hold = await node.Runtime.State.Compaction.HoldAsync(TestContext.Current.CancellationToken);
        var put = new PutRequest { Key = AuthNode.Bytes("a") };
        await node.Keys.PutAsync(put, CallContext.None);
        long revision = (await node.Keys.PutAsync(put, CallContext.None)).Header.Revision;
        Task compaction = node.Keys.CompactAsync(new CompactionRequest { Revision = revision, Physical = true }, CallContext.None).AsTask();

        // Entries are applied in order, so the compaction is accepted when this write is.
        await node.Keys.PutAsync(put, CallContext.None);
        Task defragmentation = node.Get<IMaintenanceService>().DefragmentAsync(new DefragmentRequest(), CallContext.None).AsTask();
        node.Runtime.FailStop.Trip(new IOException("the disk is full"));

        Assert.Equal(EtcdErrors.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => compaction.Soon())).Error);
        Assert.Equal(EtcdErrors.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => defragmentation.Soon())).Error);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_host_stops_although_a_service_keeps_waiting(bool isStoppingAlready)
    {
        var service = new EndlessService();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddSingleton<FailStop>().AddHostedService(_ => service);
        using IHost host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        FailStop failStop = host.Services.GetRequiredService<FailStop>();
        Task shutdown = HostShutdown.WaitAsync(host, failStop);
        if (isStoppingAlready)
        {
            host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            await service.Stopping.Task.Soon();
        }

        Assert.False(shutdown.IsCompleted);
        failStop.Trip(new IOException("the disk is full"));
        await shutdown.Soon();
    }

    [Theory]
    [InlineData("fails", false, true)]
    [InlineData("times out", false, true)]
    [InlineData("is refused by a removed member", false, false)]
    [InlineData("fails", true, false)]
    [InlineData("has done its work", false, false)]
    public async Task A_background_service_that_breaks_fails_the_node(string end, bool isStopping, bool isFailure)
    {
        Exception? error = end switch
        {
            "fails" => new InvalidOperationException(),
            "times out" => new OperationCanceledException(),
            "is refused by a removed member" => new EtcdException(EtcdErrors.Stopped),
            _ => null,
        };
        using var service = new EndingService(error);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.Configure<HostOptions>(options => options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore);
        builder.Services.AddSingleton<FailStop>().AddHostedService(_ => service);
        using IHost host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        await service.ExecuteTask!.ContinueWith(static _ => { }, TaskScheduler.Default).Soon();
        IHostApplicationLifetime lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        if (isStopping)
        {
            lifetime.StopApplication();
        }

        FailStop failStop = host.Services.GetRequiredService<FailStop>();
        HostShutdown.WatchServices(host.Services, failStop);
        Assert.Equal(isFailure, failStop.HasFailed);
        Assert.Equal(isFailure || isStopping, lifetime.ApplicationStopping.IsCancellationRequested);
    }

    private sealed class EndingService(Exception? error) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => error is null ? Task.CompletedTask : Task.FromException(error);
    }

    private sealed class EndlessService : IHostedService
    {
        public TaskCompletionSource Stopping { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Stopping.SetResult();
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
