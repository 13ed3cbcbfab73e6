namespace WebEtcd.Node.Api.Rest.Bodies;

/// <summary>The nullable fields of these bodies are optional in the schema, because members of earlier releases do not send them.</summary>
/// <param name="Problems">Includes the texts of <paramref name="BackupFaults"/>, for the doctor of an earlier release.</param>
internal sealed record CopyListBody(
    IEnumerable<CopyBody> Copies,
    IEnumerable<string> Members,
    IEnumerable<string> Problems,
    MemberStateBody? State,
    IEnumerable<BackupFaultBody>? BackupFaults,
    IEnumerable<string>? KeptFolders);

internal sealed record BackupFaultBody(string Backup, long Revision, string Text);

/// <summary>IDs are hexadecimal, and "0" for none.</summary>
internal sealed record MemberStateBody(
    string ClusterId,
    string MemberId,
    string LeaderId,
    bool? UnconfirmedLeader,
    bool Stopped,
    IEnumerable<string> CorruptAlarms,
    bool Joins,
    bool ForceFlag,
    bool? Removed,
    string WalDirectory,
    long? UnsyncedEntries,
    string? Damage,
    IEnumerable<string>? AdvertisedPeerUrls,
    RestoreSourceBody? RestoredFrom,
    IEnumerable<KnownMemberBody> Members);

internal sealed record RestoreSourceBody(string Backup, string Chain, string Moment, long Revision, long StartRevision);

internal sealed record KnownMemberBody(
    string Name, string Id, bool Learner, bool Answers, string DirectoryId, IEnumerable<string> ClientUrls, IEnumerable<string> PeerUrls, bool? OtherData);

internal sealed record CopyBody(
    string Kind,
    string Name,
    long Revision,
    long LastWriteMs,
    long Keys,
    long Term,
    long LastIndex,
    long AppliedIndex,
    bool Serving,
    bool StoreDiffers,
    bool? Checked,
    string DataDirectory,
    string RestoreArguments,
    IEnumerable<RevisionTimeBody> Times);

internal sealed record RevisionTimeBody(long Revision, long TimeMs);
