using System.Net;
using System.Net.Sockets;

namespace WebEtcd.Cli.Tests;

/// <summary>Commands name the flags that help when a member closes the connection.</summary>
public sealed class TlsHintsTests
{
    [Theory]
    [InlineData("https://a:1", null, "may require a client certificate: name it with --cert and --key-file.")]
    [InlineData("https://a:1", "me.pem", "may have refused the certificate me.pem: its log has the reason.")]
    [InlineData("http://a:1", null, "write https:// in its address.")]
    public void A_closed_connection_has_a_hint(string member, string? certificate, string hint)
    {
        var tls = new ClientTls(CertificateFile: certificate);
        var ended = new HttpRequestException(HttpRequestError.ResponseEnded, "The response ended prematurely.");
        var reset = new HttpRequestException("Cannot send.", new IOException("Cannot read.", new SocketException((int)SocketError.ConnectionReset)));

        Assert.EndsWith(hint, tls.Describe(ended, new Uri(member)), StringComparison.Ordinal);
        Assert.EndsWith(hint, tls.Describe(reset, new Uri(member)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_answer_of_the_member_has_no_hint()
    {
        var refusal = new HttpRequestException("the certificate names no user", null, HttpStatusCode.Forbidden);
        Assert.Equal(refusal.Message, new ClientTls().Describe(refusal, new Uri("https://a:1")));
    }
}
