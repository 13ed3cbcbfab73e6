using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.Collections;
using WebEtcd.Node.Fairness;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Limits;

/// <summary>The keys that a request may put into one folder with a limit.</summary>
internal readonly record struct FolderPuts(FolderRate Rate, int Count);

/// <summary>
/// Enforces the parts of folder limits that members cannot decide alike, before a write is proposed: the rate, which depends on the clock,
/// and the history, which depends on the progress of compactions. Thread-safe.
/// </summary>
/// <param name="memory">Delayed writes may use half of it; the rest stays for writes to other folders.</param>
internal sealed class FolderGuard(EtcdStateMachine machine, MemoryShare memory, TimeProvider time)
{
    /// <summary>From this share of the quota on, the history of a folder counts. The rest of the quota stays for other folders.</summary>
    private const double NearlyFullShare = 0.9;

    private const int DelayOverheadBytes = 1024;

    private static readonly TimeSpan MaxHistoryAge = TimeSpan.FromSeconds(1);

    private readonly ConditionalWeakTable<FolderUsage, FolderRate> _rates = [];
    private readonly ConditionalWeakTable<FolderUsage, MeasuredHistory> _histories = [];
    private readonly Lock _stepGate = new();
    private long _delayedBytes;

    public bool HasLimits => !machine.Limits.Folders.IsEmpty;

    public IEnumerable<LimitStatus> Statuses => machine.Limits.Folders.All.Select(StatusOf);

    /// <summary>Call every few seconds, to measure the rates.</summary>
    public void Sample()
    {
        foreach (FolderUsage folder in machine.Limits.Folders.All)
        {
            RateOf(folder).Sample();
        }
    }

    /// <summary>Whether the request may put a key into a folder whose bytes are limited.</summary>
    public bool HasByteLimit(InternalRaftRequest request) =>
        FindPuts(request, caller: null)?.Exists(static puts => puts.Rate.Folder.Limit is { MaxBytes: > 0, ReportsOnly: false }) == true;

    /// <summary>Returns the folders with a limit into which the request may put keys; null if there are none.</summary>
    /// <param name="request">The request, with its header.</param>
    public List<FolderPuts>? FindPuts(InternalRaftRequest request) =>
        FindPuts(request, AuthIdentity.Of(request.Header));

    /// <inheritdoc cref="RunLimits.RatesOf"/>
    public IReadOnlyList<LimitRow> RatesOf(byte[] key) => HasLimits ? [.. EnforcedAround(key).Select(static folder => folder.Limit)] : [];

    /// <inheritdoc cref="RunLimits.SizesOf"/>
    public IReadOnlyList<(LimitRow Limit, long LiveBytes)> SizesOf(byte[] key)
    {
        List<(LimitRow, long)> sizes = [];
        foreach (FolderUsage folder in machine.Limits.Folders.Around(key))
        {
            if (folder.Limit is { MaxBytes: > 0, ReportsOnly: false })
            {
                sizes.Add((folder.Limit, folder.LiveBytes));
            }
        }

        return sizes;
    }

    /// <inheritdoc cref="IRunLog.AdmitStep"/>
    public TimeSpan AdmitStep(IEnumerable<byte[]> puts, bool isOverdue)
    {
        FolderPuts[] folders =
        [
            .. puts.SelectMany(EnforcedAround).CountBy(static folder => folder)
                .Select(pair => new FolderPuts(RateOf(pair.Key), pair.Value)),
        ];
        lock (_stepGate)
        {
            TimeSpan wait = folders.Select(folder => folder.Rate.WaitOfStep(folder.Count, isOverdue)).DefaultIfEmpty().Max();
            if (wait == TimeSpan.Zero)
            {
                Array.ForEach(folders, static folder => folder.Rate.BookStep(folder.Count));
            }

            return wait;
        }
    }

