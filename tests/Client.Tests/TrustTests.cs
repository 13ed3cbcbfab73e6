using System.Net;
using System.Net.Sockets;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Client.Tests;

/// <summary>The client trusts the same certificates as the server and its commands.</summary>
public sealed class TrustTests
{
    public static TheoryData<string> Cases => [.. TrustCase.Names];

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
