using WebEtcd.Logic.Files;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>What a page or a REST request asks <see cref="RunService"/> to plan. A new kind needs its <see cref="RunRules"/> to compile.</summary>
internal closed record RunRequest
{
    /// <summary>Returns the request that a run has recorded.</summary>
    /// <exception cref="EtcdException">The action needs its file, or comes from a newer release.</exception>
    public static RunRequest Of(RunAction action) => action switch
    {
        { Delete: { } scope } => new Delete(RunIntents.ScopeOf(scope)),
        { Copy: { Promotes: true } copy } => new Promote(RunIntents.ScopeOf(copy.Scope), copy.Target.ToByteArray()),
        { Copy: { } copy } => new Copy(
            RunIntents.ScopeOf(copy.Scope), copy.Target.ToByteArray(), new CopyOptions(copy.Removes, copy.Overwrites, copy.KeepsLeases)),
        { Restore: { } past } => new RestoreHistory(past.Prefix.ToByteArray(), past.Revision, ReplacesAll: true),
        { UndoChange: { } change } => new UndoRevision(change.Revision),
        { Replace: { } replace } => new Replace(replace),
        { ReplaceWords: { } replace } => new Replace(replace),
        _ when RunMark.TryParse(action.UndoRun) is { } mark => new UndoRun(mark),
        _ => throw new EtcdException(
            StatusCode.FailedPrecondition, "This member does not know this kind of bulk operation. Finish it on a newer member."),
    };

    public sealed record Delete(KeyScope Scope) : RunRequest;

    /// <param name="Target">Replaces the folder of the scope in the names of the copies.</param>
    public sealed record Copy(KeyScope Scope, byte[] Target, CopyOptions Options) : RunRequest;

    /// <summary>Makes a folder equal to the scope, as a choice among their differences.</summary>
    /// <param name="IsComparison">The plan is only shown, so it also compares the keys that the user may only read.</param>
    public sealed record Promote(KeyScope Scope, byte[] Target, bool IsComparison = false) : RunRequest;

    /// <param name="Overwrites">Replace existing keys that have other values.</param>
    public sealed record Import(KeyFile File, FolderChange Target, bool Overwrites) : RunRequest;

    /// <summary>Makes a folder equal to a file, as a choice among their differences.</summary>
    public sealed record CompareFile(KeyFile File, FolderChange Target) : RunRequest;

    /// <summary>Makes a folder equal to a file.</summary>
    /// <param name="ReplacesAll">The folder and the file need no key in common.</param>
    public sealed record Prune(KeyFile File, FolderChange Target, bool ReplacesAll) : RunRequest;

    public sealed record Replace(ReplaceAction Action) : RunRequest;

    /// <param name="ReplacesAll">The prefix may have had no keys at that revision.</param>
    public sealed record RestoreHistory(byte[] Prefix, long Revision, bool ReplacesAll) : RunRequest;

    public sealed record RestoreBackup(byte[] Prefix, BackupComparison Comparison) : RunRequest;

    public sealed record UndoRevision(long Revision) : RunRequest;

    /// <param name="Changes">What the run has reported, where the history has no marks; otherwise null.</param>
    public sealed record UndoRun(RunMark Mark, IReadOnlyList<RecordedChange>? Changes = null) : RunRequest;

    /// <summary>Writes the rest of an unfinished run.</summary>
    public sealed record Finish(UnfinishedRun Run) : RunRequest;
}

/// <summary>How keys are copied to another folder.</summary>
/// <param name="Removes">Delete the copied keys afterwards, which moves them.</param>
/// <param name="Overwrites">Replace existing keys that have other values.</param>
/// <param name="KeepsLeases">Attach each copy to the lease of its source; otherwise copies have no lease.</param>
public sealed record CopyOptions(bool Removes, bool Overwrites, bool KeepsLeases);

/// <summary>The services through which a plan is read. Those of a page mask values.</summary>
/// <param name="Keys">Reads values with their secrets.</param>
/// <param name="MaskedPrefixes">The values of these keys are neither shown nor written.</param>
internal sealed record PlanSources(
    IKeyValueService Keys, IKeyBrowserService Browser, IChangeLogService Changes, IReadOnlyList<byte[]> MaskedPrefixes)
{
    public bool IsMasked(byte[] key) => MaskedPrefixes.Count > 0 && MaskedPrefixes.Any(prefix => key.AsSpan().StartsWith(prefix));
}
