using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.StateMachine;

/// <summary>Settings of the state machine. They should be the same on all members, except for <see cref="MemberId"/>.</summary>
public sealed record StateMachineOptions
{
    /// <summary>Maximum bytes of keys and leases; 0 for the default of 2 GiB, negative for no limit.</summary>
    public required long QuotaBytes { get; init; }

    /// <summary>Maximum number of operations, and of compares, in one transaction.</summary>
    public required int MaxTxnOps { get; init; }

    /// <summary>Maximum number of learners in the cluster.</summary>
    public required int MaxLearners { get; init; }

    public required ulong MemberId { get; init; }

    /// <summary>Written into checkpoints; 0 for a state that takes none.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>Dates the entries of the <see cref="ChangeJournal"/>, in milliseconds since 1970; null for no journal.</summary>
    public required Func<long>? JournalClockMs { get; init; }

    /// <summary>Tells how much memory a restore may take before it reads the store again, without the deleted keys; null for no limit.</summary>
    public required Func<long>? MaxRestoreBytes { get; init; }

    /// <summary>They may differ between members.</summary>
    public required WatchOptions Watches { get; init; }

    /// <summary>Minimum time to live of a lease, in seconds. A shorter time is raised to the minimum. etcd uses 1.5 election timeouts, rounded up.</summary>
    public required long MinLeaseTtlSeconds { get; init; }

    public required LeaseTimes LeaseTimes { get; init; }

    /// <summary>For a state machine that serves no clients, as in the warm-up and in offline commands: etcd's defaults, and no memory limits.</summary>
    public static StateMachineOptions CreateOffline() => new()
    {
        QuotaBytes = 0,
        MaxTxnOps = 128,
        MaxLearners = 1,
        MemberId = 0,
        ClusterId = 0,
        JournalClockMs = null,
        MaxRestoreBytes = null,
        Watches = new WatchOptions
        {
            ProgressNotifyIntervalMs = 10 * 60 * 1000,
            FeedBatchBytes = 8 * 1024 * 1024,
            Memory = null,
            MaxRevisionChanges = static () => long.MaxValue,
            MaxPreviousBytes = static () => long.MaxValue,
        },
        MinLeaseTtlSeconds = 2,
        LeaseTimes = LeaseTimes.Of(electionTimeoutMs: 1000),
    };
}
