namespace WebEtcd.Shared.Values;

/// <summary>
/// Formats URLs as etcd does: always with a port, and without the slash of an empty path. <see cref="Uri"/> omits port 80 of http and port 443 of https, but
/// Go clients need a port in the address.
/// </summary>
public static class UrlText
{
    /// <summary>Scheme, host and port of a URL; for a unix socket, the scheme and the file.</summary>
    public static string Of(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return IsSocket(url) ? url.OriginalString : url.GetComponents(UriComponents.Scheme | UriComponents.Host | UriComponents.StrongPort, UriFormat.UriEscaped);
    }

    public static IReadOnlyList<string> Of(IEnumerable<Uri> urls) => [.. urls.Select(Of)];

    /// <summary>A short name for messages: host and port, or the path of a unix socket.</summary>
    public static string NameOf(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return IsSocket(url) ? SocketPath(url) : url.Authority;
    }

    /// <summary>Whether a URL is a unix socket: <c>unix://</c>, or <c>unixs://</c> with TLS.</summary>
    public static bool IsSocket(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.Scheme is "unix" or "unixs";
    }

    /// <summary>Whether connections to a URL use TLS.</summary>
    public static bool IsEncrypted(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.Scheme == Uri.UriSchemeHttps || url.Scheme == "unixs";
    }

    /// <summary>
    /// Returns the path of a unix socket. As in etcd, the path is everything after the slashes of the scheme: <c>unix:///run/etcd.sock</c> is absolute, and
    /// <c>unix://localhost:2379</c> is the file <c>localhost:2379</c> in the working directory.
    /// </summary>
    public static string SocketPath(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.OriginalString[(url.OriginalString.IndexOf("://", StringComparison.Ordinal) + 3)..];
    }

    /// <summary>Whether a URL contains a port explicitly, even the default port of its scheme.</summary>
    public static bool HasPort(string url)
    {
        ArgumentNullException.ThrowIfNull(url);
        string authority = url[(url.IndexOf("://", StringComparison.Ordinal) + 3)..].Split('/')[0];
        int colon = authority.LastIndexOf(':');
        return colon > authority.LastIndexOf(']') && colon < authority.Length - 1;
    }
}
