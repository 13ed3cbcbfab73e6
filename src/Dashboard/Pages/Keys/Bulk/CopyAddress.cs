using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>State of the page that copies or renames a folder.</summary>
/// <param name="From">Prefix of the copied keys; empty when none is chosen.</param>
/// <param name="To">Replaces <paramref name="From"/> in the names; empty when none is chosen.</param>
internal sealed record CopyAddress(byte[] From, byte[] To, CopyOptions Options)
{
    public static readonly CopyAddress Start = new([], [], new CopyOptions(false, false, false));

    /// <summary>Copy all keys that start with <see cref="From"/>, and not only its folder.</summary>
    public bool IsAnyPrefix { get; init; }

    public bool IsComplete => From.Length > 0 && To.Length > 0;

    public string Link => PageQuery.Link(PageLinks.Copy, query => Bind(query));

    /// <summary>Why this copy is impossible; null when it can be planned.</summary>
    public string? Problem =>
        !IsComplete ? "Enter both folders."
        : To.AsSpan().StartsWith(From) || From.AsSpan().StartsWith(To) ? "One prefix contains the other. Choose two separate prefixes."
        : null;

    public static CopyAddress Parse(string address) => Start.Bind(PageQuery.Of(address)).WithFolders();

    /// <summary>Makes folders of both prefixes, unless <see cref="IsAnyPrefix"/> is set.</summary>
    public CopyAddress WithFolders() => IsAnyPrefix ? this : this with { From = KeyFolder.Of(From), To = KeyFolder.Of(To) };

    private CopyAddress Bind(PageQuery query) => new(
        query.Key("from", From),
        query.Key("to", To),
        new CopyOptions(query.Flag("rename", Options.Removes), query.Flag("overwrite", Options.Overwrites), query.Flag("leases", Options.KeepsLeases)))
    {
        IsAnyPrefix = query.Flag("any", IsAnyPrefix),
    };
}
