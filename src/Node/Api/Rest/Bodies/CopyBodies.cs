namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record CopyListBody(IEnumerable<CopyBody> Copies, IEnumerable<string> Members, IEnumerable<string> Problems);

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
