using System.Runtime.CompilerServices;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Health;
using ServingStatus = WebEtcd.Shared.Protos.Health.HealthCheckResponse.Types.ServingStatus;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>The gRPC health protocol. A voter that answers is "serving".</summary>
internal static class HealthBinding
{
    public const string Name = "grpc.health.v1.Health";

    private static readonly EtcdError UnknownService = new(StatusCode.NotFound, "unknown service");

    public static GrpcService? Bind(IServiceProvider provider)
    {
        LearnerGuard? learnerGuard = provider.GetService<LearnerGuard>();
        return new GrpcService(Name)
            .Unary("Check", HealthCheckRequest.Parser, (request, _) => ValueTask.FromResult(RequireKnown(HealthOf(request.Service))))
            .ServerStream("Watch", HealthCheckRequest.Parser, (request, context) => StayAsync(HealthOf(request.Service), context.Cancellation))
            .Unary("List", HealthListRequest.Parser, (_, _) => ValueTask.FromResult(new HealthListResponse { Statuses = { [""] = HealthOf("") } }));

        // A learner refuses these calls as etcd does, so that load balancers send no clients to it.
        HealthCheckResponse HealthOf(string service)
        {
            if (learnerGuard is { IsLearner: true })
            {
                throw new EtcdException(EtcdErrors.NotSupportedForLearner);
            }

            learnerGuard?.RequireVoter();
            return new HealthCheckResponse { Status = service.Length == 0 ? ServingStatus.Serving : ServingStatus.ServiceUnknown };
        }
    }

    private static HealthCheckResponse RequireKnown(HealthCheckResponse health) =>
        health.Status == ServingStatus.ServiceUnknown ? throw new EtcdException(UnknownService) : health;

    private static async IAsyncEnumerable<HealthCheckResponse> StayAsync(HealthCheckResponse health, [EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return health;
        await Task.Delay(Timeout.Infinite, cancellation);
    }
}
