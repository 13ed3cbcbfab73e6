using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Following;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Limits;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Txn;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.StateMachine;

/// <summary>
/// The replicated state: the result of applying all committed requests in log order, so it is the same on every member.
/// <para>
/// Threads: <see cref="Apply"/>, <see cref="ApplyMembership"/>, <see cref="Restore(PreparedRestore, long)"/>, <see cref="SerializeTables"/>,
/// <see cref="AddProofs"/> and <see cref="DescribeTables"/> may be called only on the apply thread; everything else on any thread. In all types of this
/// assembly, "apply thread" means the thread that applies entries at the moment. Several threads may take turns if they hold a common lock.
/// </para>
/// Response headers contain only the revision. Any exception other than <see cref="EtcdException"/> means that an invariant or the disk is broken: the node
/// must stop.
/// </summary>
public sealed class EtcdStateMachine
{
    private const uint TablesFormat = 1;

    /// <summary>The same format while a limit refuses writes. Releases without limits would apply these writes, so they must not read it.</summary>
    private const uint TablesFormatWithLimits = 2;

    private readonly Quota _quota;
    private readonly RequestDispatcher _dispatcher;
    private readonly ReadOnlyTxnExecutor _readOnlyTxns;
    private readonly IRevisionStore _store;
    private readonly Func<long>? _maxRestoreBytes;
    private readonly ulong _clusterId;
    private ulong _appliedIndex;
    private ulong _appliedTerm;

    public EtcdStateMachine(StateMachineOptions options, IRevisionStore store)
    {
        ArgumentNullException.ThrowIfNull(options);
        _store = store;
        _maxRestoreBytes = options.MaxRestoreBytes;
        _clusterId = options.ClusterId;
        Kv = new MvccStore(store);
        Watches = new WatchableStore(Kv, options.Watches);
        Leases = new Lessor(options.MinLeaseTtlSeconds, options.LeaseTimes);
        Alarms = new AlarmStore();
        Membership = new MembershipStore(options.MaxLearners);
        Auth = new AuthStore();
        Limits = new LimitStore(Kv, Auth);
        _quota = new Quota(Kv, Leases, options.QuotaBytes);
        Kv.Compactor.FindPurgeReason = FindPurgeReason;
        _dispatcher = new RequestDispatcher(
            new Admission(Alarms, Auth, Leases, Follow),
            _quota,
            new BackendApplier(Kv, Watches, Leases, Alarms, Membership, Auth),
            new FollowRequests(Kv, Watches, Leases, Auth, Follow),
            Limits);
        _readOnlyTxns = new ReadOnlyTxnExecutor(Kv, Leases);
        Browser = new KeyBrowser(Kv, Leases, Auth);
        Journal = options.JournalClockMs is { } clockMs ? new ChangeJournal(this, clockMs) : null;
    }

    public MvccStore Kv { get; }

    public WatchableStore Watches { get; }

    public Lessor Leases { get; }

    public AlarmStore Alarms { get; }

    public MembershipStore Membership { get; }

    public AuthStore Auth { get; }

    /// <summary>Whether this cluster copies another one.</summary>
    public FollowStore Follow { get; } = new();

    public KeyBrowser Browser { get; }

    public LimitStore Limits { get; }

    public RunTable Runs { get; } = new();

    public TermTable Terms { get; } = new();

    /// <summary>Null without <see cref="StateMachineOptions.JournalClockMs"/>.</summary>
    public ChangeJournal? Journal { get; }

    /// <summary>Index of the last entry that was applied; 0 if no entry was applied.</summary>
    public ulong AppliedIndex => Volatile.Read(ref _appliedIndex);

    public ulong AppliedTerm => Volatile.Read(ref _appliedTerm);

    /// <summary>Number of blocks of times and authors that the tables of the last restore named, and its store lacked.</summary>
    public int MissingOriginBlocks => Kv.OriginRecords.MissingBlocks;

    /// <summary>Used space that counts toward the quota, in bytes.</summary>
    public long QuotaUsedBytes => _quota.UsedBytes;

    /// <summary>The part of <see cref="QuotaUsedBytes"/> that leases take. Takes no lock.</summary>
    public long QuotaLeaseBytes => Leases.RecentCounts.Leases * Growth.LeaseBytes;

