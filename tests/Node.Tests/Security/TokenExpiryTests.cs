using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Node.Tests.Audit;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>What tells an operator that a named token ends while clients use it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class TokenExpiryTests
{
    private const double Day = 24 * 60;
    private const string Soon = "A named token that is in use expires soon";
    private const string Expired = "A named token that is in use has expired";

    private readonly ShiftedTime _time = new();

    /// <summary>All times are minutes after the creation.</summary>
    [Theory]
    [InlineData(90 * Day, 80 * Day, 80.9 * Day, null)]
    [InlineData(90 * Day, 80 * Day, 81.1 * Day, Soon)]
    [InlineData(90 * Day, 72 * Day, 81.1 * Day, null)]
    [InlineData(90 * Day, 89 * Day, 91 * Day, Expired)]
    [InlineData(90 * Day, 89 * Day, 98.1 * Day, null)]
    [InlineData(90 * Day, 200 * Day, 201 * Day, Expired)]
    [InlineData(1000 * Day, 969 * Day, 969.9 * Day, null)]
    [InlineData(1000 * Day, 969 * Day, 970.1 * Day, Soon)]
    [InlineData(10.0, 1.0, 10.5, Expired)]
    [InlineData(10.0, 1.0, 11.5, null)]
    [InlineData(90 * Day, null, 89 * Day, null)]
    [InlineData(null, 89 * Day, 89 * Day, null)]
    public async Task A_token_is_reported_if_it_is_used_near_its_end(double? end, double? use, double now, string? title)
    {
        await using AuthNode node = await TokenNode.StartAsync(_time);
        CreatedToken token = await node.CreateTokenAsync("alice", expiresAt: end is null ? null : _time.GetUtcNow().AddMinutes(end.Value));
        if (use is not null)
        {
            _time.Shift = TimeSpan.FromMinutes(use.Value);
            await node.GetAsync("/app/a", token.Caller());
        }

        _time.Shift = TimeSpan.FromMinutes(now);

        Assert.Equal(title, Find(node)?.Title);
    }

    [Fact]
    public async Task An_open_watch_is_a_use_and_only_root_gets_the_name()
    {
        await using AuthNode node = await TokenNode.StartAsync(_time);
        CreatedToken token = await node.CreateTokenAsync("alice", expiresAt: _time.GetUtcNow().AddDays(90), name: "deploy");
        await using IWatchSession session = node.Get<IWatchService>().Open(token.Caller());
        await session.SendAsync(new WatchRequest { CreateRequest = new() { Key = AuthNode.Bytes("/app/a") } }, CancellationToken.None);
        await session.Responses.ReadAsync().AsTask().Soon();

        _time.Shift = TimeSpan.FromDays(89);

        Finding finding = Find(node)!;
        Assert.Contains("“deploy” of alice expires on", finding.WithNames().Cause, StringComparison.Ordinal);
        Assert.DoesNotMatch("deploy|alice", finding.Title + finding.Cause + finding.NextStep);
        await node.RevokeAsync(token);
        Assert.Null(Find(node));
    }

    [Fact]
    public async Task A_use_on_another_member_counts_while_authentication_is_on()
    {
        await using AuthNode node = await TokenNode.StartAsync(_time);
        CreatedToken token = await node.CreateTokenAsync("alice", expiresAt: _time.GetUtcNow().AddDays(90));
        _time.Shift = TimeSpan.FromDays(89);
        await node.GetAsync("/app/a", token.Caller());
        await node.Get<TokenUses>().RecordAsync(CancellationToken.None);
        NamedTokens ofOtherMember = ActivatorUtilities.CreateInstance<NamedTokens>(node.Get<IServiceProvider>(), _time);
        TokenFindings findings = new(node.Runtime.State.Machine.Auth, ofOtherMember);

        Assert.Single(findings.FindProblems());
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        Assert.Empty(findings.FindProblems());
    }

    [Fact]
    public async Task The_audit_log_names_an_expired_token_but_not_a_guessed_one()
    {
        await using AuditedNode audited = await AuditedNode.StartAsync(
            services => services.AddSingleton(p => ActivatorUtilities.CreateInstance<NamedTokens>(p, _time)));
        AuthNode node = audited.Node;
        await node.EnableAsync();
        CreatedToken token = await node.CreateTokenAsync("root", expiresAt: _time.GetUtcNow().AddDays(1), name: "deploy");
        string guess = token.Secret[..^1] + (token.Secret[^1] == 'a' ? 'b' : 'a');
        Assert.Null(await node.PutAsync("a", token.Caller()));
        _time.Shift = TimeSpan.FromDays(2);

        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("a", new CallContext { Token = guess }));
        Assert.Null(Find(node));
        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("a", token.Caller()));
        await Assert.ThrowsAsync<EtcdException>(() => node.LoginAsync("root", token.Secret));
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        Assert.Null(await node.PutAsync("a", token.Caller()));

        static string NameIn(JsonElement line) =>
            line.TryGetProperty("expired_token", out JsonElement name) ? $"{line.GetProperty("token_user")}/{name}" : "";
        Assert.Equal(["", "", "root/deploy", "root/deploy", "", "", ""], (await audited.LinesAsync()).TakeLast(7).Select(NameIn));
        Assert.DoesNotContain(token.Secret, await audited.TextAsync(), StringComparison.Ordinal);
    }

    private static Finding? Find(AuthNode node) =>
        node.Get<IFindingSource>().FindProblems().SingleOrDefault(finding => finding.Code == FindingCodes.TokenDates);
}
