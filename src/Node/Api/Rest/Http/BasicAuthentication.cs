using WebEtcd.Node.Security;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// Name and password in the header Authorization. No response asks for them, so browsers show no dialog and remember none. A proxy may
/// still have made a browser remember some, which it then adds to the requests of any site. So these requests are refused, whatever
/// --cors allows.
/// </summary>
internal static class BasicAuthentication
{
    public static bool IsUsed(HttpRequest request) => BasicCredentials.HasScheme(request.Headers.Authorization.FirstOrDefault());

    /// <exception cref="ProblemException">The header is malformed, or a page of another origin has caused the request.</exception>
    public static void Check(HttpRequest request)
    {
        if (IsFromOtherOrigin(request))
        {
            const string Detail = "Pages of other origins cannot use Basic authentication. Send a token: 'Authorization: Bearer TOKEN'.";
            throw new ProblemException(403, "other_origin", Detail);
        }

        if (BasicCredentials.Parse(request.Headers.Authorization[0]) is null)
        {
            throw new ProblemException(401, "bad_password", "After 'Basic', the header Authorization must have name:password in base64.");
        }
    }

    private static bool IsFromOtherOrigin(HttpRequest request)
    {
        string site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site.Length > 0)
        {
            return site is not ("same-origin" or "none");
        }

        // Browsers send Sec-Fetch-Site only to https and local addresses.
        string source = request.Headers.Origin.FirstOrDefault() ?? request.Headers.Referer.ToString();
        return source.Length > 0
            && !(Uri.TryCreate(source, UriKind.Absolute, out Uri? url) && url.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase));
    }
}
