using System.Net;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Cli.Tests;

public sealed class ProxyTests
{
    private static readonly Uri Proxy = new("http://proxy.example:3128");

    [Theory]
    [InlineData("http://127.0.0.1:2379", false)]
    [InlineData("https://127.8.9.10", false)]
    [InlineData("http://[::1]:2379", false)]
    [InlineData("http://[::ffff:127.0.0.2]", false)]
    [InlineData("http://LOCALHOST:2379", false)]
    [InlineData("http://localhost.", false)]
    [InlineData("http://bucket.localhost:9000", false)]
    [InlineData("http://192.0.2.1:2379", true)]
    [InlineData("http://notlocalhost", true)]
    [InlineData("http://localhost.example", true)]
    [InlineData("http://127.0.0.1.example", true)]
    public void Only_other_machines_are_called_through_the_proxy(string url, bool usesProxy)
    {
        ProxyForOtherMachines proxy = new(new ProxyForAll());
        Assert.Equal((!usesProxy, usesProxy ? Proxy : null), (proxy.IsBypassed(new Uri(url)), proxy.GetProxy(new Uri(url))));
    }

    [Fact]
    public void Exceptions_and_credentials_of_the_proxy_stay()
    {
        NetworkCredential credentials = new("user", "password");
        ProxyForOtherMachines proxy = new(new WebProxy(Proxy, false, ["inner"], credentials));
        Assert.True(proxy.IsBypassed(new Uri("http://inner.example")));
        Assert.Same(credentials, proxy.Credentials);
    }

    /// <summary>Like the proxy that .NET makes from http_proxy.</summary>
    private sealed class ProxyForAll : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri GetProxy(Uri destination) => Proxy;

        public bool IsBypassed(Uri host) => false;
    }
}
