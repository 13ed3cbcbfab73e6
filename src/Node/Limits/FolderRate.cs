using WebEtcd.Logic.Values;
using WebEtcd.Node.Fairness;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Limits;

/// <summary>
/// This member's token bucket for the writes of one folder. Puts use up tokens when they are applied, whichever member received them, so
/// the limit holds for the whole cluster without messages between members. Until then, this member's own puts are reserved. Thread-safe.
/// </summary>
internal sealed class FolderRate(FolderUsage folder, TimeProvider time)
{
    /// <summary>Less than the five seconds after which etcdctl gives up.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(3);

    /// <summary>Members do not see each other's reservations, so together they overdraw the bucket. The debt is limited to this.</summary>
    private const double MaxDebtSeconds = 20;

    /// <summary>So that the puts of a large transaction are paid for in full, also at a low rate.</summary>
    private const double MinDebtLimit = 256;

    /// <summary>The share of the bucket that a step of a run leaves to the folder's programs.</summary>
    private const double ShareOfPrograms = 0.25;

    private readonly Lock _gate = new();
    private readonly long _earlierBeyondBytes = folder.RequestsBeyondBytes;
    private readonly (long Count, WriteClient Last)[] _refusals = new (long, WriteClient)[Enum.GetValues<LimitCause>().Length];
    private double _tokens = folder.Limit.MaxWritesPerSecond;
    private long _refilledAt = time.GetTimestamp();
    private long _chargedPuts = folder.Puts;
    private long _reservedPuts;
    private (long At, long Puts) _earlierSample = (time.GetTimestamp(), folder.Puts);
    private (long At, long Puts) _lastSample = (time.GetTimestamp(), folder.Puts);
    private (long At, int Puts) _lastStep;
    private long _delayed;

    public FolderUsage Folder => folder;

    public long DelayedRequests => Volatile.Read(ref _delayed);

    public long RefusedRequests => Refusals.Where(static refusals => refusals.Cause != LimitCause.Size).Sum(static refusals => refusals.Count);

    public DateTimeOffset CountedSince { get; } = time.GetUtcNow();

    /// <inheritdoc cref="LimitStatus.Refusals"/>
    public IReadOnlyList<LimitRefusals> Refusals
    {
        get
        {
            lock (_gate)
            {
                return [.. Enum.GetValues<LimitCause>().Select(RefusalsOf).Where(static refusals => refusals.Count > 0)];
            }
        }
    }

    /// <summary>Applied puts a second since the sample before the last one.</summary>
    public double WritesPerSecond
    {
        get
        {
            lock (_gate)
            {
                return (folder.Puts - _earlierSample.Puts) / Math.Max(1, time.GetElapsedTime(_earlierSample.At).TotalSeconds);
            }
        }
    }

    /// <summary>Call every few seconds.</summary>
    public void Sample()
    {
        lock (_gate)
        {
            _earlierSample = _lastSample;
            _lastSample = (time.GetTimestamp(), folder.Puts);
            Refill();
        }
    }

    /// <summary>Reserves puts, and returns how long their request must wait; null if that is too long, and nothing was reserved.</summary>
    public TimeSpan? Reserve(int puts, WriteClient client = default)
    {
        lock (_gate)
        {
            Refill();

            // A request needs only its first token. Otherwise a large transaction could never pass a low limit.
            double seconds = Math.Max(0, _reservedPuts + 1 - _tokens) / folder.Limit.MaxWritesPerSecond;
            bool isTooLong = seconds > MaxDelay.TotalSeconds;
            if (isTooLong)
            {
                CountRefused(LimitCause.Rate, client);
            }
            else if (seconds > 0)
            {
                Interlocked.Increment(ref _delayed);
            }

            if (isTooLong && !folder.Limit.ReportsOnly)
            {
                return null;
            }

            // A write that would have been refused is applied all the same. If it used tokens, all later writes would count as refused.
            _chargedPuts += isTooLong ? puts : 0;
            _reservedPuts += puts;
            return folder.Limit.ReportsOnly ? TimeSpan.Zero : TimeSpan.FromSeconds(seconds);
        }
    }

    /// <summary>
    /// Returns how long a step of a run must wait. It reserves nothing meanwhile, and needs all its tokens, so no program waits for it.
    /// </summary>
    /// <param name="isOverdue">The step waits only for other runs, so that a busy folder cannot starve it.</param>
    public TimeSpan WaitOfStep(int puts, bool isOverdue)
    {
        lock (_gate)
        {
            Refill();
            double rate = folder.Limit.MaxWritesPerSecond;
            double missing = isOverdue ? 0 : Math.Min(rate, puts + (rate * ShareOfPrograms)) + _reservedPuts - _tokens;
            double afterLastStep = _lastStep.Puts == 0 ? 0 : (_lastStep.Puts / rate) - time.GetElapsedTime(_lastStep.At).TotalSeconds;
            return TimeSpan.FromSeconds(Math.Max(0, Math.Max(missing / rate, afterLastStep)));
        }
    }

    /// <summary>Notes that a step is sent. Its puts use up no tokens yet, so other runs would take the same ones.</summary>
    public void BookStep(int puts)
    {
        lock (_gate)
        {
            _lastStep = (time.GetTimestamp(), puts);
        }
    }

    /// <summary>Ends a reservation, whether its puts were applied or not.</summary>
    public void Release(int puts)
    {
        lock (_gate)
        {
            _reservedPuts -= puts;
        }
    }

    public void CountRefused(LimitCause cause, WriteClient client)
    {
        lock (_gate)
        {
            _refusals[(int)cause] = (_refusals[(int)cause].Count + 1, client);
        }
    }

    private LimitRefusals RefusalsOf(LimitCause cause)
    {
        (long count, WriteClient last) = _refusals[(int)cause];
        string?[] parts = [last.User, last.Program, last.Address];
        return new LimitRefusals(
            cause,
            cause == LimitCause.Size ? folder.RequestsBeyondBytes - _earlierBeyondBytes : count,
            string.Join(", ", parts.Where(part => part is { Length: > 0 }).Select(part => CutText.Of(part!, CallOrigin.MaxClientLength))));
    }

    /// <summary>The bucket holds the writes of one second.</summary>
    private void Refill()
    {
        long now = time.GetTimestamp();
        long puts = folder.Puts;
        double rate = folder.Limit.MaxWritesPerSecond;
        double earned = rate * time.GetElapsedTime(_refilledAt, now).TotalSeconds;
        _tokens = Math.Clamp(_tokens + earned - (puts - _chargedPuts), -Math.Max(MinDebtLimit, rate * MaxDebtSeconds), rate);
        _refilledAt = now;
        _chargedPuts = puts;
    }
}