    /// <summary>Reserves the puts and waits until the rates allow them. Unless this throws, call <see cref="Release"/> after the write.</summary>
    /// <exception cref="EtcdException">Too many requests: the wait would be too long.</exception>
    public async ValueTask WaitAsync(List<FolderPuts> folders, long requestBytes, WriteClient client, CancellationToken cancellation)
    {
        int reservedCount = 0;
        try
        {
            TimeSpan delay = TimeSpan.Zero;
            FolderRate? slowest = null;
            for (; reservedCount < folders.Count; reservedCount++)
            {
                (FolderRate rate, int count) = folders[reservedCount];
                TimeSpan wait = HasRate(rate) ? rate.Reserve(count, client) ?? throw TooFast(rate) : TimeSpan.Zero;
                if (wait > delay)
                {
                    delay = wait;
                    slowest = rate;
                }
            }

            if (slowest is not null)
            {
                await DelayAsync(slowest, delay, requestBytes + DelayOverheadBytes, client, cancellation);
            }
        }
        catch
        {
            Release(folders[..reservedCount]);
            throw;
        }
    }

    public static void Release(List<FolderPuts> folders)
    {
        foreach ((FolderRate rate, int count) in folders)
        {
            if (HasRate(rate))
            {
                rate.Release(count);
            }
        }
    }

    /// <summary>Remembers the client if the state machine has refused its write for the size of one of these folders.</summary>
    public static void OnRefused(List<FolderPuts> folders, EtcdError error, WriteClient client) =>
        folders.Find(puts => LimitErrors.IsFull(error, puts.Rate.Folder.Limit)).Rate?.CountRefused(LimitCause.Size, client);

    /// <summary>
    /// A folder can stay within its live bytes and still fill the store with older versions. So while the store is nearly full, it takes no
    /// more puts if its history is larger than its limit.
    /// </summary>
    /// <param name="admittedBytes">Bytes of this member's writes that are not applied yet, this one included.</param>
    /// <exception cref="EtcdException">The history of a folder is too large.</exception>
    public void CheckHistory(List<FolderPuts> folders, long admittedBytes, WriteClient client)
    {
        if (machine.QuotaBytes == 0 || machine.QuotaUsedBytes + admittedBytes < machine.QuotaBytes * NearlyFullShare)
        {
            return;
        }

        foreach ((FolderRate rate, _) in folders)
        {
            LimitRow limit = rate.Folder.Limit;
            if (limit.MaxBytes > 0 && HistoryBytesOf(rate.Folder) > limit.MaxBytes)
            {
                rate.CountRefused(LimitCause.History, client);
                if (!limit.ReportsOnly)
                {
                    throw new EtcdException(LimitErrors.FullOfHistory(limit));
                }
            }
        }
    }

    private static bool HasRate(FolderRate rate) => rate.Folder.Limit.MaxWritesPerSecond > 0;

    private static EtcdException TooFast(FolderRate rate) => new(LimitErrors.TooFast(rate.Folder.Limit));

    private IEnumerable<FolderUsage> EnforcedAround(byte[] key)
    {
        foreach (FolderUsage folder in machine.Limits.Folders.Around(key))
        {
            if (folder.Limit is { MaxWritesPerSecond: > 0, ReportsOnly: false })
            {
                yield return folder;
            }
        }
    }

    private async ValueTask DelayAsync(FolderRate rate, TimeSpan delay, long bytes, WriteClient client, CancellationToken cancellation)
    {
        long delayedBytes = Interlocked.Add(ref _delayedBytes, bytes);
        memory.Take(bytes);
        try
        {
            if (delayedBytes > memory.LimitBytes / 2 && delayedBytes > bytes)
            {
                rate.CountRefused(LimitCause.Rate, client);
                memory.CountRefused();
                throw TooFast(rate);
            }

            await Task.Delay(delay, time, cancellation);
        }
        finally
        {
            memory.Release(bytes);
            Interlocked.Add(ref _delayedBytes, -bytes);
        }
    }

    /// <param name="caller">Puts that this caller may not make are left out, so that they use up nothing; null for all puts.</param>
    private List<FolderPuts>? FindPuts(InternalRaftRequest request, AuthIdentity? caller) => request switch
    {
        { Put: { } put } => AddPut(null, put, caller),
        { Txn: { } txn } => FindPuts(txn, caller),
        _ => null,
    };

