using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Layout;

/// <summary>Makes the palette entries that need no request to the store.</summary>
internal static class PaletteOffers
{
    public const string Saved = "Saved views";
    public const string Recent = "Recent";
    public const string Pages = "Pages";
    public const string Keys = "Keys";
    public const string Members = "Members";
    public const string Actions = "Actions";

    private static IEnumerable<MetricGroup> MetricGroups => MetricGroup.Tabs.Where(group => group != MetricGroup.Everything);

    /// <param name="withParts">Adds the groups of the Metrics page, so that the name of a chart opens the group that has it.</param>
    public static IEnumerable<PaletteItem> OfPages(IEnumerable<PageEntry> pages, bool withParts = false)
    {
        foreach (PageEntry page in pages)
        {
            yield return new PaletteItem(Pages, page.Name, "", page.Icon, page.Link) { SearchWords = page.SearchWords };
            foreach (MetricGroup group in withParts && page.Link == PageLinks.Metrics ? MetricGroups : [])
            {
                string charts = string.Join(' ', Metric.All.Where(group.Shows).Select(metric => metric.Title));
                yield return new PaletteItem(Pages, $"{page.Name}: {group.Title}", "", page.Icon, MetricsAddress.Of(group).Link)
                {
                    SearchWords = group == MetricGroup.Wal ? charts + " fsync" : charts,
                };
            }
        }
    }

    /// <summary>Returns an entry for each member. It opens the dashboard of the member, or the state of a member that is unreachable.</summary>
    public static IEnumerable<PaletteItem> OfMembers(ClusterView view) => view.Members.Select(member =>
    {
        string name = MemberNames.Of(member);
        string? origin = MemberOrigins.Of(member.ClientUrls).FirstOrDefault();
        bool isServing = member.MemberId == view.ServingMemberId;
        (string note, string link) = (isServing, member.Reachable && origin is not null) switch
        {
            (true, _) => ($"{member.Raft.Role}, serves this page", (ElectionsAddress.Default with { Member = name }).Link),
            (_, true) => ($"{member.Raft.Role}, open its dashboard", PageLinks.At(origin!, PageLinks.Root)),
            _ => ("unreachable, show its state", (ElectionsAddress.Default with { Member = name }).Link),
        };
        return new PaletteItem(Members, name, note, "members", link) { SearchWords = $"member node {Units.MemberId(member.MemberId)} {member.Raft.Role}" };
    });

    /// <summary>Returns the actions that the user may do. If the query looks like a key, they apply to that key.</summary>
    public static IEnumerable<PaletteItem> OfActions(string query, PageRights rights)
    {
        string key = IsKey(query) ? query.Trim() : "";
        string keySuffix = key.Length > 0 ? " " + key : "";
        byte[] prefix = KeyText.Parse(key);
        if (rights.WritesKeys)
        {
            yield return new(Actions, "New key" + keySuffix, "", "plus", KeysAddress.OfFolder(prefix).Create().Link) { SearchWords = "put create add" };
        }

        if (key.Length > 0)
        {
            yield return new(Actions, "Watch " + key, "everything under it, live", "watch", new ChangesAddress(key).Link);
        }

        if (rights.GrantsLeases)
        {
            yield return new(Actions, "Grant a lease", "", "leases", PageLinks.With(PageLinks.Leases, ("new", "1"))) { SearchWords = "ttl new" };
        }

        if (rights.WritesKeys && key.Length == 0)
        {
            yield return new(Actions, "Import keys", "from a file", "folder", PageLinks.Import) { SearchWords = "upload json yaml env properties zip" };
        }

        if (rights.ReadsKeys && key.Length == 0)
        {
            yield return new(Actions, "Export keys", "to a file", "download", PageLinks.Export) { SearchWords = "download json yaml env zip" };
        }

        if (rights.IsRoot)
        {
            yield return new(Actions, "Add a member", "", "members", PageLinks.With(PageLinks.Cluster, ("do", "add-learner"))) { SearchWords = "learner join" };
            yield return new(Actions, "Download a backup", "on the Storage page", "storage", PageLinks.Storage + "#backup") { SearchWords = "snapshot save" };
        }

        yield return new(Actions, "Create a token", "for a script", "users", AccessAddress.NewToken.Link)
        {
            SearchWords = "new credential api key bearer curl revoke",
        };
        yield return new(Actions, "Change my password", "", "users", AccessAddress.Start.Show(AccessTab.Password).Link) { SearchWords = "own account" };
        yield return new(Actions, "API description", "try the REST API in Swagger", "logs", PageLinks.ApiDescription)
        {
            SearchWords = "swagger openapi rest curl reference docs help",
        };
        yield return new(Actions, "Save this view", "and rename or remove others", "star", null) { SearchWords = "bookmark favourite favorite star keep saved", OpensViews = true };
        foreach (string theme in new[] { "light", "dark", "system" })
        {
            yield return new(Actions, $"Theme: {theme}", "", "overview", null) { SearchWords = "colour color mode switch auto", Theme = theme };
        }
    }

