using System.Security.Cryptography.X509Certificates;
using System.Text;
using WebEtcd.Node.Spans;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Spans;

/// <summary>What a collector receives from a whole member.</summary>
[Collection(TracedNode.Collection)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class SpanExportTests : IDisposable
{
    private const string Address = "--distributed-tracing-address=";
    private const string Otlp = "OTEL_EXPORTER_OTLP_";
    private const string Secret = "hunter2";

    /// <summary>No attempt times out on a busy machine, and an export that is repeated in error outlasts the test.</summary>
    private const string NoTimeout = Otlp + "TIMEOUT=0";

    private static readonly MadeCertificate s_authority = MadeCertificate.Create("ca", null, new CertificateTraits { IsAuthority = true });
    private static readonly MadeCertificate s_stranger = MadeCertificate.Create("other", null, new CertificateTraits { IsAuthority = true });
    private static readonly MadeCertificate s_server = MadeCertificate.Create("collector", s_authority, new CertificateTraits());
    private static readonly MadeCertificate s_client = MadeCertificate.Create("member", s_authority, new CertificateTraits());

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-collector-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("", Otlp)]
    [InlineData("dns:///", Otlp + "TRACES_")]
    public async Task The_TLS_settings_of_etcd_carry_the_key_and_the_spans_that_callers_sample(string form, string prefix)
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true, s_server);
        await using TracedNode node = await TracedNode.StartAsync(
            Address + form + collector.Address,
            $"{prefix}CERTIFICATE={Write(s_stranger.Pem + s_authority.Pem)}",
            $"{prefix}CLIENT_CERTIFICATE={Write(s_client.Pem)}",
            $"{prefix}CLIENT_KEY={Write(s_client.KeyPem)}",
            $"{prefix}HEADERS=x-api-key={Secret},authorization=Bearer%20token",
            "--distributed-tracing-service-name=the-service",
            "--distributed-tracing-instance-id=the-instance",
            NoTimeout);
        collector.FailNext("grpc 14");

        byte[] unsampled = await node.CallAsync(isSampled: false);
        byte[] sampled = await node.CallAsync();

        ExportAttempt export = await collector.AcceptAsync(sampled);
        Assert.Equal([false, true], collector.AttemptsOf(sampled).Select(attempt => attempt.IsAccepted));
        Assert.Empty(collector.AttemptsOf(unsampled));
        Assert.Equal((Secret, "Bearer token"), (export.Headers["x-api-key"].ToString(), export.Headers.Authorization.ToString()));
        Assert.Equal(("CN=member", false), (export.Client, export.IsCompressed));
        string text = Encoding.Latin1.GetString(export.Body);
        Assert.All(["etcdserverpb.KV/Range", "the-service", "the-instance"], word => Assert.Contains(word, text, StringComparison.Ordinal));
        Assert.Empty(node.Warnings);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Variables_choose_HTTP_compression_a_sampler_and_files_that_have_both_certificate_and_key(bool isBinary)
    {
        using var withKey = X509Certificate2.CreateFromPem(s_client.Pem, s_client.KeyPem);
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: false, s_server);
        await using TracedNode node = await TracedNode.StartAsync(
            $"{Otlp}ENDPOINT=https://{collector.Address}/base",
            $"{Otlp}PROTOCOL=http/protobuf",
            $"{Otlp}COMPRESSION=gzip",
            $"{Otlp}CERTIFICATE={(isBinary ? Write(s_authority.Certificate.RawData) : Write(s_authority.Pem))}",
            $"{Otlp}CLIENT_CERTIFICATE={(isBinary ? Write(withKey.Export(X509ContentType.Pkcs12)) : Write(s_client.Pem + s_client.KeyPem))}",
            "OTEL_TRACES_SAMPLER=always_on",
            NoTimeout);

        ExportAttempt export = await collector.AcceptAsync(await node.CallAsync(isSampled: false));

        Assert.Equal(("/base/v1/traces", true, "CN=member"), (export.Path, export.IsCompressed, export.Client));
    }

    [Theory]
    [InlineData(true, "reset")]
    [InlineData(true, "throttle 1")]
    [InlineData(true, "http 503")]
    [InlineData(false, "reset")]
    [InlineData(false, "http 429")]
    public async Task A_transient_error_repeats_the_export(bool usesGrpc, string failure)
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc);
        await using TracedNode node = await StartPlainAsync(collector, usesGrpc);
        collector.FailNext(failure);

        byte[] trace = await node.CallAsync();

        await collector.AcceptAsync(trace);
        Assert.Equal(2, collector.AttemptsOf(trace).Count());
        Assert.Empty(node.Warnings);
    }

    [Theory]
    [InlineData(true, "grpc 16", "UNAUTHENTICATED (wrong key ***). Check the credentials")]
    [InlineData(true, "grpc 8", "RESOURCE_EXHAUSTED")]
    [InlineData(false, "http 404", "HTTP status 404. Check the path")]
    [InlineData(false, "redirect 302 /login", "HTTP status 302, a redirect that is not followed")]
    [InlineData(true, "redirect 301 /login", "HTTP status 301, a redirect that is not followed")]
    public async Task A_permanent_error_drops_the_batch_and_names_its_cause(bool usesGrpc, string failure, string cause)
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc);
        await using TracedNode node = await StartPlainAsync(collector, usesGrpc, $"{Otlp}HEADERS=x-api-key={Secret}");
        collector.FailNext(failure, $"wrong key {Secret}");

        byte[] dropped = await node.CallAsync();

        Assert.Contains(cause, await node.NextWarningAsync(), StringComparison.Ordinal);
        await collector.AcceptAsync(await node.CallAsync());
        Assert.Single(collector.AttemptsOf(dropped));
    }

    [Theory]
    [InlineData(true, 307, "none")]
    [InlineData(false, 307, "none")]
    [InlineData(false, 308, "gzip")]
    public async Task Five_redirects_within_the_origin_keep_the_spans_and_the_key(bool usesGrpc, int status, string compression)
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc);
        await using TracedNode node =
            await StartPlainAsync(collector, usesGrpc, $"{Otlp}HEADERS=authorization={Secret}", $"{Otlp}COMPRESSION={compression}");
        Enumerable.Range(1, 5).ToList().ForEach(hop => collector.FailNext($"redirect {status} /{hop}"));

        ExportAttempt export = await collector.AcceptAsync(await node.CallAsync());

        Assert.Equal(("/5", Secret), (export.Path, export.Headers.Authorization.ToString()));
        Assert.Empty(node.Warnings);
    }

    [Fact]
    public async Task The_sixth_redirect_drops_the_batch()
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: false);
        await using TracedNode node = await StartPlainAsync(collector, usesGrpc: false);
        Enumerable.Range(1, 6).ToList().ForEach(hop => collector.FailNext($"redirect 307 /{hop}"));

        await node.CallAsync();

        Assert.Contains("a redirect that is not followed", await node.NextWarningAsync(), StringComparison.Ordinal);
        Assert.Equal(6, collector.Attempts.Count);
    }

    [Fact]
    public async Task Another_origin_gets_nothing()
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: false);
        await using TestCollector other = await TestCollector.StartAsync(usesGrpc: false);
        await using TracedNode node = await StartPlainAsync(collector, usesGrpc: false);
        collector.FailNext($"redirect 307 http://{other.Address}/v1/traces");

        await node.CallAsync();

        Assert.Contains("a redirect that is not followed", await node.NextWarningAsync(), StringComparison.Ordinal);
        Assert.Empty(other.Attempts);
    }

    /// <summary>Each delay passes the timeout, so the library gives up at once.</summary>
    [Theory]
    [InlineData(true, "throttle 50", 49, false)]
    [InlineData(true, "throttle 50", 50, true)]
    [InlineData(false, "busy 50", 49, false)]
    [InlineData(false, "busy 3600", 59, false)]
    [InlineData(false, "busy 3600", 60, true)]
    public async Task After_a_failure_with_a_retry_delay_batches_are_dropped_for_that_time(bool usesGrpc, string failure, int seconds, bool isSent)
    {
        SteppedTime time = new();
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc);
        collector.FailNext(failure);
        TracedNode node = await TracedNode.StartAsync(time, PlainSettings(collector, usesGrpc, $"{Otlp}TIMEOUT=40000"));
        await using (node)
        {
            await node.CallAsync();
            await node.NextWarningAsync();
            time.Advance(TimeSpan.FromSeconds(seconds));

            // The span is queued before the next request, and the stop exports the queue.
            byte[] trace = await node.CallAsync();
            await node.CallAsync(isSampled: false);
            if (isSent)
            {
                await collector.AcceptAsync(trace);
            }
        }

        Assert.Equal(isSent ? 2 : 1, collector.Attempts.Count);
    }

    [Fact]
    public async Task A_collector_with_another_CA_gets_nothing()
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true, s_server);
        await using TracedNode node = await TracedNode.StartAsync(
            Address + collector.Address, $"{Otlp}CERTIFICATE={Write(s_stranger.Pem)}", NoTimeout);

        await node.CallAsync();

        Assert.Contains("no trusted CA has issued it", await node.NextWarningAsync(), StringComparison.Ordinal);
        Assert.Empty(collector.Attempts);
    }

    [Theory]
    [InlineData("CERTIFICATE", false)]
    [InlineData("TRACES_CERTIFICATE", true)]
    [InlineData("TRACES_CLIENT_CERTIFICATE", true)]
    public async Task A_bad_certificate_file_sends_nothing(string suffix, bool exists)
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true);
        TracedNode node = await TracedNode.StartAsync(Address + collector.Address, $"{Otlp}{suffix}={(exists ? Write(Secret) : Secret)}");
        await using (node)
        {
            await node.CallAsync();
        }

        Assert.Matches($"stays off.*{Otlp}{suffix}", Assert.Single(node.Warnings));
        Assert.DoesNotContain(Secret, node.Warnings.Single(), StringComparison.Ordinal);
        Assert.Empty(collector.Attempts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_timeout_ends_an_export_to_a_silent_collector(bool usesGrpc)
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc);
        await using TracedNode node = await StartPlainAsync(collector, usesGrpc, $"{Otlp}TIMEOUT=50");

        // A timer may fire just before the deadline, and leave time for another attempt.
        Enumerable.Range(0, 10).ToList().ForEach(_ => collector.FailNext("silence"));
        await node.CallAsync();

        Assert.Matches("so they are dropped: the collector has not responded", await node.NextWarningAsync());
        Assert.InRange(collector.Attempts.Count, 0, 3);
    }

    [Fact]
    public async Task An_export_without_a_timeout_causes_a_warning_while_it_lasts()
    {
        SteppedTime time = new();
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true);
        await using TracedNode node = await TracedNode.StartAsync(time, [Address + collector.Address, NoTimeout]);
        TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);
        collector.Failures.Enqueue(_ => release.Task);
        await node.CallAsync();
        await Patience.UntilAsync(() => !collector.Attempts.IsEmpty);

        time.Advance(ExportLog.LongDelay);
        release.SetResult();

        Assert.Contains("once the queue is full", Assert.Single(node.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_short_delay_sends_each_span_without_waiting_for_a_full_batch()
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true);
        await using TracedNode node = await StartPlainAsync(collector, usesGrpc: true, "OTEL_BSP_SCHEDULE_DELAY=1");

        await ExportOneByOneAsync().Soon();

        // With the default delay, this would outlast the deadline.
        async Task ExportOneByOneAsync()
        {
            for (int span = 0; span < 20; span++)
            {
                await collector.AcceptAsync(await node.CallAsync());
            }
        }
    }

    [Fact]
    public async Task A_full_queue_drops_new_spans_while_a_batch_waits()
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true);
        TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);
        collector.Failures.Enqueue(_ => release.Task);

        // Only a full batch starts an export.
        await using TracedNode node = await StartPlainAsync(
            collector, usesGrpc: true, "OTEL_BSP_MAX_QUEUE_SIZE=2", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=1", "OTEL_BSP_SCHEDULE_DELAY=3600000");
        await node.CallAsync();
        await Patience.UntilAsync(() => !collector.Attempts.IsEmpty);

        // A span ends after its response, but before the next request on the connection.
        byte[][] traces = [await node.CallAsync(), await node.CallAsync(), await node.CallAsync()];
        await node.CallAsync(isSampled: false);
        release.SetResult();

        await collector.AcceptAsync(traces[1]);
        await collector.AcceptAsync(await node.CallAsync());
        Assert.Equal([1, 1, 0], traces.Select(trace => collector.AttemptsOf(trace).Count()));
    }

    [Fact]
    public async Task A_stop_abandons_an_export_that_has_no_timeout()
    {
        await using TestCollector collector = await TestCollector.StartAsync(usesGrpc: true);
        collector.FailNext("silence");
        TracedNode node = await StartPlainAsync(collector, usesGrpc: true);
        await using (node)
        {
            await node.CallAsync();
            await Patience.UntilAsync(() => !collector.Attempts.IsEmpty);
        }

        Assert.Contains("so they are dropped", Assert.Single(node.Warnings), StringComparison.Ordinal);
    }

    private static Task<TracedNode> StartPlainAsync(TestCollector collector, bool usesGrpc, params string[] settings) =>
        TracedNode.StartAsync(PlainSettings(collector, usesGrpc, settings));

    /// <summary>An explicit http:// keeps its meaning beside a certificate variable.</summary>
    private static string[] PlainSettings(TestCollector collector, bool usesGrpc, params string[] settings) =>
    [
        $"{Address}http://{collector.Address}", $"{Otlp}PROTOCOL={(usesGrpc ? "grpc" : "http/protobuf")}", $"{Otlp}CERTIFICATE=unused.pem",
        NoTimeout, .. settings,
    ];

    private string Write(string text) => Write(Encoding.ASCII.GetBytes(text));

    private string Write(byte[] bytes)
    {
        string path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllBytes(path, bytes);
        return path;
    }
}
