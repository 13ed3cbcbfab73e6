using System.Runtime.CompilerServices;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Bolt;

namespace WebEtcd.Node.Standby;

/// <summary>A cluster that is reached with etcd's gRPC API: etcd 3.4 or later, or WebEtcd.</summary>
internal sealed class EtcdSource(SourceConnection connection) : IFollowSource
{
    /// <summary>A linearizable read of a single key, for its header.</summary>
    public static readonly RangeRequest SmallRead = new() { Key = ByteString.CopyFrom(0), KeysOnly = true };

    /// <summary>Bytes by which etcd and WebEtcd let a message exceed their limit of a request.</summary>
    private const int MessageOverheadBytes = 512 * 1024;

    private const long UncountedLeaseSeconds = long.MaxValue / 1_000_000_000;

    // etcd does not answer the renewal of a lease whose time is over until it has revoked the lease.
    private static readonly TimeSpan LastSecondRenewalTimeout = TimeSpan.FromSeconds(2);

    // A member reads its whole history for a hash.
    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(5);
    private static readonly ByteString AllKeys = ByteString.CopyFrom(0);

    private readonly SourceUserReader _users = new(connection);

    public EtcdSource(FollowOptions options)
        : this(new SourceConnection(options))
    {
    }

    public string Name => connection.Name;

    /// <summary>The memory that the events of one revision may take in a watch.</summary>
    public required Func<long> MaxRevisionBytes { get; init; }

    public Task<SourceState> ReadStateAsync(CancellationToken cancellation) => connection.RunAsync(
        static async (calls, options) =>
        {
            using AsyncUnaryCall<RangeResponse> read = calls.AsyncUnaryCall(SourceMethods.Range, null, options, SmallRead);
            RangeResponse range = await read;
            bool isCopy = (await read.ResponseHeadersAsync).Get(LagHeader.Name) is not null;

            // The member has applied everything up to that read, so its status has every alarm that was active then.
            StatusResponse status = await calls.AsyncUnaryCall(SourceMethods.Status, null, options, new StatusRequest());
            return new SourceState(range.Header.ClusterId, status.Version, range.Header.Revision, status.Errors.Any(IsFence))
            {
                IsCopy = isCopy,
                HasAlarm = status.Errors.Any(static error => error.Contains("alarm:", StringComparison.Ordinal)),
                CommitIndex = Math.Max(status.RaftIndex, status.RaftAppliedIndex),
                AppliedIndex = status.RaftAppliedIndex,
                DatabaseBytes = status.DbSizeInUse,
            };
        },
        cancellation);

    public Task<long> ReadRevisionAsClientAsync(CancellationToken cancellation) => connection.RunAsync(
        static async (calls, options) =>
            (await calls.AsyncUnaryCall(SourceMethods.Range, null, SourceConnection.AsClient(options), SmallRead)).Header.Revision,
        cancellation);

    public Task<SourceUsers> ReadUsersAsync(CancellationToken cancellation) => _users.ReadAsync(cancellation);

    /// <summary>No call returns that revision, so this searches for the first one that can be read.</summary>
    public async Task<long> FindCompactedRevisionAsync(long known, CancellationToken cancellation)
    {
        long compacted = Math.Max(1, known);
        long readable = (await connection.CallAsync(SourceMethods.Range, SmallRead, cancellation)).Header.Revision;
        if (readable <= compacted || !await IsCompactedAsync(compacted, cancellation))
        {
            return known;
        }

        while (readable - compacted > 1)
        {
            long middle = compacted + ((readable - compacted) / 2);
            if (await IsCompactedAsync(middle, cancellation))
            {
                compacted = middle;
            }
            else
            {
                readable = middle;
            }
        }

        return readable;
    }

    public async Task<bool> HasKeyAfterAsync(long revision, CancellationToken cancellation)
    {
        // The count ignores the filter.
        RangeRequest newer = new() { Key = AllKeys, RangeEnd = AllKeys, KeysOnly = true, Limit = 1, MinModRevision = revision + 1 };
        return (await connection.CallAsync(SourceMethods.Range, newer, cancellation)).Kvs.Count > 0;
    }

