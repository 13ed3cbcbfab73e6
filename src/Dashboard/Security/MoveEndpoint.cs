using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// Takes over a page whose node has stopped. The page sends a form with its ticket and its unsaved text, so neither of them is in an address. Both are accepted
/// only from pages of this cluster: browsers put the sender's origin into each such request, and no site can change that.
/// </summary>
internal static class MoveEndpoint
{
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
        endpoints.MapPost(PageLinks.Move, TakeOverAsync).WithMetadata(new LargeForm(MoveForm.MaxBytes)).ExcludeFromDescription();
    }

    private static async Task TakeOverAsync(HttpContext http)
    {
        string sender = http.Request.Headers.Origin.ToString();
        if (sender.Length == 0 || await MoveForm.ReadAsync(http.Request) is not { } form)
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            http.Response.ContentType = "text/plain; charset=utf-8";
            await http.Response.WriteAsync(
                $"A page moves with an Origin header and a multipart form of at most {MoveForm.MaxFields} fields.\n", http.RequestAborted);
            return;
        }

        string target = ReturnAddress.Of(form.To, ReturnAddress.MostCharactersOfMove) ?? PageLinks.RootPath;
        PagePass? pass = http.RequestServices.GetService<IPageTicketService>() is { } tickets ? await tickets.RedeemAsync(form.Ticket) : null;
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

        await WriteAsync(http, form.Page, hasTicket ? pass!.User : null, target, mayBeOtherUser ? ReturnAddress.NewLogin(target) : null);
    }

    /// <summary>
    /// Writes a page whose script stores the text and opens the target. A redirect would not do: browsers send the session cookie only when a page of this member
    /// opens the target.
    /// </summary>
    /// <param name="user">The user of the ticket; null for the user whom the old page names.</param>
    /// <param name="login">Opened in place of the target if the browser's cookie is another user's; null if it cannot be.</param>
    private static async Task WriteAsync(HttpContext http, Stream page, string? user, string target, string? login)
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
        await WriteEncodedAsync(http, page);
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

    private static async Task WriteEncodedAsync(HttpContext http, Stream page)
    {
        using StreamReader text = new(page, Encoding.UTF8, detectEncodingFromByteOrderMarks: false);
        char[] slice = new char[SliceCharacters + 1];
        for (int length; (length = await text.ReadBlockAsync(slice.AsMemory(..SliceCharacters), http.RequestAborted)) > 0;)
        {
            if (char.IsHighSurrogate(slice[length - 1]))
            {
                length += await text.ReadAsync(slice.AsMemory(length, 1), http.RequestAborted);
            }

            await http.Response.WriteAsync(WebUtility.HtmlEncode(new string(slice, 0, length)), http.RequestAborted);
        }
    }
}
