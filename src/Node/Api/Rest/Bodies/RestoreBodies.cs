namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record BackupListBody(string Place, IEnumerable<BackupBody> Backups);

internal sealed record BackupBody(string Name, DateTime Time, long Bytes);

internal sealed record RestoreResultBody(
    [property: Described(DescribedAttribute.DryRun)] bool DryRun,
    [property: Described(DescribedAttribute.Revision)] long Revision,
    [property: Described("For a restore from the history, the revision whose values come back.")] long? RestoredRevision,
    [property: Described("For a restore from a backup, its last revision.")] long? BackupRevision,
    [property: Described("For a restore from a backup: false if the file has no hash that would show damage.")] bool? Verified,
    [property: Described(DescribedAttribute.Written)] int Written,
    [property: Described(DescribedAttribute.Skipped)] int Skipped,
    [property: Described("The keys that differ from their earlier state.")] IEnumerable<RunKeyBody> Keys)
    : RunAnswerBody;
