namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Returns the space before the start of the log to the file system, unless it is pinned because another thread reads it. Does so in steps, with pauses: on file
/// systems that report freed blocks to the disk, the syncs of the write-ahead log wait for that, up to 100 ms for 64 MB at once. Any thread may pin.
/// </summary>
internal sealed class SpaceReclaimer
{
    private const long StepBytes = 8 << 20;

    /// <summary>For each byte that the store has grown, this many are freed even if a checkpoint waits. So freeing keeps up with any number of writes.</summary>
    private const int FreedPerWrittenByte = 2;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly RevisionDevice _device;
    private readonly ManualResetEventSlim _pausesEnded;
    private readonly Lock _gate = new();
    private readonly List<long> _pins = [];
    private long _firstPinned = long.MaxValue;
    private long _freedUntil;
    private long _lastEnd;

    /// <summary>Frees the space before the checkpoint with which the store was opened.</summary>
    /// <param name="pausesEnded">When it is set, the rest is freed at once.</param>
    internal SpaceReclaimer(RevisionDevice device, CheckpointRange opened, ManualResetEventSlim pausesEnded)
    {
        (_device, _pausesEnded, _lastEnd) = (device, pausesEnded, opened.End);
        FreeUnpinned(opened.Begin);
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

    /// <summary>Frees the space that a durable checkpoint does not need. Called by the thread that wrote the checkpoint.</summary>
    /// <param name="isCheckpointDue">If it is true, most of the space is left to the call after the next checkpoint.</param>
    internal void FreeBefore(CheckpointRange range, Func<bool> isCheckpointDue)
    {
        long atLeastUntil = _freedUntil + (FreedPerWrittenByte * (range.End - _lastEnd));
        _lastEnd = range.End;
        while (HasSpaceBefore(range.Begin))
        {
            FreeUnpinned(Math.Min(range.Begin, _freedUntil + StepBytes));
            if (!isCheckpointDue())
            {
                _pausesEnded.Wait(HasSpaceBefore(range.Begin) ? Pause : TimeSpan.Zero);
            }
            else if (_freedUntil >= atLeastUntil && !_pausesEnded.IsSet)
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
