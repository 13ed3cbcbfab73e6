using System.Net;
using WebEtcd.Node.Options;
using WebEtcd.Node.Spans;
using WebEtcd.Node.Tests.Options;
using WebEtcd.Testing.Network;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Spans;

public sealed class ExportCausesTests
{
    private static readonly MadeCertificate s_certificate = MadeCertificate.Create("collector", null, new CertificateTraits());

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("grpc", "http", false, false, "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf")]
    [InlineData("http/protobuf", "http", true, false, "OTEL_EXPORTER_OTLP_PROTOCOL=grpc")]
    [InlineData("grpc", "http", true, true, "give an https:// address")]
    [InlineData("grpc", "https", true, false, "give an http:// address")]
    [InlineData("grpc", "https", true, true, "and OTEL_EXPORTER_OTLP_CERTIFICATE")]
    public async Task A_mismatch_names_the_setting(string protocol, string scheme, bool expectsGrpc, bool expectsTls, string advice)
    {
        await using TestCollector collector = await TestCollector.StartAsync(expectsGrpc, expectsTls ? s_certificate : null);

        Assert.Contains(advice, await FindCauseAsync(protocol, $"{scheme}://{collector.Address}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_closed_port_is_not_blamed_on_the_protocol() => Assert.EndsWith(
        "Check that the collector runs at this address",
        await FindCauseAsync("grpc", $"http://127.0.0.1:{LoopbackPorts.Free()}"),
        StringComparison.Ordinal);

    [Fact]
    public void A_response_without_a_gRPC_status_is_blamed_on_the_protocol()
    {
        var causes = new ExportCauses(TracingFlagsTests.Parse(["--enable-distributed-tracing"]).Options!.Tracing.Export!);

        Assert.EndsWith("OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", causes.OfGrpcStatus(null, null), StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_tunnel_does_not_show_the_password_of_the_proxy()
    {
        var causes = new ExportCauses(TracingFlagsTests.Parse(["--enable-distributed-tracing"]).Options!.Tracing.Export!);

        string cause = causes.OfError(new HttpRequestException(HttpRequestError.ProxyTunnelError, "proxy 'http://ann:hunter2@proxy/' failed"));

        Assert.DoesNotContain("hunter2", cause, StringComparison.Ordinal);
        Assert.Contains("HTTPS_PROXY", cause, StringComparison.Ordinal);
    }

    private static async Task<string> FindCauseAsync(string protocol, string url)
    {
        string[] words = ["--enable-distributed-tracing", $"--distributed-tracing-address={url}", $"OTEL_EXPORTER_OTLP_PROTOCOL={protocol}"];
        ExportSettings settings = TracingFlagsTests.Parse(words).Options!.Tracing.Export!;
        using CollectorHandler handler = new(settings, TimeProvider.System);
        using HttpClient http = new(handler)
        {
            DefaultRequestVersion = settings.UsesGrpc ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using HttpResponseMessage response = await http.PostAsync(settings.Endpoint, content: null, TestContext.Current.CancellationToken);
        return handler.Cause;
    }
}
