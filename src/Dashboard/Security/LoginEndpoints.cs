using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Security;

/// <summary>The login: a plain form without scripts, because a live connection needs a signed-in user.</summary>
internal static class LoginEndpoints
{
    /// <summary>The logo of the navigation. The login cannot use components.</summary>
    private const string BrandMark =
        """<svg class="brand__mark" viewBox="0 0 24 24" width="22" height="22" aria-hidden="true"><path d="M12 2.2 20.5 7.1 V16.9 L12 21.8 3.5 16.9 V7.1 Z" /><circle cx="12" cy="12" r="3.1" /></svg>""";

    public static void MapLogin(this IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGet(PageLinks.Login, ShowAsync).ExcludeFromDescription();
        endpoints.MapPost(PageLinks.Login, SignInAsync).ExcludeFromDescription();
        endpoints.MapPost(PageLinks.Logout, SignOutAsync).ExcludeFromDescription();
    }

    private static async Task ShowAsync(HttpContext http)
    {
        (string? user, EtcdError? refusal) = await PageSession.CheckAsync(http, PageSession.TokenOf(http));
        string? reason = refusal == EtcdErrors.AuthOldRevision ? "Your session has ended, because users or roles have changed."
            : refusal == EtcdErrors.InvalidAuthToken ? "Your session has ended."
            : null;
        await WriteAsync(http, user, null, ReturnAddress.Of(http.Request.Query["to"]), reason);
    }

    private static async Task SignInAsync(HttpContext http)
    {
        if (!await IsOwnFormAsync(http))
        {
            return;
        }

        IFormCollection form = await http.Request.ReadFormAsync(http.RequestAborted);
        string? returnTo = ReturnAddress.Of(form["to"]);
        try
        {
            AuthenticateResponse answer = await http.RequestServices.GetRequiredService<IAuthService>().AuthenticateAsync(
                new AuthenticateRequest { Name = form["name"].ToString(), Password = form["password"].ToString() },
                new CallContext
                {
                    Peer = $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}",
                    Origin = new CallOrigin(ChangeSource.Dashboard, PageSession.AddressOf(http)),
                    AcceptsLocalState = true,
                    IsFromPage = true,
                    Cancellation = http.RequestAborted,
                });

            await PageSession.BeginAsync(http, answer.Token);
            RedirectToGet(http, returnTo ?? PageLinks.RootPath);
        }
        catch (EtcdException error)
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            await WriteAsync(http, null, ErrorText.Of(error.Error), returnTo);
        }
    }

    private static async Task SignOutAsync(HttpContext http)
    {
        if (await IsOwnFormAsync(http))
        {
            await PageSession.EndLoginAsync(http);
            PageSession.DeleteCookie(http);
            RedirectToGet(http, "/" + PageLinks.Login);
        }
    }

    /// <summary>Refuses forms of other sites by the Origin header, which browsers send with every form, and requests that are not forms.</summary>
    private static async Task<bool> IsOwnFormAsync(HttpContext http)
    {
        if (PageGuard.IsSameOrigin(http.Request) && http.Request.HasFormContentType)
        {
            return true;
        }

        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        await http.Response.WriteAsync("The login accepts requests from its own page only. " + PageGuard.ProxyHint, http.RequestAborted);
        return false;
    }

    private static void RedirectToGet(HttpContext http, string path)
    {
        http.Response.StatusCode = StatusCodes.Status303SeeOther;
        http.Response.Headers.Location = http.Request.PathBase + path;
    }

    private static Task WriteAsync(HttpContext http, string? user, string? error, string? returnTo, string? endReason = null)
    {
        AssetStore assets = http.RequestServices.GetRequiredService<AssetStore>();
        ClusterView view = http.RequestServices.GetRequiredService<IClusterObserver>().Current;
        string notice = error is null ? "" : $"""<p class="notice notice--error sign-in__notice" role="alert">{WebUtility.HtmlEncode(error)}</p>""";
        if (endReason is not null)
        {
            notice += $"""<p id="ended" class="notice notice--info sign-in__notice">{endReason}</p>""";
        }

        if (ClusterSummary.Of(view) is { Health: ClusterHealth.Unavailable, Voters: > 0 } cluster && user is null)
        {
            notice += $"""<p class="notice notice--warning sign-in__notice" role="status">{WebUtility.HtmlEncode(cluster.Word)}. You can sign in and read what this node has. Changes wait until there is a quorum.</p>""";
        }

        string returnField = returnTo is null ? "" : $"""<input type="hidden" name="to" value="{WebUtility.HtmlEncode(returnTo)}" />""";
        string continueLink = returnTo is null
            ? $"""<a href="{PageLinks.Root}">Go to the overview</a>"""
            : $"""<a href="{WebUtility.HtmlEncode(returnTo.TrimStart('/'))}">Continue</a>""";

        // sign-in.js says here what happened to the page that was open before.
        string body = user is null
            ? $"""
              <p id="moved" class="notice notice--info sign-in__notice" role="status" data-node="{WebUtility.HtmlEncode(MemberNames.Of(view, view.ServingMemberId))}" hidden></p>
              <form class="sign-in__form" method="post" action="{PageLinks.Login}">{returnField}
              <label class="field"><span>User</span><input class="input" name="name" autocomplete="username" required autofocus /></label>
              <label class="field"><span>Password</span><input class="input" name="password" type="password" autocomplete="current-password" /></label>
              <button class="button button--primary" type="submit">Sign in</button>
              </form>
              """
            : $"""
              <p>You are signed in as {WebUtility.HtmlEncode(user)}. {continueLink}.</p>
              <form class="sign-in__form" method="post" action="{PageLinks.Logout}"><button class="button" type="submit">Sign out</button></form>
              """;
        ClusterLabel label = http.RequestServices.GetRequiredService<ClusterLabel>();
        string name = $"""<bdi translate="no">{WebUtility.HtmlEncode(label.Name)}</bdi>""";
        string tag = label.HasName ? $"""<span class="cluster-tag" data-color="{label.Color}">{name}</span>""" : "";
        http.Response.ContentType = "text/html; charset=utf-8";
        return http.Response.WriteAsync(
            $"""
            <!DOCTYPE html>
            <html lang="en">
            <head><meta charset="utf-8" /><base href="{WebUtility.HtmlEncode(http.Request.PathBase)}/" /><meta name="viewport" content="width=device-width, initial-scale=1" /><meta name="color-scheme" content="light dark" /><title>{WebUtility.HtmlEncode(label.TitleOf("Sign in"))}</title><link rel="icon" type="image/svg+xml" href="{assets.Link("favicon.svg")}" /><link rel="stylesheet" href="{assets.Link(AssetBundle.Styles.Path)}" /><script src="{assets.Link(AssetBundle.Head.Path)}"></script></head>
            <body><main id="main" class="sign-in"><div class="sign-in__card"><p class="brand">{BrandMark}<span>WebEtcd</span></p>{tag}<h1>{(user is null ? "Sign in" : "Signed in")}</h1>{notice}{body}</div></main><script src="{assets.Link("js/sign-in.js")}"></script></body>
            </html>
            """,
            http.RequestAborted);
    }
}
