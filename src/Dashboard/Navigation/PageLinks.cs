using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Components;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>
/// Addresses of the pages. All state of a page is in its address, so links can be shared and the Back button works. The addresses are relative, because a proxy may serve
/// the dashboard below a path of another site.
/// </summary>
internal static class PageLinks
{
    /// <summary>The path below which all pages are, with the leading slash that requests have.</summary>
    public const string RootPath = "/" + Root;

    public const string Root = "ui";
    public const string Cluster = "ui/cluster";
    public const string Trace = "ui/trace";
    public const string Help = "ui/help";

    /// <summary>Swagger's page for /api/v1. It is no page of the dashboard, so the browser must load it.</summary>
    public const string ApiDescription = "swagger/index.html";

    public const string Login = "ui/login";
    public const string Logout = "ui/logout";

    /// <summary>Takes over a page of another member.</summary>
    public const string Move = "ui/move";

    public const string Keys = "ui/keys";
    public const string Import = "ui/keys?import=1";
    public const string Export = "ui/keys?export=1";

    /// <summary>The Changes page, with values.</summary>
    public const string Watch = "ui/changes?as=text";

    public const string Leases = "ui/leases";
    public const string Locks = "ui/leases?show=locks";
    public const string Storage = "ui/storage";

    /// <summary>A file, not a page.</summary>
    public const string Backup = "ui/backup";

    /// <summary>A file, not a page.</summary>
    public const string Value = "ui/value";

    public const string Follow = "ui/follow";
    public const string RaftLog = "ui/raft";
    public const string Watchers = "ui/watchers";
    public const string Txn = "ui/txn";
    public const string Diff = "ui/diff";
    public const string Copy = "ui/copy";
    public const string Changes = "ui/changes";
    public const string Restore = "ui/restore";
    public const string Users = "ui/users";
    public const string Metrics = "ui/metrics";

    /// <summary>A file, not a page.</summary>
    public const string MetricsFile = "ui/metrics.csv";

    public const string Logs = "ui/logs";

    /// <summary>A file, not a page.</summary>
    public const string LogsFile = "ui/logs.txt";

    public const string Busiest = "ui/busiest";
    public const string SlowRequests = "ui/slow-requests";
    public const string Settings = "ui/settings";

    /// <summary>Appends parameters to an address, and leaves out empty ones.</summary>
    public static string With(string page, params ReadOnlySpan<(string Name, string? Value)> parameters)
    {
        StringBuilder address = new(page);
        char separator = '?';
        foreach ((string name, string? value) in parameters)
        {
            if (!string.IsNullOrEmpty(value))
            {
                address.Append(separator).Append(name).Append('=').Append(Escape(value));
                separator = '&';
            }
        }

        return address.ToString();
    }

    /// <summary>Returns the address of a page on another member. Assumes that no proxy adds a path in front of it.</summary>
    public static string At(string origin, string link) => origin.TrimEnd('/') + "/" + link;

    /// <summary>Whether the browser shows this page, with any parameters.</summary>
    public static bool IsOpen(NavigationManager navigation, string page) =>
        navigation.ToBaseRelativePath(navigation.Uri).Split('?', '#')[0].TrimEnd('/').Equals(page, StringComparison.OrdinalIgnoreCase);

    // A query may contain slashes, and keys are easier to read with them.
    private static string Escape(string value) => Uri.EscapeDataString(value).Replace("%2F", "/", StringComparison.Ordinal);
}

/// <summary>The link that downloads a value as a file.</summary>
internal static class ValueLink
{
    /// <param name="revision">The revision whose value is downloaded; 0 for the current value.</param>
    public static string Of(ReadOnlySpan<byte> key, long revision) =>
        PageLinks.With(PageLinks.Value, ("key", KeyText.Format(key)), ("rev", revision > 0 ? revision.ToString(CultureInfo.InvariantCulture) : null));
}
