using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// The backups of one member, put together. They have no thread, clock or randomness of their own: a node runs the steps of
/// <see cref="Full"/> and <see cref="Continuous"/> as two tasks, and the simulation runs them in its one thread.
/// </summary>
internal sealed class BackupJobs : IBackupSchedule, IFindingSource, IDisposable
{
    private readonly PlaceSurveyor _surveyor;
    private readonly TimeProvider _time;

    /// <param name="random">Gives the IDs of chains and the names of notes. Must be thread-safe.</param>
    public BackupJobs(
        BackupSettings settings,
        IBackupPlace place,
        IBackupMember member,
        EtcdStateMachine machine,
        WritePressure pressure,
        MemoryBudget memory,
        IEventSink events,
        MonotonicClock clock,
        Random random,
        ILogger logger)
    {
        _time = clock.Time;
        var keyFile = new BackupKeyFile(settings.KeyFile);
        _surveyor = new PlaceSurveyor(settings, place, member, machine, keyFile, _time, logger);
        var notes = new NoteKeeper(_surveyor, member, machine, _time, random);
        var backups = new MemberBackups(settings, place, _surveyor, notes, keyFile, member.Scratch, _time, random);
        Full = new ScheduledBackups(settings, backups, _surveyor, notes, member, events, _time, logger);
        if (settings.IsContinuous)
        {
            var store = new ChainStore(place);
            Writer = new PieceWriter(store, keyFile, machine, member, pressure, memory, clock, logger);
            Continuous = new ContinuousBackup(settings, _surveyor, Writer, Full, machine, member, events, clock, random, logger);
        }
    }

    public ScheduledBackups Full { get; }

    /// <summary>Null without a continuous backup.</summary>
    public ContinuousBackup? Continuous { get; }

    /// <summary>Null without a continuous backup.</summary>
    public PieceWriter? Writer { get; }

    public BackupState? State => Full.State is { } state ? state with { Continuous = Continuous?.State } : null;

    public IEnumerable<Finding> FindProblems() =>
    [
        .. Full.FindProblems(),
        .. _surveyor.FindProblems(),
        .. Continuous is { } continuous ? ContinuousBackupFindings.Of(continuous.State, _time.GetUtcNow(), continuous.RunTime) : [],
    ];

    /// <summary>The latest states in the place. It needs no quorum.</summary>
    public Task<CopyListing> ReadCopiesAsync(IReadOnlyList<long> revisions, CancellationToken checkDeadline, CancellationToken cancellation) =>
        _surveyor.ReadCopiesAsync(revisions, checkDeadline, cancellation);

    public void Dispose() => Writer?.Dispose();
}
