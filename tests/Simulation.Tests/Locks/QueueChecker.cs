using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Simulation.Tests.Checks;

namespace WebEtcd.Simulation.Tests.Locks;

/// <summary>Replays the committed log in the model, and compares what each call wrote and deleted with what it returned.</summary>
internal sealed class QueueChecker
{
    public const string DeletedByEarlierCall = "a held key is deleted by a call that wrote first";
    public const string DeletedByLaterCall = "a held key is deleted by a call that wrote last";
    public const string HeldTooEarly = "a key that was never at the head is returned as held";
    public const string Stays = "the key of a cancelled call stays";

    private readonly KeyModel _model = new(minTtlSeconds: 0);
    private readonly Dictionary<string, QueuedKey> _queued = [];

    /// <summary>The key that each call's first entry has created or found.</summary>
    private readonly Dictionary<QueueCall, QueuedKey?> _keyOfCall = [];

    public QueueChecker(IReadOnlyList<QueueCall> calls, IReadOnlyList<CommittedRequest> log)
    {
        var byName = calls.ToDictionary(static call => call.Name);
        (InternalRaftRequest Request, QueueCall? Call)[] entries =
        [
            .. log.Where(static entry => entry.Request.LeaseCheckpoint is null)
                .Select(entry => (entry.Request, byName.GetValueOrDefault(OriginRow.Parser.ParseFrom(entry.Request.Origin).Client))),
        ];
        for (int i = 0; i < entries.Length; i++)
        {
            (InternalRaftRequest request, QueueCall? call) = entries[i];
            Apply(request, call);
            if (call is { Outcome: QueueOutcome.Cancelled } && i == Array.FindLastIndex(entries, entry => entry.Call == call))
            {
                CheckCancelled(call);
            }
        }

        foreach (QueueCall call in calls.Where(static call => call.Outcome == QueueOutcome.Held))
        {
            CheckHeld(call);
        }
    }

    public List<string> Violations { get; } = [];

    public long Revision => _model.Revision;

    /// <summary>Number of calls that returned a key as held which another call had created or found too.</summary>
    public int SharedHolds { get; private set; }

    /// <summary>Number of keys that a cleanup has deleted at the head of their queue.</summary>
    public int CleanupsAtHead { get; private set; }

    private void Apply(InternalRaftRequest request, QueueCall? call)
    {
        foreach (ModelEvent change in _model.Apply(request).Events)
        {
            if (change.Event.Type == Event.Types.EventType.Delete)
            {
                _queued.Remove(change.Key, out QueuedKey? deleted);
                deleted!.CleanedUpBy = call;
                CleanupsAtHead += call is not null && deleted.IsHead ? 1 : 0;
            }
            else if (call is not null)
            {
                _queued.TryAdd(change.Key, new QueuedKey(change.Key, change.Revision));
                _queued[change.Key].LastWriter = call;
            }
        }

        if (call is not null && !_keyOfCall.ContainsKey(call))
        {
            QueuedKey? key = _keyOfCall[call] = _queued.GetValueOrDefault(request.Txn.Compare[0].Key.ToStringUtf8());
            key?.Calls.Add(call);
        }

        foreach (IGrouping<string, QueuedKey> queue in _queued.Values.GroupBy(static key => key.Name.Split('/')[0]))
        {
            queue.MinBy(static key => key.CreateRevision)!.IsHead = true;
        }
    }

    /// <summary>After the call's last entry, its key may stay only for another call that may wait with it, or may hold it.</summary>
    private void CheckCancelled(QueueCall call)
    {
        if (_keyOfCall[call] is not { } key || _queued.GetValueOrDefault(key.Name) != key)
        {
            return;
        }

        if (key.Calls.Count == 1 || (key.LastWriter == call && !key.IsHead))
        {
            Violations.Add($"{Stays}: {call.Name}, {key}");
        }
    }

    private void CheckHeld(QueueCall call)
    {
        QueuedKey key = _keyOfCall[call]!;
        SharedHolds += key.Calls.Count > 1 ? 1 : 0;
        if (key.CleanedUpBy is { } other)
        {
            string violation = key.Calls.IndexOf(other) < key.Calls.IndexOf(call) ? DeletedByEarlierCall : DeletedByLaterCall;
            Violations.Add($"{violation}: {call.Name} holds {key}, and {other.Name} deletes it");
        }

        if (!key.IsHead)
        {
            Violations.Add($"{HeldTooEarly}: {call.Name}, {key}");
        }
    }

    /// <summary>A key from its creation to its deletion.</summary>
    private sealed class QueuedKey(string name, long createRevision)
    {
        public string Name => name;

        public long CreateRevision => createRevision;

        /// <summary>The calls that have created or found the key, in the order of the log.</summary>
        public List<QueueCall> Calls { get; } = [];

        public QueueCall? LastWriter { get; set; }

        /// <summary>Null unless a Lock or Campaign call has deleted the key.</summary>
        public QueueCall? CleanedUpBy { get; set; }

        public bool IsHead { get; set; }

        public override string ToString() => $"{name} of revision {createRevision}";
    }
}