    /// <summary>The quota in bytes; 0 if there is no limit.</summary>
    public long QuotaBytes => _quota.LimitBytes;

    /// <summary>The memory for keys, by <see cref="IndexSize"/>. It only decides on purges, so it may differ between members.</summary>
    public long IndexLimitBytes { get; set; } = long.MaxValue;

    /// <summary>
    /// Replaces the state by the state of a checkpoint or snapshot. It reads the tables (empty for a new node), and rebuilds the key index and the keys of
    /// leases from the revision store. Records of entries after <paramref name="appliedIndex"/> are skipped, because the log repeats them. Nothing is replaced
    /// before everything was read and checked. Concurrent readers see either the old or the new state, and watchers continue with the new revisions. A
    /// scheduled compaction must be requested again.
    /// </summary>
    /// <exception cref="InvalidProtocolBufferException">The tables are damaged.</exception>
    /// <exception cref="NotSupportedException">The tables have an unknown format.</exception>
    /// <exception cref="InvalidOperationException">The tables do not match the store or the index, or are older than the current state.</exception>
    public void Restore(ReadOnlyMemory<byte> tables, ulong appliedIndex, long nowMs) => Restore(PrepareRestore(tables, appliedIndex, _store), nowMs);

    /// <summary>
    /// Reads and checks the tables and all records of <paramref name="store"/>, which is the slow part of a restore. Any thread may call it, in parallel with
    /// all other calls. This machine's own store must hold the same records when <see cref="Restore(PreparedRestore, long)"/> is called.
    /// </summary>
    /// <exception cref="InvalidProtocolBufferException">The tables are damaged.</exception>
    /// <exception cref="NotSupportedException">The tables have an unknown format.</exception>
    /// <exception cref="InvalidOperationException">The tables do not match the store or the index.</exception>
    public PreparedRestore PrepareRestore(ReadOnlyMemory<byte> tables, ulong appliedIndex, IRevisionStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        return PendingRestore.Read(ParseTables(tables, appliedIndex), this, store, _maxRestoreBytes?.Invoke());
    }

    /// <summary>As <see cref="PrepareRestore"/>, but the caller passes each record to the result, on any thread, and then finishes it.</summary>
    /// <param name="maxIndexBytes">
    /// Tells how much the current and the new key index may take together, by <see cref="IndexSize"/>. Beyond it the records are only checked.
    /// </param>
    /// <exception cref="InvalidProtocolBufferException">The tables are damaged.</exception>
    /// <exception cref="NotSupportedException">The tables have an unknown format.</exception>
    /// <exception cref="InvalidOperationException">The tables do not match the index.</exception>
    public PendingRestore BeginRestore(ReadOnlyMemory<byte> tables, ulong appliedIndex, Func<long>? maxIndexBytes = null) =>
        new(ParseTables(tables, appliedIndex), this, maxIndexBytes);

    /// <summary>Replaces the state by a prepared state. That is quick if it <see cref="PreparedRestore.HasIndex"/>. Apply thread only.</summary>
    /// <exception cref="InvalidOperationException">The prepared state is older than the current state.</exception>
    public void Restore(PreparedRestore prepared, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(prepared);
        StateTables state = prepared.Tables;
        if (prepared.AppliedIndex < AppliedIndex || state.CurrentRevision < Kv.CurrentRevision)
        {
            throw new InvalidOperationException(
                $"The tables of log index {prepared.AppliedIndex} and revision {state.CurrentRevision} are older than the present state, {AppliedIndex} and {Kv.CurrentRevision}.");
        }

        // The applied index is set after the stores are replaced, because readers wait for it. Watchers come last, because they read the new history.
        Alarms.Restore(state.Alarms);
        Membership.Restore(state);
        Auth.Restore(state.Auth, prepared.AppliedIndex);
        if (prepared.HasIndex)
        {
            LoadKeysAndLeases(prepared, nowMs);
        }
        else
        {
            RebuildKeysAndLeases(state, nowMs);
        }

        // A standby serves once its phase says that the first copy has ended, so the phase follows the users and the keys.
        Follow.Replace(state.Follow);
        Limits.Restore(state.Limits);
        Runs.Restore(state.Runs);
        Terms.Restore(state);
        _store.DropReplaced();
        Journal?.Restart(prepared.AppliedIndex);
        SetApplied(prepared.AppliedIndex, state.AppliedTerm);
        Watches.RestoreAfterSnapshot();
    }

