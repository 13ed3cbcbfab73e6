using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Busiest;

/// <summary>The counted changes of a period. A pair of key and client can occur several times.</summary>
internal sealed record CountedPeriod(TimeSpan Duration, IReadOnlyList<KeyValuePair<TallyKey, TallyCounts>[]> Slices);

/// <summary>
/// Counts the changes of the last hour. Every member applies every entry, with its origin, so each has the numbers of the whole cluster.
/// The apply thread only adds to one table. <see cref="Rotate"/> moves that into slices of five seconds, a minute and ten minutes.
/// </summary>
internal sealed class WriteHistory : IChangeObserver
{
    public static readonly TimeSpan RotationInterval = TimeSpan.FromSeconds(5);

    private const int MaxKnownWriters = 1024;

    private readonly Lock _currentGate = new();
    private readonly Lock _periodsGate = new();
    private readonly TimeProvider _time;
    private readonly WriteTally _current;
    private readonly Dictionary<BusiestPeriod, Period> _periods;
    private readonly Dictionary<(ByteString Origin, string User, string Token), Writer> _writers = [];
    private readonly long _startTimestamp;
    private ulong _startedAtMs;
    private Writer _writer = new(ByteString.Empty, "", "");
    private bool _isCounted;

    /// <param name="seed">For the sampling.</param>
    public WriteHistory(TimeProvider time, int seed)
    {
        _time = time;
        _startTimestamp = time.GetTimestamp();
        DateStart();
        _current = new WriteTally(new Random(seed));
        var random = new Random(seed + 1);
        long now = time.GetTimestamp();
        _periods = new()
        {
            [BusiestPeriod.TenSeconds] = new Period(rotationsPerSlice: 1, sliceCount: 2, now, random),
            [BusiestPeriod.Minute] = new Period(rotationsPerSlice: 1, sliceCount: 12, now, random),
            [BusiestPeriod.TenMinutes] = new Period(rotationsPerSlice: 12, sliceCount: 10, now, random),
            [BusiestPeriod.Hour] = new Period(rotationsPerSlice: 120, sliceCount: 6, now, random),
        };
    }

    /// <summary>Gets the grants of leases, which change no key.</summary>
    public LeaseHolders? Leases { get; init; }

    public void OnRequest(InternalRaftRequest request)
    {
        // Entries that are replayed or caught up after a start, and the first copy of another cluster, are no current load.
        bool isRecent = request.TimeMs == 0 || request.TimeMs >= Volatile.Read(ref _startedAtMs);
        _isCounted = isRecent && request.Follow is not { Records.IsBackup: true };

        // Changes of another cluster are copied as root, but their client is unknown.
        string user = request.Follow is null ? request.Header?.Username ?? "" : "";
        string token = request.Header?.Token?.Name ?? "";
        if (!_writer.Is(request.Origin, user, token))
        {
            // A note makes no other client. Only an origin that is not known yet is decoded to look for one.
            _writer = _writers.GetValueOrDefault((request.Origin, user, token))
                ?? GetOrAddWriter(EntryOrigins.WithoutNote(request.Origin), user, token);
        }

        if (request.LeaseGrant is { } grant)
        {
            Leases?.OnGrant(grant.ID, _writer);
        }
    }

    public void OnChange(ByteString key, int recordBytes, int growthBytes)
    {
        if (!_isCounted)
        {
            return;
        }

        // One more byte than is shown marks a key as cut.
        ReadOnlyMemory<byte> name = key.Length > BusyKey.MaxKeyBytes ? key.Memory[..(BusyKey.MaxKeyBytes + 1)] : key.Memory;
        lock (_currentGate)
        {
            _current.AddChange(new TallyKey(name, _writer), new Amounts(1, recordBytes, growthBytes));
        }
    }

    /// <summary>Call every <see cref="RotationInterval"/>.</summary>
    public void Rotate()
    {
        DateStart();
        Leases?.Refresh();
        lock (_periodsGate)
        {
            KeyValuePair<TallyKey, TallyCounts>[] pairs;
            lock (_currentGate)
            {
                pairs = _current.ToArray();
                _current.Clear();
            }

            long now = _time.GetTimestamp();
            foreach (Period period in _periods.Values)
            {
                period.Add(pairs, now);
            }
        }
    }

    public CountedPeriod Read(BusiestPeriod name)
    {
        lock (_periodsGate)
        {
            Period period = _periods[name];
            List<KeyValuePair<TallyKey, TallyCounts>[]> slices = period.Slices();
            lock (_currentGate)
            {
                slices.Add(_current.ToArray());
            }

            return new CountedPeriod(_time.GetElapsedTime(period.StartedAt), slices);
        }
    }

    private Writer GetOrAddWriter(ByteString origin, string user, string token)
    {
        if (_writers.Count == MaxKnownWriters)
        {
            _writers.Clear();
        }

        if (!_writers.TryGetValue((origin, user, token), out Writer? writer))
        {
            writer = new Writer(origin, user, token);
            _writers.Add((origin, user, token), writer);
        }

        return writer;
    }

    /// <summary>Dates the start by the clock as it is now. If the clock was ahead at the start, no later entry would count.</summary>
    private void DateStart()
    {
        DateTimeOffset startedAt = _time.GetUtcNow() - _time.GetElapsedTime(_startTimestamp) - RotationInterval;
        Volatile.Write(ref _startedAtMs, (ulong)Math.Max(0, startedAt.ToUnixTimeMilliseconds()));
    }

    /// <summary>A number of finished slices, and the slice that is being filled.</summary>
    private sealed class Period(int rotationsPerSlice, int sliceCount, long startedAt, Random random)
    {
        private readonly Queue<(long EndedAt, KeyValuePair<TallyKey, TallyCounts>[] Pairs)> _finished = [];
        private readonly WriteTally _open = new(random);
        private int _rotations;

        public long StartedAt { get; private set; } = startedAt;

        public List<KeyValuePair<TallyKey, TallyCounts>[]> Slices() => [.. _finished.Select(static slice => slice.Pairs), _open.ToArray()];

        public void Add(KeyValuePair<TallyKey, TallyCounts>[] pairs, long now)
        {
            if (rotationsPerSlice > 1)
            {
                _open.AddAll(pairs);
                if (++_rotations < rotationsPerSlice)
                {
                    return;
                }

                pairs = _open.ToArray();
                _open.Clear();
                _rotations = 0;
            }

            _finished.Enqueue((now, pairs));
            if (_finished.Count > sliceCount)
            {
                StartedAt = _finished.Dequeue().EndedAt;
            }
        }
    }
}
