using Grpc.Core;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Lets only the listed calls of a console leave the process. Alarms (the fence), hashes, compactions and changes of members or users are
/// never among them.
/// </summary>
internal sealed class ConsoleCallFilter(HttpMessageHandler inner, bool allowsWrites) : DelegatingHandler(inner)
{
    private static readonly IMethod[] Reads =
    [
        SourceMethods.Range,
        SourceMethods.Watch,
        SourceMethods.LeaseTimeToLive,
        SourceMethods.LeaseLeases,
        SourceMethods.Status,
        SourceMethods.MemberList,
        SourceMethods.Snapshot,
        SourceMethods.Authenticate,
    ];

    private static readonly IMethod[] Writes =
    [
        SourceMethods.Put,
        SourceMethods.DeleteRange,
        SourceMethods.Txn,
        SourceMethods.LeaseGrant,
        SourceMethods.LeaseRevoke,
        SourceMethods.LeaseKeepAlive,
    ];

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string? path = request.RequestUri?.AbsolutePath;
        bool isAllowed = Reads.Any(method => method.FullName == path) || (allowsWrites && Writes.Any(method => method.FullName == path));
        return isAllowed
            ? base.SendAsync(request, cancellationToken)
            : Task.FromException<HttpResponseMessage>(new InvalidOperationException($"this console does not call {path}"));
    }
}
