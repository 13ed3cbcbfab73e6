using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

public sealed class SilentMembersTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Members_that_fail_slowly_cause_the_warning_too()
    {
        using CapturedLogs logs = new();
        using ILoggerFactory loggers = LoggerFactory.Create(builder => builder.AddProvider(logs));
        await using EtcdClient etcd = new(new EtcdClientOptions
        {
            Endpoints = "127.0.0.1:1,127.0.0.1:2",
            CallTimeout = Patience.Long,
            LoggerFactory = loggers,
            ConfigureTransport = handler => handler.ConnectCallback = FailSlowlyAsync,
        });
        using CancellationTokenSource end = new();

        Task call = etcd.GetAsync("a", cancellationToken: end.Token);
        await Patience.UntilAsync(() => logs.Lines.Any(line => line.Level == LogLevel.Warning));
        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.StartsWith("No member of the cluster answers", Assert.Single(logs.Lines).Text, StringComparison.Ordinal);
    }

    /// <summary>Takes longer than the pause after which failures of a working member count anew.</summary>
    private static async ValueTask<Stream> FailSlowlyAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromSeconds(2.1), cancellation);
        throw new SocketException((int)SocketError.TimedOut);
    }
}
