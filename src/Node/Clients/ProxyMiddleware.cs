using System.Buffers;
using System.Globalization;
using System.Net;
using Microsoft.Extensions.Primitives;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Clients;

/// <summary>
/// Restores the address that the browser used, for requests from a trusted proxy: scheme, host, path prefix and origin.
/// Ignores the headers of other senders. The base path also works without a proxy.
/// </summary>
internal sealed class ProxyMiddleware(RequestDelegate next, IReadOnlyList<IPNetwork> trusted, string basePath)
{
    public Task InvokeAsync(HttpContext http)
    {
        HttpRequest request = http.Request;
        string? removedPrefix = null;
        if (ForwardedAddress.HasAnyHeader(request.Headers) && http.Connection.RemoteIpAddress is { } sender && IsTrusted(sender))
        {
            var address = ForwardedAddress.Read(request.Headers, IsTrusted);
            request.Scheme = address.Scheme ?? request.Scheme;
            if (address.Host is { } host)
            {
                http.Features.Set<IReceivedHostFeature>(new ReceivedHost(request.Host));
                request.Host = host;
            }

            if (address.Client is { } client)
            {
                http.Features.Set<IForwardedClient>(new ForwardedClient(client));
            }

            removedPrefix = address.Prefix;
        }

        // Some proxies remove the prefix from the path and report it, other proxies leave it in the path.
        string prefix = removedPrefix ?? basePath;
        if (prefix.Length > 0 && request.Path.StartsWithSegments(prefix, StringComparison.Ordinal, out PathString remainingPath))
        {
            request.PathBase = prefix;
            request.Path = remainingPath;
        }
        else if (removedPrefix is not null)
        {
            request.PathBase = removedPrefix;
        }

        if (http.Features.Get<IReceivedHostFeature>() is not null)
        {
            TunnelOrigin.Restore(request);
        }

        return next(http);
    }

    private bool IsTrusted(IPAddress address)
    {
        IPAddress plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return trusted.Any(network => network.Contains(plain));
    }

    private sealed record ForwardedClient(string Address) : IForwardedClient;

    private sealed record ReceivedHost(HostString Host) : IReceivedHostFeature
    {
        HostString IReceivedHostFeature.ReceivedHost => Host;
    }
}

/// <summary>
/// The address that a browser used for a request, as reported by proxies. Each proxy appends its value to a list. Only the value of the outermost trusted proxy
/// is used: any sender may have written the values before it.
/// </summary>
internal readonly struct ForwardedAddress
{
    private const string ForHeader = "X-Forwarded-For";
    private const string ProtoHeader = "X-Forwarded-Proto";
    private const string HostHeader = "X-Forwarded-Host";
    private const string PrefixHeader = "X-Forwarded-Prefix";
    private static readonly SearchValues<char> PathCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~/");

    /// <summary><c>http</c> or <c>https</c>; null if unknown.</summary>
    public string? Scheme { get; private init; }

    /// <summary>Name and port; null if unknown.</summary>
    public HostString? Host { get; private init; }

    /// <summary>The client of the outermost trusted proxy, without a port; null if unknown.</summary>
    public string? Client { get; private init; }

    /// <summary>The path prefix that a proxy has removed, or under which the proxy serves this node; null if unknown.</summary>
    public string? Prefix { get; private init; }

    /// <summary>Whether a request has any of these headers.</summary>
    public static bool HasAnyHeader(IHeaderDictionary headers) =>
        headers.ContainsKey(ProtoHeader) || headers.ContainsKey(HostHeader) || headers.ContainsKey(PrefixHeader) || headers.ContainsKey(ForHeader);

    /// <summary>Reads the headers of a request that came from a trusted proxy.</summary>
    public static ForwardedAddress Read(IHeaderDictionary headers, Func<IPAddress, bool> isTrusted)
    {
        int proxyCount = CountProxies(SplitHeader(headers[ForHeader]), isTrusted);

        // Traefik reports the scheme of a WebSocket, while the browser sends the origin of its page.
        string? scheme = ValueOf(headers[ProtoHeader], proxyCount)?.ToLowerInvariant() switch
        {
            "http" or "ws" => "http",
            "https" or "wss" => "https",
            _ => null,
        };
        string? prefix = ValueOf(headers[PrefixHeader], proxyCount)?.TrimEnd('/');
        return new ForwardedAddress { Scheme = scheme, Host = HostOf(ValueOf(headers[HostHeader], proxyCount), scheme), Client = ClientOf(ValueOf(headers[ForHeader], proxyCount)), Prefix = IsPath(prefix) ? prefix : null };
    }

    private static int CountProxies(string[] clients, Func<IPAddress, bool> isTrusted)
    {
        int proxyCount = 1;
        for (int i = clients.Length - 1; i >= 0 && IPAddress.TryParse(clients[i], out IPAddress? address) && isTrusted(address); i--)
        {
            proxyCount++;
        }

        return proxyCount;
    }

    private static string? ClientOf(string? text) =>
        IPAddress.TryParse(text, out IPAddress? address) || (IPEndPoint.TryParse(text ?? "", out IPEndPoint? endPoint) && (address = endPoint.Address) is not null)
            ? ClientAddress.TextOf(address)
            : null;

    private static string? ValueOf(StringValues header, int proxyCount) => SplitHeader(header) is { Length: > 0 } items ? items[Math.Max(0, items.Length - proxyCount)] : null;

    private static string[] SplitHeader(StringValues header) =>
        header.Count == 0 ? [] : header.ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    // The host is used in comparisons and redirects, so only a name and a port are accepted. Default ports are removed, as browsers do.
    private static HostString? HostOf(string? text, string? scheme)
    {
        if (text is null || !Uri.TryCreate($"{scheme ?? "http"}://{text}", UriKind.Absolute, out Uri? url) || !string.Equals(url.Authority, WithoutDefaultPort(text, url), StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        return new HostString(url.Authority);
    }

    private static string WithoutDefaultPort(string text, Uri url)
    {
        string port = string.Create(CultureInfo.InvariantCulture, $":{url.Port}");
        return url.IsDefaultPort && text.EndsWith(port, StringComparison.Ordinal) ? text[..^port.Length] : text;
    }

    private static bool IsPath(string? text) =>
        text is { Length: > 1 } && text[0] == '/' && !text.AsSpan().ContainsAnyExcept(PathCharacters) && !text.Contains("//", StringComparison.Ordinal) && !text.Split('/').Any(part => part is "." or "..");
}

/// <summary>The original Host header of a request whose host was replaced with the host that a trusted proxy reported.</summary>
internal interface IReceivedHostFeature
{
    HostString ReceivedHost { get; }
}
