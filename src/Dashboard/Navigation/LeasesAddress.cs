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
    /// <summary>An ID, or the beginning of an ID or of a key; empty for all leases.</summary>
    public string Find { get; init; } = "";

    public LeaseSort Sort { get; init; }

    /// <summary>In an order by time, the number of leases before the page.</summary>
    public int Skip { get; init; }

    public LeasesAddress FirstPage => this with { After = null, Skip = 0 };

    public string Link => PageQuery.Link(PageLinks.Leases, query => Bind(query));

    public static LeasesAddress Parse(string address) => new LeasesAddress(null, null, false).Bind(PageQuery.Of(address));

    /// <summary>Reads the ID of a lease in hex. A negative ID has a minus sign, as in etcdctl, or is its two's complement. Null when it is invalid.</summary>
    public static long? ParseId(string? text)
    {
        ReadOnlySpan<char> digits = text.AsSpan().Trim();
        bool isNegative = digits.StartsWith('-');
        if (!ulong.TryParse(digits[(isNegative ? 1 : 0)..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id))
        {
            return null;
        }

        return !isNegative ? (long)id : id <= 1UL << 63 ? (long)(0 - id) : null;
    }

    /// <summary>Writes the ID of a lease as etcdctl and the REST API read it.</summary>
    public static string FormatId(long id) => QueueKey.Hex(id);

    /// <summary>The IDs that the searched text can be: in hex, and in decimal as etcd's JSON has it.</summary>
    public IEnumerable<long> SearchedIds()
    {
        string text = Find.Trim().Trim('"');
        bool isDecimal = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number);
        long?[] ids = [ParseId(text), isDecimal ? number : null];
        return ids.OfType<long>().Distinct();
    }

    /// <summary>Without a minus sign.</summary>
    private static string? FormatParameter(long? id) => id is { } lease ? Units.MemberId((ulong)lease) : null;

    private LeasesAddress Bind(PageQuery query) => new(
        query.Value("after", After, ParseId, FormatParameter),
        query.Value("lease", Lease, ParseId, FormatParameter),
        query.Flag("new", Granting))
    {
        Find = query.Text("find", Find),
        Sort = query.Choice<LeaseSort>("order", Sort == LeaseSort.Id ? null : Sort) ?? LeaseSort.Id,
        Skip = (int)Math.Min(query.Number("skip", Skip), LeaseQuery.MaxSkip),
    };
}
