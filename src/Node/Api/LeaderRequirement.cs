using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api;

/// <summary>
/// Refuses a call with the metadata <c>hasleader</c> at its start while the member has no leader, so that its client tries another member.
/// As in etcd, this includes calls that need no leader. During a handover or an election, the call waits for the outcome.
/// </summary>
internal static class LeaderRequirement
{
    /// <param name="node">Null in a host without a cluster.</param>
    /// <exception cref="EtcdException">The call requires a leader, and the member has no leader.</exception>
    public static ValueTask CheckAsync(CallContext context, INodeHealth? node) =>
        context.RequireLeader && node is not null ? RequireAsync(node, context.Cancellation) : ValueTask.CompletedTask;

    /// <summary>The same for an HTTP request. Only a call with the metadata creates the request's scope of services.</summary>
    public static ValueTask CheckAsync(CallContext context, HttpContext http) =>
        CheckAsync(context, context.RequireLeader ? http.RequestServices.GetService<INodeHealth>() : null);

    /// <summary>Runs a stream of requests, and ends it while it is idle if it requires a leader and the member has lost it.</summary>
    /// <param name="run">Gets the token with which it must wait for the next request.</param>
    public static Task RunStreamAsync(CallContext context, IServiceProvider services, Func<CancellationToken, Task> run) =>
        context.RequireLeader && services.GetService<LeaderlessStreams>() is { } leaderless ? leaderless.RunAsync(context, run) : run(context.Cancellation);

    private static async ValueTask RequireAsync(INodeHealth node, CancellationToken cancellation)
    {
        if (!await node.WaitForLeaderAsync(cancellation))
        {
            throw new EtcdException(node.IsStalled ? LeaderlessStreams.Stalled : EtcdErrors.NoLeader);
        }
    }
}
