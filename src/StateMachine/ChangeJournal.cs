using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.StateMachine;

/// <summary>
/// The latest changes that the history of keys does not contain: leases, users, compactions, limits and alarms. A continuous backup
/// reads them. When the journal is full, a copy of all tables replaces its entries. Written on the apply thread, read on any thread.
/// </summary>
public sealed class ChangeJournal
{
    private const long MaxBytes = 8 << 20;
    private const int EntryBytes = 64;

    /// <summary>An estimate: states of users share most of their objects.</summary>
    private const int UsersBytes = 2048;

    /// <summary>Each change of users is saved with all users. Beyond this size, one read leaves out all but the last such change.</summary>
    private const int MaxUsersBytesPerRead = 4 << 20;

    private readonly EtcdStateMachine _machine;
    private readonly Func<long> _clockMs;
    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];
    private (ulong Index, long Revision) _position = (0, 1);
    private ulong _trimmedIndex;
    private long _bytes;

    // Apply thread only.
    private AuthState _users;
    private long _compactedRevision = -1;

    internal ChangeJournal(EtcdStateMachine machine, Func<long> clockMs)
    {
        _machine = machine;
        _clockMs = clockMs;
        _users = machine.Auth.State;
    }

    /// <summary>The last applied index, and the revision at that index.</summary>
    public (ulong Index, long Revision) Position
    {
        get
        {
            lock (_gate)
            {
                return _position;
            }
        }
    }

    /// <summary>True if the journal should be read and trimmed soon.</summary>
    public bool IsFilling => Volatile.Read(ref _bytes) > MaxBytes / 8;

    /// <summary>Whether the entries of the log after one index, up to another one, may have changed tables.</summary>
    public bool HasChanges(ulong afterIndex, ulong lastIndex = ulong.MaxValue)
    {
        lock (_gate)
        {
            int first = FirstAfter(afterIndex);
            return afterIndex < _trimmedIndex || (first < _entries.Count && _entries[first].Index <= lastIndex);
        }
    }

    /// <summary>Whether <see cref="Read"/> can continue at this index.</summary>
    public bool Reaches(ulong index)
    {
        lock (_gate)
        {
            return index >= _trimmedIndex;
        }
    }

    /// <summary>Returns the current position and the changes up to it; null if changes after the index were trimmed.</summary>
    public JournalSlice? Read(ulong afterIndex)
    {
        lock (_gate)
        {
            return afterIndex < _trimmedIndex
                ? null
                : new JournalSlice(_position.Index, _position.Revision, Encode(_entries[FirstAfter(afterIndex)..]));
        }
    }

    /// <summary>Drops the changes up to an index.</summary>
    public void Trim(ulong index)
    {
        lock (_gate)
        {
            int count = FirstAfter(index);
            for (int i = 0; i < count; i++)
            {
                _bytes -= _entries[i].Bytes;
                _trimmedIndex = _entries[i].Index;
            }

            _entries.RemoveRange(0, count);
        }
    }

    /// <summary>Call it after each entry of the log, before its index counts as applied.</summary>
    internal void Record(ulong index, InternalRaftRequest? request, in ApplyResult result)
    {
        long revision = _machine.Kv.CurrentRevision;
        lock (_gate)
        {
            if (request is { Put: null, Txn: null, DeleteRange: null })
            {
                long timeMs = request.TimeMs > 0 ? (long)request.TimeMs : _clockMs();
                AddChanges(request, result, new Entry(index, revision, timeMs, HasMadeRevision: revision > _position.Revision));
            }

            _position = (index, revision);
        }

        if (_bytes > MaxBytes)
        {
            Restart(index);
        }
    }

    /// <summary>Replaces the entries by a copy of all tables.</summary>
    internal void Restart(ulong index)
    {
        StateTables tables = _machine.CreateTables();
        _users = _machine.Auth.State;
        _compactedRevision = _machine.Kv.CompactedRevision;
        lock (_gate)
        {
            _entries.Clear();
            _entries.Add(new Entry(index, tables.CurrentRevision, _clockMs(), HasMadeRevision: false) { Detail = tables });
            _position = (index, tables.CurrentRevision);
            _trimmedIndex = 0;
            _bytes = 0;
        }
    }

    private static IEnumerable<TableChange> Encode(List<Entry> entries)
    {
        int lastUsers = entries.FindLastIndex(static entry => entry.Detail is AuthState);
        long usersBytes = 0;
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Detail is not AuthState || usersBytes < MaxUsersBytesPerRead || i == lastUsers)
            {
                TableChange change = Encode(entries[i]);
                usersBytes += change.Follow?.Users.Length ?? 0;
                yield return change;
            }
        }
    }

    private static TableChange Encode(in Entry entry)
    {
        TableChange change = entry.Detail switch
        {
            TableChange prepared => prepared.Clone(),
            StateTables tables => new TableChange { AllTables = tables },
            AuthState users => new TableChange { Follow = new FollowRequest { Users = users.ToTables().ToByteString() } },
            _ => new TableChange { Follow = new FollowRequest { Leases = LeaseChangeOf(entry) } },
        };
        change.Index = entry.Index;
        change.Revision = entry.Revision;
        change.TimeMs = entry.TimeMs;
        change.HasMadeRevision = entry.HasMadeRevision;
        return change;
    }

    private static LeaseChange LeaseChangeOf(in Entry entry) => entry.TtlSeconds > 0
        ? new LeaseChange { Granted = { new CopiedLease { Id = entry.LeaseId, TtlSeconds = entry.TtlSeconds } } }
        : new LeaseChange { Removed = { entry.LeaseId } };

    /// <summary>Reads the results from the state, so that a rejected request cannot add a change that did not happen.</summary>
    private void AddChanges(InternalRaftRequest request, in ApplyResult result, in Entry entry)
    {
        switch (request)
        {
            case { LeaseGrant: { } grant }:
                AddLease(entry, grant.ID);
                break;
            case { LeaseRevoke: { } revocation }:
                AddLease(entry, revocation.ID);
                break;
            case { LeaseCheckpoint.Checkpoints: { } checkpoints } when result.Error is null:
                IEnumerable<LeaseRow> rows = checkpoints.Select(static lease => new LeaseRow { Id = lease.ID, RemainingTtlSeconds = lease.RemainingTTL });
                Add(entry with { Detail = new TableChange { LeaseCheckpoints = { rows } } }, EntryBytes * (1 + checkpoints.Count));
                break;
            case { FolderLimit: not null } or { Alarm.Action: not AlarmRequest.Types.AlarmAction.Get }:
                var tables = new StateTables();
                tables.Limits.AddRange(_machine.Limits.Folders.All.Select(static folder => folder.Limit));
                tables.Alarms.AddRange(_machine.Alarms.Get(AlarmType.None));
                Add(entry with { Detail = new TableChange { LimitsAndAlarms = tables } }, EntryBytes * (4 + tables.Limits.Count));
                break;
            case { Follow: { } follow }:
                foreach (long id in LeasesOf(follow).Where(static id => id != 0).Distinct())
                {
                    AddLease(entry, id);
                }

                break;
        }

        if (!ReferenceEquals(_users, _machine.Auth.State))
        {
            _users = _machine.Auth.State;
            Add(entry with { Detail = _users }, UsersBytes);
        }

        if (_compactedRevision != _machine.Kv.CompactedRevision)
        {
            _compactedRevision = _machine.Kv.CompactedRevision;
            Add(entry with { Detail = new TableChange { Follow = new FollowRequest { CompactRevision = _compactedRevision } } }, 4 * EntryBytes);
        }
    }

    private static IEnumerable<long> LeasesOf(FollowRequest request) => request switch
    {
        { Records: { } batch } => batch.Leases.Select(static lease => lease.Id).Concat(batch.Records.Select(static record => record.Lease)),
        { Leases: { } change } => change.Granted.Select(static lease => lease.Id).Concat(change.Removed),
        _ => [],
    };

    private void AddLease(in Entry entry, long id) =>
        Add(entry with { LeaseId = id, TtlSeconds = _machine.Leases.TtlSecondsOf(id) }, EntryBytes);

    private void Add(in Entry entry, int bytes)
    {
        _entries.Add(entry with { Bytes = bytes });
        _bytes += bytes;
    }

    private int FirstAfter(ulong index)
    {
        int low = 0;
        int high = _entries.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = _entries[middle].Index <= index ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>A change of a lease needs no object, because clients may grant thousands a second.</summary>
    private readonly record struct Entry(ulong Index, long Revision, long TimeMs, bool HasMadeRevision)
    {
        public int Bytes { get; init; }

        public long LeaseId { get; init; }

        /// <summary>0 for a lease that does not exist after the entry.</summary>
        public long TtlSeconds { get; init; }

        /// <summary>Null for a change of a lease.</summary>
        public object? Detail { get; init; }
    }
}

/// <summary>A position of the log, and the changes of tables that lead to it.</summary>
public sealed record JournalSlice(ulong Index, long Revision, IEnumerable<TableChange> Changes);
