using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Messages;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// The session of a browser. The token is in a cookie that scripts cannot read and other sites cannot send. A circuit takes it from the request that opened the
/// circuit.
/// </summary>
internal static class PageSession
{
    /// <summary>The name of the dashboard in the audit log.</summary>
    private const string Api = "dashboard";

    private const string TokenClaim = "webetcd:token";
    private const string NameClaim = "webetcd:name";
    private const string AddressClaim = "webetcd:address";
    private const string ZoneClaim = "webetcd:zone";

    /// <summary>
    /// Whether the request may open pages.
    /// Puts the token, and the address and time zone of the browser, into the claims that
    /// <see cref="TokenOf(ClaimsPrincipal)"/>, <see cref="AddressOf(ClaimsPrincipal)"/> and <see cref="ZoneOf"/> read.
    /// </summary>
    public static async ValueTask<bool> AuthenticateAsync(HttpContext http)
    {
        Claim[] browser = [new Claim(AddressClaim, AddressOf(http)), new Claim(ZoneClaim, http.Request.Cookies[LocalTime.Cookie] ?? "")];
        if (!http.RequestServices.GetRequiredService<ICallerService>().IsAuthenticationEnabled)
        {
            http.User = new ClaimsPrincipal(new ClaimsIdentity(browser));
            return true;
        }

        if (await NameAsync(http, TokenOf(http)) is not { } name)
        {
            return false;
        }

        // Without an authentication type, so that the user counts as anonymous for antiforgery tokens. The services check the session token at each call.
        http.User = new ClaimsPrincipal(new ClaimsIdentity([.. browser, new Claim(TokenClaim, TokenOf(http)!), new Claim(NameClaim, name)]));
        http.Items[IMessageMemory.UserItem] = name;
        return true;
    }

    /// <summary>Returns the token of the browser's cookie, valid or not; null without a cookie.</summary>
    public static string? TokenOf(HttpContext http) => http.Request.Cookies[CookieOf(http)];

    /// <summary>Returns the user of a session token; null if the token is missing or invalid.</summary>
    public static async ValueTask<string?> NameAsync(HttpContext http, string? token) => (await CheckAsync(http, token)).User;

    /// <summary>Returns the user of a session token, or the reason for its refusal. Both are null without a token.</summary>
    public static async ValueTask<(string? User, EtcdError? Refusal)> CheckAsync(HttpContext http, string? token)
    {
        if (token is null)
        {
            return default;
        }

        try
        {
            return (await http.RequestServices.GetRequiredService<ICallerService>().NameAsync(CallOf(http, token)), null);
        }
        catch (EtcdException refusal)
        {
            return (null, refusal.Error);
        }
    }

    /// <summary>Whether a refusal is about the session. A node that is stopping or busy says nothing about it.</summary>
    public static bool HasEnded(EtcdError refusal) =>
        refusal.Code is StatusCode.Unauthenticated or StatusCode.InvalidArgument or StatusCode.PermissionDenied;

    /// <summary>Stands for a user in the addresses of a page's requests. A name could be too long for them, and proxies log them.</summary>
    public static string MarkOf(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Returns the name of the signed-in user; null while authentication is off.</summary>
    public static string? NameOf(ClaimsPrincipal user) => user.FindFirst(NameClaim)?.Value;

    public static string? TokenOf(ClaimsPrincipal user) => user.FindFirst(TokenClaim)?.Value;

    public static string AddressOf(ClaimsPrincipal user) => user.FindFirst(AddressClaim)?.Value ?? "";

    /// <summary>The time zone of the browser, for <see cref="LocalTime.Of"/>.</summary>
    public static string ZoneOf(ClaimsPrincipal user) => user.FindFirst(ZoneClaim)?.Value ?? "";

    /// <summary>The address of the browser; behind a trusted proxy, as the proxy reports it.</summary>
    public static string AddressOf(HttpContext http)
    {
        IPAddress? sender = http.Connection.RemoteIpAddress;
        return http.Features.Get<IForwardedClient>()?.Address ?? (sender is { IsIPv4MappedToIPv6: true } ? sender.MapToIPv4() : sender)?.ToString() ?? "";
    }

    /// <summary>Sets the cookie. The login that it had continues or ends, as <see cref="ISignOutService.ReplaceAsync"/> decides.</summary>
    public static async Task BeginAsync(HttpContext http, string token)
    {
        if (TokenOf(http) is { } previous && http.RequestServices.GetService<ISignOutService>() is { } signOuts)
        {
            token = await signOuts.ReplaceAsync(previous, token);
        }

        http.Response.Cookies.Append(CookieOf(http), token, Options(http));
    }

    /// <summary>Whether the browser has no login, or one that a sign-out has ended. An expired or replaced login does not count.</summary>
    public static bool IsSignedOut(HttpContext http) =>
        TokenOf(http) is not { } token || http.RequestServices.GetService<ISignOutService>()?.IsSignedOut(token) == true;

    /// <summary>The context of a service call for a request without a circuit.</summary>
    public static CallContext CallOf(HttpContext http, string token) =>
        new() { Token = token, Peer = AddressOf(http), Api = Api, IsFromPage = true, Cancellation = http.RequestAborted };

    /// <summary>Ends the login of the browser's cookie, whose token the circuits of other tabs hold too.</summary>
    public static Task EndLoginAsync(HttpContext http) =>
        TokenOf(http) is { } token && http.RequestServices.GetService<ISignOutService>() is { } signOuts
            ? signOuts.SignOutAsync(token)
            : Task.CompletedTask;

    public static void DeleteCookie(HttpContext http) => http.Response.Cookies.Delete(CookieOf(http), Options(http));

    /// <summary>Browsers send a cookie to all ports of a host, where other clusters may run.</summary>
    private static string CookieOf(HttpContext http) =>
        $"webetcd-session-{http.RequestServices.GetRequiredService<IClusterObserver>().Current.ClusterId:x}";

    private static CookieOptions Options(HttpContext http) => new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = http.Request.IsHttps, Path = http.Request.PathBase.HasValue ? http.Request.PathBase.Value : "/" };
}
