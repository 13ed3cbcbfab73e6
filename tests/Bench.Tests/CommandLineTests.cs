using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Kubernetes;
using WebEtcd.Bench.Sockets;

namespace WebEtcd.Bench.Tests;

public sealed class CommandLineTests
{
    private static readonly string Existing = typeof(CommandLineTests).Assembly.Location;

    [Theory]
    [InlineData("--clients", "4", "--keys=9")]
    [InlineData("--clients=4", "--keys", "9")]
    public void Values_follow_a_space_or_an_equals_sign(params string[] arguments)
    {
        var options = LoadOptions.Parse(LoadKind.Put, new Flags(arguments));
        Assert.Equal((4, 4, 9), (options.Clients, options.Connections, options.Keys));
    }

    [Theory]
    [InlineData("put", "--clients")]
    [InlineData("put", "--clients", "0")]
    [InlineData("put", "--colour", "red")]
    [InlineData("put", "--endpoint", "ftp://127.0.0.1:2379")]
    [InlineData("put", "--endpoint", "https://127.0.0.1:2379", "--cacert", "there-is-no-such-file.pem")]
    [InlineData("put", "--endpoint", "https://127.0.0.1:2379", "--cert", "without-key.pem")]
    [InlineData("put", "--endpoint", "https://127.0.0.1:2379", "--cert", "no-such-file.pem", "--key", "no-such-file.pem")]
    [InlineData("put", "--endpoint", "http://127.0.0.1:2379", "--cacert", "there-is-no-such-file.pem")]
    [InlineData("browse", "--endpoint", "https://127.0.0.1:2379")]
    [InlineData("watch", "--json")]
    [InlineData("follow", "--json")]
    [InlineData("follow", "--value-size", "15")]
    [InlineData("put", "--watchers", "2")]
    [InlineData("login")]
    [InlineData("login", "--user", "root")]
    [InlineData("login", "--user", ":secret")]
    [InlineData("fly")]
    public async Task Invalid_flags_are_refused_before_anything_runs(params string[] arguments) => Assert.Equal(2, await BenchCommand.RunAsync(arguments));

    [Theory]
    [InlineData("10.0.0.7", "10.0.0.7", 2379, false)]
    [InlineData("http://10.0.0.7:80/", "10.0.0.7", 80, false)]
    [InlineData("https://etcd.example", "etcd.example", 2379, true)]
    [InlineData("https://etcd.example:443", "etcd.example", 443, true)]
    public void An_endpoint_says_host_port_and_whether_it_is_encrypted(string text, string host, int port, bool isEncrypted)
    {
        DnsEndPoint server = LoadOptions.Parse(LoadKind.Put, new Flags(["--endpoint", text])).Server;
        Assert.Equal((host, port, isEncrypted), (server.Host, server.Port, server is TlsEndPoint));
    }

    [Fact]
    public void A_password_can_contain_a_colon()
        => Assert.Equal(("ann", "a:b"), LoadOptions.Parse(LoadKind.Login, new Flags(["--user", "ann:a:b"])).User);

    [Theory]
    [InlineData("--help")]
    [InlineData("compare", "--help")]
    [InlineData("put", "-h")]
    public async Task Every_command_has_help(params string[] arguments) => Assert.Equal(0, await BenchCommand.RunAsync(arguments));

    [Fact]
    public void Rows_are_chosen_by_name_and_by_beginning()
    {
        Assert.Equal(["put-1", "put-3n-1", "put-3n-16", "put-3n-256"], Rows.Chosen(Options("put-1,put-3n-*")).Select(row => row.Id));
        IReadOnlyList<Row> all = Rows.Chosen(Options(""));
        Assert.Equal(all.Count, all.DistinctBy(row => row.Id).Count());
        Assert.Contains("'put-2'", Assert.Throws<UsageException>(() => Rows.Chosen(Options("put-2"))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--nodes", "200000")]
    [InlineData("--pods-per-second", "0")]
    [InlineData("--pods-per-second", "2000", "--pods-per-node", "1")]
    [InlineData("--system", "consul")]
    [InlineData("--compaction", "0.5")]
    public void A_cluster_that_cannot_run_is_refused(params string[] arguments)
        => Assert.Throws<UsageException>(() => KubernetesOptions.Parse(new Flags(["--etcd", Existing, "--webetcd", Existing, .. arguments])));

    [Theory]
    [InlineData("slow-disks", "--cases", "fast,leader")]
    [InlineData("slow-disks", "--cases", "")]
    [InlineData("slow-disks", "--seconds", "3")]
    [InlineData("slow-disks", "--rate", "0")]
    [InlineData("compare", "--sync-delay-ms", "5ms")]
    public async Task Invalid_disks_are_refused(params string[] arguments)
        => Assert.Equal(2, await BenchCommand.RunAsync([.. arguments, "--etcd", Existing, "--webetcd", Existing]));

    [Theory]
    [InlineData("0", null)]
    [InlineData("5", 5)]
    public void Both_systems_get_the_same_delay_of_syncs(string text, int? delayMs)
    {
        var options = CompareOptions.Parse(new Flags(["--etcd", Existing, "--webetcd", Existing, "--sync-delay-ms", text]));
        Assert.Equal((delayMs, delayMs), (options.Etcd.SyncDelayMs, options.WebEtcd.SyncDelayMs));
    }

    [Fact]
    public void Servers_can_be_limited_to_a_range_of_ports()
    {
        Assert.Equal((13000, 13099), ServerProcess.PortRange("13000-13099"));
        Assert.All((string[])["13000", "2-1", "0-9", "1-70000", "a-b"], text => Assert.Throws<UsageException>(() => ServerProcess.PortRange(text)));
    }

    private static CompareOptions Options(string rows) => CompareOptions.Parse(new Flags(["--etcd", Existing, "--webetcd", Existing, "--rows", rows]));
}
