using WebEtcd.Raft;

namespace WebEtcd.Testing.Consensus;

/// <summary>The last known state and logs of one member.</summary>
internal sealed class WatchedMember(ulong id, Dictionary<(ulong Index, ulong Term), ulong> prefixes)
{
    public ulong Id { get; } = id;

    /// <summary>The log in the member's memory.</summary>
    public LogMirror Log { get; } = new(prefixes);

    /// <summary>The log that is certain to survive a crash.</summary>
    public LogMirror Durable => _durable ?? Log;

    private LogMirror? _durable;

    public MemberState State { get; set; }

    /// <summary>
    /// Highest index that the member knows to be committed. A crash can lower it, together with the loss of entries that were not stored yet.
    /// </summary>
    public ulong Committed => State.Hard.Commit;

    /// <summary>Applied index of the last quorum check.</summary>
    public ulong CheckedApplied { get; set; }

    /// <summary>Reads the changes of the logs. Returns true when an entry was lost.</summary>
    public bool Update(EntryStore log, EntryStore? durable)
    {
        bool hasLost = Log.Update(log);
        if (durable is null)
        {
            _durable = null;
            return hasLost;
        }

        _durable ??= new LogMirror(prefixes);
        return _durable.Update(durable) || hasLost;
    }

    /// <summary>True when the log is at least as up to date as the other one, by the rule for votes.</summary>
    public bool IsUpToDateWith(WatchedMember other) =>
        Log.LastTerm > other.Log.LastTerm || (Log.LastTerm == other.Log.LastTerm && Log.LastIndex >= other.Log.LastIndex);

    public override string ToString() => $"member {Id:x} (term {State.Hard.Term}, {State.Role}, committed {Committed}, log to {Log.LastTerm}/{Log.LastIndex})";
}
