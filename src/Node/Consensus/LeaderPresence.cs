namespace WebEtcd.Node.Consensus;

/// <summary>
/// Decides when "no leader" is the answer to a client: when this member has known no leader for three election timeouts. Every member
/// knows none for a moment in each handover, and etcd's clients end their watches and sessions for good at that answer.
/// A member that is stalled for as long cannot follow its leader, and gives the same answer. Thread-safe.
/// </summary>
internal sealed class LeaderPresence(TimeProvider time, TimeSpan electionTimeout)
{
    /// <summary>As long as etcd waits before it ends open streams. It covers an election after a crash too.</summary>
    private const int ElectionTimeouts = 3;

    private readonly Lock _gate = new();

    /// <summary>Null while a leader is known.</summary>
    private volatile Absence? _absence = new(time.GetTimestamp());

    /// <summary>Null while this member can follow a leader.</summary>
    private volatile Absence? _stall;

    /// <summary>Whether this member applies nothing, while other members may go on. Its watches must move there.</summary>
    public bool IsStalled => _stall is not null;

    /// <summary>Whether "no leader" is the answer now.</summary>
    public bool IsLost => HasRunOut(_absence) || HasRunOut(_stall);

    /// <summary>Sets <see cref="IsStalled"/>. One thread at a time.</summary>
    public void ObserveStall(bool isStalled) => _stall = isStalled ? _stall ?? new Absence(time.GetTimestamp()) : null;

    /// <summary>Call whenever the known leader may have changed.</summary>
    public void Observe(bool isLeaderKnown)
    {
        lock (_gate)
        {
            if (isLeaderKnown)
            {
                Absence? ended = _absence;
                _absence = null;
                ended?.End.SetResult();
            }
            else
            {
                _absence ??= new Absence(time.GetTimestamp());
            }
        }
    }

    /// <summary>Counts the time without a leader anew. Call it when the start stops waiting for a quorum, since that wait has used it up.</summary>
    public void CountFromNow() => _absence?.Since = time.GetTimestamp();

    /// <summary>Waits until a leader is known, and returns true. Returns false as soon as <see cref="IsLost"/>.</summary>
    public async ValueTask<bool> WaitAsync(CancellationToken cancellation)
    {
        while (_absence is { } absence)
        {
            TimeSpan timeLeft = TimeLeftOf(absence);
            if (timeLeft <= TimeSpan.Zero)
            {
                return false;
            }

            // A timer takes a wait below a millisecond as none, and the loop would spin.
            TimeSpan wait = timeLeft + TimeSpan.FromMilliseconds(1);
            await absence.End.Task.WaitAsync(wait, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            // The raft thread ends the absence, and must not run the waiting call.
            await Task.Yield();
            cancellation.ThrowIfCancellationRequested();
        }

        return !HasRunOut(_stall);
    }

    private bool HasRunOut(Absence? absence) => absence is not null && TimeLeftOf(absence) <= TimeSpan.Zero;

    private TimeSpan TimeLeftOf(Absence absence) => (ElectionTimeouts * electionTimeout) - time.GetElapsedTime(absence.Since);

    private sealed class Absence(long since)
    {
        private long _since = since;

        public long Since { get => Volatile.Read(ref _since); set => Volatile.Write(ref _since, value); }

        /// <summary>Its continuations run at once, so that a simulated member stays on its one thread.</summary>
        public TaskCompletionSource End { get; } = new();
    }
}
