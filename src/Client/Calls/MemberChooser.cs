using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace WebEtcd.Client.Calls;

/// <summary>
/// Decides which member gets the calls. The client moves on when its member fails a call, or when another member answers a probe that
/// its member does not. A slow call only starts the probes: it may be slow on every member, and repeating it would add load. Thread-safe.
/// </summary>
/// <param name="probeAsync">Returns whether a member serves. Must not throw.</param>
internal sealed class MemberChooser(
    IReadOnlyList<Endpoint> members, Func<Endpoint, CancellationToken, Task<bool>> probeAsync, ILogger log, CancellationToken disposed)
{
    /// <summary>How long a call waits before its member is checked.</summary>
    public static readonly TimeSpan SlowCall = TimeSpan.FromMilliseconds(500);

    /// <summary>The same for an open watch. A member whose disk hangs keeps it open and answers pings, but sends no changes.</summary>
    public static readonly TimeSpan QuietWatch = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MinHeadStart = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxHeadStart = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan AvoidTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ProbeRetryDelay = TimeSpan.FromMilliseconds(250);

    // Long enough for an election.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Endpoint, (Task Task, long StartedAt)> _checks = [];

    // When a check last found a member silent. A failure elsewhere does not lead back to it for a while, but a check can.
    private readonly ConcurrentDictionary<Endpoint, long> _silentAt = new();

    // The first member is random, so that many programs with the same list do not all use the same member.
    private Endpoint _current = members[Random.Shared.Next(members.Count)];
    private volatile Endpoint? _serving;
    private volatile Move? _lastMove;

    public Endpoint Current => Volatile.Read(ref _current);

    /// <summary>Records an answer that needed a leader.</summary>
    public void RecordService(Endpoint member)
    {
        if (member == Current)
        {
            _serving = member;
        }
    }

    /// <summary>Moves to the next member. If several calls report a failure of the same member, only the first report has an effect.</summary>
    public void RecordFailure(Endpoint member)
    {
        Endpoint[] others = [.. members.SkipWhile(other => other != member).Skip(1), .. members.TakeWhile(other => other != member)];
        Endpoint next = others.OrderBy(WasJustSilent).FirstOrDefault(member);
        if (Interlocked.CompareExchange(ref _current, next, member) == member)
        {
            _serving = null;
            if (others.Any(WasJustSilent))
            {
                // The avoided member may be back, and be the only one that this program can reach.
                _ = CheckAsync(next, SlowCall);
            }
        }
    }

    /// <summary>Checks the current member unless it has served since it was chosen. A write waits for that, because it cannot move once it is sent.</summary>
    public Task CheckIfUntriedAsync() => _serving == Current ? Task.CompletedTask : CheckAsync(Current);

    /// <summary>Checks a member after each interval, until the result is disposed.</summary>
    public IDisposable? CheckWhileWaiting(Endpoint member, TimeSpan interval)
        => members.Count == 1 ? null : new Timer(_ => CheckAsync(member, interval / 2), null, interval, interval);

    /// <summary>Probes a member, and leaves it if another one answers first. Never throws.</summary>
    /// <param name="maxAge">The age up to which the last check counts. A running check always counts.</param>
    public Task CheckAsync(Endpoint member, TimeSpan maxAge = default)
    {
        if (members.Count == 1 || disposed.IsCancellationRequested)
        {
            return Task.CompletedTask;
        }

        lock (_checks)
        {
            bool isKnown = _checks.TryGetValue(member, out (Task Task, long StartedAt) check);
            if (!isKnown || check.Task.IsCompleted && Stopwatch.GetElapsedTime(check.StartedAt) >= maxAge)
            {
                _checks[member] = check = (Task.Run(() => RunCheckAsync(member), CancellationToken.None), Stopwatch.GetTimestamp());
            }

            return check.Task;
        }
    }

    private bool WasJustSilent(Endpoint member) => _silentAt.TryGetValue(member, out long at) && Stopwatch.GetElapsedTime(at) < AvoidTime;

    private async Task RunCheckAsync(Endpoint member)
    {
        // A check serves all waiting calls, so it is not part of the trace of one.
        Activity.Current = null;
        TimeSpan headStart = NextHeadStart();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(disposed);
        end.CancelAfter(headStart + ProbeTimeout);
        Task<bool> own = probeAsync(member, end.Token);
        Endpoint? serving = await FindServingAsync(member, own, headStart, end.Token).ConfigureAwait(false);
        bool isSilent = !own.IsCompleted;
        await end.CancelAsync().ConfigureAwait(false);
        if (serving is null)
        {
            return;
        }

        if (serving != member)
        {
            if (isSilent)
            {
                _silentAt[member] = Stopwatch.GetTimestamp();
            }

            if (Interlocked.CompareExchange(ref _current, serving, member) == member)
            {
                _lastMove = isSilent ? new Move(Stopwatch.GetTimestamp(), headStart) : _lastMove;
                log.MovedOn(member.Address.Authority, serving.Address.Authority);
            }

            member.Leave();
        }

        RecordService(serving);
    }

    // On a slow link, the probe waits behind a large response, whichever member sends it. Without this backoff, that response would never be complete.
    private TimeSpan NextHeadStart()
        => _lastMove is { } move && Stopwatch.GetElapsedTime(move.At) < 2 * (QuietWatch + move.HeadStart)
            ? TimeSpan.FromTicks(Math.Min(2 * move.HeadStart.Ticks, MaxHeadStart.Ticks))
            : MinHeadStart;

    private async Task<Endpoint?> FindServingAsync(Endpoint member, Task<bool> own, TimeSpan headStart, CancellationToken end)
    {
        await Task.WhenAny(own, Task.Delay(headStart, end)).ConfigureAwait(false);
        if (own.IsCompleted && await own.ConfigureAwait(false))
        {
            return member;
        }

        Endpoint[] order = [member, .. members.Where(other => other != member)];
        Task<bool>[] firstProbes = [own, .. order.Skip(1).Select(other => probeAsync(other, end))];
        Task allAnswered = Task.WhenAll(firstProbes);
        List<Task<Endpoint?>> probes = [.. order.Zip(firstProbes, (other, probe) => ProbeUntilAsync(other, probe, allAnswered, end))];
        while (probes.Count > 0)
        {
            Task<Endpoint?> probe = await Task.WhenAny(probes).ConfigureAwait(false);
            if (await probe.ConfigureAwait(false) is { } serving)
            {
                return serving;
            }

            probes.Remove(probe);
        }

        return null;
    }

    // If a silent member was the leader, the others fail their probes until they have elected a new one.
    private async Task<Endpoint?> ProbeUntilAsync(Endpoint member, Task<bool> probe, Task endOfRetries, CancellationToken end)
    {
        while (!await probe.ConfigureAwait(false))
        {
            await Task.WhenAny(endOfRetries, Task.Delay(ProbeRetryDelay, end)).ConfigureAwait(false);
            if (endOfRetries.IsCompleted || end.IsCancellationRequested)
            {
                return null;
            }

            probe = probeAsync(member, end);
        }

        return member;
    }

    private sealed record Move(long At, TimeSpan HeadStart);
}
