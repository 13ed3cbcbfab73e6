using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Busiest;

/// <summary>State of the Busiest page in its address.</summary>
public sealed record BusiestAddress
{
    public BusiestPeriod Period { get; init; }

    public BusiestOrder Order { get; init; }

    /// <summary>Only keys with this prefix.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>Only changes by these clients.</summary>
    public OriginFilter Origin { get; init; } = OriginFilter.None;

    /// <summary>Only Kubernetes objects in this namespace.</summary>
    public string? Namespace { get; init; }

    public bool IsFiltered => !Prefix.IsEmpty || !Origin.IsNone || Namespace is not null;

    public string Link => PageQuery.Link(PageLinks.Busiest, query => Bind(query));

    public BusiestQuery Query => new(Period, Order) { Prefix = Prefix, Origin = Origin, Namespace = Namespace };

    public static BusiestAddress Parse(string address) => new BusiestAddress().Bind(PageQuery.Of(address));

    /// <summary>The address with only the changes of one client.</summary>
    public BusiestAddress Of(ChangeOrigin client)
    {
        ArgumentNullException.ThrowIfNull(client);
        var origin = new OriginFilter(NullIfEmpty(client.User), NullIfEmpty(client.Address), client.Way, NullIfEmpty(client.Client));
        return this with { Origin = origin };
    }

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    private BusiestAddress Bind(PageQuery query) => new()
    {
        Period = query.Value(
            "period", Period, text => BusiestWords.PeriodOf(text) ?? default, period => period == default ? null : BusiestWords.Of(period)),
        Order = query.Value(
            "by", Order, text => BusiestWords.OrderOf(text) ?? default, order => order == default ? null : BusiestWords.Of(order)),
        Prefix = query.Key("prefix", Prefix.ToArray()),
        Origin = new OriginFilter(
            query.OptionalText("user", Origin.User),
            query.OptionalText("address", Origin.Address),
            query.Value("way", Origin.Way, ChangeWords.WayOf, way => way is { } known ? ChangeWords.Of(known) : null),
            query.OptionalText("client", Origin.Client)),
        Namespace = query.OptionalText("namespace", Namespace),
    };
}