    public async Task<bool> HasDeletionAsync(long afterRevision, long lastRevision, CancellationToken cancellation)
    {
        // A deletion at the compacted revision itself has lost its previous value, and older versions of etcd send no event for it.
        long readable = await FindCompactedRevisionAsync(afterRevision, cancellation);
        return readable < lastRevision && await WatchForDeletionAsync(readable, lastRevision, cancellation);
    }

    public Task<bool> AllowsLargerRequestsAsync(int maxRequestBytes, CancellationToken cancellation)
    {
        var key = ByteString.CopyFromUtf8(new string('x', maxRequestBytes + MessageOverheadBytes));
        return IsAcceptedAsync(SourceMethods.Range, new RangeRequest { Key = key, CountOnly = true, Serializable = true }, cancellation);
    }

    public Task<bool> AllowsLongerTxnsAsync(int maxTxnOps, CancellationToken cancellation)
    {
        // Without compares, the reads of the failure branch are counted but not executed.
        TxnRequest txn = new() { Failure = { Enumerable.Repeat(new RequestOp { RequestRange = SmallRead }, maxTxnOps + 1) } };
        return IsAcceptedAsync(SourceMethods.Txn, txn, cancellation);
    }

    public async Task<IReadOnlyList<ByteString>> ListLimitedFoldersAsync(CancellationToken cancellation)
    {
        string? page = await connection.FindPageAsync("/api/v1/limits", cancellation);
        try
        {
            return page is null ? [] : [.. JsonElement.Parse(page).GetProperty("limits").EnumerateArray().Where(IsEnforced).Select(FolderOf)];
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            // A proxy has answered with a page of its own.
            return [];
        }

        static bool IsEnforced(JsonElement limit) => limit.GetProperty("mode").ValueEquals("enforce");

        static ByteString FolderOf(JsonElement limit) => limit.TryGetProperty("folder", out JsonElement text)
            ? ByteString.CopyFromUtf8(text.GetString())
            : ByteString.CopyFrom(limit.GetProperty("folder64").GetBytesFromBase64());
    }

