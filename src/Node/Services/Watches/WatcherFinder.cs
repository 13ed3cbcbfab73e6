using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Finds the watchers of some keys on all members, and waits until a revision has been sent to them.</summary>
/// <param name="console">Only a console has it.</param>
internal sealed class WatcherFinder(
    WatcherCensus census,
    IPeerTransport peers,
    EtcdStateMachine stateMachine,
    KeyReadBarrier reads,
    Authorizer authorizer,
    NodeIdentity identity,
    TimeProvider time,
    IConsoleService? console = null)
{
    public const int MaxWaitingCalls = 64;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private static readonly EtcdError InConsole = new(StatusCode.Unimplemented, "a console does not know the watchers of what it shows");

    private static readonly EtcdError TooManyWaits = new(
        StatusCode.ResourceExhausted, $"{MaxWaitingCalls} calls already wait for watchers on this member; try again later");

    private int _waitingCount;

    /// <inheritdoc cref="IClientInspector.FindWatchersAsync"/>
    public async Task<KeyWatchersReport> FindAsync(KeyWatchersQuery query, CallContext context)
    {
        if ((console is null ? FaultOf(query) : InConsole) is { } error)
        {
            throw new EtcdException(error);
        }

        long startedAt = time.GetTimestamp();
        KeyWatchersReport report = await ReadAsync(query, context);
        if (query.Wait is not { } wait || wait.IsMetBy(report))
        {
            return report;
        }

        try
        {
            if (Interlocked.Increment(ref _waitingCount) > MaxWaitingCalls)
            {
                throw new EtcdException(TooManyWaits);
            }

            TimeSpan pause = FirstPause;
            while (!wait.IsMetBy(report) && wait.Timeout - time.GetElapsedTime(startedAt) is { Ticks: > 0 } remaining)
            {
                await Task.Delay(pause < remaining ? pause : remaining, time, context.Cancellation);
                pause = pause < LongestPause / 2 ? pause * 2 : LongestPause;
                report = (await ReadAsync(query, context)).After(report);
            }

            return report;
        }
        finally
        {
            Interlocked.Decrement(ref _waitingCount);
        }
    }

    /// <summary>Answers <see cref="PeerMethod.FindWatchers"/>. The calling member has checked the rights.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        WatcherMessages.Encode(await census.TakeAsync(WatcherMessages.DecodeQuery(request), cancellation));

    private static EtcdError? FaultOf(KeyWatchersQuery query)
    {
        string? fault = query switch
        {
            { IsWithinLimits: false } => $"at most {KeyWatchersQuery.MaxRanges} ranges with {KeyWatchersQuery.MaxBytes} bytes are allowed",
            { Revision: < 0 } or { FromRevision: < 0 } => "a revision must not be negative",
            _ when query.FromRevision > query.Revision => "the first revision must not be later than the last one",
            { Wait: not null, Revision: 0 } => "a wait needs a revision",
            _ when query.Wait?.Timeout > DeliveryWait.MaxTimeout => $"a wait lasts at most {DeliveryWait.MaxTimeout.TotalSeconds} seconds",
            _ => null,
        };
        return fault is null ? null : new EtcdError(StatusCode.InvalidArgument, fault);
    }

    private static EtcdError? CheckRights(KeyWatchersQuery query, AuthState state, AuthIdentity caller) =>
        state.CheckUser(caller)
        ?? query.Ranges.Select(range => state.CheckWatch(caller, WatchOf(range))).FirstOrDefault(static error => error is not null);

    private static WatchCreateRequest WatchOf(WatchedRange range) =>
        new() { Key = ByteString.CopyFrom(range.Key), RangeEnd = ByteString.CopyFrom(range.RangeEnd) };

    private async Task<KeyWatchersReport> ReadAsync(KeyWatchersQuery query, CallContext context)
    {
        await reads.WaitForStateAsync(context);
        bool isRoot = await authorizer.ReadAsync(
            context, query, CheckRights, (_, caller) => stateMachine.Auth.State.CheckRoot(caller) is null);
        await ReachAsync(query.Revision, context);

        // A learner serves no watches.
        IEnumerable<MemberRecord> others = stateMachine.Membership.Members
            .Where(member => member.Id != identity.MemberId && !member.IsLearner);
        Task<MemberAnswer[]> answers = Task.WhenAll(others.Select(member => AskAsync(member, query, context.Cancellation)));
        MemberWatchers own = await census.TakeAsync(query, context.Cancellation);
        var tally = new WatcherTally();
        tally.Add(own);
        Dictionary<ulong, WatcherCounts> byMember = new() { [identity.MemberId] = own.Counts };
        List<UnknownMember> unknown = [];
        foreach ((MemberRecord member, MemberWatchers? watchers) in await answers)
        {
            if (watchers is null)
            {
                unknown.Add(new UnknownMember(member.Id, member.NameOrId()));
            }
            else
            {
                tally.Add(watchers);
                byMember[member.Id] = watchers.Counts;
            }
        }

        return new KeyWatchersReport(query.Revision, tally.Counts, unknown)
        {
            ByMember = byMember,
            Programs = isRoot ? tally.Programs() : null,
        };
    }

    /// <summary>The write may have gone through another member.</summary>
    private async ValueTask ReachAsync(long revision, CallContext context)
    {
        if (revision > stateMachine.Kv.CurrentRevision)
        {
            await reads.WaitAsync(context);
        }

        if (revision > stateMachine.Kv.CurrentRevision)
        {
            throw new EtcdException(EtcdErrors.FutureRevision);
        }
    }

    private async Task<MemberAnswer> AskAsync(MemberRecord member, KeyWatchersQuery query, CancellationToken cancellation)
    {
        PeerAnswer<MemberWatchers> answer = await peers.AskAsync(
            member.Id, PeerMethod.FindWatchers, WatcherMessages.Encode(query), Read, AnswerTimeout, time, cancellation);
        return new MemberAnswer(member, answer.Value);

        MemberWatchers Read(ReadOnlySpan<byte> response) => WatcherMessages.DecodeWatchers(response, member.Id, member.NameOrId());
    }

    /// <param name="Watchers">Null if they are not known.</param>
    private sealed record MemberAnswer(MemberRecord Member, MemberWatchers? Watchers);
}
