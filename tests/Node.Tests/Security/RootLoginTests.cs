using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

public sealed class RootLoginTests : IDisposable
{
    private const string Password = "pässword of the file ";
    private readonly string _file = Path.GetTempFileName();

    public RootLoginTests() => File.WriteAllText(_file, Password + "\n");

    public void Dispose() => File.Delete(_file);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Members_that_start_at_once_turn_authentication_on()
    {
        await using AuthNode node = await AuthNode.StartAsync();

        await Task.WhenAll(StartAsync(node), StartAsync(node), StartAsync(node));

        CallContext root = await node.LoginAsync("root", Password);
        Assert.Equal(["root"], (await node.Auth.RoleListAsync(new AuthRoleListRequest(), root)).Roles);
        var put = new PutRequest { Key = AuthNode.Bytes("a") };
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(async () => await node.Keys.PutAsync(put, CallContext.None));
        Assert.Equal(EtcdErrors.UserEmpty, refusal.Error);
    }

    [Fact]
    public async Task A_later_start_keeps_a_changed_password()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await StartAsync(node);
        var change = new AuthUserChangePasswordRequest { Name = "root", Password = "changed" };
        await node.Auth.UserChangePasswordAsync(change, await node.LoginAsync("root", Password));
        AuthState before = node.Get<AuthStore>().State;

        await StartAsync(node);

        Assert.Same(before, node.Get<AuthStore>().State);
    }

    [Fact]
    public async Task A_start_that_undoes_auth_disable_warns()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        using var logs = new CapturedLogs();
        node.Get<ILoggerFactory>().AddProvider(logs);
        await StartAsync(node);
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", Password));

        await StartAsync(node);

        Assert.True(node.Get<AuthStore>().IsEnabled);
        Assert.Equal(
            [LogLevel.Information, LogLevel.Warning],
            logs.Lines.Where(line => line.Text.Contains("'auth disable' lasts only", StringComparison.Ordinal)).Select(line => line.Level));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_root_from_the_time_without_authentication_gets_the_password(bool hasNoPassword)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var root = new AuthUserAddRequest { Name = "root", Password = "earlier", Options = new UserAddOptions { NoPassword = hasNoPassword } };
        await node.Auth.UserAddAsync(root, CallContext.None);

        await StartAsync(node);

        Assert.NotEmpty((await node.LoginAsync("root", Password)).Token!);
        await Assert.ThrowsAsync<EtcdException>(() => node.LoginAsync("root", "earlier"));
    }

    [Fact]
    public async Task The_file_is_read_once_like_a_pipe()
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(["--root-password-file", _file], new Dictionary<string, string?>());
        await File.WriteAllTextAsync(_file, "", TestContext.Current.CancellationToken);
        Assert.Empty(RootPassword.Check(parsed.Options!));
        Assert.Equal(Password, parsed.Options!.Security.RootPassword!.Read());
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_file_from_Windows_gives_the_same_password(string encoding)
    {
        File.WriteAllText(_file, Password + "\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal(Password, RootPassword.Read(_file));
    }

    [Theory]
    [InlineData("\n", 1, "is empty")]
    [InlineData("secret\n", 2, "more than one line")]
    [InlineData("secret", 13, "more than 72 bytes")]
    [InlineData("secret\u00ff", 1, "not text")]
    public void An_unusable_file_is_refused_without_its_content(string text, int times, string reason)
    {
        File.WriteAllText(_file, string.Concat(Enumerable.Repeat(text, times)), Encoding.Latin1);
        string error = ErrorOf("--root-password-file", _file);
        Assert.Contains(reason, error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_file_a_directory_and_a_copy_are_refused()
    {
        Assert.Contains(_file + ".missing", ErrorOf("--root-password-file", _file + ".missing"), StringComparison.Ordinal);
        Assert.Contains("is a directory", ErrorOf("--root-password-file", Path.GetTempPath()), StringComparison.Ordinal);
        Assert.Contains("--follow", ErrorOf("--root-password-file", _file, "--follow", "http://127.0.0.1:1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret \n", 1)]
    [InlineData("\tsecret", 1)]
    [InlineData("a secret\r\n", 0)]
    public void A_blank_around_the_password_is_a_warning(string text, int count)
    {
        File.WriteAllText(_file, text);
        IReadOnlyList<string> warnings = NodeOptionsParser.Parse(["--root-password-file", _file], new Dictionary<string, string?>()).Warnings;
        Assert.Equal(count, warnings.Count);
        Assert.All(warnings, warning => Assert.DoesNotContain("secret", warning, StringComparison.Ordinal));
    }

    private static string ErrorOf(params string[] flags) => Assert.Single(NodeOptionsParser.Parse(flags, new Dictionary<string, string?>()).Errors);

    private Task StartAsync(AuthNode node) => ActivatorUtilities
        .CreateInstance<RootLogin>(node.Get<IServiceProvider>(), new SecurityOptions { RootPasswordFile = _file })
        .StartAsync(TestContext.Current.CancellationToken)
        .Soon();
}
