using System.Buffers;
using System.Text;
using WebEtcd.Node.ClientPort;

namespace WebEtcd.Node.Tests.ClientPort;

public sealed class ProtocolSnifferTests
{
    [Theory]
    [InlineData("", "Undecided")]
    [InlineData("P", "Undecided")]
    [InlineData("PR", "Undecided")]
    [InlineData("PRI", "Undecided")]
    [InlineData("PRI ", "Http2")]
    [InlineData("PRI * HTTP/2.0\r\n", "Http2")]
    [InlineData("PRIX", "Http1")]
    [InlineData("PROPFIND / HTTP/1.1", "Http1")]
    [InlineData("PO", "Http1")]
    [InlineData("G", "Http1")]
    [InlineData("pri ", "Http1")]
    [InlineData("\0", "Http1")]
    [InlineData("GET", "Http1")]
    [InlineData("GET /", "Http1")]
    [InlineData("OPTIONS * HTTP/1.1\r\n", "Http1")]
    [InlineData("CONNECT example.com:443 HTTP/1.1\r\n", "Http1")]
    [InlineData("GET http://example.com HTTP/1.1\r\n", "Http1")]
    [InlineData("HELO example.com\r\n", "Unknown")]
    [InlineData("SOME OTHER PROTOCOL\r\n", "Unknown")]
    [InlineData("\u0016\u0003\u0001", "Tls")]
    public void The_first_bytes_show_the_protocol(string bytes, string expected) =>
        Assert.Equal(Enum.Parse<ClientProtocol>(expected), ProtocolSniffer.Detect(new ReadOnlySequence<byte>(Encoding.Latin1.GetBytes(bytes))));
}
