using Microsoft.JSInterop;

namespace WebEtcd.Dashboard.Security;

/// <summary>Leaves a live page for the login.</summary>
internal static class LoginScript
{
    /// <summary>
    /// Use it in place of <c>NavigateTo</c> with <c>forceLoad</c>: that waits for an answer of the page that it unloads, and logs an error when none comes.
    /// </summary>
    /// <param name="returnTo">The page to open after the login; null for the overview.</param>
    public static async Task OpenLoginAsync(this IJSRuntime script, string? returnTo)
    {
        try
        {
            await script.InvokeVoidAsync("webetcd.openLogin", ReturnAddress.Login(returnTo));
        }
        catch (Exception error) when (error is JSDisconnectedException or OperationCanceledException)
        {
            // The page has gone already.
        }
    }
}
