using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Security;

/// <summary>The login: plain forms that need no script, because a live connection needs a signed-in user.</summary>
internal static class LoginEndpoints
{
    /// <summary>The field with which the user confirms that a sign-out may stop bulk operations.</summary>
    public const string StopField = "stop";

    /// <summary>The ID of the form with the Sign out button.</summary>
    public const string SignOutForm = "sign-out";

    /// <summary>The field of that form in which a dry run names its bulk operation; empty before the operation has started.</summary>
    public const string RunField = "run";

    /// <summary>In the address of the login after users have changed their own password, which ends their sessions.</summary>
    public const string NewPasswordField = "changed";

    public static void MapLogin(this IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGet(PageLinks.Login, ShowAsync).ExcludeFromDescription();
        endpoints.MapPost(PageLinks.Login, SignInAsync).ExcludeFromDescription();
        endpoints.MapPost(PageLinks.Logout, SignOutAsync).ExcludeFromDescription();
    }

    private static async Task ShowAsync(HttpContext http)
    {
        (string? user, EtcdError? refusal) = await PageSession.CheckAsync(http, PageSession.TokenOf(http));
        bool hasNewPassword = refusal is not null && http.Request.Query.ContainsKey(NewPasswordField);
        string? reason = hasNewPassword ? "Your password is changed. Sign in with the new one."
            : refusal == EtcdErrors.AuthOldRevision ? "Your session has ended, because users or roles have changed."
            : refusal == EtcdErrors.InvalidAuthToken ? "Your session has ended, or is valid only on another member."
            : refusal == EtcdErrors.PermissionDenied ? "Your session has ended, because its user was deleted."
            : null;
        string? returnTo = ReturnAddress.Of(http.Request.Query["to"]);
        if (!string.IsNullOrEmpty(user) && http.Request.Query.ContainsKey(ReturnAddress.NewLoginField))
        {
            await LoginPage.WriteFormAsync(
                http, returnTo, endReason: $"This browser is signed in here as {user}. Signing in as another user ends that session.", present: user);
            return;
        }

        await (user is null ? LoginPage.WriteFormAsync(http, returnTo, endReason: reason) : LoginPage.WriteSignedInAsync(http, user, returnTo));
    }

    private static async Task SignInAsync(HttpContext http)
    {
        if (!await IsOwnFormAsync(http))
        {
            return;
        }

        IFormCollection form = await http.Request.ReadFormAsync(http.RequestAborted);
        if (form[MoveEndpoint.ReceiptField] is [{ } receipt])
        {
            await MoveEndpoint.BeginSessionAsync(http, receipt);
            return;
        }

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
            await LoginPage.WriteFormAsync(http, returnTo, ErrorText.Of(error.Error), name: form["name"].ToString());
        }
    }

    private static async Task SignOutAsync(HttpContext http)
    {
        if (!await IsOwnFormAsync(http))
        {
            return;
        }

        IFormCollection form = await http.Request.ReadFormAsync(http.RequestAborted);
        if (!form.ContainsKey(StopField) && await FindRunningAsync(http) is { Length: > 0 } runs)
        {
            await LoginPage.WriteSignOutQuestionAsync(http, runs, AddressToStayAt(form, runs));
            return;
        }

        await PageSession.EndLoginAsync(http);
        PageSession.DeleteCookie(http);
        RedirectToGet(http, "/" + PageLinks.Login);
    }

    /// <summary>A page without a dry run opens again, with its drafts. Any other leads to a running operation, if possible to its own.</summary>
    internal static string? AddressToStayAt(IFormCollection form, UnfinishedRun[] running)
    {
        if (form[RunField] is not [_, ..] shown)
        {
            return ReturnAddress.Of(form["to"]);
        }

        UnfinishedRun run = running.LastOrDefault(each => shown.Contains(each.Mark.ToString())) ?? running[^1];
        return (run.IsMarked ? new ChangesAddress { Run = run.Mark } : new ChangesAddress(KeyText.Format(run.Folder))).Link;
    }

    /// <summary>Returns the user's bulk operations that any member is writing. It reads only this member's state, so it needs no quorum.</summary>
    private static async Task<UnfinishedRun[]> FindRunningAsync(HttpContext http)
    {
        if (PageSession.TokenOf(http) is not { } token || await PageSession.NameAsync(http, token) is not { } user)
        {
            return [];
        }

        try
        {
            IReadOnlyList<UnfinishedRun> runs = await http.RequestServices.GetRequiredService<RunService>().ListAsync(PageSession.CallOf(http, token));
            return [.. runs.Where(run => run.IsRunning && run.Record.User == user)];
        }
        catch (EtcdException)
        {
            // A sign-out must always work. An operation that it stops can be finished later.
            return [];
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
}
