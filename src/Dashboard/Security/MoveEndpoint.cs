using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Errors;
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
    /// <summary>The field with which the page that <see cref="WriteAsync"/> writes asks the login for its session.</summary>
    public const string ReceiptField = "receipt";

    /// <summary>Encoding can make a text six times as long, so it is written in slices.</summary>
    private const int SliceCharacters = 4096;

    public static void MapMove(this IEndpointRouteBuilder endpoints)
    {
        // Pages ask this first, to learn whether a member serves pages, and which of its processes does.
        endpoints.MapGet(PageLinks.Move, static http =>
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
            http.Response.Headers.AccessControlExposeHeaders = PageGuard.ProcessHeader;
            return Task.CompletedTask;
        }).ExcludeFromDescription();
        endpoints.MapPost(PageLinks.Move, TakeOverAsync).WithMetadata(new LargeForm(MoveForm.MaxBytes)).ExcludeFromDescription();
    }

    /// <summary>Sets the cookie of a page that has moved here, unless the browser has, or may have, a valid session of another user.</summary>
    public static async Task BeginSessionAsync(HttpContext http, string receipt)
    {
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        string? token = http.RequestServices.GetRequiredService<ArrivingLogins>().Take(receipt);
        if (await PageSession.NameAsync(http, token) is not { } user)
        {
            return;
        }

        (string? present, EtcdError? refusal) = await PageSession.CheckAsync(http, PageSession.TokenOf(http));
        if (refusal is null ? (present ?? user) == user : PageSession.HasEnded(refusal))
        {
            await PageSession.BeginAsync(http, token!);
        }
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
        string? receipt = hasTicket && pass!.Token is { } token && (isMember || MemberOrigins.IsLoopback(sender))
            ? http.RequestServices.GetRequiredService<ArrivingLogins>().Add(token)
            : null;
        bool hasUsers = http.RequestServices.GetRequiredService<ICallerService>().IsAuthenticationEnabled;
        await WriteAsync(http, form.Page, hasTicket ? pass!.User : null, target, hasUsers ? ReturnAddress.NewLogin(target) : null, receipt);
    }

    /// <summary>
    /// Writes a page whose script stores the text and opens the target. A redirect would not do: browsers send the session cookie only when a page of this member
    /// opens the target.
    /// </summary>
    /// <param name="user">The user of the ticket; null for the user whom the old page names.</param>
    /// <param name="login">Opened in place of the target if the browser's cookie is another user's; null if it cannot be.</param>
    /// <param name="receipt">Stands for the login of the ticket; null if the ticket does not sign in.</param>
    private static async Task WriteAsync(HttpContext http, Stream page, string? user, string target, string? login, string? receipt)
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
            <meta name="webetcd-receipt" content="{receipt}" /><script src="{assets.Link(AssetBundle.Head.Path)}"></script></head>
            <body><p id="connection" role="status" hidden><span id="connection-text"></span></p>
            <link rel="preload" as="script" href="{assets.Link(AssetBundle.Move.Path)}" data-run /></body>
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
