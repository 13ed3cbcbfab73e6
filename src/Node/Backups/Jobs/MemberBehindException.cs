namespace WebEtcd.Node.Backups.Jobs;

/// <summary>The files of a place cannot be judged, because this member has waited in vain for the leader's entries.</summary>
internal sealed class MemberBehindException(string place)
    : IOException($"{place} has later changes than this member, which has waited for them in vain.");
