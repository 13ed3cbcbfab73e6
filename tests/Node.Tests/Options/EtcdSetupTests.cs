using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Options;

/// <summary>A setup that starts etcd starts a node, or gets a step that works.</summary>
public sealed class EtcdSetupTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-setup-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("--listen-peer-urls=http://0.0.0.0:7", "http://a:7")]
    [InlineData("--listen-peer-urls=http://[::]:7", "http://a:7")]
    [InlineData("--listen-peer-urls=http://0.0.0.0:7 --initial-advertise-peer-urls=http://c:7", "http://c:7")]
    [InlineData("--listen-peer-urls=http://0.0.0.0:7 --name=other", "http://localhost:2380")]
    [InlineData("--listen-peer-urls=http://0.0.0.0:8", "http://localhost:2380")]
    [InlineData("--listen-peer-urls=https://0.0.0.0:7 --peer-auto-tls", "http://localhost:2380")]
    [InlineData("--listen-peer-urls=http://127.0.0.1:7", "http://localhost:2380")]
    public void A_member_advertises_its_entry_of_the_list_if_it_listens_there(string flags, string expected)
    {
        NodeOptions options = Parse($"--allow-insecure-listen --initial-cluster=b=http://b:7,default=http://a:7 {flags}").Options!;

        Assert.Equal([expected], UrlText.Of(options.Member.InitialAdvertisePeerUrls));
        Assert.Equal(expected, options.Effective().Single(option => option.Name == "initial-advertise-peer-urls").Value);
        Assert.Equal(expected == "http://a:7", options.Member.ArePeerUrlsDerived);
        Assert.Equal(expected != "http://a:7", FirstStartRules.Check(options, WithoutDns()).Any());
    }

    [Theory]
    [InlineData("http://127.0.0.1:7", @"^http://127\.0\.0\.1:7$")]
    [InlineData("http://0.0.0.0:7", @"^http://(localhost|[1-9][\d.]+):7$")]
    [InlineData("http://0.0.0.0:7\nadvertise-client-urls: http://a:8", "^http://a:8$")]
    public void A_file_needs_no_advertised_client_url(string listen, string expected)
    {
        NodeOptions options = Parse("--config-file=f", $"allow-insecure-listen: true\nlisten-client-urls: {listen}").Options!;

        Assert.Matches(expected, UrlText.Of(Assert.Single(options.Member.AdvertiseClientUrls)));
    }

    [Theory]
    [InlineData("--client-cert-auth --trusted-ca-file=ca --enable-grpc-gateway=false", "http://127.0.0.1:8")]
    [InlineData("--trusted-ca-file=ca --enable-grpc-gateway=false", "http://127.0.0.1:8")]
    [InlineData("--client-cert-auth --trusted-ca-file=ca", "")]
    [InlineData("--enable-grpc-gateway=false", "")]
    [InlineData("--client-cert-auth --trusted-ca-file=ca --enable-grpc-gateway=false --listen-client-urls=https://127.0.0.1:7,http://127.0.0.1:8", "")]
    public void Only_a_plain_port_on_which_etcd_serves_no_keys_is_restricted(string flags, string expected)
    {
        const string Ports = "--auto-tls --listen-client-urls=https://127.0.0.1:7 --advertise-client-urls=https://127.0.0.1:7 "
            + "--listen-client-http-urls=http://127.0.0.1:8,https://127.0.0.1:9";

        Assert.Equal(expected, string.Join(',', UrlText.Of(Parse($"{Ports} {flags}").Options!.Member.HealthOnlyUrls)));
    }

    [Theory]
    [InlineData("--discovery=http://d", "")]
    [InlineData("--discovery-srv=cluster.invalid", "")]
    [InlineData("--discovery-endpoints=http://d --initial-cluster=default=http://localhost:2380", "")]
    [InlineData("--discovery-token=t --join=http://127.0.0.1:7 --cluster-size=3", "")]
    [InlineData("--config-file=f", "discovery-srv: cluster.invalid")]
    [InlineData("--config-file=f", "discovery-config: {token: a}")]
    [InlineData("--config-file=f", "discovery-config: {token: '', Endpoints: ['', 'http://d']}")]
    [InlineData("--config-file=f", "discovery-config: {token: '', client: {endpoints: ['http://d']}}")]
    [InlineData("--config-file=f", "discovery-config: {client: {endpoints: 'http://d'}}")]
    [InlineData("--config-file=f", "discovery-config: http://d")]
    public void Discovery_is_a_warning_and_a_problem_for_a_first_start(string flags, string file)
    {
        NodeOptionsResult result = Parse(flags, file);

        Assert.Contains(result.Warnings, warning => warning.Contains("Discovery is not supported", StringComparison.Ordinal));
        string problem = ConfigFileAdvice.AddTo(FirstStartRules.FindDiscoveryProblem(result.Options!)!, result.Options!);
        Assert.Contains("--initial-cluster or --join", problem, StringComparison.Ordinal);
        Assert.DoesNotContain("config-file: ", problem, StringComparison.Ordinal);
        Assert.Equal(
            (flags + file).Contains("discovery-srv", StringComparison.Ordinal),
            problem.Contains("--join https://NAME:2380 --cluster-size 3", StringComparison.Ordinal));
        Assert.Null(FirstStartRules.FindDiscoveryProblem(Parse("--discovery-srv= --discovery-fallback=exit").Options!));
    }

    [Theory]
    [InlineData("discovery-config: {}")]
    [InlineData("discovery-config:\n  token: ''")]
    [InlineData("Discovery-Config: {token: null, endpoints: []}")]
    [InlineData("discovery-config: {token: '', client: {endpoints: [''], dial-timeout: 2000000000, secure: {cert: a}}}")]
    public void A_discovery_section_without_a_token_or_endpoints_asks_for_nothing(string file)
    {
        NodeOptionsResult result = Parse("--config-file=f", file);

        Assert.Empty(result.Warnings);
        Assert.Null(FirstStartRules.FindDiscoveryProblem(result.Options!));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Discovery_stops_only_a_member_that_was_never_written_to()
    {
        string directory = Path.Combine(_root.FullName, "data");
        Task<AuthNode> StartWithDiscoveryAsync() => AuthNode.StartAsync(directory, ["--discovery-srv=cluster.invalid"]);

        await Assert.ThrowsAsync<BadOptionsException>(StartWithDiscoveryAsync);
        await (await AuthNode.StartAsync(directory, [])).StopAsync();
        await Assert.ThrowsAsync<BadOptionsException>(StartWithDiscoveryAsync);

        AuthNode written = await AuthNode.StartAsync(directory, []);
        Assert.Null(await written.PutAsync("key", CallContext.None));
        await written.StopAsync();
        await using AuthNode restarted = await StartWithDiscoveryAsync();
        Assert.Equal(1, restarted.Runtime.State.Machine.Kv.KeyCount);
    }

    [Fact]
    public void A_refusal_shows_the_line_that_ends_it()
    {
        const string Open = "listen-client-urls: http://0.0.0.0:7\n";
        const string Line = "allow-insecure-listen: true";
        NodeOptionsResult refused = Parse("--config-file=f --allow-insecure-listen", Open);

        Assert.EndsWith($"'{Line}'.", Assert.Single(refused.Errors), StringComparison.Ordinal);
        Assert.EndsWith($"'{Line}'.", Assert.Single(refused.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("'listen-client-urls:", refused.Errors[0], StringComparison.Ordinal);
        Assert.Empty(Parse("--config-file=f", Open + Line).Errors);
        Assert.DoesNotContain(Line, Assert.Single(Parse("--listen-peer-urls=http://0.0.0.0:7").Errors), StringComparison.Ordinal);
    }

    [Fact]
    public void A_refused_first_start_shows_the_missing_line()
    {
        NodeOptions options = Parse("--config-file=f", "initial-cluster: default=http://a:7").Options!;

        BadOptionsException error = Assert.Throws<BadOptionsException>(() => FirstStartRules.Require(options, WithoutDns()));

        Assert.EndsWith("of f: 'initial-advertise-peer-urls: VALUE'.", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcd", "")]
    [InlineData("etcd --name etcd", "--name etcd")]
    [InlineData("/usr/local/bin/etcd -name a", "-name a")]
    [InlineData("--interpret /usr/local/bin/etcd --name a", "--name a")]
    [InlineData("--data-dir=/var/lib/etcd", "--data-dir=/var/lib/etcd")]
    [InlineData("etcdctl get a", "etcdctl get a")]
    public void A_command_may_begin_with_etcd(string command, string expected) =>
        Assert.Equal(expected, string.Join(' ', EtcdArguments.WithoutProgram(command.Split(' '))));

    [Theory]
    [InlineData("work", "--name=a", false, true)]
    [InlineData("work", "--name=b", false, false)]
    [InlineData("work", "--name=a --data-dir=a.webetcd", false, false)]
    [InlineData("work", $"--name=a --data-dir={UnusedEtcdData.ImageDataDir}", false, false)]
    [InlineData("", "--name=a", false, false)]
    [InlineData("", $"--name=a --data-dir={UnusedEtcdData.ImageDataDir}", true, false)]
    [InlineData("", "--name=a --data-dir=/data", true, false)]
    public void Etcds_directory_beside_an_empty_default_one_is_refused(string folder, string flags, bool isImage, bool isNamed)
    {
        string etcds = Directory.CreateDirectory(Path.Combine(_root.FullName, folder, "a.etcd")).FullName;
        string work = Path.Combine(_root.FullName, "work");

        (string[] errors, string[] warnings) = UnusedEtcdData.Check(Parse(flags).Options!, work, isImage ? _root.FullName : null);

        Assert.Equal((isNamed ? 1 : 0, 0), (errors.Length, warnings.Length));
        Assert.All(errors, error => Assert.Contains($"{etcds} is not used", error, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("a.webetcd", 1, 0)]
    [InlineData("a.webetcd/member", 0, 1)]
    public void A_node_with_data_only_warns_of_etcds_directory(string own, int errors, int warnings)
    {
        _root.CreateSubdirectory("a.etcd");
        _root.CreateSubdirectory(own);

        (string[] Errors, string[] Warnings) result = UnusedEtcdData.Check(Parse("--name=a").Options!, _root.FullName, imageRoot: null);

        Assert.Equal((errors, warnings), (result.Errors.Length, result.Warnings.Length));
    }

    [Fact]
    public void The_variable_of_the_image_counts_as_a_default_only_in_the_image()
    {
        _root.CreateSubdirectory("a.etcd");
        Dictionary<string, string?> variables = new() { ["ETCD_DATA_DIR"] = UnusedEtcdData.ImageDataDir };
        NodeOptions options = NodeOptionsParser.Parse(["--name=a"], variables, readFile: _ => "").Options!;

        Assert.Single(UnusedEtcdData.Check(options, Path.Combine(_root.FullName, "work"), _root.FullName).Errors);
        Assert.Empty(UnusedEtcdData.Check(options, _root.FullName, imageRoot: null).Errors);
    }

    [Fact]
    public void Lines_are_not_offered_as_alternatives() => Assert.EndsWith(
        "'cert-file: VALUE', 'key-file: VALUE'.",
        ConfigFileAdvice.AddTo("Set --cert-file and --key-file.", Parse("--config-file=f", "name: a").Options!),
        StringComparison.Ordinal);

    [Fact]
    public void The_image_has_the_data_directory_that_counts_as_its_default() => Assert.Contains(
        $"\"ETCD_DATA_DIR\" Value=\"{UnusedEtcdData.ImageDataDir}\"",
        File.ReadAllText(Path.Combine(SolutionFolder.Path, "src", "Node", "Node.csproj")),
        StringComparison.Ordinal);

    private static PeerUrlMatcher WithoutDns() => new(0, static _ => [], static () => { });

    private static NodeOptionsResult Parse(string flags, string file = "") =>
        NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?>(), readFile: _ => file);
}