    public async Task SaveBackupAsync(string path, IProgress<double>? receivedShare, CancellationToken cancellation)
    {
        FileStreamOptions fileOptions = new() { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            fileOptions.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using SourceStream<AsyncServerStreamingCall<SnapshotResponse>> stream = await connection.OpenAsync(
            (calls, options) => calls.AsyncServerStreamingCall(SourceMethods.Snapshot, null, options, new SnapshotRequest()), cancellation);
        await using FileStream file = new(path, fileOptions);
        using BackupHasher hasher = new();
        long receivedBytes = 0;
        while (await stream.ReadAsync(stream.Call.ResponseStream, cancellation) is { } chunk)
        {
            hasher.Append(chunk.Blob.Span);
            await file.WriteAsync(chunk.Blob.Memory, cancellation);
            receivedBytes += chunk.Blob.Length;
            receivedShare?.Report((double)receivedBytes / (receivedBytes + (long)chunk.RemainingBytes));
        }

        if (!hasher.IsValid())
        {
            throw new FollowSourceException($"The backup of {Name} arrived damaged: its SHA-256 does not match.");
        }
    }

    public async IAsyncEnumerable<SourceChanges> WatchAsync(long fromRevision, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using SourceStream<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> stream = await connection.OpenAsync(
            static (calls, options) => calls.AsyncDuplexStreamingCall(SourceMethods.Watch, null, options), cancellation);
        WatchCreateRequest create = new() { Key = AllKeys, RangeEnd = AllKeys, StartRevision = fromRevision, ProgressNotify = true, Fragment = true };
        await stream.WriteAsync(stream.Call.RequestStream, new WatchRequest { CreateRequest = create }, cancellation);
        List<Event> unfinished = [];
        long unfinishedBytes = 0;
        while (await stream.ReadAsync(stream.Call.ResponseStream, cancellation) is { } response)
        {
            if (unfinished.Count > 0 && unfinishedBytes > MaxRevisionBytes())
            {
                throw new LargeRevisionException(unfinished[0].Kv.ModRevision, unfinished.Count);
            }

            if (response.Canceled)
            {
                throw response.CompactRevision > 0
                    ? new SourceCompactedException(response.CompactRevision)
                    : new FollowSourceException($"{UrlText.NameOf(stream.Member.Address)} ended the watch: {response.CancelReason}");
            }

            if (response.Created)
            {
                await ThrowIfCompactedAsync(fromRevision, cancellation);
                continue;
            }

            IReadOnlyList<Event> events = response.Events;
            if (response.Fragment || unfinished.Count > 0)
            {
                // The response is a part of a larger one, which may end within a revision. Keep that revision until its next part arrives.
                unfinished.AddRange(response.Events);
                int wholeCount = response.Fragment ? unfinished.FindIndex(item => item.Kv.ModRevision == unfinished[^1].Kv.ModRevision) : unfinished.Count;
                events = unfinished.GetRange(0, Math.Max(0, wholeCount));
                unfinished.RemoveRange(0, events.Count);
                unfinishedBytes += BytesOf(response.Events) - BytesOf(events);
                if (events.Count == 0)
                {
                    continue;
                }
            }

            yield return new SourceChanges(events, events.Count > 0 ? events[^1].Kv.ModRevision : response.Header.Revision);
        }

        throw new FollowSourceException($"{UrlText.NameOf(stream.Member.Address)} ended the watch.");
    }

    public async Task<SourceLease?> FindLeaseAsync(long id, CancellationToken cancellation)
    {
        LeaseTimeToLiveResponse lease = await connection.CallAsync(SourceMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = id }, cancellation);

        // A leader that does not count leases down yet, or any more, can report the largest time that it has: 292 years.
        long remainingSeconds = lease.TTL >= UncountedLeaseSeconds ? lease.GrantedTTL : lease.TTL;
        return lease.GrantedTTL == 0 ? null : new SourceLease(id, lease.GrantedTTL, remainingSeconds);
    }

