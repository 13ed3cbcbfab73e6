namespace WebEtcd.Shared.Pacing;

/// <summary>How far background work gives way to the writes of clients. With more processors it pauses less.</summary>
public sealed class PacingOptions
{
    public PacingOptions(int processors)
    {
        // The values were measured on two processors. Each kind of work gets the same part of a larger machine, up to one processor.
        double scale = Math.Max(processors, 2) / 2.0;
        var maxBackoff = TimeSpan.FromMilliseconds(Math.Max(20 / scale, 5));
        var largeReadPause = TimeSpan.FromMilliseconds(1);
        var freeingPause = TimeSpan.FromMilliseconds(20);

        Compaction = new PaceRule { MinBackoff = TimeSpan.FromMilliseconds(2), MaxBackoff = maxBackoff, BacksOffForDisk = true };
        Scan = Compaction with
        {
            MinWork = TimeSpan.FromMilliseconds(2),
            PausePerWork = PausePerWork(scale / 3),
            MaxPause = TimeSpan.FromMilliseconds(20),
        };
        Verification = Scan with
        {
            PausePerWork = PausePerWork(scale / 10),
            MaxPause = TimeSpan.FromMilliseconds(200),
            FixedPause = TimeSpan.FromMilliseconds(2),
        };
        Search = new PaceRule { FullSpeedTime = TimeSpan.FromMilliseconds(150), PausePerWork = PausePerWork(scale / 10) };
        LargeRead = new PaceRule { MinBackoff = largeReadPause, MaxBackoff = largeReadPause };
        Freeing = new PaceRule { FixedPause = freeingPause };
        PageUpdatePausePerWork = PausePerWork(scale / 40);
    }

    public static PacingOptions OfMachine { get; } = new(Environment.ProcessorCount);

    /// <summary>After each MiB that a compaction moves.</summary>
    public PaceRule Compaction { get; }

    /// <summary>Scans of all keys or records, for compactions and hashes: a third of a processor out of two.</summary>
    public PaceRule Scan { get; }

    /// <summary>The scheduled pass over the disk: a tenth of the time on two processors. It always pauses a little, for clients that read.</summary>
    public PaceRule Verification { get; }

    /// <summary>Searches in keys and values: a tenth of a processor out of two. Early matches appear at once.</summary>
    public PaceRule Search { get; }

    /// <summary>Before each piece of a large response. The pause is several times as long as reading a piece takes.</summary>
    public PaceRule LargeRead { get; }

    /// <summary>
    /// After each step that returns space to the file system. It always pauses: on file systems mounted with <c>discard</c>, the next
    /// sync of the log waits for the freed blocks, whenever it comes.
    /// </summary>
    public PaceRule Freeing { get; }

    /// <summary>Pause after the update of a page, as a multiple of its duration: a fortieth of a processor out of two.</summary>
    public double PageUpdatePausePerWork { get; }

    private static double PausePerWork(double partOfProcessor) => Math.Max(0, Math.Round(1 / partOfProcessor, 3) - 1);
}

/// <summary>When one kind of work pauses, and for how long. The longest pause that applies is taken.</summary>
public sealed record PaceRule
{
    /// <summary>Work that ends within this time never pauses.</summary>
    public TimeSpan FullSpeedTime { get; init; }

    /// <summary>The least work between two pauses.</summary>
    public TimeSpan MinWork { get; init; }

    /// <summary>While clients write, the pause is this multiple of the work before it.</summary>
    public double PausePerWork { get; init; }

    /// <summary>Limits the pause of <see cref="PausePerWork"/>.</summary>
    public TimeSpan MaxPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The first pause while writes are late. It doubles with each step, and halves when they are no longer late.</summary>
    public TimeSpan MinBackoff { get; init; }

    public TimeSpan MaxBackoff { get; init; }

    /// <summary>Whether the work also backs off while the syncs of the log are slower than before it began.</summary>
    public bool BacksOffForDisk { get; init; }

    /// <summary>The pause after each step, whatever clients do.</summary>
    public TimeSpan FixedPause { get; init; }
}
