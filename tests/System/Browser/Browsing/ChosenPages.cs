namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>The pages that the tests of accessibility and layout open: all, or those that WEBETCD_PAGES lists, such as <c>/ui,/ui/keys</c>.</summary>
internal static class ChosenPages
{
    private static readonly string[] Paths =
        (Environment.GetEnvironmentVariable("WEBETCD_PAGES") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <param name="address">The path of a page, with any query.</param>
    public static bool Has(string address) => Paths.Length == 0 || Paths.Contains(address.Split('?')[0]);
}
