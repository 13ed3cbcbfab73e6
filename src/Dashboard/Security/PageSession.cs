using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// The session of a browser. The token is in a cookie that scripts cannot read and other sites cannot send. A circuit takes it from the request that opened the
/// circuit.
/// </summary>
internal static class PageSession
{
    public const string Cookie = "webetcd-session";

    /// <summary>The name of the dashboard in the audit log.</summary>
    private const string Api = "dashboard";

    private const string TokenClaim = "webetcd:token";
    private const string NameClaim = "webetcd:name";
    private const string AddressClaim = "webetcd:address";
    private const string ZoneClaim = "webetcd:zone";

    /// <summary>Whether the request may open pages. Puts the token, and the address and time zone of the browser, into the claims that <see cref="TokenOf"/>, <see cref="AddressOf(ClaimsPrincipal)"/> and <see cref="ZoneOf"/> read.</summary>
    public static async ValueTask<bool> AuthenticateAsync(HttpContext http)
    {
        Claim[] browser = [new Claim(AddressClaim, AddressOf(http)), new Claim(ZoneClaim, http.Request.Cookies[LocalTime.Cookie] ?? "")];
        if (http.RequestServices.GetService<ICallerService>() is not { IsAuthenticationEnabled: true })
        {
            http.User = new ClaimsPrincipal(new ClaimsIdentity(browser));
            return true;
        }

        if (await NameAsync(http) is not { } name)
        {
            return false;
        }

        // Without an authentication type, so that the user counts as anonymous for antiforgery tokens. The services check the session token at each call.
        http.User = new ClaimsPrincipal(new ClaimsIdentity([.. browser, new Claim(TokenClaim, http.Request.Cookies[Cookie]!), new Claim(NameClaim, name)]));
        return true;
    }

    /// <summary>Returns the name of the signed-in user; null if no user is signed in.</summary>
    public static ValueTask<string?> NameAsync(HttpContext http) => NameAsync(http, http.Request.Cookies[Cookie]);

    /// <summary>Returns the user of a session token; null if the token is missing or invalid.</summary>
    public static async ValueTask<string?> NameAsync(HttpContext http, string? token)
    {
        if (http.RequestServices.GetService<ICallerService>() is not { } callerService || token is null)
        {
            return null;
        }

        try
        {
            return await callerService.NameAsync(new CallContext { Token = token, Peer = AddressOf(http), Api = Api, IsFromPage = true, Cancellation = http.RequestAborted });
        }
        catch (EtcdException)
        {
            return null;
        }
    }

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

    public static void Begin(HttpContext http, string token) => http.Response.Cookies.Append(Cookie, token, Options(http));

    public static void End(HttpContext http) => http.Response.Cookies.Delete(Cookie, Options(http));

    private static CookieOptions Options(HttpContext http) => new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = http.Request.IsHttps, Path = http.Request.PathBase.HasValue ? http.Request.PathBase.Value : "/" };
}
