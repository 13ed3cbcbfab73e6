namespace WebEtcd.Raft;

/// <summary>How a leader sends its log to one member.</summary>
internal abstract class FeedState
{
    public abstract ProgressState Kind { get; }
}

/// <summary>The states in which the member gets appends. Each limits the unanswered ones (rule 22).</summary>
internal abstract class Appending : FeedState
{
    /// <summary>While true, the member gets no append.</summary>
    public bool IsPaused { get; protected set; }

    /// <summary>While false, appends are empty.</summary>
    public abstract bool HasRoomForEntries { get; }

    public abstract void OnSent(IReadOnlyList<Entry> entries);

    public void Resume() => IsPaused = false;
}

/// <summary>Looks for the last entry that both logs have, with one append at a time.</summary>
internal sealed class Probing : Appending
{
    private readonly RaftConfig _config;

    public Probing(RaftConfig config, bool isPaused = false)
    {
        _config = config;
        IsPaused = isPaused;
    }

    public override ProgressState Kind => ProgressState.Probe;

    public bool IsLargeProbeOpen { get; private set; }

    public override bool HasRoomForEntries => !IsLargeProbeOpen;

    public override void OnSent(IReadOnlyList<Entry> entries)
    {
        IsLargeProbeOpen |= EntrySize.PayloadBytes(entries) > _config.MaxRepeatedProbeBytes;
        IsPaused = entries.Count > 0 || IsLargeProbeOpen;
    }

    public void OnLargeProbeLost() => IsLargeProbeOpen = false;
}

/// <summary>Sends appends without waiting for responses, until the window is full.</summary>
internal sealed class Replicating(RaftConfig config) : Appending
{
    private readonly Queue<(ulong LastIndex, ulong Bytes)> _window = [];
    private ulong _windowBytes;

    public override ProgressState Kind => ProgressState.Replicate;

    public int WindowCount => _window.Count;

    public override bool HasRoomForEntries =>
        _window.Count < config.MaxInflightMessages
        && (config.MaxInflightBytes == 0 || _windowBytes < config.MaxInflightBytes);

    public override void OnSent(IReadOnlyList<Entry> entries)
    {
        if (entries.Count > 0)
        {
            ulong bytes = EntrySize.PayloadBytes(entries);
            _window.Enqueue((entries[^1].Index, bytes));
            _windowBytes += bytes;
        }

        IsPaused = !HasRoomForEntries;
    }

    public void OnAcknowledged(ulong index)
    {
        while (_window.Count > 0 && _window.Peek().LastIndex <= index)
        {
            _windowBytes -= _window.Dequeue().Bytes;
        }
    }
}

/// <summary>A snapshot is on its way, and no append follows it (rule 27).</summary>
internal sealed class AwaitingSnapshot(ulong index) : FeedState
{
    public override ProgressState Kind => ProgressState.Snapshot;

    public ulong Index => index;
}