    /// <summary>
    /// Applies one committed request. Call it in log order. An entry without a request only advances the index; an entry that was applied before is skipped.
    /// </summary>
    /// <param name="request">The state machine keeps references to parts of the request, so the request must not change afterwards.</param>
    /// <param name="nowMs">This member's monotonic clock, only for the expiry of leases.</param>
    public ApplyResult Apply(ulong index, ulong term, InternalRaftRequest? request, long nowMs, ResponseLimit responseLimit = default)
    {
        if (index <= AppliedIndex)
        {
            return default;
        }

        ApplyResult result = default;
        if (request is not null)
        {
            // The leader proposes copied revisions as root, but their authors are unknown.
            string author = request.Follow is null ? request.Header?.Username ?? "" : "";
            Kv.Origins.SetOrigin(request.Origin, author, (long)request.TimeMs, request.Header?.Token?.Name ?? "");
            Kv.Observer?.OnRequest(request);
            result = _dispatcher.Apply(request, new ApplyContext(index, nowMs, request.Header, responseLimit));

            // A request that raises the alarm has been applied, but its response is lost.
            if (request.RunStep is { } step && (result.Error is null || result.RaisesNoSpaceAlarm))
            {
                int written = result.Response is TxnResponse response ? RunTable.CountWritten(response) : request.Txn.Success.Count;
                Runs.Apply(step, written, author, request.Header?.Token?.Name ?? "", (long)request.TimeMs);
            }
        }

        Journal?.Record(index, request, result);
        Terms.Record(index, term, request?.ID ?? 0);
        SetApplied(index, term);
        return result;
    }

    /// <summary>
    /// Applies a committed membership change. The change is checked again with the current members. If the result is an error, the caller must pass Raft an
    /// empty change instead.
    /// </summary>
    public ApplyResult ApplyMembership(ulong index, ulong term, MembershipChange change)
    {
        if (index <= AppliedIndex)
        {
            return default;
        }

        EtcdError? error = Membership.Apply(change, term);
        Journal?.Record(index, request: null, result: default);
        Terms.Record(index, term, requestId: 0);
        SetApplied(index, term);
        if (error is not null)
        {
            return ApplyResult.Failed(error);
        }

        IEnumerable<Member> members = Membership.Members.Select(static member => member.ToMessage());
        switch (change.Kind)
        {
            case MembershipChangeKind.Add:
                return ApplyResult.Ok(new MemberAddResponse { Header = new ResponseHeader(), Member = change.Member.ToMessage(), Members = { members } });
            case MembershipChangeKind.Promote:
                return ApplyResult.Ok(new MemberPromoteResponse { Header = new ResponseHeader(), Members = { members } });
            case MembershipChangeKind.Update:
                return ApplyResult.Ok(new MemberUpdateResponse { Header = new ResponseHeader(), Members = { members } });
            default:
                return ApplyResult.Ok(new MemberRemoveResponse { Header = new ResponseHeader(), Members = { members } });
        }
    }

    /// <summary>
    /// Serializes the replicated state that is not in the revision store, for a checkpoint: leases, members, users, roles, alarms, compaction marks, versions
    /// and the applied index. Call it on the apply thread, between entries. Afterwards <see cref="MvccStore.CompactPhysically"/> may delete the records of the
    /// compaction that the tables name.
    /// </summary>
    public byte[] SerializeTables()
    {
        long compactedRevision = Kv.CompactedRevision;
        StateTables tables = CreateTables();
        tables.Origins = Kv.OriginRecords.Save();
        tables.Runs.AddRange(Runs.All);
        Terms.SaveTo(tables);
        AddProofs(tables, _clusterId);
        byte[] bytes = tables.ToByteArray();
        Kv.Compactor.AllowDeletionUpTo(compactedRevision);
        return bytes;
    }

