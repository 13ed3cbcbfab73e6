using System.Text;
using WebEtcd.Dashboard.Security;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Calls;

/// <summary>Decides whether a page moves to a member without a click. members.js gets the result.</summary>
internal static class MoveRule
{
    /// <summary>The page has no restrictions to lose.</summary>
    public const string Always = "always";

    /// <summary>The member may show or change more than the page does, so the page offers a link to it.</summary>
    public const string ByLink = "link";

    /// <summary>The member serves no dashboard.</summary>
    public const string Never = "never";

    /// <summary>
    /// Returns one of the constants, or the process that is known to restrict at least as much as the page.
    /// The member's next process may have other flags.
    /// </summary>
    public static string For(DashboardRestrictions page, MemberView member) => member.Dashboard switch
    {
        { IsServed: false } => Never,
        _ when page is { IsReadOnly: false, MaskedPrefixes.Count: 0 } => Always,
        { } other when (other.IsReadOnly || !page.IsReadOnly) && MasksAll(other, page.MaskedPrefixes) => PageGuard.ProcessOf(member),
        _ => ByLink,
    };

    private static bool MasksAll(DashboardView dashboard, IReadOnlyList<byte[]> prefixes)
    {
        byte[][] masks = [.. dashboard.MaskedPrefixes.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Encoding.UTF8.GetBytes)];
        return prefixes.All(prefix => Array.Exists(masks, mask => prefix.AsSpan().StartsWith(mask)));
    }
}