    /// <summary>Whether an action needs no other page than these, and no single section of a page.</summary>
    public static bool StaysOn(IEnumerable<PageEntry> pages, PaletteItem action) =>
        action.Link is null || pages.Any(page => page.Link == action.Link.Split('?')[0]);

    /// <summary>Returns an entry that opens the folder named in the query, or searches for the query.</summary>
    public static PaletteItem OfFolderOrSearch(string query) => IsKey(query)
        ? new(Keys, query.Trim(), "keys that begin with it", "folder", PageLinks.With(PageLinks.Keys, ("prefix", query.Trim())))
        : OfSearch(query);

    /// <summary>Returns an entry that searches all names and values.</summary>
    public static PaletteItem OfSearch(string query) => new(Keys, query.Trim(), "search names and values", "search", PageLinks.With(PageLinks.Keys, ("find", query.Trim())));

    /// <summary>Whether the query looks like the start of a key: it has a slash or an escape.</summary>
    public static bool IsKey(string query) => query.AsSpan().IndexOfAny('/', '\\') >= 0;
}

/// <summary>An entry of the palette.</summary>
/// <param name="Group">Heading under which the palette lists the entry.</param>
/// <param name="Note">What the entry does, if the title does not say that; else empty.</param>
/// <param name="Icon">A name from <c>Icon.razor</c>.</param>
/// <param name="Link">Address of the page that the entry opens; null for an action that opens no page.</param>
public sealed record PaletteItem(string Group, string Title, string Note, string Icon, string? Link)
{
    /// <summary>Other search words.</summary>
    public string SearchWords { get; init; } = "";

    /// <summary>Switches to this theme; null for other entries.</summary>
    public string? Theme { get; init; }

    /// <summary>Whether the entry opens the list of saved views.</summary>
    public bool OpensViews { get; init; }
}

/// <summary>Filters palette entries by the typed text.</summary>
internal static class PaletteMatch
{
    private static readonly char[] Separators = [' ', '-', '/', '.', '·', ':'];

    /// <summary>Entries whose title begins with the query come first. An empty query matches all.</summary>
    public static IEnumerable<PaletteItem> Filter(IEnumerable<PaletteItem> items, string query)
    {
        string[] queryWords = query.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return items.Where(item => Array.TrueForAll(queryWords, word => Matches(item, word)))
            .OrderBy(item => item.Title.StartsWith(query.Trim(), StringComparison.OrdinalIgnoreCase) ? 0 : 1);
    }

    // Search words match only from their beginning, so that short queries do not match by accident.
    private static bool Matches(PaletteItem item, string word) =>
        item.Title.Contains(word, StringComparison.OrdinalIgnoreCase)
        || item.SearchWords.Split(Separators).Any(searchWord => searchWord.StartsWith(word, StringComparison.OrdinalIgnoreCase));
}

/// <summary>
/// Orders the entries of the palette; Enter opens the first one. Keys arrive later than the other entries, so they come after them and do not move them. Keys
/// come first only for a query that looks like a key.
/// </summary>
internal sealed record PaletteOrder(
    IReadOnlyList<PaletteItem> Saved,
    IReadOnlyList<PaletteItem> Recent,
    IReadOnlyList<PaletteItem> Pages,
    IReadOnlyList<PaletteItem> Members,
    IReadOnlyList<PaletteItem> Actions,
    IReadOnlyList<PaletteItem> Keys)
{
    /// <summary>The entries of each group stay together.</summary>
    public IReadOnlyList<PaletteItem> For(string query)
    {
        string trimmedQuery = query.Trim();
        if (trimmedQuery.Length == 0)
        {
            return [.. Saved, .. Recent, .. Pages, .. Members, .. Actions];
        }

        PaletteItem folderOrSearch = PaletteOffers.OfFolderOrSearch(query);
        if (PaletteOffers.IsKey(query))
        {
            PaletteItem search = PaletteOffers.OfSearch(query);

            // A folder that exists comes before its keys. Otherwise Enter opens the first key that was found.
            bool isFolder = trimmedQuery.EndsWith('/') && Keys.Any(key => key.Title.StartsWith(trimmedQuery, StringComparison.Ordinal));
            PaletteItem[] keys = isFolder ? [folderOrSearch, .. Keys, search] : [.. Keys, folderOrSearch, search];

            // Saved views come first only when their name begins with the query.
            return Saved.Any(view => view.Title.StartsWith(trimmedQuery, StringComparison.OrdinalIgnoreCase))
                ? [.. Saved, .. keys, .. Recent, .. Members, .. Actions]
                : [.. keys, .. Saved, .. Recent, .. Members, .. Actions];
        }

        bool namesPage = Pages.Any(page => page.Title.Equals(trimmedQuery, StringComparison.OrdinalIgnoreCase));
        return namesPage
            ? [.. Pages, .. Saved, .. Members, .. Actions, .. Keys, folderOrSearch, .. Recent]
            : [.. Saved, .. Pages, .. Members, .. Actions, .. Keys, folderOrSearch, .. Recent];
    }
}