    /// <summary>Adds what lets a start recognize a damaged store and a foreign checkpoint. The tables must describe the present keys.</summary>
    public void AddProofs(StateTables tables, ulong clusterId)
    {
        ArgumentNullException.ThrowIfNull(tables);
        if (tables.CurrentRevision > 1)
        {
            tables.LiveKeys = Kv.Index.Digest.ToMessage();
            tables.ClusterId = clusterId;
        }
    }

    /// <summary>
    /// Serializes the same state for a backup, but without the origins of changes, which <see cref="HistoryView.Origins"/> returns. Unlike
    /// <see cref="SerializeTables"/>, it does not allow the deletion of compacted records, because no checkpoint will name the compaction.
    /// </summary>
    public byte[] DescribeTables() => CreateTables().ToByteArray();

    internal StateTables CreateTables()
    {
        long scheduledCompact = Kv.CompactedRevision;
        var tables = new StateTables
        {
            Format = Limits.RefusesWrites ? TablesFormatWithLimits : TablesFormat,
            AppliedIndex = AppliedIndex,
            AppliedTerm = AppliedTerm,
            CurrentRevision = Kv.CurrentRevision,
        };
        if (scheduledCompact >= 0)
        {
            tables.ScheduledCompactRevision = scheduledCompact;
        }

        if (Kv.PurgedCompactRevision >= 0)
        {
            tables.FinishedCompactRevision = Kv.PurgedCompactRevision;
        }

        foreach (LeaseRecord lease in Leases.Records())
        {
            tables.Leases.Add(new LeaseRow { Id = lease.Id, TtlSeconds = lease.TtlSeconds, RemainingTtlSeconds = lease.RemainingTtlSeconds });
        }

        Membership.SaveTo(tables);
        tables.Alarms.AddRange(Alarms.Get(AlarmType.None));
        tables.Auth = Auth.ToTables();
        tables.Follow = Follow.State;
        tables.Limits.AddRange(Limits.Folders.All.Select(static folder => folder.Limit));
        return tables;
    }

    /// <summary>
    /// Reads a range at the current or a given revision. Throws <see cref="EtcdException"/> for a compacted or future revision or an unknown sort order.
    /// </summary>
    public RangeResponse Range(RangeRequest request, IReadMeter? meter = null) => Kv.Reader.Read(request, meter);

    /// <summary>Starts to read a large range in pieces, if <see cref="RangeAnswer.Fits"/>.</summary>
    public RangeAnswer OpenRange(RangeRequest request) => Kv.OpenRange(request);

    /// <summary>Executes a transaction that only reads (<see cref="TxnKind.IsReadOnly"/>) at one revision. Throws <see cref="EtcdException"/>.</summary>
    public TxnResponse ReadOnlyTxn(TxnRequest request, IReadMeter? meter = null) => _readOnlyTxns.Execute(request, meter);

    /// <summary>Checks whether the caller may execute the transaction. Returns null if allowed, otherwise the error for the caller.</summary>
    public EtcdError? CheckPermissions(TxnRequest request, in AuthIdentity caller) => new RequestPermissions(Auth.State, Leases, caller).Check(request);

    /// <summary>
    /// Checks whether the caller may renew a lease, which needs the same permissions as revoking the lease. Returns null if allowed, otherwise the error for
    /// the caller.
    /// </summary>
    public EtcdError? CheckLeasePermissions(long id, in AuthIdentity caller) =>
        Auth.State.CheckRoot(caller) is null ? null : new RequestPermissions(Auth.State, Leases, caller).CheckRevocation(id);

    /// <summary>Checks whether the caller may make a change of keys or leases. Returns null if allowed, otherwise the error for the caller.</summary>
    public EtcdError? CheckChangePermissions(InternalRaftRequest request, in AuthIdentity caller) =>
        new RequestPermissions(Auth.State, Leases, caller).CheckChange(request);

    /// <summary>Checks whether the caller may list all leases. Returns null if allowed, otherwise the error for the caller.</summary>
    public EtcdError? CheckLeaseListPermissions(in AuthIdentity caller) => new RequestPermissions(Auth.State, Leases, caller).CheckLeaseList();

