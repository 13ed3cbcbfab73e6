using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Layout;

/// <summary>Finds keys for the palette: first keys and folders with the typed prefix, then keys with all typed words in their names.</summary>
internal sealed class PaletteKeys(IKeyBrowserService browser)
{
    /// <summary>Maximum number of keys and folders shown.</summary>
    public const int MaxItems = 8;

    // After this time, the palette stops the search and offers what it has found.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the entries, or a message for the user when the search failed.</summary>
    public async Task<(IReadOnlyList<PaletteItem> Items, string? Problem)> FindAsync(string query, CallContext call)
    {
        if (query.Trim().Length == 0 || KeyText.TryParse(query.Trim(), out _) is not { } prefix)
        {
            return ([], null);
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        timeout.CancelAfter(Timeout);
        CallContext limitedCall = call.WithCancellation(timeout.Token);
        List<PaletteItem> items = [];
        try
        {
            items.AddRange(await ListByPrefixAsync(prefix, limitedCall));
            if (items.Count < MaxItems)
            {
                // The search can return the same keys again, so it must return more than are missing.
                FindQuery searchQuery = new(default, query.Trim(), MaxItems + items.Count) { MatchesFragments = true };
                await foreach (FindProgress progress in browser.FindAsync(searchQuery, limitedCall))
                {
                    items.AddRange(progress.Hits.Select(hit => CreateItem(new FolderEntry(hit.Key, false, 1, false, hit.ModRevision, 0, 0))));
                }
            }

            return (FirstOf(items), null);
        }
        catch (EtcdException error)
        {
            return ([], $"Keys cannot be searched. {ErrorText.Of(error)}");
        }
        catch (OperationCanceledException) when (!call.Cancellation.IsCancellationRequested)
        {
            string problem = items.Count > 0
                ? "Not all keys were searched in time."
                : "Keys cannot be searched. There was no answer in time.";
            return (FirstOf(items), problem);
        }
    }

    /// <summary>Whether a key that was found for an earlier query fits this one too.</summary>
    public static bool Fits(PaletteItem key, string query) =>
        SearchPattern.FragmentsOf(query.Trim()).All(fragment => key.Title.Contains(fragment, StringComparison.OrdinalIgnoreCase));

    private static PaletteItem[] FirstOf(List<PaletteItem> items) => [.. items.DistinctBy(item => item.Title).Take(MaxItems)];

    // Users without permission to read the whole prefix can still search the keys that they may read.
    private async Task<IEnumerable<PaletteItem>> ListByPrefixAsync(byte[] prefix, CallContext call)
    {
        try
        {
            FolderQuery query = new(prefix, (byte)'/', default, null, MaxItems) { AsPaths = true };
            return (await browser.ListFolderAsync(query, call)).Entries.Select(CreateItem);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.PermissionDenied)
        {
            return [];
        }
    }

    private static PaletteItem CreateItem(FolderEntry entry)
    {
        string name = KeyText.Format(entry.Name);
        byte[] folder = entry.Name[..(Array.LastIndexOf(entry.Name, (byte)'/') + 1)];
        KeysAddress address = new(folder, [], null, null, null, false);
        return entry.IsFolder
            ? new PaletteItem(PaletteOffers.Keys, name, $"{Units.Count(entry.KeyCount)}{(entry.CountIsLowerBound ? "+" : "")} {(entry.KeyCount == 1 ? "key" : "keys")}", "folder", address.Link)
            : new PaletteItem(PaletteOffers.Keys, name, $"rev {Units.Ordinal(entry.ModRevision)}", "key", address.Select(entry.Name).Link);
    }
}
