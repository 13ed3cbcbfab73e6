using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Tests;

/// <summary>All commands that call members read the same flags in the same way.</summary>
public sealed class ClientOptionsTests
{
    [Theory]
    [InlineData("--endpoints a:1,b --endpoints=:3", "http://a:1,http://b:2379,http://127.0.0.1:3")]
    [InlineData("--endpoint https://proxy.example.test", "https://proxy.example.test:443")]
    [InlineData("--endpoints unix:///run/a.sock,unixs://localhost:1", "unix:///run/a.sock,unixs://localhost:1")]
    [InlineData("--endpoints a:1,http://b:2 --cacert ca", "https://a:1,http://b:2 ca")]
    [InlineData("--endpoints a:1 --insecure-skip-tls-verify", "https://a:1")]
    [InlineData("--endpoints a:1 --cert c --key k", "https://a:1 c k")]
    [InlineData("--endpoints a:1 --ca-file ca --cert-file c --key-file k", "https://a:1 ca c k")]
    [InlineData("--endpoints a:1 --user root:a:b", "http://a:1 root:a:b")]
    [InlineData("--endpoints a:1 --login root", "http://a:1 root")]
    [InlineData("--endpoints a:1 --user root --password p", "http://a:1 root:p")]
    [InlineData("--password p", "--password needs --user with a name alone, without a colon.")]
    [InlineData("--endpoints unix://", "--endpoints 'unix://': must be client URLs like http://127.0.0.1:2379.")]
    public void The_flags_of_etcdctl_work_in_every_command(string line, string expected)
    {
        string[] args = line.Split(' ');

        Assert.Equal(expected, Describe(HealthOptions.Parse(args)));
        Assert.Equal(expected, Describe(DoctorOptions.Parse(args)));
        Assert.Equal(expected, Describe(TakeOverOptions.Parse([.. args, "--fence"])));
        Assert.Equal(expected, Describe(ChangesOptions.Parse(args, DateTimeOffset.UnixEpoch)));
    }

    private static string Describe<T>(ClientOptions<T> options)
        where T : ClientOptions<T>
    {
        string?[] values =
        [
            string.Join(',', UrlText.Of(options.Members)), options.Login, options.Tls.AuthorityFile, options.Tls.CertificateFile, options.Tls.KeyFile,
        ];
        return string.Join(' ', options.Errors.Count > 0 ? options.Errors : values.OfType<string>());
    }
}
