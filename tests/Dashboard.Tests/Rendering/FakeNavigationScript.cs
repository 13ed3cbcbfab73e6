using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;

namespace WebEtcd.Dashboard.Tests.Rendering;

/// <summary>Does what <c>webetcd.navigateFrom</c> does in a browser.</summary>
internal static class FakeNavigationScript
{
    public static void AddTo(BunitContext context) => context.JSInterop.SetupVoid("webetcd.navigateFrom", call =>
    {
        NavigationManager navigation = context.Services.GetRequiredService<NavigationManager>();
        if (call.Arguments is [string origin, string link, bool replace] && origin == navigation.Uri)
        {
            navigation.NavigateTo(link, replace: replace);
        }

        return true;
    }).SetVoidResult();
}
