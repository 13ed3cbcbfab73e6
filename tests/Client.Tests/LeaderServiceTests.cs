using Microsoft.Extensions.Logging;
using WebEtcd.Extensions.Hosting;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

public sealed class LeaderServiceTests
{
    [Fact]
    public Task No_error_of_the_cluster_ends_the_service()
    {
        Exception[] errors =
        [
            .. Enum.GetValues<EtcdErrorKind>().Select(kind => new EtcdException(kind, "refused")),
            new AggregateException(new EtcdCompactedException(1)),
            new InvalidOperationException("wrapped", new EtcdCompactedException(1)),
        ];
        return Task.WhenAll(errors.SelectMany(error => new[] { RetriesAsync(new Election(error), error), RetriesAsync(new Election(null), error) }));
    }

    [Fact]
    public async Task An_error_of_the_program_ends_the_service()
    {
        using CapturedLogs logs = new();
        using Worker worker = new(new Election(null), new FormatException(), logs);
        await worker.StartAsync(default);
        await Assert.ThrowsAsync<FormatException>(() => worker.ExecuteTask!.Soon());
    }

    private static async Task RetriesAsync(Election election, Exception ofWork)
    {
        using CapturedLogs logs = new();
        using Worker worker = new(election, ofWork, logs);
        await worker.StartAsync(default);
        await Patience.UntilAsync(() => worker.ExecuteTask!.IsCompleted || logs.Lines.Count(line => line.Level == LogLevel.Warning) >= 2);
        Assert.False(worker.ExecuteTask!.IsCompleted);
        await worker.StopAsync(default);
    }

    private sealed class Election(Exception? error) : IEtcdClient
    {
        public Task<EtcdLeadership> CampaignAsync(string election, EtcdValue value, TimeSpan? timeToLive, CancellationToken cancellationToken)
            => error is null ? Task.FromResult(new EtcdLeadership(this, election, new EtcdLease(1, default, CancellationToken.None))) : throw error;
    }

    private sealed class Worker(IEtcdClient client, Exception error, ILogger log) : EtcdLeaderService(client, "work", log)
    {
        protected override Task LeadAsync(EtcdLeadership leadership, CancellationToken cancellationToken) => Task.FromException(error);
    }
}
