using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Storage;

/// <summary>State of the Storage page in its address.</summary>
/// <param name="HashRevision">Compute the hash at this revision when the page opens; null for no hash.</param>
/// <param name="SpacePrefix">Measure the folders below this prefix; null for no measurement.</param>
public sealed record StorageAddress(long? HashRevision, byte[]? SpacePrefix)
{
    /// <summary>Stands for the empty prefix, because an empty query parameter counts as missing.</summary>
    public const string AllKeys = "all";

    /// <summary>Reads an address. Ignores an invalid revision.</summary>
    public static StorageAddress Parse(string? hash, string? space) => new(
        long.TryParse(hash, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? revision : null,
        string.IsNullOrEmpty(space) ? null : space == AllKeys ? [] : KeyText.Parse(space));

    public string Link => PageLinks.With(PageLinks.Storage, ("hash", HashRevision?.ToString(CultureInfo.InvariantCulture)), ("space", SpaceText));

    private string? SpaceText => SpacePrefix switch
    {
        null => null,
        [] => AllKeys,
        _ => KeyText.Format(SpacePrefix),
    };
}
