using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the Keys page while it copies, renames or promotes a folder.</summary>
/// <param name="From">Prefix of the copied keys; empty when none is chosen.</param>
/// <param name="To">Replaces <paramref name="From"/> in the names; empty when none is chosen.</param>
internal sealed record CopyAddress(byte[] From, byte[] To)
{
    /// <summary>Delete the copied keys, which renames the folder.</summary>
    public bool Removes { get; init; }

    public bool Overwrites { get; init; }

    public bool KeepsLeases { get; init; }

    /// <summary>The user chooses among the differences of both folders. The other options do not apply.</summary>
    public bool Promotes { get; init; }

    /// <summary>Copy all keys that start with <see cref="From"/>, and not only its folder.</summary>
    public bool IsAnyPrefix { get; init; }

    public bool IsComplete => From.Length > 0 && To.Length > 0;

    public string Link => PageQuery.Link(PageLinks.Copy, query => Bind(query));

    public static CopyAddress Parse(string address)
    {
        CopyAddress parsed = new CopyAddress([], []).Bind(PageQuery.Of(address));
        return parsed.IsAnyPrefix ? parsed : parsed with { From = KeyFolder.Of(parsed.From), To = KeyFolder.Of(parsed.To) };
    }

    private CopyAddress Bind(PageQuery query) => new(query.Key("from", From), query.Key("to", To))
    {
        Removes = query.Flag("rename", Removes),
        Overwrites = query.Flag("overwrite", Overwrites),
        KeepsLeases = query.Flag("leases", KeepsLeases),
        Promotes = query.Flag("promote", Promotes),
        IsAnyPrefix = query.Flag("any", IsAnyPrefix),
    };
}
