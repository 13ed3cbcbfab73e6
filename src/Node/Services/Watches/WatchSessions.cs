using System.Collections.Concurrent;
using WebEtcd.Node.Memory;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Open watch streams of this member, for the list of clients and watches. Changed only when a stream begins or ends.</summary>
internal sealed class WatchSessions(ClientMemory memory)
{
    /// <summary>While even the reserve of the share is used up, current events wait, so streams count as stalled sooner.</summary>
    public static readonly TimeSpan UrgentStallTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan EvictionInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly ConcurrentDictionary<long, WatchSession> _sessions = new();
    private readonly Lock _closingGate = new();
    private Task _closing = Task.CompletedTask;
    private long _evictedAt;

    public QueuedEvents Events => memory.Events;

    /// <summary>In any order, without a lock or a copy.</summary>
    public IEnumerable<WatchSession> All => _sessions.Select(static pair => pair.Value);

    public MemoryGate Gate => memory.Gate;

    public void Add(WatchSession session) => _sessions[session.StreamId] = session;

    public void Remove(WatchSession session) => _sessions.TryRemove(session.StreamId, out _);

    /// <summary>Closes streams one after another, so that at most one thread waits for the lock of the watchers.</summary>
    public void CloseLater(WatchStream stream)
    {
        lock (_closingGate)
        {
            _closing = _closing.ContinueWith(_ => stream.Dispose(), TaskScheduler.Default);
        }
    }

    public WatchSession? Find(long streamId) => _sessions.GetValueOrDefault(streamId);

    /// <summary>Lists what the watchers of each stream hold of the pool.</summary>
    public IEnumerable<PoolHolder> ListHolders() => All
        .Where(static session => !session.Evicted.IsCancellationRequested)
        .Select(static session => new PoolHolder(session.WatcherBytes, session.StreamId, session.Evict));

    /// <summary>Ends the watches that a change of users or roles no longer allows.</summary>
    public void ApplyRights(AuthState before, AuthState after)
    {
        foreach ((_, WatchSession session) in _sessions)
        {
            session.Rights.Apply(before, after);
        }
    }

    /// <summary>
    /// Sends watchers the revision from which they can go on (<see cref="WatchSession.PrepareResume"/>), and waits until their streams
    /// have taken it. Call it before the streams end.
    /// </summary>
    public async Task PrepareResumeAsync(TimeSpan timeout)
    {
        List<WatchSession> waiting = [.. All];
        waiting.ForEach(static session => session.PrepareResume());
        long start = Events.Time.GetTimestamp();
        while (waiting.Count > 0 && Events.Time.GetElapsedTime(start) < timeout)
        {
            await Task.Delay(PollInterval, Events.Time);
            waiting.RemoveAll(session => session.WaitingResponses == 0 || !_sessions.ContainsKey(session.StreamId));
        }
    }

    /// <summary>Returns the sessions with this stream id or a higher one, in the order of their ids.</summary>
    public IReadOnlyList<WatchSession> From(long streamId) =>
        [.. _sessions.Where(pair => pair.Key >= streamId).OrderBy(static pair => pair.Key).Select(static pair => pair.Value)];

    /// <summary>
    /// Call it when a client that reads gets no events because the share is used up. Stalled clients can hold all of it, each with another
    /// event that is sent in part. Returns at once.
    /// </summary>
    public void EvictStalledSoon()
    {
        long last = Volatile.Read(ref _evictedAt);
        long now = Events.Time.GetTimestamp();
        if (Events.Time.GetElapsedTime(last, now) >= EvictionInterval && Interlocked.CompareExchange(ref _evictedAt, now, last) == last)
        {
            Events.Share.CountDelayed();
            _ = EvictStalledAsync();
        }
    }

    /// <summary>Ends streams that are stalled before and after the <see cref="StallGrace"/>, the longest first, until half of the share is free.</summary>
    public async Task EvictStalledAsync()
    {
        long start = Events.Time.GetTimestamp();
        TimeSpan stallTime = Events.Share.UsedBytes >= Events.Share.LimitBytes ? UrgentStallTime : ClientBuffers.StallTime;
        await StallGrace.WaitAsync(Events.Time);

        bool IsStalled(WatchSession session) => session.StalledFor >= stallTime + Events.Time.GetElapsedTime(start);

        // Ending thousands of streams takes time, so each is checked again just before its end.
        WatchSession[] stalled = [.. All.Where(IsStalled).OrderByDescending(static session => session.StalledFor)];
        foreach (WatchSession session in stalled.TakeWhile(_ => Events.HeldBytes > Events.Share.LimitBytes / 2).Where(IsStalled))
        {
            Events.Share.CountRefused();
            session.Evict();
        }
    }
}
