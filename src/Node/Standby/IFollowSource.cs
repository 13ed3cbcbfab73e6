using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>
/// The cluster that this cluster copies: etcd 3.4 or later, or WebEtcd. Thread-safe. Every method throws <see cref="FollowSourceException"/> if no endpoint answers, or the
/// source refuses the call.
/// </summary>
internal interface IFollowSource : IAsyncDisposable
{
    /// <summary>The endpoints without credentials, for messages.</summary>
    string Name { get; }

    /// <summary>Reads the state of the source with a linearizable read: every write that was acknowledged before the call has at most the returned revision.</summary>
    Task<SourceState> ReadStateAsync(CancellationToken cancellation);

    /// <summary>Reads the revision as a client would. A source that is a standby asks its own source for this call, and for no other.</summary>
    Task<long> ReadRevisionAsClientAsync(CancellationToken cancellation);

    /// <summary>Reads the version of the users and roles. Needs the role root, and is a log entry in etcd.</summary>
    Task<SourceUsers> ReadUsersAsync(CancellationToken cancellation);

    /// <summary>Returns the revision of the source's last compaction, or <paramref name="known"/> if there is no later one. Needs no scan.</summary>
    Task<long> FindCompactedRevisionAsync(long known, CancellationToken cancellation);

    /// <summary>Whether a key exists that was put after this revision. etcd reads all keys for the answer.</summary>
    Task<bool> HasKeyAfterAsync(long revision, CancellationToken cancellation);

    /// <summary>Whether a key without a lease was deleted after a revision, up to another one. False where that history is compacted.</summary>
    Task<bool> HasDeletionAsync(long afterRevision, long lastRevision, CancellationToken cancellation);

    /// <summary>Whether the source's limit of a request is above this one. False if it does not answer. Changes nothing.</summary>
    Task<bool> AllowsLargerRequestsAsync(int maxRequestBytes, CancellationToken cancellation);

    /// <summary>Whether the source's limit of operations in a transaction is above this one. False if it does not answer. Changes nothing.</summary>
    Task<bool> AllowsLongerTxnsAsync(int maxTxnOps, CancellationToken cancellation);

    /// <summary>Returns the folders whose limits a WebEtcd enforces; none for etcd.</summary>
    Task<IReadOnlyList<ByteString>> ListLimitedFoldersAsync(CancellationToken cancellation);

    /// <summary>Downloads a backup into a file that only its owner can read, and checks its hash.</summary>
    /// <param name="receivedShare">Gets the progress, from 0 to 1.</param>
    Task SaveBackupAsync(string path, IProgress<double>? receivedShare, CancellationToken cancellation);

    /// <summary>
    /// Returns the changes from a revision on, in order and without a gap, until the call is cancelled or the connection breaks. Each item holds whole revisions.
    /// </summary>
    /// <exception cref="SourceCompactedException">
    /// The source has compacted <paramref name="fromRevision"/>, or its last compaction was exactly at it: then etcd leaves out the deletions of that revision. Check this
    /// after the watch was created, with a count of one key at the revision before.
    /// </exception>
    /// <exception cref="LargeRevisionException">The next revision does not fit into memory. All earlier ones have been returned.</exception>
    IAsyncEnumerable<SourceChanges> WatchAsync(long fromRevision, CancellationToken cancellation);

    /// <summary>Returns null if the lease does not exist. A fenced source keeps leases whose time is over.</summary>
    Task<SourceLease?> FindLeaseAsync(long id, CancellationToken cancellation);

    /// <summary>Gives a lease its full time, also at a fenced source. Returns false if the lease does not exist or its time is over.</summary>
    Task<bool> RenewLeaseAsync(long id, CancellationToken cancellation);

    Task<IReadOnlyList<long>> ListLeasesAsync(CancellationToken cancellation);

