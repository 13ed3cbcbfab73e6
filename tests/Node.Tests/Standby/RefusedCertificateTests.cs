using System.Security.Authentication;
using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Standby;

public sealed class RefusedCertificateTests
{
    public static TheoryData<Closing, SslProtocols, bool> Cases => [.. ClosingPort.Cases];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_standby_names_its_certificate_only_for_a_source_that_refuses(Closing closing, SslProtocols protocol, bool hasCertificate)
    {
        await using var port = new ClosingPort(closing, protocol);
        await using EtcdSource source = new FollowOptions
        {
            Endpoints = [new Uri(port.Url)],
            TrustedCaFile = port.AuthorityFile,
            CertFile = hasCertificate ? port.CertificateFile : null,
            KeyFile = hasCertificate ? port.KeyFile : null,
            ConnectTimeout = Patience.Long,
        }.OpenSource();

        FollowSourceException failure =
            await Assert.ThrowsAsync<FollowSourceException>(() => source.ReadStateAsync(TestContext.Current.CancellationToken));

        string hint = hasCertificate ? $"{port.CertificateFile}: its log" : "--follow-cert-file and --follow-key-file. Its log";
        Assert.True((closing == Closing.RefusesCertificate) == failure.Message.Contains(hint, StringComparison.Ordinal), failure.ToString());
    }
}
