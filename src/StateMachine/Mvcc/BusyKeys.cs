namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Recognizes keys that are written all the time, such as heartbeats, from the key index alone. The minute ends at the store's newest
/// change, so the answer depends on no clock, and stays the same while no write is possible.
/// </summary>
/// <param name="FirstRevision">The first revision of that minute.</param>
internal readonly record struct BusyKeys(long FirstRevision)
{
    private const int MinChanges = 5;
    private const long PeriodMs = 60_000;

    public static BusyKeys None { get; } = new(long.MaxValue);

    /// <summary>Decodes blocks of origins, so do not hold the store's lock.</summary>
    public static BusyKeys At(long revision, OriginLog origins) =>
        origins.Find(revision) is { } newest ? new BusyKeys(origins.FirstSince(newest.TimeMs - PeriodMs)) : None;

    /// <summary>Whether a deleted key has enough kept changes, with its deletion, to have been busy. It counts whenever they were made.</summary>
    public static bool HasEnded(in KeyState state) => state is { Newest.IsTombstone: true, Past.Count: >= MinChanges - 1 };

    /// <summary>A deleted key has version 0. After a compaction, the oldest kept change stands for the removed ones.</summary>
    public bool Contains(in KeyState state) =>
        state is { Version: >= MinChanges, Past.Count: > 0 and int earlier }
        && state.Past[Math.Max(0, earlier - (MinChanges - 1))].Main >= FirstRevision;
}
