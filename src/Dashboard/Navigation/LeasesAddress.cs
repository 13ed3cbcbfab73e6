using System.Globalization;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the Leases page.</summary>
/// <param name="After">The list starts after this lease; null for the first page.</param>
/// <param name="Lease">The lease that is shown with all its keys; null for none.</param>
/// <param name="Granting">The form for a new lease is open.</param>
public sealed record LeasesAddress(long? After, long? Lease, bool Granting)
{
    /// <summary>The beginning of an ID or of a key; empty for all leases.</summary>
    public string Find { get; init; } = "";

    public LeaseSort Sort { get; init; }

    /// <summary>In an order by time, the number of leases before the page.</summary>
    public int Skip { get; init; }

    public LeasesAddress FirstPage => this with { After = null, Skip = 0 };

    public string Link => PageQuery.Link(PageLinks.Leases, query => Bind(query));

    public static LeasesAddress Parse(string address) => new LeasesAddress(null, null, false).Bind(PageQuery.Of(address));

    /// <summary>Reads the ID of a lease in the format of etcdctl: hex digits without a prefix. Null when it is invalid.</summary>
    public static long? ParseId(string? text) =>
        ulong.TryParse(text?.Trim(), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? (long)id : null;

    /// <summary>Writes the ID of a lease in the format of etcdctl.</summary>
    public static string FormatId(long id) => Units.MemberId((ulong)id);

    private LeasesAddress Bind(PageQuery query) => new(
        query.Value("after", After, ParseId, id => id is { } lease ? FormatId(lease) : null),
        query.Value("lease", Lease, ParseId, id => id is { } lease ? FormatId(lease) : null),
        query.Flag("new", Granting))
    {
        Find = query.Text("find", Find),
        Sort = query.Choice<LeaseSort>("order", Sort == LeaseSort.Id ? null : Sort) ?? LeaseSort.Id,
        Skip = (int)Math.Min(query.Number("skip", Skip), LeaseQuery.MaxSkip),
    };
}
