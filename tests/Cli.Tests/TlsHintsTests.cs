using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Copies;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Cli.Tests;

/// <summary>Commands name what helps when a member closes the connection.</summary>
public sealed class TlsHintsTests
{
    public static TheoryData<Closing, SslProtocols, bool> Cases => [.. ClosingPort.Cases];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Only_a_trusted_member_that_has_never_answered_is_said_to_refuse(Closing closing, SslProtocols protocol, bool hasCertificate)
    {
        await using var port = new ClosingPort(closing, protocol);
        string[] flags = FlagsOf(port, hasCertificate);
        string hint = hasCertificate
            ? $"may have refused the certificate {port.CertificateFile}: its log has the reason"
            : "may require a client certificate: name it with --cert and --key-file. Its log has the reason";
        bool refuses = closing == Closing.RefusesCertificate;

        string? health = await new HealthClient(HealthOptions.Parse([.. flags, "--timeout=60"])).FindProblemAsync(new Uri(port.Url));
        Assert.True(refuses == health!.Contains(hint, StringComparison.Ordinal), health);

        string screen = await RunDoctorAsync(flags);
        Assert.True(refuses == screen.Contains(hint, StringComparison.Ordinal), screen);
        Assert.True(refuses != screen.Contains("check that the node is running", StringComparison.Ordinal), screen);
        Assert.True((closing == Closing.AfterAnswer) == screen.Contains("snapshot restore", StringComparison.Ordinal), screen);
    }

    [Fact]
    public async Task A_member_that_is_not_trusted_is_not_said_to_refuse()
    {
        await using var port = new ClosingPort(Closing.RefusesCertificate, SslProtocols.None);

        string? health = await new HealthClient(HealthOptions.Parse(["--timeout=60"])).FindProblemAsync(new Uri(port.Url));
        Assert.Matches("PartialChain.*with --cacert", health);
    }

    [Fact]
    public async Task A_member_that_has_refused_and_is_stopped_later_is_silent()
    {
        var port = new ClosingPort(Closing.RefusesCertificate, SslProtocols.None);
        var tls = new ClientTls(port.AuthorityFile);
        using var http = new HttpClient(tls.AddHints(HttpHandlers.Create(tls.Read())));
        async Task<string?> FindHintAsync() => CertificateRefusalHandler.FindHint(
            await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(new Uri(port.Url), TestContext.Current.CancellationToken)));

        await using (port)
        {
            Assert.NotNull(await FindHintAsync());
        }

        Assert.Null(await FindHintAsync());
    }

    [Fact]
    public void A_closed_connection_without_TLS_has_a_hint()
    {
        var ended = new HttpRequestException(HttpRequestError.ResponseEnded, "The response ended prematurely.");
        var reset = new HttpRequestException("Cannot send.", new IOException("Cannot read.", new SocketException((int)SocketError.ConnectionReset)));

        Assert.EndsWith("write https:// in its address.", TlsHints.Describe(ended, new Uri("http://a:1")), StringComparison.Ordinal);
        Assert.EndsWith("write https:// in its address.", TlsHints.Describe(reset, new Uri("http://a:1")), StringComparison.Ordinal);
        Assert.Equal(ended.Message, TlsHints.Describe(ended, new Uri("https://a:1")));
    }

    [Fact]
    public void An_answer_of_the_member_has_no_hint()
    {
        var refusal = new HttpRequestException("the certificate names no user", null, HttpStatusCode.Forbidden);

        Assert.Equal(refusal.Message, TlsHints.Describe(refusal, new Uri("https://a:1")));
    }

    private static string[] FlagsOf(ClosingPort port, bool hasCertificate) => hasCertificate
        ? ["--endpoints", port.Url, "--cacert", port.AuthorityFile, "--cert", port.CertificateFile, "--key-file", port.KeyFile]
        : ["--endpoints", port.Url, "--cacert", port.AuthorityFile];

    private static async Task<string> RunDoctorAsync(string[] flags)
    {
        var backup = new DataCopy(CopyKind.Backup, "backup.db", new CopySummary(5, 1, 1, 0, 9), 9) { RestoreArguments = "backup.db" };
        using StringWriter output = new();
        await DoctorCommand.RunAsync(
            [.. flags, "--backup-dir=backups"], output, output, (_, _) => Task.FromResult<IReadOnlyList<CopyListing>>([new([backup], [])]));
        return output.ToString();
    }
}
