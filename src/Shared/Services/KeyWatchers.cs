using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>Selects the watchers whose keys overlap with one of the ranges.</summary>
/// <param name="Ranges">At most <see cref="MaxRanges"/>, with at most <see cref="MaxBytes"/> together.</param>
public sealed record KeyWatchersQuery(IReadOnlyList<WatchedRange> Ranges)
{
    public const int MaxRanges = 1000;

    public const int MaxBytes = 256 * 1024;

    /// <summary>The report says whether the events up to this revision were sent; 0 to only list the watchers.</summary>
    public long Revision { get; init; }

    /// <summary>The first revision of a change that has several; 0 if the change is <see cref="Revision"/> alone.</summary>
    public long FromRevision { get; init; }

    /// <summary>Null to answer at once. Needs a <see cref="Revision"/>.</summary>
    public DeliveryWait? Wait { get; init; }

    public bool IsWithinLimits =>
        Ranges.Count <= MaxRanges && Ranges.Sum(static range => (long)range.Key.Length + range.RangeEnd.Length) <= MaxBytes;
}

/// <summary>Delays the answer until the revision has been sent to all watchers, or until the timeout.</summary>
/// <param name="MinSent">The least number of watchers that must get the change.</param>
public sealed record DeliveryWait(TimeSpan Timeout, int MinSent)
{
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(5);

    public bool IsMetBy(KeyWatchersReport report) =>
        report.Delivery is Delivery.Sent or Delivery.NoWatchers && report.Counts.Sent >= MinSent;
}

/// <summary>A key or a range of keys.</summary>
/// <param name="RangeEnd">The first key after the range; empty for a single key, one zero byte for a range without an end.</param>
public sealed record WatchedRange(byte[] Key, byte[] RangeEnd)
{
    public static WatchedRange OfKey(ReadOnlySpan<byte> key) => new(key.ToArray(), []);

    /// <summary>All keys that begin with the prefix. An empty prefix stands for all keys.</summary>
    public static WatchedRange OfPrefix(ReadOnlySpan<byte> prefix) =>
        new(prefix.IsEmpty ? [0] : prefix.ToArray(), KeyRange.EndOfPrefix(prefix));
}

/// <summary>The watchers of some keys on all members that answered. The member's own watches are left out.</summary>
/// <param name="Revision">The revision of the query; 0 if it had none.</param>
/// <param name="UnknownMembers">Members whose watchers are missing in the report.</param>
public sealed record KeyWatchersReport(long Revision, WatcherCounts Counts, IReadOnlyList<UnknownMember> UnknownMembers)
{
    public const int MaxPrograms = 50;

    /// <summary>Most clients of all programs together.</summary>
    public const int MaxClients = 200;

    /// <summary>Null unless the caller is root. Programs with pending or slow watchers come first. Rare ones can be missing.</summary>
    public IReadOnlyList<WatchingProgram>? Programs { get; init; }

    /// <summary>The counts of each member, by its ID. <see cref="After"/> keeps the last ones of a member that does not answer.</summary>
    public IReadOnlyDictionary<ulong, WatcherCounts> ByMember { get; init; } = new Dictionary<ulong, WatcherCounts>();

    /// <summary>Watchers that were pending in an earlier report and have ended since. See <see cref="After"/>.</summary>
    public int Ended => Math.Max(0, Missing);

    /// <summary>Negative while pending watchers of a member that does not answer are already back on other members.</summary>
    private int Missing { get; init; }

    public Delivery Delivery =>
        Counts.Pending > 0 ? Delivery.Pending
        : UnknownMembers.Count > 0 || Ended > 0 || Revision == 0 ? Delivery.Unknown
        : Counts.Sent == 0 ? Delivery.NoWatchers
        : Delivery.Sent;

    /// <summary>
    /// This report as the successor of an earlier one of the same query. A pending watcher that is cancelled, compacted or disconnected
    /// vanishes from the counts, which would look like success. So it counts as <see cref="Ended"/>, until a watcher takes its place.
    /// </summary>
    public KeyWatchersReport After(KeyWatchersReport? earlier)
    {
        if (earlier is null)
        {
            return this;
        }

        var byMember = ByMember.ToDictionary();
        int missing = earlier.Missing;
        int pendingOnUnknown = 0;
        foreach ((ulong memberId, WatcherCounts before) in earlier.ByMember)
        {
            if (UnknownMembers.Any(member => member.MemberId == memberId))
            {
                byMember[memberId] = before;
                pendingOnUnknown += before.Pending;
            }
            else
            {
                WatcherCounts now = ByMember.GetValueOrDefault(memberId) ?? new();
                int fewer = (before.Total - before.StartedLater) - (now.Total - now.StartedLater);
                missing += Math.Min(fewer, before.Pending);
            }
        }

        return this with { ByMember = byMember, Missing = Math.Max(-pendingOnUnknown, missing) };
    }
}

/// <summary>Whether a revision was sent to the watchers. Sent means handed to the connection, not read or applied.</summary>
public enum Delivery
{
    /// <summary>No known watcher is pending, but a member did not answer, or a pending watcher has ended.</summary>
    Unknown,

    /// <summary>At least one watcher is pending.</summary>
    Pending,

    /// <summary>All members answered, and no watcher gets the change.</summary>
    NoWatchers,

    /// <summary>All members answered, no watcher is pending, and the change was sent to at least one.</summary>
    Sent,
}

/// <summary>The watchers of all clients that send the same name.</summary>
/// <param name="Program">The client's User-Agent; can be empty. Untrusted.</param>
/// <param name="Clients">Clients with pending or slow watchers come first. Some are missing if their counts add up to less.</param>
public sealed record WatchingProgram(string Program, WatcherCounts Counts, IReadOnlyList<WatchingClient> Clients);

/// <summary>The selected watchers of one watch stream.</summary>
/// <param name="StreamId">Unique on the member until its process ends.</param>
/// <param name="User">Empty while authentication is off, or if the token is no longer valid.</param>
public sealed record WatchingClient(ulong MemberId, string MemberName, long StreamId, string Address, string User, WatcherCounts Counts);

/// <summary>A member whose watchers are not known.</summary>
/// <param name="Name">The member's name, or its ID in hexadecimal digits if it has never started.</param>
public sealed record UnknownMember(ulong MemberId, string Name);
