namespace WebEtcd.Shared.Services;

/// <summary>Describes the backup or the cluster that <c>webetcd console</c> shows. Exists only in that command.</summary>
public interface IConsoleService
{
    /// <summary>Cheap, and callable on any thread.</summary>
    ConsoleSubject Current { get; }
}

/// <summary>What a console shows.</summary>
/// <param name="Name">The address of the backup, or the first endpoint.</param>
public abstract record ConsoleSubject(string Name);

/// <summary>A backup, with the state of its cluster at that time.</summary>
/// <param name="Bytes">Size of the unpacked database.</param>
public sealed record OpenedBackup(string Name, long Bytes) : ConsoleSubject(Name)
{
    /// <summary>When the cluster had this state; null if the backup does not show that.</summary>
    public DateTimeOffset? AsOf { get; init; }

    /// <summary>The file's name has no time, so <see cref="AsOf"/> is that of its last write. The backup may be much later.</summary>
    public bool IsAsOfLastWrite { get; init; }

    /// <summary>Empty if the backup has none.</summary>
    public string ClusterVersion { get; init; } = "";

    public IReadOnlyList<SourceMemberView> Members { get; init; } = [];

    public IReadOnlyList<SourceAlarm> Alarms { get; init; } = [];

    public bool IsAuthenticationEnabled { get; init; }

    /// <summary>False for the database file of a data directory, which has no hash.</summary>
    public bool IsHashVerified { get; init; }
}

/// <summary>A running cluster, as its members have described it in the last seconds.</summary>
public sealed record RunningSource(string Name, ulong ClusterId) : ConsoleSubject(Name)
{
    public IReadOnlyList<SourceMemberView> Members { get; init; } = [];

    /// <summary>The leader of the newest term; 0 if no member that answers knows one.</summary>
    public ulong LeaderId { get; init; }

    public ulong Term { get; init; }

    public IReadOnlyList<SourceAlarm> Alarms { get; init; } = [];

    public long Revision { get; init; }

    public double RevisionsPerSecond { get; init; }

    /// <summary>What has changed among the members since the console started, newest first.</summary>
    public IReadOnlyList<SourceEvent> Events { get; init; } = [];

    /// <summary>Why changes of keys do not arrive; null if they do.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the cluster was restored or replaced. The console then keeps the keys from before.</summary>
    public bool HasOtherHistory { get; init; }

    public bool AllowsWrites { get; init; }

    /// <summary>The flags with which etcdctl reaches the cluster, without user and password. Not quoted.</summary>
    public IReadOnlyList<string> EtcdctlFlags { get; init; } = [];

    /// <summary>The user of the console at the cluster; null for none.</summary>
    public string? User { get; init; }
}

/// <param name="Name">The member's name; its ID in hex while it has none.</param>
public sealed record SourceMemberView(ulong Id, string Name, bool IsLearner, IReadOnlyList<string> ClientUrls)
{
    /// <summary>Null if the member does not answer, and in a backup.</summary>
    public SourceMemberStatus? Status { get; init; }

    /// <summary>Whether the console does not ask the member, because its client URLs may lead to another program from this machine.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Whether the member has no status because it does not accept the console's user.</summary>
    public bool RefusesLogin { get; init; }

    /// <summary>Why the member does not answer.</summary>
    public string? Problem { get; init; }
}

/// <param name="QuotaBytes">0 if the member's version does not report it.</param>
public sealed record SourceMemberStatus(
    string Version, ulong Term, ulong AppliedIndex, long Revision, long DatabaseBytes, long UsedBytes, long QuotaBytes);

/// <param name="Kind">NOSPACE or CORRUPT.</param>
public sealed record SourceAlarm(ulong MemberId, string Kind);

public sealed record SourceEvent(DateTimeOffset At, string Text);
