using System.Globalization;

namespace WebEtcd.Dashboard.Pages.Watch;

/// <summary>What a page has shown of a watch. The browser keeps it, so that the watch continues when the page loads again.</summary>
/// <param name="First">Revision of the oldest row; replaying from it brings the rows back.</param>
/// <param name="Next">The first revision whose events the page has not shown.</param>
internal sealed record WatchPosition(long First, long Next)
{
    /// <summary>Reads <see cref="ToString"/>; null for any other text.</summary>
    public static WatchPosition? Parse(string text) => text.Split(' ') is [string firstText, string nextText]
        && long.TryParse(firstText, NumberStyles.None, CultureInfo.InvariantCulture, out long first)
        && long.TryParse(nextText, NumberStyles.None, CultureInfo.InvariantCulture, out long next)
        && first > 0
            ? new WatchPosition(first, next)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{First} {Next}");
}
