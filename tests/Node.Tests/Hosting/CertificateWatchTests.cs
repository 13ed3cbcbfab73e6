using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Secrets;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Hosting;

/// <summary>The log reports certificates of this node that are not valid or soon expire.</summary>
public sealed class CertificateWatchTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-dates-").FullName;
    private readonly ManualTime _time = new();
    private readonly CapturedLogs _logs = new();
    private readonly ILoggerFactory _loggers;

    public CertificateWatchTests() => _loggers = LoggerFactory.Create(builder => builder.AddProvider(_logs));

    [Fact]
    public void A_warning_is_logged_before_the_first_day_near_the_end_and_after_it()
    {
        string cert = Write(fromDay: 10, toDay: 375);
        CertificateWatch watch = Watch();
        watch.FindProblems();
        watch.FindProblems();
        Assert.Equal($"{cert} is not valid before 1970-01-11 00:00:00Z: clients reject it. Check the clock of this machine", Take());
        Pass(days: 11, watch);
        Pass(days: 333, watch);
        Assert.Empty(_logs.Lines);
        Pass(days: 2, watch);
        Pass(days: 1, watch);
        Assert.Equal($"{cert} expires on 1971-01-11 00:00:00Z: replace the file before that; the node then reloads it", Take());
        Pass(days: 30, watch);
        Assert.Equal($"{cert} expired on 1971-01-11 00:00:00Z: clients reject it. Replace the file; the node then reloads it", Take());
        Write(fromDay: 370, toDay: 9000);
        Pass(days: 1, watch);
        Assert.DoesNotContain(_logs.Lines, line => line.Level == LogLevel.Warning);
    }

    [Fact]
    public void A_certificate_for_one_day_is_reported_only_near_its_end()
    {
        Write(fromDay: 0, toDay: 1);
        CertificateWatch watch = Watch();
        _time.Advance(TimeSpan.FromHours(20));
        watch.FindProblems();
        Assert.Empty(_logs.Lines);
        _time.Advance(TimeSpan.FromHours(2));
        watch.FindProblems();
        Assert.Contains("expires on", Take(), StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _loggers.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private void Pass(int days, CertificateWatch watch)
    {
        _time.Advance(TimeSpan.FromDays(days));
        watch.FindProblems();
    }

    /// <summary>The only warning since the last call.</summary>
    private string Take()
    {
        string text = Assert.Single(_logs.Lines, line => line.Level == LogLevel.Warning).Text;
        _logs.Clear();
        return text.Split(" :")[0].TrimEnd();
    }

    private CertificateWatch Watch()
    {
        var options = new TlsOptions { CertFile = Path.Combine(_directory, "own.pem"), KeyFile = Path.Combine(_directory, "own.key") };
        var context = new PortTls(options, AuthorityKind.Clients, [], _time, _loggers.CreateLogger("tls"));
        return new CertificateWatch(new NodeTls(context, null), _time, _loggers.CreateLogger<CertificateWatch>());
    }

    private string Write(int fromDay, int toDay)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=own", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch.AddDays(fromDay), DateTimeOffset.UnixEpoch.AddDays(toDay));
        File.WriteAllText(Path.Combine(_directory, "own.key"), key.ExportPkcs8PrivateKeyPem());
        string path = Path.Combine(_directory, "own.pem");
        File.WriteAllText(path, certificate.ExportCertificatePem());
        return path;
    }
}
