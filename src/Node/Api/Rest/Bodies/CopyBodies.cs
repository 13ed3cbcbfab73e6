namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record CopyListBody(
    IEnumerable<CopyBody> Copies,
    IEnumerable<string> Members,
    IEnumerable<string> Problems,
    MemberStateBody State,
    IEnumerable<BackupFaultBody> BackupFaults,
    IEnumerable<string>? KeptFolders);

internal sealed record BackupFaultBody(string Backup, long Revision, string Text);

/// <summary>IDs are hexadecimal, and "0" for none.</summary>
internal sealed record MemberStateBody(
    string ClusterId,
    string MemberId,
    string LeaderId,
    bool UnconfirmedLeader,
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
