using System.Collections.Frozen;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing.Patterns;
using WebEtcd.Node.Api.Rest.Http;

namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>
/// Gives the router a path with a star in place of each key or ID, and answers calls that match no route. The router logs its paths,
/// and ignores case and a slash at the end, while the paths of the API are exact. The resources are read from the mapped routes.
/// </summary>
internal sealed class RoutedPaths
{
    private static readonly string[] MethodOrder = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

    private FrozenDictionary<string, Resource> _resources = FrozenDictionary<string, Resource>.Empty;

    /// <summary>Call before the first request.</summary>
    public void Read(IEnumerable<EndpointDataSource> sources) => _resources = sources
        .SelectMany(static source => source.Endpoints.Cast<RouteEndpoint>())
        .GroupBy(static route => WordsOf(route)[0]!)
        .ToFrozenDictionary(static routes => routes.Key, static routes => new Resource(routes.Key, [.. routes]), StringComparer.Ordinal);

    public Task HideKeyAsync(HttpContext http, RequestDelegate next)
    {
        UndecodedPath target = http.Features.GetRequiredFeature<UndecodedPath>();
        http.Request.Path = new PathString(Find(target)?.PathFor(target.Key) ?? UndecodedPath.Root);
        return next(http);
    }

    /// <summary>A method is wrong if no route of the resource has it.</summary>
    public Task RefuseAsync(HttpContext http)
    {
        Resource? resource = Find(http.Features.GetRequiredFeature<UndecodedPath>());
        if (resource is null || resource.Methods.Contains(http.Request.Method, StringComparer.OrdinalIgnoreCase))
        {
            const string Detail = $"There is no such path. A key is at {UndecodedPath.Root}/keys/KEY, and /swagger lists all paths.";
            return ProblemResponse.WriteAsync(http, new Problem(404, "no_such_path", Detail));
        }

        string allowed = string.Join(", ", resource.Methods);
        http.Response.Headers.Allow = allowed;
        return ProblemResponse.WriteAsync(http, new Problem(405, "wrong_method", $"This path takes {allowed}."));
    }

    private Resource? Find(UndecodedPath target) =>
        _resources.TryGetValue(target.Resource, out Resource? resource) && (target.Key is null || resource.HasSubpaths) ? resource : null;

    /// <summary>The segments of a route after the root; null for a parameter.</summary>
    private static string?[] WordsOf(RouteEndpoint route) =>
    [
        .. route.RoutePattern.PathSegments
            .Skip(UndecodedPath.Root.AsSpan().Count('/'))
            .Select(static segment => (segment.Parts[0] as RoutePatternLiteralPart)?.Content),
    ];

    private static IEnumerable<string> MethodsOf(Endpoint route) => route.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods;

    private sealed class Resource(string name, RouteEndpoint[] routes)
    {
        private readonly string _path = $"{UndecodedPath.Root}/{name}";
        private readonly string _pathWithKey = $"{UndecodedPath.Root}/{name}/*";

        /// <summary>The words with which a route ends, such as <c>renew</c>. Put none after a key, which may end with that word.</summary>
        private readonly string[] _actions = [.. routes.Select(static route => WordsOf(route).Skip(1).LastOrDefault()).OfType<string>()];

        public bool HasSubpaths { get; } = routes.Any(static route => WordsOf(route).Length > 1);

        public string[] Methods { get; } = [.. MethodOrder.Intersect(routes.SelectMany(MethodsOf))];

        /// <param name="rest">See <see cref="UndecodedPath.Key"/>.</param>
        public string PathFor(string? rest)
        {
            if (string.IsNullOrEmpty(rest))
            {
                return _path;
            }

            if (_actions.Length == 0)
            {
                return _pathWithKey;
            }

            string[] segments = Uri.UnescapeDataString(rest).Split('/');
            string last = _actions.Contains(segments[^1]) ? segments[^1] : "*";
            return $"{(segments.Length > 1 ? _pathWithKey : _path)}/{last}";
        }
    }
}
