using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.Cli;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>For the command changes, a <c>--user</c> with a colon is a login or a filter. The member refuses each login as written here.</summary>
public sealed class ChangesLoginTests : IDisposable
{
    private const string Changes = """
        {"clusterId":"1","revision":5,"changes":[
          {"revision":5,"kind":"update","key":"other","user":"ann"},
          {"revision":4,"kind":"update","key":"newest","user":"system:node:n1"},
          {"revision":3,"kind":"update","key":"anonymous"},
          {"revision":2,"kind":"create","key":"oldest","user":"system:node:n1"}]}
        """;

    private readonly string _pemFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_pemFile);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("system:node:n1", false, false, true)]
    [InlineData("system:node:n1", true, true, true)]
    [InlineData("system:node:n1", true, false, false)]
    [InlineData("ann:mistyped-node", true, true, false)]
    [InlineData("ann:mistyped-node", false, false, false)]
    public async Task A_name_with_a_colon_filters_only_without_a_login_and_with_a_match(string user, bool hasAuthentication, bool hasCertificate, bool isFilter)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        EtcdError refusal = hasAuthentication ? EtcdErrors.AuthFailed : EtcdErrors.AuthNotEnabled;
        ConcurrentQueue<string> queries = [];
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Run(http =>
        {
            queries.Enqueue(http.Request.QueryString.ToString());
            bool isLogin = http.Request.Path == "/v3/auth/authenticate";
            http.Response.StatusCode = isLogin ? StatusCodes.Status400BadRequest : StatusCodes.Status200OK;
            return http.Response.WriteAsync(isLogin ? $$"""{"message":"{{refusal.Message}}"}""" : Changes, http.RequestAborted);
        });
        await app.StartAsync(cancellation);
        using StringWriter output = new();
        using StringWriter errors = new();
        string[] arguments = ["--endpoints", app.Urls.Single(), "--user", user, "--limit=1", .. hasCertificate ? CreateCertificate() : []];
        Terminal terminal = new(output, errors) { Limits = new WaitLimits { Probe = Patience.Long, Outage = 2 * Patience.Long } };

        int exitCode = await ChangesCommand.RunAsync(arguments, terminal, cancellation);

        string[] lines = output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(isFilter ? (0, 1) : (1, 0), (exitCode, lines.Length));
        Assert.All(lines, static line => Assert.Contains("newest", line, StringComparison.Ordinal));
        Assert.Contains(refusal.Message, errors.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("node", string.Concat(queries) + errors, StringComparison.Ordinal);
    }

    /// <summary>Returns the flags that name it.</summary>
    private string[] CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=root", key, HashAlgorithmName.SHA256);
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        File.WriteAllLines(_pemFile, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        return ["--cert", _pemFile, "--key-file", _pemFile];
    }
}
