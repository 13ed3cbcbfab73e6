using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using static WebEtcd.Logic.Formatting.ClientCommands;

namespace WebEtcd.Dashboard.Pages.Keys;

/// <summary>The list of the Keys page as a request of the REST API.</summary>
internal static class KeyRequests
{
    private const int MaxLimit = 1000;

    /// <param name="rows">The rows of the open folder.</param>
    public static RestRequest Of(KeysAddress address, IReadOnlyList<FolderEntry> rows) =>
        address.Find is { } find ? OfSearch(address, find) : OfFolder(address, rows);

    private static RestRequest OfFolder(KeysAddress address, IReadOnlyList<FolderEntry> rows) => new(
        "folder list",
        PathOf("keys", address.Prefix, "prefix", "delimiter=/", Parameter("limit", MaxLimit), Parameter("revision", address.Revision)),
        rows.FirstOrDefault(row => SpansLevels(row, address)) is { } joined
            ? $"The command lists one level, while the page joins some levels, as in “{KeyText.Format(joined.Name)}”."
            : null,
        address.Contains.Length > 0 ? $"The command also lists the keys without “{KeyText.Format(address.Contains)}” in their names." : null,
        address.Order != default ? "The command sorts by name." : null,
        address.Cursor is not null ? RestRequest.FromFirstPage : null,
        "The response has whole values, including secrets.",
        RestRequest.Paged,
        address.Revision > 0 ? "The cursor then replaces the revision parameter." : null);

    private static RestRequest OfSearch(KeysAddress address, FindChoice find)
    {
        string path = PathOf(
            "search",
            find.InFolder ? address.Folder : [],
            Parameter("text", find.Text),
            find.IsPattern ? "regex" : "fragments",
            find.IsWholeWord ? "wholeWord" : null,
            Parameter("in", find.Places),
            Parameter("revision", address.Revision));
        bool isWider = find.InFolder && address.NameStart.Length > 0;
        return new RestRequest(
            "search",
            path,
            isWider ? $"The command searches the whole folder, not only the names that begin with “{KeyText.Format(address.NameStart)}”." : null,
            find.InValues ? "The excerpts hide values that look like secrets." : null);
    }

    private static bool SpansLevels(FolderEntry row, KeysAddress address) =>
        row.Name.AsSpan().Count((byte)'/') - address.Prefix.AsSpan().Count((byte)'/') > (row.IsFolder ? 1 : 0);
}
