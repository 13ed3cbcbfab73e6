using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// Takes over a page whose node has stopped. The page sends a form with its ticket and its unsaved text, so neither of them is in an address. Both are accepted
/// only from pages of this cluster: browsers put the sender's origin into each such request, and no site can change that.
/// </summary>
internal static class MoveEndpoint
{
    private const int MaxBodyBytes = 16 << 20;

    /// <summary>Encoding can make a text six times as long, so it is written in slices.</summary>
    private const int SliceCharacters = 4096;

    public static void MapMove(this IEndpointRouteBuilder endpoints)
    {
        // Pages ask this first, to learn whether a member serves pages.
        endpoints.MapGet(PageLinks.Move, static http =>
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        }).ExcludeFromDescription();
        endpoints.MapPost(PageLinks.Move, TakeOverAsync).ExcludeFromDescription();
    }

    private static async Task TakeOverAsync(HttpContext http)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = MaxBodyBytes;
        }

        string sender = http.Request.Headers.Origin.ToString();
        if (!http.Request.HasFormContentType || sender.Length == 0)
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        IFormCollection form = await http.Request.ReadFormAsync(new FormOptions { ValueLengthLimit = MaxBodyBytes, MultipartBodyLengthLimit = MaxBodyBytes }, http.RequestAborted);
        string target = ReturnAddress.Of(form["to"], ReturnAddress.MostCharactersOfMove) ?? PageLinks.RootPath;
        PagePass? pass = http.RequestServices.GetService<IPageTicketService>() is { } tickets ? await tickets.RedeemAsync(form["ticket"].ToString()) : null;
        bool hasTicket = pass is not null && string.Equals(pass.Origin, sender, StringComparison.OrdinalIgnoreCase);
        bool isMember = MemberOrigins.IsMember(http.RequestServices.GetRequiredService<IClusterObserver>().Current, sender);
        if (!hasTicket && !isMember)
        {
            http.Response.StatusCode = StatusCodes.Status303SeeOther;
            http.Response.Headers.Location = http.Request.PathBase + target;
            return;
        }

        // A user of the cluster can get a ticket for a site of their own, to sign its visitors in as themselves. So only a member's origin, or one on the browser's
        // own machine, can sign in. The text of any other origin returns only for the user of the ticket.
        bool mayBeOtherUser = http.RequestServices.GetRequiredService<ICallerService>().IsAuthenticationEnabled;
        if (hasTicket && pass!.Token is { } token && (isMember || MemberOrigins.IsLoopback(sender)) && await PageSession.NameAsync(http, token) is not null)
        {
            await PageSession.BeginAsync(http, token);
            mayBeOtherUser = false;
        }

        await WriteAsync(http, form["page"].ToString(), hasTicket ? pass!.User : null, target, mayBeOtherUser ? ReturnAddress.NewLogin(target) : null);
    }

    /// <summary>
    /// Writes a page whose script stores the text and opens the target. A redirect would not do: browsers send the session cookie only when a page of this member
    /// opens the target.
    /// </summary>
    /// <param name="user">The user of the ticket; null for the user whom the old page names.</param>
    /// <param name="login">Opened in place of the target if the browser's cookie is another user's; null if it cannot be.</param>
    private static async Task WriteAsync(HttpContext http, string page, string? user, string target, string? login)
    {
        AssetStore assets = http.RequestServices.GetRequiredService<AssetStore>();
        http.Response.ContentType = "text/html; charset=utf-8";
        await http.Response.WriteAsync(
            $"""
            <!DOCTYPE html>
            <html lang="en">
            <head><meta charset="utf-8" /><base href="{WebUtility.HtmlEncode(http.Request.PathBase)}/" /><meta name="color-scheme" content="light dark" /><title>WebEtcd</title><meta name="webetcd-page" content="
            """,
            http.RequestAborted);
        for (int start = 0; start < page.Length;)
        {
            int end = Math.Min(start + SliceCharacters, page.Length);
            end += end < page.Length && char.IsLowSurrogate(page[end]) ? 1 : 0;
            await http.Response.WriteAsync(WebUtility.HtmlEncode(page[start..end]), http.RequestAborted);
            start = end;
        }

        await http.Response.WriteAsync(
            $"""
            " /><meta name="webetcd-user" content="{WebUtility.HtmlEncode(user)}" />
            <meta name="webetcd-target" content="{WebUtility.HtmlEncode(target.TrimStart('/'))}" />
            <meta name="webetcd-login" content="{WebUtility.HtmlEncode(login)}" />
            <script src="{assets.Link(AssetBundle.Head.Path)}"></script><script src="{assets.Link(AssetBundle.Move.Path)}"></script></head>
            <body></body>
            </html>
            """,
            http.RequestAborted);
    }
}
