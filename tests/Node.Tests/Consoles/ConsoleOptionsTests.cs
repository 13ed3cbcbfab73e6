using WebEtcd.Node.Consoles;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Consoles;

public sealed class ConsoleOptionsTests
{
    private static readonly string ExistingFile = typeof(ConsoleOptionsTests).Assembly.Location;

    [Fact]
    public void A_short_unknown_flag_gets_no_unrelated_suggestion()
    {
        Assert.Contains("--zz is not a known flag; --help lists them.", ConsoleOptions.Parse(["backup.db", "--zz"], _ => null).Errors);
    }

    [Theory]
    [InlineData("a:1", "", "http://a:1")]
    [InlineData("a:1,b:2 c:3", "", "http://a:1,http://b:2,http://c:3")]
    [InlineData("https://a/ [::1]:7 :8 10.0.0.1", "", "https://a:2379,http://[::1]:7,http://127.0.0.1:8,http://10.0.0.1:2379")]
    [InlineData("--endpoints a:1 --endpoints=b,a:1 -w table", "", "http://a:1,http://b:2379")]
    [InlineData("unix:///run/a.sock,unixs://socket:1", "", "unix:///run/a.sock,unixs://socket:1")]
    [InlineData("a:1 --cacert ca.pem", "", "https://a:1")]
    [InlineData("a:1 --cert c --key-file k", "", "https://a:1")]
    [InlineData("a:1 --insecure-transport=false", "", "https://a:1")]
    [InlineData("http://a:1 --cacert ca.pem", "", "http://a:1")]
    [InlineData("", "", "http://127.0.0.1:2379")]
    [InlineData("", "ETCDCTL_ENDPOINTS=a:1,b:2 ETCDCTL_INSECURE_SKIP_TLS_VERIFY=1", "https://a:1,https://b:2")]
    [InlineData("", "ETCDCTL_ENDPOINT=a:1 ETCDCTL_CERT_FILE=c ETCDCTL_KEY_FILE=k", "https://a:1")]
    [InlineData("b:2", "ETCDCTL_ENDPOINTS=a:1", "http://b:2")]
    [InlineData("--endpoints=b:2", "ETCDCTL_ENDPOINTS=a:1 ETCDCTL_CACERT=", "http://b:2")]
    [InlineData("b:2", "ETCD_CACERT=ca.pem ETCD_LISTEN_CLIENT_URLS=http://a:1", "http://b:2")]
    public void Endpoints_are_read_in_the_spellings_of_etcdctl(string arguments, string variables, string expected)
    {
        ConsoleOptions options = Parse(arguments, variables);
        Assert.Empty(options.Errors);
        Assert.Equal(expected, string.Join(',', UrlText.Of(options.Endpoints)));
    }

    [Theory]
    [InlineData("--user root:a:b", "", "root", "a:b")]
    [InlineData("--login root:a", "", "root", "a")]
    [InlineData("--user root:", "", "root", "")]
    [InlineData("--user root", "", "root", null)]
    [InlineData("--user a:b --password c", "", "a:b", "c")]
    [InlineData("--user root", "ETCDCTL_USER=other ETCDCTL_PASSWORD=p", "root", "p")]
    [InlineData("", "ETCDCTL_USER=root:p", "root", "p")]
    public void User_and_password_are_split_as_by_etcdctl(string arguments, string variables, string user, string? password)
    {
        ConsoleOptions options = Parse("a:1 " + arguments, variables);
        Assert.Equal((user, password), (options.User, options.Password));
        Assert.Equal(["--endpoints=http://a:1"], options.ToEtcdctlFlags());
    }

    [Fact]
    public void The_copy_does_not_compact_by_itself()
    {
        CompactionOptions compaction = ConsoleHost.OptionsOf("data").Compaction;
        Assert.Equal((TimeSpan.Zero, false), (compaction.RetentionPeriod, compaction.KeepsSmallHistory));
    }

    [Theory]
    [InlineData("missing.db", "", "neither an existing file nor an endpoint")]
    [InlineData("https://root:hunter2@a:1", "", "without a user")]
    [InlineData("root:hunter2@a", "", "neither an existing file")]
    [InlineData("ftp://socket:1", "", "must be an endpoint")]
    [InlineData("a:99999", "", "must be an endpoint")]
    [InlineData("a:1 --cert c", "", "--cert and --key go together")]
    [InlineData("a:1 --user :hunter2", "", "needs a name")]
    [InlineData("a:1", "ETCDCTL_DIAL_TIMEOUT=5", "ETCDCTL_DIAL_TIMEOUT must be a duration")]
    [InlineData("", "ETCDCTL_DISCOVERY_SRV=example.test", "not looked up in DNS")]
    [InlineData("a:1 --at 1h", "", "folder of a continuous backup")]
    [InlineData("s3://bucket/folder --at soon", "", "must be latest")]
    [InlineData("--endpoints=", "", "at least one endpoint")]
    [InlineData("s3://bucket/file --allow-writes", "", "A backup is never changed")]
    [InlineData("s3://bucket/file a:1", "", "one backup or one cluster")]
    public void A_mistake_is_named_without_a_password(string arguments, string variables, string expected)
    {
        string error = Assert.Single(Parse(arguments, variables).Errors);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_ignores_the_variables_of_etcdctl()
    {
        var options = ConsoleOptions.Parse([ExistingFile, "--key-file", "secret"], static _ => "wrong");
        Assert.Empty(options.Errors);
        Assert.Equal((ExistingFile, "secret", null), (options.Backup, options.SecretFile, options.User));
    }

    [Fact]
    public void The_connection_is_read_only_unless_a_flag_says_otherwise()
    {
        FollowOptions source = Parse("a:1 --dial-timeout 9s", "ETCDCTL_ALLOW_WRITES=true").ToSource([]);
        Assert.Equal((true, false, TimeSpan.FromSeconds(9)), (source.IsConsole, source.ForwardsWrites, source.ConnectTimeout));
        Assert.True(Parse("--allow-writes a:1", "").ToSource([]).ForwardsWrites);
    }

    private static ConsoleOptions Parse(string arguments, string variables)
    {
        var values = Words(variables).Select(static pair => pair.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
        return ConsoleOptions.Parse(Words(arguments), name => values.GetValueOrDefault(name));
    }

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
