using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Cli.Tests;

/// <summary>The authority for browsers, judged by the system's verifier. A journey does the same with Chromium.</summary>
public sealed class BrowserNamesTests
{
    private const string Names = "dev,N1.Example.com.,*.lb.example.com,bücher.example,10.0.0.7,10.1.0.0/20,[fd00::1]";

    [Theory]
    [InlineData(Names, "dev", true)]
    [InlineData(Names, "n1.example.com", true)]
    [InlineData(Names, "a.lb.example.com", true)]
    [InlineData(Names, "*.lb.example.com", true)]
    [InlineData(Names, "bücher.example", true)]
    [InlineData(Names, "10.0.0.7", true)]
    [InlineData(Names, "10.1.15.255", true)]
    [InlineData(Names, "fd00::1", true)]
    [InlineData(Names, "bank.dev", false)]
    [InlineData(Names, "www.n1.example.com", false)]
    [InlineData(Names, "xn1.example.com", false)]
    [InlineData(Names, "example.com", false)]
    [InlineData(Names, "*.example.com", false)]
    [InlineData(Names, "lb.example.com", false)]
    [InlineData(Names, "10.0.0.8", false)]
    [InlineData(Names, "10.1.16.0", false)]
    [InlineData(Names, "fd00::2", false)]
    [InlineData("n1", "192.0.2.1", false)]
    [InlineData("n1", "2001:db8::1", false)]
    [InlineData("10.0.0.7", "bank.example", false)]
    [InlineData("etcd.example,*.etcd.example", "etcd.example", true)]
    [InlineData("etcd.example,*.etcd.example,n1.etcd.example", "n1.etcd.example", true)]
    [InlineData("", "localhost", true)]
    [InlineData("", "bank.example", false)]
    public void The_key_of_the_authority_signs_only_for_the_names(string list, string host, bool isTrusted)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        Authority authority = ClusterSecret.Create(now, now.AddDays(9)).Signing.Clients;
        var names = BrowserNames.Parse(FlagText.ParseList(list));
        using X509Certificate2 constrained = authority.ConstrainTo(names);
        using ECDsa key = Authority.CreateKey();
        using X509Certificate2 server = authority.IssueForNode(key, [host, "localhost", "127.0.0.1", "::1"], now, now.AddDays(1));

        Assert.Equal(isTrusted, names.Covers(host));
        Assert.Equal(isTrusted, CertificateTrust.FindProblem(server, [], [constrained], KeyPurpose.Server) is null);
        Assert.Null(CertificateTrust.FindProblem(server, [], [authority.Certificate], KeyPurpose.Server));
    }

    [Theory]
    [InlineData("https://n1:2379", "leave out scheme and port")]
    [InlineData("n1:2379", "leave out scheme and port")]
    [InlineData("*", "no host name")]
    [InlineData("*.com", "top-level domain")]
    [InlineData("0.0.0.0/0", "too wide")]
    [InlineData("etcd.example,n1.etcd.example", "add *.etcd.example")]
    public void Names_that_cannot_be_kept_apart_from_other_sites_are_refused(string list, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => BrowserNames.Parse(list.Split(','))).Message, StringComparison.Ordinal);
}
