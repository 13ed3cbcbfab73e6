using System.Diagnostics;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Apply;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Applies each committed entry to the state machine once, in order. The raft thread applies cheap batches itself while this loop is idle, because handing them
/// to another thread costs more than applying them. Expensive batches, and all batches that arrive meanwhile, go to the loop's own thread, so that deleting a
/// million keys delays no heartbeat. A lock ensures that only one of the two threads writes to the state machine at a time.
/// </summary>
internal sealed class ApplyLoop : IDisposable
{
    private const int MaxInlineEntries = 256;

    private readonly Lock _applyLock = new();
    private readonly object _queueLock = new();
    private readonly Queue<IReadOnlyList<Entry>> _queue = [];
    private readonly EtcdStateMachine _stateMachine;
    private readonly ProposalTracker _tracker;
    private readonly MonotonicClock _clock;
    private readonly ConsensusState _state;
    private readonly Thread _thread;
    private readonly Action<Exception> _onFailure;
    private ulong _lastAppliedTerm;
    private bool _isApplying;
    private bool _stopping;
    private bool _hasFailed;

    public ApplyLoop(EtcdStateMachine stateMachine, ProposalTracker tracker, MonotonicClock clock, ConsensusState state, Action<Exception> onFailure)
    {
        _stateMachine = stateMachine;
        _tracker = tracker;
        _clock = clock;
        _state = state;
        _onFailure = onFailure;
        _thread = new Thread(Run) { Name = "apply", IsBackground = true };
    }

    /// <summary>Called after each batch with the index of its last entry, on the thread that applied it.</summary>
    public required Action<ulong> AfterBatch { get; init; }

    /// <summary>
    /// Called with each new term when its first entry is applied, on the thread that applies the entry. No entry of an earlier term can follow. The callback
    /// must not wait.
    /// </summary>
    public required Action<ulong> TermBegan { get; init; }

    /// <summary>Called when an applied write exceeded the quota, to propose the alarm. The callback must return at once.</summary>
    public required Action OverQuota { get; init; }

    public required NodeMeters Meters { get; init; }

    /// <summary>Counts the entries that wait for the loop's own thread; null to count nothing.</summary>
    public required MemoryShare? Memory { get; init; }

    /// <summary>Limits the responses to writes; null for no limit.</summary>
    public required WriteResponseMeter? ResponseMeter { get; init; }

    /// <summary>Whether the raft thread applies all batches itself. For simulations, which run on one thread.</summary>
    public required bool AppliesInline { get; init; }

    /// <summary>With <see cref="AppliesInline"/>: whether batches wait for <see cref="ApplyQueued"/>, as they wait for a busy thread.</summary>
    public bool IsDelayed { get; set; }

    public void Start() => _thread.Start();

    /// <summary>With <see cref="AppliesInline"/>: does the work of the loop's own thread, up to this index.</summary>
    public void ApplyQueued(ulong maxIndex = ulong.MaxValue)
    {
        while (_queue.TryPeek(out IReadOnlyList<Entry>? entries) && entries[^1].Index <= maxIndex)
        {
            _queue.Dequeue();
            ApplyBatch(entries);
            Memory?.Release(PeerAdmission.PayloadBytesOf(entries));
        }
    }

    /// <summary>Number of entries that are committed but not applied. Above a limit, new proposals are rejected.</summary>
    public ulong Backlog
    {
        get
        {
            // Read the applied index first. Both indexes only grow, so the difference is never too small.
            ulong applied = _state.AppliedIndex;
            ulong commit = _state.CommitIndex;
            return commit > applied ? commit - applied : 0;
        }
    }

    /// <summary>Queues or applies committed entries, in order. Raft thread only.</summary>
    public void Submit(IReadOnlyList<Entry> entries)
    {
        lock (_queueLock)
        {
            if (_hasFailed)
            {
                return;
            }

            if (_isApplying || _queue.Count > 0 || (AppliesInline ? IsDelayed : !IsCheap(entries)))
            {
                Memory?.Take(PeerAdmission.PayloadBytesOf(entries));
                _queue.Enqueue(entries);
                Monitor.Pulse(_queueLock);
                return;
            }
        }

        // Only the raft thread submits entries, so the loop's own thread stays idle meanwhile.
        lock (_applyLock)
        {
            ApplyBatch(entries);
        }
    }

    /// <summary>Runs work that writes to the state machine, after all submitted entries are applied. Raft thread only.</summary>
    /// <exception cref="OperationCanceledException">The loop is stopping or has failed: submitted entries may never be applied.</exception>
    public void RunExclusive(Action work)
    {
        if (AppliesInline)
        {
            ApplyQueued();
        }

        lock (_queueLock)
        {
            while ((_isApplying || _queue.Count > 0) && !_stopping && !_hasFailed)
            {
                Monitor.Wait(_queueLock);
            }

            if (_hasFailed || _isApplying || _queue.Count > 0)
            {
                throw new OperationCanceledException("The apply loop has stopped.");
            }
        }

        lock (_applyLock)
        {
            work();
        }
    }

    /// <summary>Runs work that writes to the state machine. Does nothing if entries wait to be applied. Raft thread only.</summary>
    public void RunIfIdle(Action work)
    {
        lock (_queueLock)
        {
            if (_isApplying || _queue.Count > 0 || _hasFailed)
            {
                return;
            }
        }

        lock (_applyLock)
        {
            work();
        }
    }

