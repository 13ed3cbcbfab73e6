using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;

namespace WebEtcd.Simulation.Tests.Following;

/// <summary>The connection of one life of a member to the simulated source. Answers are slow, and calls fail now and then.</summary>
internal class SimulatedConnection(SimulatedSource source, Scheduler scheduler, MemberLife life) : IFollowSource, ISourceBackups
{
    private const int BrokenPerMille = 15;
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    public string Name => "http://source:2379";

    protected SimulatedSource Source { get; } = source;

    protected virtual bool IsFenced => Source.IsFenced;

    public Task<SourceState> ReadStateAsync(CancellationToken cancellation) => AnswerAsync(
        () => new SourceState(Source.ClusterId, "3.5.0", Source.Revision, IsFenced) { CommitIndex = Source.Index, AppliedIndex = Source.Index },
        cancellation);

    public Task<long> ReadRevisionAsClientAsync(CancellationToken cancellation) => AnswerAsync(() => Source.Revision, cancellation);

    public Task<SourceUsers> ReadUsersAsync(CancellationToken cancellation) =>
        AnswerAsync(() => new SourceUsers(Source.Machine.Auth.State.Revision, Source.Machine.Auth.IsEnabled, IsExact: true), cancellation);

    public Task<long> FindCompactedRevisionAsync(long known, CancellationToken cancellation) =>
        AnswerAsync(() => Math.Max(known, Source.Machine.Kv.CompactedRevision), cancellation);

    public Task<bool> HasDeletionAsync(long afterRevision, long lastRevision, CancellationToken cancellation) =>
        AnswerAsync(static () => false, cancellation);

    public Task<bool> HasKeyAfterAsync(long revision, CancellationToken cancellation) => AnswerAsync(
        () => Source.Machine.Browser.ListChanges(new ChangesQuery(default, 1) { FromRevision = revision + 1, ExcludesDeletes = true, OnlyNewestOfKeys = true })
            .Changes.Count > 0,
        cancellation);

    public Task<bool> AllowsLargerRequestsAsync(int maxRequestBytes, CancellationToken cancellation) => Task.FromResult(false);

    public Task<bool> AllowsLongerTxnsAsync(int maxTxnOps, CancellationToken cancellation) => Task.FromResult(false);

    public Task<IReadOnlyList<ByteString>> ListLimitedFoldersAsync(CancellationToken cancellation) => Task.FromResult<IReadOnlyList<ByteString>>([]);

    public Task SaveBackupAsync(string path, IProgress<double>? receivedShare, CancellationToken cancellation) => throw new NotSupportedException();

    public Task<SourceBackup> DownloadAsync(IProgress<double>? receivedShare, CancellationToken cancellation) => AnswerAsync(
        () => new SourceBackup(Source.Tables(), Source.Machine.Kv.OpenHistory().Copy(), new MemoryStream()), cancellation);

    public async IAsyncEnumerable<SourceChanges> WatchAsync(long fromRevision, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ulong cluster = Source.ClusterId;
        for (long next = fromRevision; ;)
        {
            SourceChanges changes = await AnswerAsync(() => Source.ClusterId == cluster ? Read(next) : throw new FollowSourceException("The watch has ended."), cancellation);
            if (changes.Events.Count > 0)
            {
                next = changes.Revision + 1;
                yield return changes;
            }
            else
            {
                await Task.Delay(s_pollInterval, life.Member.Time, cancellation);
            }
        }
    }

    public Task<SourceLease?> FindLeaseAsync(long id, CancellationToken cancellation) => AnswerAsync(
        () => Source.Machine.Leases.Lookup(id, 0, withKeys: false) is { } lease
            ? new SourceLease(id, lease.GrantedTtlSeconds, lease.RemainingTtlSeconds)
            : null,
        cancellation);

    /// <summary>Leases of the simulated source do not count down.</summary>
    public Task<bool> RenewLeaseAsync(long id, CancellationToken cancellation) => AnswerAsync(() => Source.Machine.Leases.Exists(id), cancellation);

    public Task<IReadOnlyList<long>> ListLeasesAsync(CancellationToken cancellation) => AnswerAsync(Source.Machine.Leases.Leases, cancellation);

    public Task<HashKVResponse> HashAsync(long revision, CancellationToken cancellation) => AnswerAsync(
        () =>
        {
            try
            {
                return Source.Machine.HashKept(revision);
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
            {
                throw new SourceCompactedException(Source.Machine.Kv.CompactedRevision);
            }
            catch (EtcdException error)
            {
                throw new FollowSourceException(error.Message);
            }
        },
        cancellation);

    public virtual Task FenceAsync(CancellationToken cancellation) => SetFenceAsync(isFenced: true, cancellation);

    public Task UnfenceAsync(CancellationToken cancellation) => SetFenceAsync(isFenced: false, cancellation);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Returns some whole revisions.</summary>
    protected virtual SourceChanges Read(long from)
    {
        MvccStore store = Source.Machine.Kv;
        if (from <= store.CompactedRevision)
        {
            throw new SourceCompactedException(store.CompactedRevision);
        }

        var events = new List<Event>();
        long next = store.ReadEvents(from, store.CurrentRevision, scheduler.Random.Next(1, 20), events);
        return new SourceChanges(events, next - 1);
    }

    private Task<bool> SetFenceAsync(bool isFenced, CancellationToken cancellation) => AnswerAsync(
        () =>
        {
            Source.SetFence(isFenced);
            return true;
        },
        cancellation);

    /// <summary>Executes a call at the source after a delay, and returns the answer after another one. If the call fails, it may have been executed.</summary>
    private Task<T> AnswerAsync<T>(Func<T> read, CancellationToken cancellation)
    {
        // Completes synchronously, so that the caller continues on the simulated threads of its member.
        var answer = new TaskCompletionSource<T>();
        cancellation.Register(() => answer.TrySetCanceled(cancellation));
        scheduler.After(DelayUs(), () =>
        {
            bool isBroken = Source.HasFaults && (scheduler.PerMille(BrokenPerMille) || scheduler.NowUs < Source.IsDownUntilUs);
            Action outcome;
            if (isBroken && scheduler.Chance(50))
            {
                outcome = Break;
            }
            else
            {
                try
                {
                    T result = read();
                    outcome = isBroken ? Break : () => answer.TrySetResult(result);
                }
                catch (FollowSourceException error)
                {
                    outcome = () => answer.TrySetException(error);
                }
            }

            scheduler.After(DelayUs(), () => life.Member.Arrive(current =>
            {
                if (current == life)
                {
                    life.Enter(outcome);
                }
            }));
        });
        return answer.Task;

        void Break() => answer.TrySetException(new FollowSourceException("The connection is broken."));
    }

    private long DelayUs() => scheduler.Random.NextInt64(Source.HasFaults && scheduler.PerMille(30) ? 2 * WorldSettings.Second : 3 * WorldSettings.Millisecond);
}
