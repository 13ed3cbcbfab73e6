using System.Diagnostics;
using System.Diagnostics.Metrics;
using Grpc.Core;

namespace WebEtcd.Client.Calls;

/// <summary>Traces and measures calls by OpenTelemetry's conventions for database clients. They contain no keys, values or secrets.</summary>
internal sealed class ClientTelemetry : IDisposable
{
    private const string SystemName = "etcd";
    private static readonly ActivitySource Source = new(EtcdClient.TelemetryName);
    private static readonly Meter Meter = new(EtcdClient.TelemetryName);
    private static readonly Histogram<double> Duration = CreateDuration();
    private static readonly Counter<long> Retries = Meter.CreateCounter<long>("webetcd.client.retries", "{call}", "Calls that were repeated because a member failed.");

    private readonly Operation _operation;
    private readonly Activity? _activity;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private Uri? _member;
    private string? _error;

    public ClientTelemetry(Operation operation)
    {
        _operation = operation;
        _activity = operation.IsTraced ? Source.StartActivity(operation.Name, ActivityKind.Client) : null;
    }

    /// <summary>
    /// Makes the current call's span the parent of the server's. gRPC and HttpClient would name spans of their own, which few programs export.
    /// </summary>
    public static void AddTraceParent(Metadata headers)
    {
        if (Activity.Current is { } span && span.Source == Source)
        {
            DistributedContextPropagator.Current.Inject(span, headers, static (carrier, name, value) =>
            {
                if (name == "traceparent")
                {
                    ((Metadata)carrier!).Add(name, value);
                }
            });
        }
    }

    /// <summary>Sets the member that is called. After retries, the last member is recorded.</summary>
    public void SetMember(Endpoint endpoint) => _member = endpoint.Address;

    public void CountRetry()
    {
        if (Retries.Enabled)
        {
            Retries.Add(1, Tags());
        }
    }

    public void SetError(Exception error) => _error = error switch
    {
        { InnerException: RpcException rpcError } => rpcError.StatusCode.ToString(),
        EtcdException etcdError => etcdError.Kind.ToString(),
        _ => error.GetType().FullName,
    };

    public void Dispose()
    {
        if (Duration.Enabled)
        {
            Duration.Record(Stopwatch.GetElapsedTime(_startedAt).TotalSeconds, Tags());
        }

        if (_activity is null)
        {
            return;
        }

        if (_activity.IsAllDataRequested)
        {
            foreach ((string name, object? value) in Tags())
            {
                _activity.SetTag(name, value);
            }
        }

        if (_error is not null)
        {
            _activity.SetStatus(ActivityStatusCode.Error);
        }

        _activity.Dispose();
    }

    private static Histogram<double> CreateDuration() => Meter.CreateHistogram(
        "db.client.operation.duration",
        unit: "s",
        "Duration of calls to the cluster, with all retries.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    private TagList Tags()
    {
        TagList tags = new() { { "db.system.name", SystemName }, { "db.operation.name", _operation.Name } };
        if (_member is not null)
        {
            tags.Add("server.address", _member.Host);
            tags.Add("server.port", _member.Port);
        }

        if (_error is not null)
        {
            tags.Add("error.type", _error);
        }

        return tags;
    }
}
