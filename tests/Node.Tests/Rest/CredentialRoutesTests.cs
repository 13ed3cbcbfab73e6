using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Sign-in, Basic authentication, <c>/api/v1/tokens</c> and <c>/api/v1/password</c>, on the services of a complete member.</summary>
public sealed class CredentialRoutesTests : IAsyncLifetime
{
    private static readonly string Alice = Basic("alice:apw");
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-credentials-");
    private AuthNode _node = null!;
    private WebApplication _app = null!;

    private string AuditFile => Path.Combine(_directory.FullName, "audit.log");

    public async ValueTask InitializeAsync()
    {
        _node = await TokenNode.StartAsync(null, $"--audit-log={AuditFile}");
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRestApiOf(_node).AddSingleton(new RouteMapper(
            static api => api.MapGet("/unchecked", static () => "open").WithResponse("A new route.", []), RestGroup.Keys));
        _app = builder.Build();
        _app.UseUndecodedPaths();
        _app.RequireDeclaredStatuses();
        _app.UseRestApi();
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        await _node.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Every_mapped_route_refuses_a_stranger()
    {
        // The first call maps the routes. The handler of this one checks nothing.
        Assert.Equal("open", (await SendAsync("GET", "unchecked", Alice)).Text);
        (string Method, string Path)[] calls =
        [
            .. from route in _app.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>()
               where route.RoutePattern.RawText != "{**path}"
               from method in route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]
               select (method, route.RoutePattern.RawText!["/api/v1/".Length..]),
        ];
        Assert.Contains(("GET", "unchecked"), calls);
        Assert.Contains(("POST", "leases/{id}/renew"), calls);

        List<string> open = [];
        foreach ((string method, string path) in calls)
        {
            foreach (string? authorization in (string?[])[null, "Bearer wrong"])
            {
                if (await SendAsync(method, path, authorization) is { Status: not 401 } answer)
                {
                    open.Add($"{method} {path} with {authorization ?? "no token"}: {answer.Status}");
                }
            }
        }

        Assert.True(open.Count == 0, string.Join('\n', open));
        await Patience.UntilAsync(() => ReadAuditLog().Contains("\"Identify\",\"result\":\"UserEmpty\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_password_gives_the_rights_of_its_user_without_a_log_entry()
    {
        Assert.Equal(200, (await SendAsync("PUT", "keys//app/a", Alice, "1")).Status);
        ulong index = _node.Runtime.State.Machine.AppliedIndex;
        Assert.Equal("1", (await SendAsync("GET", "keys//app/a", Alice)).Text);
        Assert.Equal(403, (await SendAsync("GET", "keys/secret", Alice)).Status);
        Assert.Equal(index, _node.Runtime.State.Machine.AppliedIndex);

        // The other APIs take no password.
        Assert.NotNull(await _node.GetAsync("/app/a", new CallContext { Token = Alice }));
    }

    [Fact]
    public async Task Passwords_may_have_colons_and_come_in_UTF8_or_Latin1()
    {
        await _node.AddUserAsync("zoë", "ä:b:", await _node.LoginAsync("root", "rpw"));
        Assert.Equal(200, (await SendAsync("GET", "tokens", Basic("zoë:ä:b:"))).Status);
        Assert.Equal(200, (await SendAsync("GET", "tokens", "basic " + Convert.ToBase64String(Encoding.Latin1.GetBytes("zoë:ä:b:")))).Status);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Wrong_passwords_open_no_dialog_and_count_as_failed_logins()
    {
        foreach (string header in new[] { Basic("alice"), "Basic !", Basic("nobody:apw"), Basic("alice:wrong") })
        {
            Answer answer = await SendAsync("GET", "keys//app/a", header);
            Assert.Equal((401, "bad_password", "Bearer"), (answer.Status, answer["code"], answer.Challenge));
        }

        // Failures expire while the test runs, so it goes on until the limit is reached.
        int attempts = 0;
        while ((await SendAsync("GET", "keys//app/a", Basic("alice:wrong"))).Status == 401)
        {
            Assert.True(++attempts < 5 * FailedLogins.MaxFailuresOfUser);
        }

        Assert.True(attempts >= FailedLogins.MaxFailuresOfUser - 1);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("Sec-Fetch-Site", "cross-site")]
    [InlineData("Sec-Fetch-Site", "same-site")]
    [InlineData("Origin", "http://other.example")]
    [InlineData("Origin", "null")]
    [InlineData("Referer", "http://other.example/page")]
    public async Task Other_sites_cannot_use_a_password_that_a_browser_remembers(string header, string value)
    {
        Assert.Equal("other_origin", (await SendAsync("POST", "txn", Alice, "{}", (header, value)))["code"]);
        Assert.Equal(200, (await SendAsync("POST", "txn", Alice, "{}", ("Origin", _app.Urls.First()))).Status);
    }

    [Fact]
    public async Task The_password_of_a_proxy_is_ignored_while_authentication_is_off()
    {
        await _node.Auth.DisableAsync(new AuthDisableRequest(), await _node.LoginAsync("root", "rpw"));
        Assert.Equal(200, (await SendAsync("PUT", "keys/a", Basic("proxy:secret"), "1", ("Origin", "http://other.example"))).Status);
    }

    [Fact]
    public async Task A_token_is_created_used_listed_and_revoked()
    {
        Answer created = await SendAsync("POST", "tokens", Alice, """{"name":"deploy","folder":"/app","expires":"90d"}""");
        Assert.Equal((201, "/app/"), (created.Status, created["folder"]));
        Assert.InRange(created.Json.GetProperty("expires").GetDateTimeOffset() - DateTimeOffset.UtcNow, TimeSpan.FromDays(89), TimeSpan.FromDays(91));
        string token = created["token"];

        Assert.Equal(200, (await SendAsync("PUT", "keys//app/a", "Bearer " + token, "1")).Status);
        Assert.Equal(200, (await SendAsync("PUT", "keys//app/b", Basic("alice:" + token), "1")).Status);
        Assert.Equal(403, (await SendAsync("PUT", "keys//other/a", Basic("alice:" + token), "1")).Status);
        Assert.Equal(401, (await SendAsync("GET", "keys//app/a", Basic("root:" + token))).Status);
        Assert.Contains("\"user\":\"alice\",\"token\":\"deploy\"", (await SendAsync("GET", "changes", Alice)).Text, StringComparison.Ordinal);

        Answer list = await SendAsync("GET", "tokens", Alice);
        Assert.Contains("lastUsed", list.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(token, list.Text, StringComparison.Ordinal);
        Assert.Equal(200, (await SendAsync("DELETE", "tokens/" + created["id"], Alice)).Status);
        Assert.Equal("bad_token", (await SendAsync("GET", "keys//app/a", "Bearer " + token))["code"]);
        Assert.Equal(404, (await SendAsync("DELETE", "tokens/" + created["id"], Alice)).Status);

        await Patience.UntilAsync(() => ReadAuditLog().Contains("TokenRevoke", StringComparison.Ordinal));
        Assert.Matches("\"user\":\"alice\",[^\n]*\"TokenCreate\",\"name\":\"alice\",\"token_name\":\"deploy\"", ReadAuditLog());
        Assert.Matches("\"user\":\"alice\",\"token\":\"deploy\",[^\n]*/app/b", ReadAuditLog());
        Assert.DoesNotContain(token[^20..], ReadAuditLog(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_folder_in_base64_may_have_unused_bits() =>
        Assert.Equal("/app/", (await SendAsync("POST", "tokens", Alice, """{"name":"a","folder64":"L2FwcC9="}"""))["folder"]);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_request_that_may_mean_a_narrower_token_creates_none()
    {
        string[] bodies =
        [
            "", "[]", "{}", """{"name":""}""", """{"name":"a\nb"}""", """{"name":"\ud800"}""", """{"name":"a","read_only":true}""",
            """{"name":"a","readOnly":"true"}""", """{"name":"a","folder":""}""", """{"name":"a","folder":7}""", """{"name":"a","folder":null}""",
            """{"name":"a","folder":"/app/","folder":"/"}""", """{"name":"a","folder64":"!"}""", """{"name":"a","expires":"soon"}""",
            """{"name":"a","expires":""}""", """{"name":"a","expires":"2001-01-01"}""",
        ];
        foreach (string body in bodies)
        {
            Assert.Equal((body, 400), (body, (await SendAsync("POST", "tokens", Alice, body)).Status));
        }

        Assert.Equal(0, (await SendAsync("GET", "tokens", Alice)).Json.GetProperty("tokens").GetArrayLength());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_old_password_stops_working_when_it_is_changed()
    {
        Assert.Equal(403, (await SendAsync("PUT", "password", Alice, """{"current":"wrong","new":"next"}""")).Status);
        Assert.Equal("alice", (await SendAsync("PUT", "password", Alice, """{"current":"apw","new":"next"}"""))["user"]);
        Assert.Equal(401, (await SendAsync("GET", "tokens", Alice)).Status);
        Assert.Equal(200, (await SendAsync("GET", "tokens", Basic("alice:next"))).Status);

        // The log entry is made as root, but the audit log names the user.
        await Patience.UntilAsync(() => ReadAuditLog().Split("ChangeOwnPassword").Length == 3);
        string[] lines = [.. ReadAuditLog().Split('\n').Where(line => line.Contains("ChangeOwnPassword", StringComparison.Ordinal))];
        Assert.All(lines, line => Assert.Contains("\"user\":\"alice\"", line, StringComparison.Ordinal));
        Assert.DoesNotMatch("apw|next", ReadAuditLog());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_audit_log_names_the_user_of_a_failed_or_throttled_login()
    {
        Assert.Equal(401, (await SendAsync("GET", "tokens", Basic("mistyped:guess"))).Status);

        // Failures expire, so a slow machine needs more attempts.
        int status = 401;
        for (int attempt = 0; attempt < 100 && status == 401; attempt++)
        {
            status = (await SendAsync("GET", "tokens", Basic("alice:guess"))).Status;
        }

        Assert.Equal(429, status);
        await Patience.UntilAsync(() => ReadAuditLog().Contains("TooManyRequests", StringComparison.Ordinal));
        string log = ReadAuditLog();
        Assert.Contains("\"unknown_name\":true,\"result\":\"AuthFailed\"", log, StringComparison.Ordinal);
        Assert.Contains("\"name\":\"alice\",\"result\":\"AuthFailed\"", log, StringComparison.Ordinal);
        Assert.Contains("\"name\":\"alice\",\"result\":\"TooManyRequests\"", log, StringComparison.Ordinal);
        Assert.DoesNotMatch("mistyped|guess", log);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("watch//app/?prefix", "*/*", "id: 1\n\n")]
    [InlineData("watch//app/?prefix", "text/event-stream", "event: position\nid: 1\ndata\n\n")]
    [InlineData("changes//app/?prefix&follow", "application/json, text/event-stream", "event: position\nid: 1\ndata\n\n")]
    [InlineData("watch//app/?prefix", "text/event-stream", "id: 1\n\n", "python-requests/2.34.2")]
    public async Task A_stream_with_a_timeout_gives_its_position_and_ends_by_itself(string path, string accept, string expected, string? agent = null)
    {
        Answer answer = await SendAsync("GET", $"{path}&timeout=1", Alice, header: ("Accept", accept), agent: agent);
        Assert.Equal((200, expected), (answer.Status, answer.Text));
    }

    private static string Basic(string text) => "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private string ReadAuditLog()
    {
        using var reader = new StreamReader(File.Open(AuditFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }

    private async Task<Answer> SendAsync(
        string method, string path, string? authorization, string? body = null, (string Name, string Value)? header = null, string? agent = null)
    {
        using HttpClient client = new() { BaseAddress = new Uri(_app.Urls.First()), Timeout = Patience.Long };
        using HttpRequestMessage request = new(new HttpMethod(method), "/api/v1/" + path) { Content = body is null ? null : new StringContent(body) };
        if (authorization is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        }

        request.Headers.UserAgent.TryParseAdd(agent);
        if (header is var (name, value))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using HttpResponseMessage response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        string text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        return new Answer((int)response.StatusCode, text, response.Headers.WwwAuthenticate.ToString());
    }

    private sealed record Answer(int Status, string Text, string Challenge)
    {
        public JsonElement Json => JsonElement.Parse(Text);

        public string this[string name] => Json.GetProperty(name).GetString()!;
    }
}
