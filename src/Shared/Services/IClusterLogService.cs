namespace WebEtcd.Shared.Services;

/// <summary>The logs of all members, merged by time. While authentication is on, only root may read them.</summary>
public interface IClusterLogService
{
    /// <summary>Returns the newest matching lines. Members that do not answer are reported in the result.</summary>
    /// <exception cref="Errors.EtcdException">The caller is not root, or the query is not valid.</exception>
    ValueTask<ClusterLogPage> ReadAsync(ClusterLogQuery query, CallContext context);
}

/// <summary>Selects lines of the logs of members.</summary>
/// <param name="Lines">Selects the lines. The limit applies to the lines of all members together.</param>
/// <param name="MemberId">Only the log of this member; 0 for all members.</param>
public sealed record ClusterLogQuery(LogQuery Lines, ulong MemberId = 0);

/// <summary>The result of a <see cref="ClusterLogQuery"/>.</summary>
/// <param name="Lines">The lines, newest first. Their times are converted to the clock of the serving node.</param>
/// <param name="Members">What each selected member answered.</param>
/// <param name="Least">The lowest level that the serving node logs now.</param>
public sealed record ClusterLogPage(IReadOnlyList<LogLine> Lines, IReadOnlyList<MemberLog> Members, NodeLogLevel Least)
{
    /// <summary>Number of matching lines among the searched lines.</summary>
    public int Matching => Members.Sum(member => member.Matching);

    /// <summary>Number of searched lines.</summary>
    public int Kept => Members.Sum(member => member.Kept);

    /// <summary>Number of lines that the members have written, see <see cref="LogPage.Written"/>.</summary>
    public long Written => Members.Sum(member => member.Written);
}

/// <summary>The answer of one member to a <see cref="ClusterLogQuery"/>. The numbers are those of <see cref="LogPage"/>.</summary>
public sealed record MemberLog(ulong MemberId, MemberLogState State, int Matching = 0, int Kept = 0, long Written = 0);

/// <summary>Whether the log of a member is part of the result.</summary>
public enum MemberLogState
{
    Read,
    Unreachable,
}
