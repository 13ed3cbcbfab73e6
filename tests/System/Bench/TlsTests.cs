using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Bench;

/// <summary>Loads over TLS, with the flags of the command line.</summary>
public sealed class TlsTests : IAsyncLifetime
{
    private const int Requests = 40;

    private readonly TestDirectory _directory = new();
    private ServerCertificate _certificate = null!;
    private ServerProcess _server = null!;

    public async ValueTask InitializeAsync()
    {
        _certificate = ServerCertificate.Create(_directory.Root);
        _server = await ServerProcess.StartAsync(new ServerCommand("WebEtcd", RowTests.Server) { Certificate = _certificate }, _directory["data"]);
    }

    public ValueTask DisposeAsync()
    {
        _server.Dispose();
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("--json=false")]
    [InlineData("--json=true")]
    public async Task Every_put_is_answered(string json)
    {
        LoadReport report = await RunAsync(_certificate.CertificateFile, json);
        Assert.True((report.Operations, report.Errors) == (Requests, 0), string.Join("; ", report.ErrorTexts.Keys));
    }

    [Fact]
    public async Task A_server_with_a_certificate_of_another_authority_is_refused()
    {
        string other = Directory.CreateDirectory(_directory["other"]).FullName;
        await Assert.ThrowsAsync<IOException>(() => RunAsync(ServerCertificate.Create(other).CertificateFile));
        await Assert.ThrowsAsync<IOException>(() => RunAsync(null));
    }

    private Task<LoadReport> RunAsync(string? authority, params string[] more)
    {
        string[] trust = authority is null ? [] : ["--cacert", authority, "--cert", _certificate.CertificateFile, "--key", _certificate.KeyFile];
        return Load.RunAsync(LoadOptions.Parse(
            LoadKind.Put, new Flags(["--endpoint", $"https://127.0.0.1:{_server.Endpoint.Port}", "--clients=4", "--connections=2", $"--total={Requests}", "--seconds=60", .. trust, .. more])));
    }
}
