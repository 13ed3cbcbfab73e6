using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using WebEtcd.SystemTests.FlagEffects;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;

namespace WebEtcd.SystemTests.Backups;

/// <summary>An S3 store with a certificate of a private CA.</summary>
public sealed class BucketCertificateTests : FlagTest
{
    private const string Untrusted = "the store's certificate is not from a trusted CA";

    private static readonly string[] s_keys = ["AWS_ACCESS_KEY_ID=user", "AWS_SECRET_ACCESS_KEY=secret", "AWS_MAX_ATTEMPTS=1"];

    [Theory]
    [InlineData(false, true, 1, Untrusted)]
    [InlineData(false, false, 1, Untrusted)]
    [InlineData(true, false, 1, "the store's certificate is not for 127.0.0.1; use a host name")]
    [InlineData(true, true, -1, "the store's certificate has expired or is not valid yet; renew it")]
    [InlineData(true, true, 1, "there is no such bucket")]
    public async Task A_command_names_the_cause(bool trustsAuthority, bool hasAddress, int validHours, string cause)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has SSL_CERT_FILE");
        using TestAuthority authority = new(Files.Root);
        await using WebApplication store = await StartStoreAsync(
            authority.Issue("store", TimeSpan.FromHours(validHours), "store.example.test", hasAddress));

        string errors = await ListAsync(store, trustsAuthority ? authority.File : "/dev/null");

        AssertHas(cause, errors);
        AssertLacks("Signature", errors);
    }

    [Fact]
    public async Task A_self_signed_certificate_is_not_from_a_trusted_CA()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await using WebApplication store = await StartStoreAsync(new TestCertificate(
            WriteFile("store.pem", certificate.ExportCertificatePem()), WriteFile("store.key", key.ExportPkcs8PrivateKeyPem()), []));

        AssertHas(Untrusted, await ListAsync(store, "/dev/null"));
    }

    [Fact]
    public async Task The_log_and_doctor_name_the_cause_and_the_way_out()
    {
        using TestAuthority authority = new(Files.Root);
        await using WebApplication store = await StartStoreAsync(authority.Issue("store"));
        ClusterMember node = await StartNodeAsync(
            StartedBy("env", s_keys), "--backup-schedule=24h", "--backup-dir=s3://bucket", $"--backup-s3-endpoint={store.Urls.Single()}");
        await node.PutAsync("a");
        var program = ServerProgram.WebEtcd();

        await UntilAsync("the cause in the log", () => node.Output.Contains(Untrusted, StringComparison.Ordinal));
        string report = await Eventually.GetAsync("the cause in doctor's report", async () =>
        {
            CommandRun run = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "doctor", "--endpoints", node.Ports.ClientUrl]);
            return run.Output.Contains(Untrusted, StringComparison.Ordinal) ? run.Output : null;
        });

        AssertHas("SSL_CERT_FILE", node.Output);
        AssertHas("SSL_CERT_FILE", report);
    }

    /// <summary>Returns the errors of <c>snapshot list</c>.</summary>
    private static async Task<string> ListAsync(WebApplication store, string trustedFile)
    {
        ServerProgram program = StartedBy("env", [.. s_keys, $"SSL_CERT_FILE={trustedFile}"]);
        CommandRun run = await CommandRun.OfAsync(
            program.File, [.. program.FirstArguments, "snapshot", "list", "s3://bucket", "--s3-endpoint", store.Urls.Single()]);
        return run.Errors;
    }

    private static async Task<WebApplication> StartStoreAsync(TestCertificate files)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var certificate = X509Certificate2.CreateFromPemFile(files.CertFile, files.KeyFile);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate)));
        WebApplication store = builder.Build();
        store.Run(http =>
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return http.Response.WriteAsync("<Error><Code>NoSuchBucket</Code></Error>");
        });
        await store.StartAsync();
        return store;
    }
}
