using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services.Limits;

/// <summary>Lists, sets and removes the limits of folders.</summary>
internal sealed class LimitService(
    FolderGuard guard,
    Proposer proposer,
    ReadIndexCoordinator reads,
    StateBarrier state,
    StandbyGuard standby,
    Authorizer authorizer,
    AuthStore auth) : ILimitService
{
    public async ValueTask<IReadOnlyList<LimitStatus>> ListAsync(CallContext context)
    {
        standby.RequireKeys();
        await reads.WaitAsync(context);
        return await authorizer.ReadAsync(
            context, this, static (_, state, caller) => state.CheckUser(caller), static (service, caller) => service.List(caller));
    }

    public async ValueTask<LimitStatus> SetAsync(FolderLimit limit, CallContext context)
    {
        await RequireRootAsync(context);
        var row = new LimitRow
        {
            Folder = FolderOf(limit.Folder),
            MaxBytes = limit.MaxBytes,
            MaxWritesPerSecond = limit.MaxWritesPerSecond,
            ReportsOnly = limit.ReportsOnly,
        };
        if (ProblemOf(row) is { } problem)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"etcdserver: {problem}");
        }

        await proposer.ProposeAsync<EmptyResponse>(new InternalRaftRequest { FolderLimit = row }, context);

        // Another client may have removed the limit already.
        return Find(row.Folder) ?? new LimitStatus(limit with { Folder = row.Folder.Memory }, 0, 0);
    }

    /// <summary>Needs no confirmation of the members: without a limit, all releases apply writes alike.</summary>
    public async ValueTask RemoveAsync(ReadOnlyMemory<byte> folder, CallContext context)
    {
        await RequireRootAsync(context);
        var row = new LimitRow { Folder = FolderOf(folder) };
        await reads.WaitAsync(context);
        _ = Find(row.Folder) ?? throw new EtcdException(LimitErrors.NotFound);
        await proposer.ProposeAsync<EmptyResponse>(new InternalRaftRequest { FolderLimit = row }, context);
    }

    /// <summary>A standby has its own limits, but gets its users with the first copy.</summary>
    private async ValueTask RequireRootAsync(CallContext context)
    {
        standby.RequireKeys();
        await state.WaitToWriteAsync(context);
        await authorizer.RequireRootAsync(context);
    }

    private static ByteString FolderOf(ReadOnlyMemory<byte> prefix) => ByteString.CopyFrom(KeyFolder.Of(prefix.Span));

    private static string? ProblemOf(LimitRow limit) => limit switch
    {
        { Folder.IsEmpty: true } => "name a folder; the limit for all keys is --quota-backend-bytes",
        { Folder.Length: > FolderLimit.MaxFolderBytes } => $"the name of a folder with a limit has at most {FolderLimit.MaxFolderBytes} bytes",
        { MaxBytes: < 0 or > SizeText.MaxBytes } => "the limit of bytes must be between 0 and 1024 TiB",
        { MaxWritesPerSecond: < 0 or > FolderLimit.MaxRate } => $"the writes per second must be between 0 and {FolderLimit.MaxRate}",
        { MaxBytes: 0, MaxWritesPerSecond: 0 } => "a limit needs bytes, writes per second, or both",
        _ => null,
    };

    private LimitStatus? Find(ByteString folder) => guard.Statuses.FirstOrDefault(status => status.Limit.Folder.Span.SequenceEqual(folder.Span));

    private IReadOnlyList<LimitStatus> List(AuthIdentity caller)
    {
        AuthState state = auth.State;
        return [.. guard.Statuses.Where(status => MayRead(status.Limit.Folder.Span))];

        bool MayRead(ReadOnlySpan<byte> folder) =>
            state.CheckRead(caller, ByteString.CopyFrom(folder), ByteString.CopyFrom(KeyRange.EndOfPrefix(folder))) is null;
    }
}
