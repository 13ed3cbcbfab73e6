using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using static WebEtcd.Logic.Formatting.ClientCommands;

namespace WebEtcd.Dashboard.Pages.Keys;

/// <summary>The open key and the list of the Keys page as requests of the REST API.</summary>
internal static class KeyRequests
{
    private const int MaxLimit = 1000;
    private const byte Slash = (byte)'/';
    private const string FolderList = "folder list";

    /// <param name="rows">The rows of the open folder.</param>
    public static IEnumerable<RestRequest> Of(KeysAddress address, IReadOnlyList<FolderEntry> rows) =>
    [
        .. OfKey(address),
        .. OfList(address, rows),
        new("folder with its subfolders", new KeyCommands(address.Select(null)).ReadPath),
    ];

    private static RestRequest[] OfKey(KeysAddress address)
    {
        if (address.Key is not { } key)
        {
            return [];
        }

        RestRequest read = new("key read", new KeyCommands(address).ReadPath);
        if (address.Revision > 0)
        {
            return [read];
        }

        // With -T, curl sends nothing if the file is missing. But it appends the file's name to a URL that ends with a slash.
        string writePath = key is [.., Slash] ? $"keys?{Parameter("key", key)![..^1]}%2F" : PathOf("keys", key);
        const string WriteEffect = "The command replaces the value with the content of the file value.txt, and detaches the key from its lease.";
        return
        [
            read,
            new("key write", writePath, WriteEffect) { Options = "-T value.txt" },
            new("key stream", PathOf("watch", key), "The command prints each new change with its whole value.") { IsStream = true },
        ];
    }

    private static RestRequest[] OfList(KeysAddress address, IReadOnlyList<FolderEntry> rows)
    {
        if (address.Find is { } find)
        {
            return [OfSearch(address, find)];
        }

        // At the root, the page shows the content of the folder "/" in its place.
        FolderEntry[] inSlash = address.Prefix.Length == 0 ? [.. rows.Where(row => row.Name is [Slash, ..])] : [];
        KeysAddress slash = address with { Prefix = [Slash] };
        return inSlash.Length == 0 ? [OfFolder(FolderList, address, rows)]
            : inSlash.Length == rows.Count ? [OfFolder(FolderList, slash, inSlash)]
            : [OfFolder(FolderList, address, rows.Where(row => row.Name is not [Slash, ..])), OfFolder("list of the folder /", slash, inSlash)];
    }

    private static RestRequest OfFolder(string subject, KeysAddress address, IEnumerable<FolderEntry> rows) => new(
        subject,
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
        row.Name.AsSpan().Count(Slash) - address.Prefix.AsSpan().Count(Slash) > (row.IsFolder ? 1 : 0);
}
