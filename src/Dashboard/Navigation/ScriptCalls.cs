using Microsoft.JSInterop;

namespace WebEtcd.Dashboard.Navigation;

internal static class ScriptCalls
{
    /// <summary>
    /// Calls a script without waiting for the browser. Calls keep their order, but one that is lost with the connection is not repeated.
    /// A form that awaited such a call would stay disabled.
    /// </summary>
    public static void Post(this IJSRuntime script, string function, params object?[] arguments) => _ = CallAsync(script, function, arguments);

    private static async Task CallAsync(IJSRuntime script, string function, object?[] arguments)
    {
        try
        {
            await script.InvokeVoidAsync(function, arguments);
        }
        catch (Exception error) when (error is JSDisconnectedException or OperationCanceledException)
        {
            // The browser shows that its connection was lost.
        }
    }
}