    /// <summary>
    /// Hash of the history up to a revision; 0 means the current revision. Throws <see cref="EtcdException"/> for a compacted or future revision.
    /// </summary>
    public HashKVResponse HashKv(long revision, CancellationToken cancellation = default) => Kv.HashKv(revision, cancellation);

    /// <summary>The hash that members compare with each other; see <see cref="MvccStore.HashKept"/>.</summary>
    public HashKVResponse HashKept(long revision, CancellationToken cancellation = default) => Kv.HashKept(revision, cancellation);

    /// <summary>
    /// Checks the quota before a request is proposed. Returns null if there is space. Otherwise it returns the error "database space exceeded", and the caller
    /// must also propose the NOSPACE alarm.
    /// </summary>
    public EtcdError? CheckQuota(InternalRaftRequest request) => _quota.ShortfallFor(Growth.Of(request)) > 0 ? EtcdErrors.NoSpace : null;

    /// <summary>Whether a NOSPACE alarm rejects the request.</summary>
    public static bool TakesSpace(InternalRaftRequest request) => Growth.Of(request) > 0;

    /// <summary>Whether the request changes what only a followed cluster may change: keys, leases, users or roles.</summary>
    public static bool IsRefusedByCopy(InternalRaftRequest request) => Admission.IsRefusedByCopy(request);

    private static StateTables ParseTables(ReadOnlyMemory<byte> tables, ulong appliedIndex)
    {
        StateTables state = tables.IsEmpty
            ? new StateTables { Format = TablesFormat, AppliedIndex = appliedIndex, CurrentRevision = 1 }
            : StateTables.Parser.ParseFrom(tables.Span);
        if (state.Format is not (TablesFormat or TablesFormatWithLimits))
        {
            throw new NotSupportedException($"The tables of the checkpoint have format {state.Format}; this version reads formats 1 and 2.");
        }

        return state.AppliedIndex == appliedIndex
            ? state
            : throw new InvalidOperationException($"The tables are of log index {state.AppliedIndex}, the checkpoint of {appliedIndex}.");
    }

    private PurgeReason FindPurgeReason()
    {
        ObsoleteCost cost = IndexSize.ObsoleteCostOf(this);
        long storeBytes = _store.SizeInUseBytes;

        // The space that a compaction has just freed returns to the disk with the next checkpoint.
        long freeDiskBytes = cost.DiskBytes > 0 && _store.ReadFreeDiskBytes() is { } free ? free + _store.SizeBytes - storeBytes : long.MaxValue;
        var room = new PurgeRoom(IndexSize.IndexedBytesOf(this), IndexLimitBytes, storeBytes, _quota.ToleratedDiskBytes, freeDiskBytes);
        return PurgeRule.Decide(cost, room);
    }

    private void LoadKeysAndLeases(PreparedRestore prepared, long nowMs)
    {
        bool isCopy = prepared.Tables.Follow is { Phase: not FollowTables.Types.Phase.Independent };
        Leases.Restore(prepared.TakeLeases(), nowMs, isExpiryHeld: isCopy);
        Kv.OriginRecords.Load(prepared.Tables.Origins, prepared.Store.Origins, prepared.Store.LastOriginNumber);
        prepared.Store.LoadInto(Kv);
    }

    /// <summary>Drops keys and leases, and reads the new ones from the store, as a start does. Readers wait, so they never see the gap.</summary>
    private void RebuildKeysAndLeases(StateTables tables, long nowMs)
    {
        using (Kv.Gate.Enter())
        using (Leases.EnterExclusive())
        {
            try
            {
                Kv.DropIndex();
                if (tables.Origins is not null)
                {
                    // The old notes may not fit beside the new ones either.
                    Kv.Origins.Clear();
                }

                Leases.Restore([], [], nowMs);
                LoadKeysAndLeases(PendingRestore.Read(tables, this, _store, _maxRestoreBytes?.Invoke()), nowMs);
            }
            catch
            {
                Kv.LoseIndex();
                throw;
            }
        }
    }

    /// <summary>Call it after the changes of the entry are visible, because readers wait for this index before they read.</summary>
    private void SetApplied(ulong index, ulong term)
    {
        Volatile.Write(ref _appliedTerm, term);
        Volatile.Write(ref _appliedIndex, index);
    }
}