    /// <summary>Only one branch will run, so each folder counts with the branch that puts more into it.</summary>
    private List<FolderPuts>? FindPuts(TxnRequest txn, AuthIdentity? caller)
    {
        List<FolderPuts>? folders = FindPuts(txn.Success, caller);
        foreach (FolderPuts puts in FindPuts(txn.Failure, caller) ?? Enumerable.Empty<FolderPuts>())
        {
            folders = Combine(folders, puts, Math.Max);
        }

        return folders;
    }

    private List<FolderPuts>? FindPuts(RepeatedField<RequestOp> operations, AuthIdentity? caller)
    {
        List<FolderPuts>? folders = null;
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].RequestPut is { } put)
            {
                folders = AddPut(folders, put, caller);
            }
            else if (operations[i].RequestTxn is { } nested && FindPuts(nested, caller) is { } nestedFolders)
            {
                folders = nestedFolders.Aggregate(folders, static (all, puts) => Combine(all, puts, Sum));
            }
        }

        return folders;
    }

    private List<FolderPuts>? AddPut(List<FolderPuts>? folders, PutRequest put, AuthIdentity? caller)
    {
        foreach (FolderUsage folder in machine.Limits.Folders.Around(put.Key.Span))
        {
            if (caller is { } identity && machine.Auth.State.CheckWrite(identity, put.Key, ByteString.Empty) is not null)
            {
                break;
            }

            folders = Combine(folders, new FolderPuts(RateOf(folder), 1), Sum);
        }

        return folders;
    }

    private static int Sum(int left, int right) => left + right;

    private static List<FolderPuts> Combine(List<FolderPuts>? folders, FolderPuts added, Func<int, int, int> combine)
    {
        folders ??= new List<FolderPuts>(1);
        for (int i = 0; i < folders.Count; i++)
        {
            if (folders[i].Rate == added.Rate)
            {
                folders[i] = added with { Count = combine(folders[i].Count, added.Count) };
                return folders;
            }
        }

        folders.Add(added);
        return folders;
    }

    private FolderRate RateOf(FolderUsage folder) => _rates.GetOrAdd(folder, static (folder, time) => new FolderRate(folder, time), time);

    /// <summary>Measuring visits every key of the folder, so it is done once a second, to notice compactions. Changes are added between.</summary>
    private long HistoryBytesOf(FolderUsage folder)
    {
        MeasuredHistory history = _histories.GetOrAdd(folder, static _ => new MeasuredHistory());
        lock (history.Gate)
        {
            if (history.MeasuredAt is not { } measuredAt || time.GetElapsedTime(measuredAt) >= MaxHistoryAge)
            {
                history.OffsetBytes = machine.Limits.MeasureHistory(folder.Limit.Folder) - folder.AddedHistoryBytes;
                history.MeasuredAt = time.GetTimestamp();
            }

            return history.OffsetBytes + folder.AddedHistoryBytes;
        }
    }

    private LimitStatus StatusOf(FolderUsage folder)
    {
        LimitRow row = folder.Limit;
        FolderRate rate = RateOf(folder);
        var limit = new FolderLimit(row.Folder.Memory, row.MaxBytes, row.MaxWritesPerSecond, row.ReportsOnly);
        return new LimitStatus(limit, folder.LiveBytes, rate.WritesPerSecond)
        {
            RequestsBeyondBytes = folder.RequestsBeyondBytes,
            DelayedRequests = rate.DelayedRequests,
            RefusedRequests = rate.RefusedRequests,
            CountedSince = rate.CountedSince,
            Refusals = rate.Refusals,
        };
    }

    private sealed class MeasuredHistory
    {
        public Lock Gate { get; } = new();

        public long? MeasuredAt { get; set; }

        /// <summary>The measured bytes, less <see cref="FolderUsage.AddedHistoryBytes"/> at that time.</summary>
        public long OffsetBytes { get; set; }
    }
}
