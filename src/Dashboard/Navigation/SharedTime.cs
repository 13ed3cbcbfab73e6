using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>Keeps the chosen time when a user goes from one page with a time range to another.</summary>
internal static class SharedTime
{
    private static readonly string[] Pages = [PageLinks.Metrics, PageLinks.Logs, PageLinks.Cluster];

    /// <summary>Returns the link to a page with the time range of the current address, if both pages have one.</summary>
    /// <param name="currentAddress">Relative to the base of the dashboard.</param>
    public static string Carry(string link, string currentAddress)
    {
        int query = currentAddress.IndexOf('?', StringComparison.Ordinal);
        if (query < 0 || currentAddress[..query] is var page && (page == link || !Pages.Contains(page) || !Pages.Contains(link)))
        {
            return link;
        }

        Dictionary<string, StringValues> parameters = QueryHelpers.ParseQuery(currentAddress[query..].Split('#')[0]);
        return PageLinks.With(link, ("span", parameters.GetValueOrDefault("span")), ("until", parameters.GetValueOrDefault("until")));
    }
}
