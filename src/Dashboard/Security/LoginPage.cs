using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;
using static System.Net.WebUtility;

namespace WebEtcd.Dashboard.Security;

/// <summary>Writes the pages of the login. Scripts read <c>data-session</c> and <c>data-user</c> to learn the state of the browser's cookie.</summary>
internal static class LoginPage
{
    /// <summary>The logo of the navigation. The login cannot use components.</summary>
    private const string BrandMark =
        """<svg class="brand__mark" viewBox="0 0 24 24" width="22" height="22" aria-hidden="true"><path d="M12 2.2 20.5 7.1 V16.9 L12 21.8 3.5 16.9 V7.1 Z" /><circle cx="12" cy="12" r="3.1" /></svg>""";

    /// <param name="present">The user whose valid session the browser has; null for none.</param>
    public static Task WriteFormAsync(
        HttpContext http, string? returnTo, string? error = null, string? endReason = null, string name = "", string? present = null)
    {
        ClusterView view = http.RequestServices.GetRequiredService<IClusterObserver>().Current;
        string notices = error is null ? "" : $"""<p class="notice notice--error sign-in__notice" role="alert">{HtmlEncode(error)}</p>""";
        if (endReason is not null)
        {
            notices += $"""<p id="ended" class="notice notice--info sign-in__notice">{HtmlEncode(endReason)}</p>""";
        }

        if (ClusterSummary.Of(view) is { Health: ClusterHealth.Unavailable, Voters: > 0 } cluster)
        {
            string text = $"{cluster.Word}. You can sign in with a password and read what this node has. Changes and named tokens need a quorum.";
            notices += $"""<p id="no-quorum" class="notice notice--warning sign-in__notice" role="status">{HtmlEncode(text)}</p>""";
        }

        string returnField = returnTo is null ? "" : $"""<input type="hidden" name="to" value="{HtmlEncode(returnTo)}" />""";
        string node = HtmlEncode(MemberNames.Of(view, view.ServingMemberId));

        (string nameFocus, string passwordFocus) = name.Length == 0 ? (" autofocus", "") : ("", " autofocus");
        string stay = present is null ? "" : $"""<a class="button" href="{LinkTo(returnTo)}">Continue as {HtmlEncode(present)}</a>""";

        // sign-in.js says in #moved what happened to the page that was open before.
        string body = $"""
            {notices}<p id="moved" class="notice notice--info sign-in__notice" role="status" data-node="{node}" hidden></p>
            <form class="sign-in__form" method="post" action="{PageLinks.Login}">{returnField}
            <label class="field"><span>User</span>
            <input class="input" name="name" autocomplete="username" value="{HtmlEncode(name)}" required{nameFocus} /></label>
            <label class="field"><span>Password</span>
            <input class="input" name="password" type="password" autocomplete="current-password"{passwordFocus} /></label>
            <button class="button button--primary" type="submit">Sign in</button>{stay}
            </form>
            """;
        return WriteAsync(http, "Sign in", PageSession.IsSignedOut(http) ? "none" : "ended", user: null, body);
    }

    /// <summary>Another site can open this page. So Continue has neither the focus nor an ID, with which a held key could follow it.</summary>
    public static Task WriteSignedInAsync(HttpContext http, string user, string? returnTo)
    {
        string state = user.Length == 0 ? ErrorText.Of(EtcdErrors.AuthNotEnabled) : $"You are signed in as {user}.";
        string body = $"""
            <p>{HtmlEncode(state)}</p>
            <form class="sign-in__form" method="post" action="{PageLinks.Logout}">
            <a class="button button--primary" href="{LinkTo(returnTo)}">Continue</a>
            <button class="button" type="submit">Sign out</button>
            </form>
            """;
        return WriteAsync(http, user.Length == 0 ? "No sign-in needed" : "Signed in", "valid", user, body);
    }

    public static Task WriteSignOutQuestionAsync(HttpContext http, IReadOnlyList<UnfinishedRun> runs, string? returnTo)
    {
        string lead = runs.Count == 1 ? "A bulk operation of yours is still running:" : "Bulk operations of yours are still running:";
        string items = string.Concat(runs.Select(run => $"<li>{HtmlEncode(run.Description)}</li>"));
        string body = $"""
            <p>{lead}</p>
            <ul class="sign-in__runs">{items}</ul>
            <p>Signing out stops each operation that this browser has started. You can finish or undo it after you sign in again.</p>
            <form class="sign-in__form" method="post" action="{PageLinks.Logout}">
            <input type="hidden" name="{LoginEndpoints.StopField}" value="1" />
            <a class="button button--primary" href="{LinkTo(returnTo)}">Stay signed in</a>
            <button class="button button--danger" type="submit">Stop and sign out</button>
            </form>
            """;
        return WriteAsync(http, "Sign out?", "valid", user: null, body);
    }

    private static string LinkTo(string? returnTo) => HtmlEncode(returnTo?.TrimStart('/') ?? PageLinks.Root);

    /// <param name="session">One of none, ended and valid.</param>
    private static Task WriteAsync(HttpContext http, string title, string session, string? user, string body)
    {
        AssetStore assets = http.RequestServices.GetRequiredService<AssetStore>();
        ClusterLabel label = http.RequestServices.GetRequiredService<ClusterLabel>();
        string name = $"""<bdi translate="no">{HtmlEncode(label.Name)}</bdi>""";
        string tag = label.HasName ? $"""<span class="cluster-tag" data-color="{label.Color}">{name}</span>""" : "";
        http.Response.ContentType = "text/html; charset=utf-8";
        return http.Response.WriteAsync(
            $"""
            <!DOCTYPE html>
            <html lang="en">
            <head><meta charset="utf-8" /><meta name="referrer" content="{PageGuard.ReferrerPolicy}" />
            <base href="{HtmlEncode(http.Request.PathBase)}/" />
            <meta name="viewport" content="width=device-width, initial-scale=1" /><meta name="color-scheme" content="light dark" />
            <title>{HtmlEncode(label.TitleOf(title))}</title><link rel="icon" type="image/svg+xml" href="{assets.Link("favicon.svg")}" />
            <link rel="stylesheet" href="{assets.Link(AssetBundle.Styles.Path)}" /><script src="{assets.Link(AssetBundle.Head.Path)}"></script></head>
            <body><main id="main" class="sign-in" data-session="{session}" data-user="{HtmlEncode(user)}">
            <div class="sign-in__card"><p class="brand">{BrandMark}<span>WebEtcd</span></p>{tag}<h1>{title}</h1>{body}</div>
            </main><script src="{assets.Link(AssetBundle.SignIn.Path)}"></script></body>
            </html>
            """,
            http.RequestAborted);
    }
}
