using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Client.Tests;

/// <summary>The client trusts the same certificates as the server and its commands.</summary>
public sealed class TrustTests
{
    public static TheoryData<string> Cases => [.. TrustCase.Names];

    public static TheoryData<Closing, SslProtocols, bool> Closings => [.. ClosingPort.Cases];

    [Theory]
    [MemberData(nameof(Closings))]
    public async Task A_write_and_a_watch_name_the_certificate_only_for_a_member_that_refuses(Closing closing, SslProtocols protocol, bool hasCertificate)
    {
        await using var port = new ClosingPort(closing, protocol);
        string hint = hasCertificate ? $"{port.CertificateFile}: its log" : "CertFile and KeyFile. Its log";
        string[] reports =
        [
            await ReportAsync(port, hasCertificate, (etcd, end) => etcd.PutAsync("a", "1", end)),
            await ReportAsync(port, hasCertificate, (etcd, end) =>
                etcd.WatchAsync(EtcdRange.All, new EtcdWatchOptions { FromRevision = 1 }, end).FirstAsync(end).AsTask()),
        ];

        Assert.All(reports, report => Assert.Equal(closing == Closing.RefusesCertificate, report.Contains(hint, StringComparison.Ordinal)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Cases))]
    public async Task The_client_verifies_its_server(string name)
    {
        using TrustCase trust = new(name);
        (bool isAccepted, string error) = await CallAsync(trust, trust.AuthorityFile);
        trust.AssertOutcome(isAccepted, error);
    }

    [Fact]
    public async Task Without_a_CaFile_nothing_is_downloaded()
    {
        using TrustCase trust = new("the root");
        (bool isAccepted, _) = await CallAsync(trust, authorityFile: null);
        Assert.False(isAccepted);
        trust.AssertNoDownload();
    }

    [Fact]
    public void A_key_that_cannot_be_used_is_named_with_the_reason()
    {
        using TrustCase trust = new("the root");
        EtcdClientOptions options = new() { CertFile = trust.AuthorityFile, KeyFile = trust.KeyFile };
        string message = Assert.Throws<ArgumentException>(() => new EtcdClient(options)).Message;
        Assert.Contains($"{trust.KeyFile} cannot be read: the key does not belong to the certificate", message, StringComparison.Ordinal);
    }

    /// <summary>Returns what the client logs or throws when a call first fails.</summary>
    private static async Task<string> ReportAsync(ClosingPort port, bool hasCertificate, Func<EtcdClient, CancellationToken, Task> start)
    {
        using CapturedLogs logs = new();
        using ILoggerFactory loggers = LoggerFactory.Create(builder => builder.AddProvider(logs).SetMinimumLevel(LogLevel.Debug));
        await using EtcdClient etcd = new(new EtcdClientOptions
        {
            Endpoints = port.Url,
            CaFile = port.AuthorityFile,
            CertFile = hasCertificate ? port.CertificateFile : null,
            KeyFile = hasCertificate ? port.KeyFile : null,
            CallTimeout = Patience.Long,
            LoggerFactory = loggers,
            ConfigureTransport = handler => handler.ConnectTimeout = Patience.Long,
        });
        using CancellationTokenSource end = new();
        Task call = start(etcd, end.Token);
        await Patience.UntilAsync(() => call.IsCompleted || logs.Lines.Count > 2);
        await end.CancelAsync();
        Exception error = await Assert.ThrowsAnyAsync<Exception>(() => call);
        return string.Join('\n', logs.Lines.Select(line => line.Text).Append(error.Message));
    }

    private static async Task<(bool IsAccepted, string Error)> CallAsync(TrustCase trust, string? authorityFile)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        Task<bool> served = trust.ServeAsync(listener);
        await using EtcdClient etcd = new(new EtcdClientOptions
        {
            Endpoints = $"https://{listener.LocalEndpoint}",
            CaFile = authorityFile,
            CallTimeout = Patience.Long,
            ConfigureTransport = handler => handler.ConnectTimeout = Patience.Long,
        });
        using CancellationTokenSource stop = new();
        Task call = etcd.GetAsync("a", stop.Token);
        if (!await served.Soon())
        {
            return (false, (await Assert.ThrowsAsync<EtcdException>(() => call)).Message);
        }

        // The server sends no response.
        await stop.CancelAsync();
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return (true, "");
    }
}
