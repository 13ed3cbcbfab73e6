using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.SlowRequests;

/// <summary>State of the Slow requests page in its address.</summary>
/// <param name="Member">Only requests that this member received; 0 for all.</param>
/// <param name="Kind">Which requests are shown.</param>
/// <param name="IsNewestFirst">Order by time instead of by duration.</param>
internal sealed record SlowRequestsAddress(ulong Member, SlowRequestKinds Kind, bool IsNewestFirst)
{
    /// <summary>Number of shown groups.</summary>
    public const int MaxRequests = 60;

    public static SlowRequestsAddress Parse(string? member, string? kind, string? order) => new(
        ulong.TryParse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : 0,
        kind switch { "writes" => SlowRequestKinds.Writes, "reads" => SlowRequestKinds.Reads, _ => SlowRequestKinds.All },
        order == "newest");

    public string Link => PageLinks.With(
        PageLinks.SlowRequests,
        ("member", Member == 0 ? null : Units.MemberId(Member)),
        ("kind", Kind == SlowRequestKinds.All ? null : Kind.ToString().ToLowerInvariant()),
        ("order", IsNewestFirst ? "newest" : null));

    public bool IsChosen(SlowRequest request) =>
        (Member == 0 || request.MemberId == Member) && (Kind == SlowRequestKinds.All || request.IsRead == (Kind == SlowRequestKinds.Reads));

    /// <summary>Selects and orders the requests to show. Requests that waited for the same thing at the same time are one group.</summary>
    public IReadOnlyList<SlowRequestGroup> Choose(IReadOnlyList<SlowRequest> requests)
    {
        IEnumerable<SlowRequestGroup> groups = requests.Where(IsChosen).GroupBy(SlowRequestGroup.KeyOf).Select(group => new SlowRequestGroup(group.MaxBy(request => request.Duration)!, group.Count() - 1));
        return [.. (IsNewestFirst ? groups.OrderByDescending(group => group.Slowest.At) : groups.OrderByDescending(group => group.Slowest.Duration)).Take(MaxRequests)];
    }
}

/// <summary>Requests with the same cause at the same time.</summary>
/// <param name="OthersCount">Number of requests in the group besides the slowest.</param>
public sealed record SlowRequestGroup(SlowRequest Slowest, int OthersCount)
{
    private static readonly TimeSpan SameTime = TimeSpan.FromSeconds(5);

    /// <summary>Equal for requests of the same group.</summary>
    public static (ulong Member, bool IsRead, string? Cause, ulong? CauseMember, long Time) KeyOf(SlowRequest request)
    {
        RequestStep? longest = SlowRequestText.LongestOf(request);
        return (request.MemberId, request.IsRead, longest?.KindName, longest?.MemberId, (request.At + request.Duration).UtcTicks / SameTime.Ticks);
    }
}

/// <summary>Kinds of requests that the page can show.</summary>
internal enum SlowRequestKinds
{
    All,
    Writes,
    Reads,
}
