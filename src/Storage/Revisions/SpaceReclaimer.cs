using WebEtcd.Shared.Pacing;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Returns the space before the start of the log to the file system, unless it is pinned because another thread reads it. Does so in steps,
/// with pauses: on file systems mounted with <c>discard</c>, the syncs of the write-ahead log wait for that, up to 100 ms for 64 MB at
/// once. Any thread may pin.
/// </summary>
internal sealed class SpaceReclaimer
{
    private const long StepBytes = 8 << 20;

    private readonly RevisionDevice _device;
    private readonly PauseInterrupt _interrupt;
    private readonly Pacer _pacer;
    private readonly Lock _gate = new();
    private readonly List<long> _pins = [];
    private long _firstPinned = long.MaxValue;
    private long _freedUntil;
    private long _lastEnd;

    /// <param name="interrupt">When it is set, the rest is freed at once.</param>
    internal SpaceReclaimer(RevisionDevice device, CheckpointRange opened, PauseInterrupt interrupt)
    {
        _device = device;
        _interrupt = interrupt;
        _lastEnd = opened.End;
        _freedUntil = opened.Begin;

        // The pause is fixed, so it needs no signal of the node's writes.
        _pacer = new Pacer(new WritePressure(TimeProvider.System), PacingOptions.OfMachine.Freeing, interrupt);
    }

    internal long FreedUntil => Volatile.Read(ref _freedUntil);

    /// <summary>Whether space before an address is neither freed nor pinned.</summary>
    internal bool HasSpaceBefore(long address) => Math.Min(address, Volatile.Read(ref _firstPinned)) > Volatile.Read(ref _freedUntil);

    /// <summary>Keeps the files from an address on until <see cref="Unpin"/>. The same address may be pinned several times.</summary>
    internal void Pin(long begin)
    {
        lock (_gate)
        {
            _pins.Add(begin);
            Volatile.Write(ref _firstPinned, _pins.Min());
        }
    }

    internal void Unpin(long begin)
    {
        lock (_gate)
        {
            _pins.Remove(begin);
            Volatile.Write(ref _firstPinned, _pins.DefaultIfEmpty(long.MaxValue).Min());
        }
    }

    /// <summary>Frees the space before the checkpoint with which the store was opened. Call it once that checkpoint is known to fit the files.</summary>
    internal void FreeBeforeOpened() => FreeUnpinned(before: 0);

    /// <summary>Frees the space that a durable checkpoint does not need. Called by the thread that wrote the checkpoint.</summary>
    /// <param name="isCheckpointDue">If it is true, most of the space is left to the call after the next checkpoint.</param>
    internal void FreeBefore(CheckpointRange range, Func<bool> isCheckpointDue)
    {
        long atLeastUntil = _freedUntil + Pacer.BytesToKeepUpWith(range.End - _lastEnd);
        _lastEnd = range.End;
        while (HasSpaceBefore(range.Begin))
        {
            FreeUnpinned(Math.Min(range.Begin, _freedUntil + StepBytes));
            bool isDue = isCheckpointDue();
            if (!isDue && HasSpaceBefore(range.Begin))
            {
                _pacer.Pause();
            }
            else if (isDue && _freedUntil >= atLeastUntil && !_interrupt.IsSet)
            {
                return;
            }
        }
    }

    private void FreeUnpinned(long before)
    {
        lock (_gate)
        {
            long until = Math.Max(_freedUntil, Math.Min(before, _firstPinned));
            _device.FreeBefore(until);
            Volatile.Write(ref _freedUntil, until);
        }
    }
}
