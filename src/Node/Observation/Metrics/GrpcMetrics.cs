using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of gRPC calls, with the names of etcd's interceptors.</summary>
internal static class GrpcMetrics
{
    private static readonly (StatusCode Code, string Name)[] Codes =
        [.. Enum.GetValues<StatusCode>().Select(code => (code, code == StatusCode.Ok ? "OK" : code.ToString()))];

    // Default buckets of the Prometheus libraries, in seconds.
    private static readonly double[] DurationBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    /// <param name="isExtensive">Whether to add the durations of calls (--metrics=extensive).</param>
    public static IEnumerable<MetricFamily> Families(GrpcMethodTable table, bool isExtensive)
    {
        (string Labels, GrpcMethodStatistics Numbers)[] methods =
            [.. table.Methods.OrderBy(method => method.Path, StringComparer.Ordinal).Select(method => (LabelsOf(method), method.Statistics))];
        yield return PerMethod(
            "grpc_server_started_total",
            "Calls that have begun, by method. Calls of the JSON gateway count too.",
            methods, statistics => statistics.Started);
        yield return PerMethod(
            "grpc_server_msg_received_total",
            "Request messages from clients, by method. A stream can carry many.",
            methods, statistics => statistics.MessagesReceived);
        yield return PerMethod(
            "grpc_server_msg_sent_total",
            "Response messages to clients, by method. A stream can carry many.",
            methods, statistics => statistics.MessagesSent);
        yield return MetricFamily.Counters(
            "grpc_server_handled_total",
            "Calls that have ended, by method and status code. Calls of the JSON gateway count too.",
            (writer, name) =>
            {
                foreach ((string labels, GrpcMethodStatistics statistics) in methods)
                {
                    foreach ((StatusCode code, string codeName) in Codes)
                    {
                        writer.Sample(name, $"grpc_code=\"{codeName}\",{labels}", statistics.Handled(code));
                    }
                }
            });
        yield return MetricFamily.Counter(
            "etcd_network_client_grpc_received_bytes_total",
            "Bytes of the request messages of all gRPC methods.",
            () => methods.Sum(method => method.Numbers.BytesReceived));
        yield return MetricFamily.Counter(
            "etcd_network_client_grpc_sent_bytes_total",
            "Bytes of the response messages of all gRPC methods.",
            () => methods.Sum(method => method.Numbers.BytesSent));
        yield return MetricFamily.Counters(
            "etcd_server_client_requests_total",
            "Unary calls and streams, by the API version that the client has announced.",
            (writer, name) =>
            {
                foreach ((string version, string kind, long calls) in table.Clients.All())
                {
                    writer.Sample(name, $"client_api_version=\"{MetricWriter.Escape(version)}\",type=\"{kind}\"", calls);
                }
            });
        if (isExtensive)
        {
            yield return Durations(methods);
        }
    }

    private static MetricFamily Durations((string Labels, GrpcMethodStatistics Numbers)[] methods)
    {
        foreach ((_, GrpcMethodStatistics statistics) in methods)
        {
            statistics.Durations = Histogram.OfSeconds(DurationBounds);
        }

        const string Help = "Time from the start of a call to its end, by method. For a stream, that is its whole life.";
        return MetricFamily.Histograms("grpc_server_handling_seconds", Help, (writer, name) =>
        {
            foreach ((string labels, GrpcMethodStatistics statistics) in methods)
            {
                writer.Histogram(name, labels, statistics.Durations!);
            }
        });
    }

    private static MetricFamily PerMethod(string name, string help, (string Labels, GrpcMethodStatistics Numbers)[] methods, Func<GrpcMethodStatistics, long> value) =>
        MetricFamily.Counters(name, help, (writer, sampleName) =>
        {
            foreach ((string labels, GrpcMethodStatistics statistics) in methods)
            {
                writer.Sample(sampleName, labels, value(statistics));
            }
        });

    private static string LabelsOf(GrpcMethod method)
    {
        string type = method.Kind switch
        {
            GrpcMethodKind.Unary => "unary",
            GrpcMethodKind.ServerStream => "server_stream",
            _ => "bidi_stream",
        };
        return $"grpc_method=\"{method.Name}\",grpc_service=\"{method.Service}\",grpc_type=\"{type}\"";
    }
}
