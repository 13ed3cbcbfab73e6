namespace WebEtcd.Node.Api.Rest.Bodies;

/// <param name="State">Optional in the schema, because a client may also call members of earlier releases, which do not send it.</param>
internal sealed record CopyListBody(
    IEnumerable<CopyBody> Copies, IEnumerable<string> Members, IEnumerable<string> Problems, MemberStateBody? State);

/// <summary>IDs are hexadecimal, and "0" for none.</summary>
/// <param name="UnsyncedEntries">Optional in the schema, because earlier releases do not send it.</param>
internal sealed record MemberStateBody(
    string ClusterId,
    string MemberId,
    string LeaderId,
    bool Stopped,
    IEnumerable<string> CorruptAlarms,
    bool Joins,
    bool ForceFlag,
    string WalDirectory,
    long? UnsyncedEntries,
    IEnumerable<KnownMemberBody> Members);

internal sealed record KnownMemberBody(
    string Name, string Id, bool Learner, bool Answers, string DirectoryId, IEnumerable<string> ClientUrls, IEnumerable<string> PeerUrls);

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
    string DataDirectory,
    string RestoreArguments,
    IEnumerable<RevisionTimeBody> Times);

internal sealed record RevisionTimeBody(long Revision, long TimeMs);