    public async Task<bool> RenewLeaseAsync(long id, CancellationToken cancellation)
    {
        if (await FindLeaseAsync(id, cancellation) is not { RemainingSeconds: >= 0 } lease)
        {
            return false;
        }

        using var renewal = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        renewal.CancelAfter(lease.RemainingSeconds == 0 ? LastSecondRenewalTimeout : Timeout.InfiniteTimeSpan);
        try
        {
            return (await RenewAsync(connection, new LeaseKeepAliveRequest { ID = id }, renewal.Token)).TTL > 0;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <exception cref="FollowSourceException">The source does not answer.</exception>
    public static Task<LeaseKeepAliveResponse> RenewAsync(SourceConnection connection, LeaseKeepAliveRequest request, CancellationToken cancellation) =>
        connection.RunAsync(
            async (calls, options) =>
            {
                using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream =
                    calls.AsyncDuplexStreamingCall(SourceMethods.LeaseKeepAlive, null, options);
                await stream.RequestStream.WriteAsync(request, options.CancellationToken);
                return await stream.ResponseStream.MoveNext(options.CancellationToken)
                    ? stream.ResponseStream.Current
                    : throw new IOException("the stream ended without an answer");
            },
            cancellation);

    public async Task<IReadOnlyList<long>> ListLeasesAsync(CancellationToken cancellation)
    {
        LeaseLeasesResponse response = await connection.RunAsync(
            static async (calls, options) =>
            {
                // Each member lists its own leases: the read makes it apply everything first.
                await calls.AsyncUnaryCall(SourceMethods.Range, null, options, SmallRead);
                return await calls.AsyncUnaryCall(SourceMethods.LeaseLeases, null, options, new LeaseLeasesRequest());
            },
            cancellation);
        return [.. response.Leases.Select(static lease => lease.ID)];
    }

    public async Task<HashKVResponse> HashAsync(long revision, CancellationToken cancellation)
    {
        try
        {
            return await connection.RunAsync(
                async (calls, options) =>
                {
                    // Each member hashes its own store: the read makes it apply everything first.
                    await calls.AsyncUnaryCall(SourceMethods.Range, null, options, SmallRead);
                    return await calls.AsyncUnaryCall(SourceMethods.HashKV, null, options, new HashKVRequest { Revision = revision });
                },
                cancellation,
                timeout: HashTimeout);
        }
        catch (SourceRefusalException refusal) when (IsCompaction(refusal))
        {
            throw new SourceCompactedException(revision);
        }
    }

    public Task FenceAsync(CancellationToken cancellation) => SetFenceAsync(AlarmRequest.Types.AlarmAction.Activate, cancellation);

    public Task UnfenceAsync(CancellationToken cancellation) => SetFenceAsync(AlarmRequest.Types.AlarmAction.Deactivate, cancellation);

    public ValueTask DisposeAsync()
    {
        connection.Dispose();
        return ValueTask.CompletedTask;
    }

    private static long BytesOf(IEnumerable<Event> events) => events.Sum(static change => IndexSize.DeletionBytes + change.PayloadBytes);

    private static bool IsFence(string error) =>
        error.Contains($"memberID:{Fence.MemberId} ", StringComparison.Ordinal) && error.Contains("alarm:CORRUPT", StringComparison.Ordinal);

    private static bool IsCompaction(SourceRefusalException refusal) => refusal.Error.Message.Contains("has been compacted", StringComparison.Ordinal);

    /// <summary>
    /// A watch from exactly the compacted revision succeeds, but lacks the deletions of that revision. The revision before it can then no longer be read.
    /// </summary>
    private async Task ThrowIfCompactedAsync(long fromRevision, CancellationToken cancellation)
    {
        if (fromRevision > 1 && await IsCompactedAsync(fromRevision - 1, cancellation))
        {
            throw new SourceCompactedException(fromRevision);
        }
    }

    private Task<bool> WatchForDeletionAsync(long afterRevision, long lastRevision, CancellationToken cancellation) => connection.RunAsync(
        async (calls, options) =>
        {
            using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = calls.AsyncDuplexStreamingCall(SourceMethods.Watch, null, options);
            WatchCreateRequest create = new() { Key = AllKeys, RangeEnd = AllKeys, StartRevision = afterRevision + 1, PrevKv = true, Fragment = true };
            await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, options.CancellationToken);
            await foreach (WatchResponse response in watch.ResponseStream.ReadAllAsync(options.CancellationToken))
            {
                // etcd keeps the stream open. The connection tells an ended token from a refused user by the text.
                if (response.Canceled)
                {
                    throw response.CompactRevision > 0
                        ? new SourceCompactedException(response.CompactRevision)
                        : new RpcException(new Status(StatusCode.PermissionDenied, response.CancelReason));
                }

                // The leases of the former clients expire there, which is no write of a client.
                if (response.Events.Any(static change => change is { Type: Event.Types.EventType.Delete, PrevKv.Lease: 0 }))
                {
                    return true;
                }

                if (response is { Fragment: false, Events: [.., var last] } && last.Kv.ModRevision >= lastRevision)
                {
                    return false;
                }
            }

            throw new FollowSourceException($"{Name} ended the watch.");
        },
        cancellation);

    private async Task<bool> IsCompactedAsync(long revision, CancellationToken cancellation)
    {
        try
        {
            await connection.CallAsync(SourceMethods.Range, new RangeRequest { Key = AllKeys, Revision = revision, CountOnly = true }, cancellation);
            return false;
        }
        catch (SourceRefusalException refusal) when (IsCompaction(refusal))
        {
            return true;
        }
    }

    private async Task<bool> IsAcceptedAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            await connection.CallAsync(method, request, cancellation);
            return true;
        }
        catch (FollowSourceException)
        {
            return false;
        }
    }

    private Task<AlarmResponse> SetFenceAsync(AlarmRequest.Types.AlarmAction action, CancellationToken cancellation) =>
        connection.CallAsync(SourceMethods.Alarm, new AlarmRequest { Action = action, MemberID = Fence.MemberId, Alarm = AlarmType.Corrupt }, cancellation);
}
