namespace WebEtcd.Node.Backups.Jobs;

/// <summary>The files of a place cannot be judged, because this member did not catch up with a leader in time.</summary>
internal sealed class MemberBehindException(string place)
    : IOException($"The files in {place} cannot be checked, because this member did not catch up with a leader in time.");
