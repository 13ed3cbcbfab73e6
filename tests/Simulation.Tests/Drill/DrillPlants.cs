using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The points at which a planted bug can change backups, restores and the stop of a member. This base class changes nothing.</summary>
internal class DrillPlant : JoinPlant
{
    public virtual RestoreRules RestoreRules { get; } = new();

    public virtual DivergenceRules DivergenceRules { get; } = new();

    public virtual BackupSettings SettingsOf(BackupSettings settings) => settings;

    /// <inheritdoc cref="ReadBack.PublishAsync"/>
    public virtual Task PublishAsync(IBackupPlace place, string name, Func<Task> upload, Func<Stream, Task>? check, CancellationToken cancellation) =>
        ReadBack.PublishAsync(place, name, upload, check, cancellation);

    /// <summary>What doctor learns from a member.</summary>
    public virtual MemberState StateOf(MemberState state) => state;

    /// <summary>What the operator reads as the next step of a finding.</summary>
    public virtual string AdviceOf(string nextStep) => nextStep;

    /// <summary>What doctor makes of all that it has learned.</summary>
    public virtual RecoveryPlan? PlanOf(RecoveryPlan? plan) => plan;

    /// <summary>What doctor learns from a place of backups.</summary>
    public virtual CopyListing BackupsOf(CopyListing listing, RestoreTool tool, IReadOnlyList<long> revisions) => listing;

    /// <summary>Runs soon after the member of a pod has found that it has another history than its leader.</summary>
    public virtual void OnDiverged(DrillWorld world, Pod pod)
    {
    }
}

/// <summary>Planted bug: a member counts the backups with its name, whichever cluster has made them.</summary>
internal sealed class PruningByName : DrillPlant
{
    public override BackupSettings SettingsOf(BackupSettings settings) => settings with
    {
        FindOldBackups = static (place, prefixes, keepCount, _) => PruningRules.BackupsNamed(place, prefixes).Skip(keepCount).Select(backup => backup.File.Name),
    };
}

/// <summary>Planted bug: a full backup counts as deleted as soon as one listing lacks it.</summary>
internal sealed class TrustingOneListing : DrillPlant
{
    public override BackupSettings SettingsOf(BackupSettings settings) => settings with { AbsenceWait = TimeSpan.Zero };
}

/// <summary>Planted bug: a file that cannot be read back is deleted.</summary>
internal sealed class DeletingUnreadFiles : DrillPlant
{
    public override async Task PublishAsync(
        IBackupPlace place, string name, Func<Task> upload, Func<Stream, Task>? check, CancellationToken cancellation)
    {
        try
        {
            await base.PublishAsync(place, name, upload, check, cancellation);
        }
        catch (UnreadFileException)
        {
            await place.DeleteAsync(name, cancellation);
            throw;
        }
    }
}

/// <summary>Planted bug: the ID of a restored cluster does not depend on its state.</summary>
internal sealed class RestoresLookAlike : DrillPlant
{
    public override RestoreRules RestoreRules { get; } = new Rules();

    private sealed class Rules : RestoreRules
    {
        public override ulong ChooseClusterId(ulong foundedId, byte[] stateHash) => foundedId;
    }
}

/// <summary>Planted bug: 'latest' takes the chain that was written last.</summary>
internal sealed class NewestChainWins : DrillPlant
{
    public override RestoreRules RestoreRules { get; } = new Rules();

    private sealed class Rules : RestoreRules
    {
        public override LatestChoice ChooseLatest(PlaceListing place, ChainVerdict verdict, Founders? founders) =>
            base.ChooseLatest(place, verdict with { Newest = verdict.Chains[0], Rivals = [] }, founders: null);
    }
}

/// <summary>Planted bug: doctor takes another URL in a member's flag for the proof of a move.</summary>
internal sealed class GuessingMoves : DrillPlant
{
    public override RecoveryPlan? PlanOf(RecoveryPlan? plan) =>
        plan is null ? null : plan with { Options = [.. plan.Options.Select(option => option.IfMoved ?? option)] };
}

/// <summary>Planted bug: a member with --force-new-cluster does not ask the others.</summary>
internal sealed class ForcingUnasked : DrillPlant, IMemberProbe
{
    public override IMemberProbe ProbeOf(IMemberProbe probe, JoinSettings settings) => settings.ForcesCluster ? this : probe;

    public Task<IReadOnlyList<MemberAnswer>> AskAsync(Uri url, CancellationToken cancellation) => Task.FromResult<IReadOnlyList<MemberAnswer>>([]);
}
