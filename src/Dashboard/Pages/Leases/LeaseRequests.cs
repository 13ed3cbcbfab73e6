using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using static WebEtcd.Logic.Formatting.ClientCommands;

namespace WebEtcd.Dashboard.Pages.Leases;

/// <summary>The list of the Leases page as requests of the REST API, which cannot search leases.</summary>
internal static class LeaseRequests
{
    private const string List = "lease list";

    public static IEnumerable<RestRequest> Of(LeasesAddress address, LeaseList list)
    {
        IReadOnlyList<LeaseRow> rows = list.Rows ?? [];
        LeaseRow[] named = [.. rows.Where(row => row.Id == address.Lease || address.SearchedIds().Contains(row.Id))];
        LeaseRow[] others = [.. rows.Except(named)];
        List<RestRequest> requests = [];
        if (named.Length == 0 || others.Length > 0 || (address.Find.Length == 0 && !list.ListIsRefused))
        {
            // Text in hex can be the beginning of IDs and of keys.
            byte[] prefix = KeyText.Parse(address.Find);
            int foundByKey = others.Count(row => row.Keys.Any(key => key.AsSpan().StartsWith(prefix)));
            bool isKeyOnly = LeasesAddress.ParseId(address.Find) is null;
            bool findsKeys = prefix.Length > 0 && !list.ListIsRefused && (isKeyOnly || foundByKey > 0);
            if (findsKeys)
            {
                requests.Add(OfKeys(prefix));
            }

            if (!findsKeys || (!isKeyOnly && foundByKey < others.Length))
            {
                requests.Add(OfList(address, list));
            }
        }

        return requests.Concat(named.Select(OfLease));
    }

    private static RestRequest OfLease(LeaseRow lease)
    {
        string id = LeasesAddress.FormatId(lease.Id);
        return new RestRequest($"lease {id}", lease.KeyCount is null ? $"leases/{id}?keys=false" : $"leases/{id}");
    }

    private static RestRequest OfKeys(byte[] prefix) => new(
        "key list",
        PathOf("keys", prefix, "prefix", "keysOnly"),
        "The API cannot search leases. The command lists the keys with this prefix instead, each with its lease if it has one.",
        RestRequest.Paged);

    private static RestRequest OfList(LeasesAddress address, LeaseList list)
    {
        if (list.ListIsRefused)
        {
            return new RestRequest(List, null, "You may not list all leases. Search for a folder or for the whole ID of a lease to get its command.");
        }

        // The cursor of the API is the first ID of a page.
        string? first = list.Sort == LeaseSort.Id && address.After is { } after and < long.MaxValue
            ? LeasesAddress.FormatId(after == -1 ? 1 : after + 1)
            : null;
        return new RestRequest(
            List,
            PathOf("leases", [], Parameter("limit", LeaseList.PageSize), Parameter("cursor", first)),
            address.Find.Length > 0 ? "The API cannot search leases, so the command lists all of them." : null,
            list.Sort != LeaseSort.Id ? "The command sorts by ID, and starts at the lowest." : null,
            "The response has no keys. Get them from leases/ID.",
            RestRequest.Paged);
    }
}
