using System.Text.RegularExpressions;

namespace WebEtcd.Node.Options;

/// <summary>
/// Warns about the variables with which an ASP.NET Core application opens a port or trusts proxies. The node ignores them.
/// <c>ASPNETCORE_URLS</c> and <c>ASPNETCORE_HTTP_PORTS</c> get no warning: base images and Aspire set them, and alone they never opened a port.
/// </summary>
internal static partial class WebHostVariables
{
    private const string ForPorts = "To open a port, use --listen-client-urls.";
    private const string ForProxies = "To accept the X-Forwarded headers of a proxy, use --trusted-proxies.";

    public static IEnumerable<string> Warnings(IReadOnlyDictionary<string, string?> env) =>
        from name in env.Keys.Order(StringComparer.Ordinal)
        let advice = FindAdvice(HostPrefix().Replace(name, "").Replace("__", ":", StringComparison.Ordinal), env[name] ?? "")
        where advice is not null
        select $"{name} has no effect, because a node ignores the settings of ASP.NET Core. {advice}";

    private static string? FindAdvice(string setting, string value) => (setting.ToUpperInvariant().Split(':'), value.ToUpperInvariant()) switch
    {
        (["KESTREL", "ENDPOINTS", _, "URL"], not "") => ForPorts,
        (["PREFERHOSTINGURLS"], "TRUE" or "1") => ForPorts,
        (["FORWARDEDHEADERS_ENABLED"], "TRUE") => ForProxies,
        _ => null,
    };

    [GeneratedRegex("^(ASPNETCORE|DOTNET)_", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex HostPrefix();
}