    /// <summary>Called when a snapshot has replaced the log up to an entry of this term. Raft thread only, within <see cref="RunExclusive"/>.</summary>
    public void OnSnapshotInstalled(ulong term)
    {
        _tracker.OnEntriesReplaced(term);
        BeginTerm(term);
    }

    /// <summary>Ends the loop, and the raft thread's wait in <see cref="RunExclusive"/>. Call before joining the raft thread.</summary>
    public void Stop()
    {
        lock (_queueLock)
        {
            _stopping = true;
            Monitor.PulseAll(_queueLock);
        }
    }

    public void Dispose()
    {
        Stop();

        if (_thread.IsAlive && Thread.CurrentThread != _thread)
        {
            _thread.Join();
        }
    }

    private void Run()
    {
        while (true)
        {
            IReadOnlyList<Entry> entries;
            lock (_queueLock)
            {
                while (_queue.Count == 0 && !_stopping)
                {
                    Monitor.Wait(_queueLock);
                }

                if (_stopping)
                {
                    return;
                }

                entries = _queue.Dequeue();
                _isApplying = true;
            }

            try
            {
                lock (_applyLock)
                {
                    ApplyBatch(entries);
                }

                Memory?.Release(PeerAdmission.PayloadBytesOf(entries));
            }
#pragma warning disable CA1031 // After any exception the state machine may be inconsistent, so the node must stop.
            catch (Exception error)
#pragma warning restore CA1031
            {
                _onFailure(error);
                lock (_queueLock)
                {
                    _hasFailed = true;
                    Monitor.PulseAll(_queueLock);
                }

                return;
            }

            lock (_queueLock)
            {
                _isApplying = false;
                Monitor.PulseAll(_queueLock);
            }
        }
    }

    private void ApplyBatch(IReadOnlyList<Entry> entries)
    {
        long startTimestamp = Stopwatch.GetTimestamp();
        for (int i = 0; i < entries.Count; i++)
        {
            // A lease counts from its own entry, because a batch can take longer than its time to live.
            ApplyEntry(entries[i], _clock.NowMs);
        }

        ResponseMeter?.EndBatch();
        Meters.Commit.Record(Stopwatch.GetElapsedTime(startTimestamp));
        AfterBatch(entries[^1].Index);
    }

    private void ApplyEntry(Entry entry, long nowMs)
    {
        if (entry.Data.IsEmpty)
        {
            // Each leader begins its term with an empty entry.
            _stateMachine.Apply(entry.Index, entry.Term, null, nowMs);

            // Before the index, because renewals that wait for it must find the lessor promoted.
            BeginTerm(entry.Term);
            _state.AppliedIndex = entry.Index;
            return;
        }

        // A request that this member proposed since its start is still in memory. Other requests must be decoded.
        Proposal? proposal = _tracker.Take(entry.Data);
        InternalRaftRequest request = proposal?.Request ?? EntryPayload.Decode(entry.Data);
        if (proposal is { HasTime: true })
        {
            request.TimeMs = EntryOrigin.TimeOf(entry.Data.Span);
        }

        long startTimestamp = Stopwatch.GetTimestamp();
        ApplyResult result;
        try
        {
            ResponseLimit limit = new(IsUnused: proposal is null, ResponseMeter?.Begin());
            result = _stateMachine.Apply(entry.Index, entry.Term, request, nowMs, limit);
        }
        catch
        {
            // The tracker has already released the proposal, so only this method can end the caller's wait.
            proposal?.Fail(EtcdErrors.Stopped);
            throw;
        }

        _state.AppliedIndex = entry.Index;
        long endTimestamp = Stopwatch.GetTimestamp();
        _state.Trace?.OnApplied(entry, result.Error is null ? _stateMachine.Kv.CurrentRevision : 0);
        RecordMetrics(request, result, Stopwatch.GetElapsedTime(startTimestamp, endTimestamp));
        if (result.RaisesNoSpaceAlarm)
        {
            OverQuota();
        }

        if (proposal is not null)
        {
            _state.Pressure.RecordWrite(Stopwatch.GetElapsedTime(proposal.RegisteredAt, endTimestamp));
            proposal.SetApplied(entry.Index, startTimestamp, endTimestamp);
            proposal.Complete(result);
        }
    }

    private void BeginTerm(ulong term)
    {
        if (term > _lastAppliedTerm)
        {
            _lastAppliedTerm = term;
            TermBegan(term);
        }
    }

    private void RecordMetrics(InternalRaftRequest request, ApplyResult result, TimeSpan duration)
    {
        bool succeeded = result.Error is null;
        Meters.Apply.Record(request, succeeded, duration);
        if (succeeded && request.LeaseGrant is { } grant)
        {
            Meters.LeaseTtl.Record(grant.TTL);
        }
        else if (succeeded && request.LeaseRevoke is not null)
        {
            Meters.LeasesRevoked.Add();
        }
    }

    /// <summary>Whether each entry takes only microseconds to apply.</summary>
    private bool IsCheap(IReadOnlyList<Entry> entries)
    {
        if (entries.Count > MaxInlineEntries)
        {
            return false;
        }

        for (int i = 0; i < entries.Count; i++)
        {
            if (!(_tracker.Find(entries[i].Data)?.IsCheap ?? EntryCost.IsCheap(entries[i].Data.Span)))
            {
                return false;
            }
        }

        return true;
    }
}
