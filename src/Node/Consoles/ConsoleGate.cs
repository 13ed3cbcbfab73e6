using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace WebEtcd.Node.Consoles;

/// <summary>
/// Lets a request pass only with the console's secret, since all users of the machine can connect to its port. The printed address carries
/// the secret once; the response moves it into a cookie, and out of the address bar.
/// </summary>
internal sealed class ConsoleGate
{
    private const string Parameter = "secret";
    private const int SecretBytes = 24;

    /// <summary>Any port is accepted, because a tunnel may use another one. Another name is a site whose DNS record points here.</summary>
    private static readonly string[] Hosts = ["127.0.0.1", "localhost", "[::1]"];

    private readonly string _secret = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes));

    /// <summary>Not <c>localhost</c>: a browser would try [::1] first, where another user may listen on the same port.</summary>
    public string AddressAt(int port) => FormattableString.Invariant($"http://127.0.0.1:{port}/ui?{Parameter}={_secret}");

    public Task RunAsync(HttpContext http, RequestDelegate next)
    {
        HttpRequest request = http.Request;
        if (!Hosts.Contains(request.Host.Host, StringComparer.OrdinalIgnoreCase))
        {
            return RefuseAsync(http, StatusCodes.Status421MisdirectedRequest, "This console answers only at 127.0.0.1 and localhost.");
        }

        // Browsers share cookies between ports, and several consoles may run.
        string cookie = FormattableString.Invariant($"webetcd-console-{request.Host.Port}");
        if (HttpMethods.IsGet(request.Method) && IsSecret(request.Query[Parameter]))
        {
            http.Response.Cookies.Append(cookie, _secret, new CookieOptions { HttpOnly = true, SameSite = SameSiteMode.Lax });
            http.Response.Headers.CacheControl = "no-store";
            http.Response.Redirect(WithoutSecret(request));
            return Task.CompletedTask;
        }

        return IsSecret(request.Cookies[cookie])
            ? next(http)
            : RefuseAsync(http, StatusCodes.Status401Unauthorized, "Open the whole address that webetcd console has printed in its terminal.");
    }

    /// <summary>Absolute, because a path that begins with two slashes would name another host.</summary>
    private static string WithoutSecret(HttpRequest request) =>
        $"http://{request.Host}{request.Path}{QueryString.Create(request.Query.Where(static pair => !IsParameter(pair.Key)))}";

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
