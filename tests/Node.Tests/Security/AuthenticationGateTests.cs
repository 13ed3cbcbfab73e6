using WebEtcd.Cli.Playground;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Security;

/// <summary>A client port beyond loopback needs a login or client certificates. These nodes open no client port.</summary>
public sealed class AuthenticationGateTests
{
    private const string Variable = RootPassword.IgnoredVariable;
    private const string OpenPort = "--listen-client-urls=https://0.0.0.0:1 --advertise-client-urls=https://n1:1";
    private const string LocalPort = "--listen-client-urls=https://127.0.0.1:1,unixs:///run/a.sock --advertise-client-urls=https://n1:1";
    private const string PeerPort = "--listen-peer-urls=https://127.0.0.1:2 --peer-cert-file=c --peer-key-file=k";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(OpenPort + " --cert-file=c --key-file=k", true)]
    [InlineData(OpenPort + " --auto-tls", true)]
    [InlineData(LocalPort + " --auto-tls --listen-client-http-urls=https://10.0.0.1:3", true)]
    [InlineData(OpenPort + " --auto-tls --trusted-ca-file=ca", false)]
    [InlineData(OpenPort + " --auto-tls --allow-insecure-listen", false)]
    [InlineData(LocalPort + " --auto-tls", false)]
    public void The_gate_holds_for_every_certificate(string flags, bool needsUsers) =>
        Assert.Equal(needsUsers, TlsRules.FindUrlThatNeedsUsers(Parse(flags).Options!) is not null);

    [Theory]
    [InlineData(LocalPort + " --auto-tls --client-cert-auth", "in --trusted-ca-file")]
    [InlineData(OpenPort + " --auto-tls --client-cert-auth --allow-insecure-listen", "in --trusted-ca-file")]
    [InlineData(PeerPort + " --peer-client-cert-auth", "in --peer-trusted-ca-file")]
    [InlineData(PeerPort + " --peer-client-cert-auth --peer-trusted-ca-file=ca", null)]
    [InlineData(OpenPort + " --auto-tls --client-cert-auth --trusted-ca-file=ca", null)]
    public void Required_certificates_need_a_CA(string flags, string? step)
    {
        IReadOnlyList<string> errors = Parse(flags).Errors;

        Assert.Equal(step is null ? 0 : 1, errors.Count);
        Assert.All(errors, error => Assert.Contains(step!, error, StringComparison.Ordinal));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_refusal_has_the_steps_that_fit_the_cluster_and_authentication_ends_it()
    {
        await using AuthNode node = await AuthNode.StartAsync($"{OpenPort} --auto-tls".Split(' '));
        AuthenticationGate gate = node.Get<AuthenticationGate>();

        IOException whileEmpty = await Assert.ThrowsAsync<IOException>(() => gate.StartAsync(Cancellation).Soon());
        await node.PutAsync("a", CallContext.None);
        IOException withData = await Assert.ThrowsAsync<IOException>(() => gate.StartAsync(Cancellation).Soon());

        Assert.Contains("--root-password-file", whileEmpty.Message, StringComparison.Ordinal);
        Assert.Matches("Set --allow-insecure-listen.*clients users.*enable authentication.*Remove that setting", withData.Message);
        Assert.DoesNotContain("--root-password-file", withData.Message, StringComparison.Ordinal);

        await node.EnableAsync();
        await gate.StartAsync(Cancellation).Soon();
        Assert.Empty(gate.FindProblems());
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        Assert.Equal(FindingCodes.KeysOpen, Assert.Single(gate.FindProblems()).Code);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_standby_names_only_steps_that_it_accepts()
    {
        await using AuthNode node = await AuthNode.StartAsync($"{OpenPort} --auto-tls --follow=http://127.0.0.1:{LoopbackPorts.Free()}".Split(' '));

        string steps = node.Get<AuthenticationGate>().Steps;

        Assert.Matches("--client-cert-auth and a CA.*--allow-insecure-listen", steps);
        Assert.DoesNotContain("--root-password-file", steps, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret", true)]
    [InlineData("", false)]
    public void A_root_password_in_a_variable_needs_the_gate_on_any_port(string password, bool isNeeded)
    {
        NodeOptions options = NodeOptionsParser.Parse(["--allow-insecure-listen"], new Dictionary<string, string?> { [Variable] = password }).Options!;

        Assert.Equal(isNeeded, AuthenticationGate.IsNeeded(options));
    }

    [Fact]
    public async Task A_root_password_in_a_variable_stops_only_a_cluster_without_authentication()
    {
        await using AuthNode node = await AuthNode.StartWithVariableAsync(Variable, "hidden");
        AuthenticationGate gate = node.Get<AuthenticationGate>();

        IOException whileEmpty = await Assert.ThrowsAsync<IOException>(() => gate.StartAsync(Cancellation).Soon());
        await node.PutAsync("a", CallContext.None);
        IOException withData = await Assert.ThrowsAsync<IOException>(() => gate.StartAsync(Cancellation).Soon());

        Assert.Matches($"any client can.*{Variable} does not enable it.*--root-password-file", whileEmpty.Message);
        Assert.Matches($"all keys. Remove {Variable} .*etcdctl auth enable", withData.Message);
        Assert.DoesNotMatch("--root-password-file|--allow-insecure-listen", withData.Message);
        Assert.DoesNotContain("hidden", whileEmpty.Message + withData.Message, StringComparison.Ordinal);

        await node.EnableAsync();
        await gate.StartAsync(Cancellation).Soon();

        // No other machine reaches this port.
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        Assert.Empty(gate.FindProblems());
    }

    [Theory]
    [InlineData("--auto-tls", "gets its users from its source.$")]
    [InlineData(OpenPort + " --auto-tls", "--client-cert-auth and a CA")]
    public async Task A_standby_first_says_to_remove_the_variable(string flags, string laterStep)
    {
        await using AuthNode node = await AuthNode.StartWithVariableAsync(
            Variable, "hidden", $"{flags} --follow=http://127.0.0.1:{LoopbackPorts.Free()}".Split(' '));

        Assert.Matches($"^Remove {Variable} .*{laterStep}", node.Get<AuthenticationGate>().Steps);
    }

    [Fact]
    public void The_playground_does_not_pass_the_variable_on() =>
        Assert.Equal((true, false), (PlaygroundNode.IsForeign(Variable), PlaygroundNode.IsForeign(Variable + "_FILE")));

    private static NodeOptionsResult Parse(string flags) => NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?>());
}
