using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Controls;

/// <summary>The commands for this node and the signed-in user; in a console, for the cluster that it shows.</summary>
internal sealed class PageCommands(NavigationManager navigation, PageUser user, IConsoleService? console = null, ClientPortTls? tls = null)
{
    public ClientCommands Current => console?.Current is RunningSource source
        ? new(new Uri(navigation.BaseUri), source.User) { SourceFlags = source.EtcdctlFlags }
        : new(new Uri(navigation.BaseUri), user.Name) { Tls = tls ?? new() };

    /// <summary>A console serves no API, etcd has no REST API, and no client can read a backup.</summary>
    public bool CanReach(CommandTarget target) => console?.Current switch
    {
        null => true,
        RunningSource => target != CommandTarget.RestApi,
        _ => target == CommandTarget.Page,
    };
}
