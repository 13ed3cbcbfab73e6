using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Watch;

/// <summary>
/// The last events of a watch, newest first. Keeps at most <see cref="Capacity"/> events and counts the older ones. A paused log still receives events, but
/// <see cref="Shown"/> does not change. One thread adds events, and another thread reads the rows.
/// </summary>
/// <param name="originOf">Returns time and author of a revision.</param>
internal sealed class WatchLog(Func<long, ChangeOrigin?>? originOf = null)
{
    public const int Capacity = 500;
    public const int ValueBytesKept = 2048;

    private readonly Lock _lock = new();
    private readonly Queue<Arrival> _arrivals = new();
    private IReadOnlyList<WatchedEvent> _shown = [];
    private long _received;
    private long _shownOrdinal;
    private long _seenRevision;
    private long _receivedBeforeClear;
    private long _skippedRevisions;
    private long _shownRevision;
    private bool _hasChanged;

    /// <summary>Number of events that were received and are no longer kept.</summary>
    public long Skipped { get; private set; }

    /// <summary>All events up to this revision have been received.</summary>
    public long SeenRevision { get; private set; }

    /// <summary>Revisions that were skipped because too many events arrived. How many matching events they have is unknown.</summary>
    public long SkippedRevisions { get; private set; }

    public bool Paused { get; private set; }

    /// <summary>Number of events received since the pause started.</summary>
    public long Waiting { get; private set; }

    /// <summary>Holds the rows while the pointer is on them and events keep arriving.</summary>
    public PointerHold Pointer { get; } = new();

    /// <summary>Events wait because of <see cref="Pointer"/>.</summary>
    public bool IsHeld { get; private set; }

    /// <summary>Where to continue after a reload; null until the start of the watch is known.</summary>
    public WatchPosition? Position { get; private set; }

    public long Received { get; private set; }

    /// <summary>A new instance whenever the events have changed, so that <c>WatchTable</c> can compare references.</summary>
    public IReadOnlyList<WatchedEvent> Shown => _shown;

    /// <summary>Number of rows that the last <see cref="Refresh"/> added.</summary>
    public int AddedRows { get; private set; }

    public void Add(WatchResponse response, DateTimeOffset at)
    {
        lock (_lock)
        {
            foreach (Event change in response.Events)
            {
                if (_arrivals.Count == Capacity)
                {
                    _arrivals.Dequeue();
                }

                // Rows are created when they are shown, because most events are never shown when many arrive. Large events are converted at once, to free their
                // values.
                Arrival arrival = new(change, ++_received, at, null);
                _arrivals.Enqueue(IsLarge(change) ? arrival with { Change = null, Row = CreateRow(arrival) } : arrival);
                _seenRevision = Math.Max(_seenRevision, change.Kv.ModRevision);
            }

            // A response without events reports progress: everything up to the revision of its header has been sent.
            if (response.Events.Count == 0 && !response.Canceled)
            {
                _seenRevision = Math.Max(_seenRevision, response.Header?.Revision ?? 0);
            }

            _hasChanged = true;
        }
    }

    /// <summary>Notes the revision after which the events of a new watch begin.</summary>
    public void StartAfter(long revision)
    {
        lock (_lock)
        {
            _seenRevision = revision;
            _shownRevision = revision;
            _hasChanged = true;
        }
    }

    /// <summary>Holds or releases the rows, depending on the pointer. Call it before <see cref="Refresh"/>.</summary>
    public void UpdateHold(DateTimeOffset now)
    {
        lock (_lock)
        {
            bool isHeld = Pointer.Holds(_received, now) && _shown.Count > 0 && _arrivals.Count > 0;
            _hasChanged |= isHeld != IsHeld;
            IsHeld = isHeld;
        }
    }

    /// <summary>Counts the revisions between the last event and this revision as skipped.</summary>
    public void SkipTo(long revision)
    {
        lock (_lock)
        {
            _skippedRevisions += Math.Max(0, revision - _seenRevision);
            _seenRevision = Math.Max(_seenRevision, revision);
            _hasChanged = true;
        }
    }

    public void Pause(bool paused)
    {
        lock (_lock)
        {
            Paused = paused;
            _hasChanged = true;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _arrivals.Clear();
            _receivedBeforeClear = _received;
            _skippedRevisions = 0;
            _hasChanged = true;
            _shown = [];
            _shownOrdinal = _received;
            _shownRevision = _seenRevision;
        }
    }

    /// <summary>Updates all properties. Returns false if nothing has changed.</summary>
    /// <param name="sample">Show only this many of the newest events, and skip all others; null to show all that fit.</param>
    public bool Refresh(int? sample = null)
    {
        lock (_lock)
        {
            if (!_hasChanged)
            {
                return false;
            }

            _hasChanged = false;
            SeenRevision = _seenRevision;
            Received = _received - _receivedBeforeClear;
            SkippedRevisions = _skippedRevisions;
            AddedRows = 0;
            if (!Paused && !IsHeld)
            {
                UpdateRows(sample);
                _shownRevision = _seenRevision;
                _shownOrdinal = _received;
                Skipped = _received - _receivedBeforeClear - _shown.Count;
            }

            Waiting = _received - _shownOrdinal;
            long next = _shownRevision + 1;
            Position = _seenRevision == 0 && _shown.Count == 0 ? null : new WatchPosition(_shown.Count > 0 ? _shown[^1].ModRevision : next, next);
            return true;
        }
    }

    private void UpdateRows(int? sample)
    {
        if (_arrivals.Count > 0)
        {
            int shown = sample ?? Capacity;
            AddedRows = Math.Min(_arrivals.Count, shown);
            _shown = [.. _arrivals.Reverse().Take(AddedRows).Select(arrival => arrival.Row ?? CreateRow(arrival)), .. _shown.Take(shown - AddedRows)];
            _arrivals.Clear();
        }
    }

    private static bool IsLarge(Event change) => change.Kv.Value.Length > ValueBytesKept || change.PrevKv?.Value.Length > ValueBytesKept;

    private WatchedEvent CreateRow(Arrival arrival)
    {
        (Event change, KeyValue kv) = (arrival.Change!, arrival.Change!.Kv);
        string? kubernetesObject = RowValue.OfObject(kv.Value.Memory);
        string? previousObject = change.PrevKv is null ? null : RowValue.OfObject(change.PrevKv.Value.Memory);
        return new WatchedEvent(
            arrival.Ordinal,
            change.Type == Event.Types.EventType.Delete,
            kv.Key.ToByteArray(),
            StartOf(kv.Value),
            kv.Value.Length,
            change.PrevKv is null ? null : StartOf(change.PrevKv.Value),
            kv.ModRevision,
            kv.Version,
            kv.Lease,
            arrival.At)
        {
            Origin = originOf?.Invoke(kv.ModRevision),
            KubernetesObject = kubernetesObject,
            PreviousKubernetesObject = previousObject,
            ChangedField = kubernetesObject is null || previousObject is null ? null : DiffBrief.Of(change.PrevKv!.Value, kv.Value),
        };
    }

    private static byte[] StartOf(Google.Protobuf.ByteString value) => value.Span[..Math.Min(value.Length, ValueBytesKept)].ToArray();

    /// <summary>An event that is not shown yet. Large events are already converted to their row.</summary>
    private readonly record struct Arrival(Event? Change, long Ordinal, DateTimeOffset At, WatchedEvent? Row);
}
