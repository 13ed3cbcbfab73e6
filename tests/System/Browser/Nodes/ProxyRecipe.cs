using System.Text.RegularExpressions;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>The configurations of proxies in docs/proxy.md, as printed.</summary>
internal static partial class ProxyRecipe
{
    public static string Nginx => Find("nginx", "grpc_pass");

    /// <summary>Serves the node below <c>/etcd</c>, and removes that path.</summary>
    public static string StrippingNginx => Find("nginx", "X-Forwarded-Prefix");

    public static string Caddy => Find("caddyfile", "reverse_proxy");

    public static string TraefikStatic => Find("yaml", "sanitizePath");

    public static string TraefikRoutes => Find("yaml", "loadBalancer");

    /// <summary>The first recipe with the change that the manual names for <c>--ui-base-path</c>.</summary>
    public static string NginxBelow(string basePath) => Change(Nginx, "location / {", $"location {basePath}/ {{");

    /// <summary>Replaces a text that the recipe must have.</summary>
    public static string Change(string recipe, string text, string replacement)
    {
        Assert.Contains(text, recipe, StringComparison.Ordinal);
        return recipe.Replace(text, replacement, StringComparison.Ordinal);
    }

    private static string Find(string language, string mark) => Block()
        .Matches(File.ReadAllText(Path.Combine(SolutionFolder.Path, "docs", "proxy.md")).ReplaceLineEndings("\n"))
        .Where(block => block.Groups["language"].Value == language)
        .Select(block => block.Groups["text"].Value)
        .Single(text => text.Contains(mark, StringComparison.Ordinal));

    [GeneratedRegex("^```(?<language>[a-z]+)\n(?<text>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();
}