    /// <summary>
    /// Returns the hash of the history up to a revision (0 for the newest), and the compaction that it starts from. For the revision of a recent
    /// compaction, etcd returns what it computed then. Otherwise the member scans its database, and its writes wait meanwhile.
    /// </summary>
    Task<HashKVResponse> HashAsync(long revision, CancellationToken cancellation);

    /// <summary>Makes the source refuse all writes, with a CORRUPT alarm. Reads, watches, hashes and backups still work.</summary>
    Task FenceAsync(CancellationToken cancellation);

    /// <summary>Removes the alarm of <see cref="FenceAsync"/>.</summary>
    Task UnfenceAsync(CancellationToken cancellation);
}

/// <param name="IsFenced">Whether the alarm of <see cref="IFollowSource.FenceAsync"/> is active.</param>
internal sealed record SourceState(ulong ClusterId, string Version, long Revision, bool IsFenced)
{
    /// <summary>Whether the source itself copies another cluster, and so accepts no writes of its own.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Whether any alarm is active. Each makes the source refuse writes.</summary>
    public bool HasAlarm { get; init; }

    /// <summary>The last committed entry of the source's Raft log, read after the revision; 0 if unknown.</summary>
    public ulong CommitIndex { get; init; }

    /// <summary>The last entry that the member has applied; 0 if unknown.</summary>
    public ulong AppliedIndex { get; init; }

    public long DatabaseBytes { get; init; }
}

/// <summary>A version of the users and roles of the source. Enabling authentication does not raise the revision.</summary>
/// <param name="IsExact">False if the source does not report its auth revision: <paramref name="Revision"/> is then a hash without the passwords.</param>
internal sealed record SourceUsers(ulong Revision, bool IsEnabled, bool IsExact);

/// <param name="RemainingSeconds">Rounded toward 0. Negative in etcd if the time is over and the fence prevents the revocation.</param>
internal sealed record SourceLease(long Id, long GrantedSeconds, long RemainingSeconds);

/// <summary>Whole revisions of the source, in order.</summary>
/// <param name="Events">The changes, in their order within each revision. Empty in a progress notification.</param>
/// <param name="Revision">The last revision of the source that these changes include.</param>
internal sealed record SourceChanges(IReadOnlyList<Event> Events, long Revision);

/// <summary>A call to the source has failed. The message says why, and names the endpoint.</summary>
internal class FollowSourceException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Whether the source runs, and has refused the call, the user or the certificate of this cluster.</summary>
    public bool IsRefusal => this is SourceRefusalException
        || CertificateRefusalHandler.FindHint((InnerException as RpcException)?.Status.DebugException) is not null;

    /// <summary>Whether no process listens at the address, as opposed to an address that does not answer.</summary>
    public bool IsConnectionRefused => GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
}

/// <summary>A member of the source answered a call with an error that other members would give too.</summary>
internal sealed class SourceRefusalException(string message, EtcdError error, Exception inner) : FollowSourceException(message, inner)
{
    private static readonly string[] AccessTexts = ["user name is empty", "user name not found", "permission denied", "authentication failed"];

    /// <summary>The code and text of the answer.</summary>
    public EtcdError Error { get; } = error;

    /// <summary>Whether the source has authentication enabled, and does not accept the user of this cluster.</summary>
    public bool IsAccessDenied => AccessTexts.Any(text => Error.Message.Contains(text, StringComparison.Ordinal));
}

/// <summary>One revision of the source has more changes than this member can hold at once.</summary>
/// <param name="receivedChanges">How many of its changes had arrived. It may have more.</param>
internal sealed class LargeRevisionException(long revision, int receivedChanges)
    : FollowSourceException($"Revision {revision} of the source does not fit into memory.")
{
    public long Revision { get; } = revision;

    public int ReceivedChanges { get; } = receivedChanges;
}

/// <summary>The source has deleted revisions that this cluster has not copied yet.</summary>
internal sealed class SourceCompactedException(long compactedRevision) : FollowSourceException($"The source has compacted its history up to revision {compactedRevision}.")
{
    public long CompactedRevision { get; } = compactedRevision;
}
