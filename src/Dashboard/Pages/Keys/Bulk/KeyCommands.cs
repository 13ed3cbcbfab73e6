using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>The open key, or else the open folder, as a link and as commands for curl and etcdctl.</summary>
internal sealed class KeyCommands(KeysAddress address)
{
    private byte[] Key => address.Key ?? address.Prefix;

    private string? Revision => address.Revision > 0 ? address.Revision.ToString(CultureInfo.InvariantCulture) : null;

    /// <summary>The item of a menu that shows the commands. A console has no REST API, and a backup has no server.</summary>
    public static string MenuText(ConsoleSubject? subject) => subject switch
    {
        null => "Copy as link, curl, etcdctl…",
        OpenedBackup => "Copy as link…",
        _ => "Copy as link, etcdctl…",
    };

    public string Link(ClientCommands commands) => $"{commands.Address}/{address.Link.TrimStart('/')}";

    public string Curl(ClientCommands commands) =>
        commands.Curl(ClientCommands.PathOf("keys", Key, address.Key is null ? "prefix" : null, Revision is null ? null : "revision=" + Revision));

    /// <summary>The etcdctl command; null for a key with a zero byte, which a command line cannot contain.</summary>
    public string? Etcdctl(ClientCommands commands) => ShellText.Quote(Key) is { } key
        ? commands.Etcdctl($"get {(address.Key is null ? "--prefix " : "")}{(Revision is null ? "" : $"--rev={Revision} ")}-- {key}")
        : null;
}
