using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace WebEtcd.Node.Consoles;

/// <summary>
/// Lets a request pass only with the console's secret, since all users of the machine can connect to its port. The printed address carries
/// the secret once; the response moves it into a cookie, and out of the address bar. Browsers send a cookie to every port of its host, so
/// the cookie is bound to a random path, under which all pages lie. A server of another user cannot guess that path.
/// </summary>
internal sealed class ConsoleGate
{
    private const string Parameter = "secret";
    private const string Cookie = "webetcd-console";
    private const int SecretBytes = 24;
    private const int PathDigits = 32;

    /// <summary>Any port is accepted, because a tunnel may use another one. Another name is a site whose DNS record points here.</summary>
    private static readonly string[] Hosts = ["127.0.0.1", "localhost", "[::1]"];

    private readonly string _secret = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes));

    /// <summary>views.js knows this form.</summary>
    private readonly PathString _basePath = "/console-" + RandomNumberGenerator.GetHexString(PathDigits, lowercase: true);

    /// <summary>Not <c>localhost</c>: a browser would try [::1] first, where another user may listen on the same port.</summary>
    public string AddressAt(int port) => FormattableString.Invariant($"http://127.0.0.1:{port}{_basePath}/ui?{Parameter}={_secret}");

    public Task RunAsync(HttpContext http, RequestDelegate next)
    {
        HttpRequest request = http.Request;
        if (!Hosts.Contains(request.Host.Host, StringComparer.OrdinalIgnoreCase))
        {
            return RefuseAsync(http, StatusCodes.Status421MisdirectedRequest, "This console answers only at 127.0.0.1 and localhost.");
        }

        if (!request.Path.StartsWithSegments(_basePath, StringComparison.Ordinal, out PathString path))
        {
            return RefuseStrangerAsync(http);
        }

        request.PathBase = _basePath;
        request.Path = path;
        if (HttpMethods.IsGet(request.Method) && IsSecret(request.Query[Parameter]))
        {
            http.Response.Cookies.Append(Cookie, _secret, new CookieOptions { Path = _basePath, HttpOnly = true, SameSite = SameSiteMode.Lax });
            http.Response.Headers.CacheControl = "no-store";
            http.Response.Redirect(WithoutSecret(request));
            return Task.CompletedTask;
        }

        return IsSecret(request.Cookies[Cookie]) ? next(http) : RefuseStrangerAsync(http);
    }

    private static Task RefuseStrangerAsync(HttpContext http) =>
        RefuseAsync(http, StatusCodes.Status401Unauthorized, "Open the whole address that webetcd console has printed in its terminal.");

    private static string WithoutSecret(HttpRequest request) =>
        $"{request.PathBase}{request.Path}{QueryString.Create(request.Query.Where(static pair => !IsParameter(pair.Key)))}";

    private static bool IsParameter(string name) => name.Equals(Parameter, StringComparison.OrdinalIgnoreCase);

    private static Task RefuseAsync(HttpContext http, int status, string text)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/plain; charset=utf-8";
        http.Response.Headers.CacheControl = "no-store";
        return http.Response.WriteAsync(text + "\n", http.RequestAborted);
    }

    private bool IsSecret(string? text) =>
        text is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(text), Encoding.UTF8.GetBytes(_secret));
}
