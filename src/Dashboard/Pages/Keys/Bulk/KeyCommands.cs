using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>The open key, or else the open folder, as a link and as commands for curl and etcdctl.</summary>
internal sealed class KeyCommands(KeysAddress address)
{
    /// <summary>The REST request that reads the key, or all keys below the folder.</summary>
    public string ReadPath =>
        ClientCommands.PathOf("keys", Key, address.Key is null ? "prefix" : null, ClientCommands.Parameter("revision", address.Revision));

    private byte[] Key => address.Key ?? address.Prefix;

    private string? Revision => address.Revision > 0 ? address.Revision.ToString(CultureInfo.InvariantCulture) : null;

    public string Link(ClientCommands commands) => $"{commands.Address}/{address.Link.TrimStart('/')}";

    public string Curl(ClientCommands commands) => commands.Curl(ReadPath);

    /// <summary>The etcdctl command; null for a key with a zero byte, which a command line cannot contain.</summary>
    public string? Etcdctl(ClientCommands commands) => ShellText.Quote(Key) is { } key
        ? commands.Etcdctl($"get {(address.Key is null ? "--prefix " : "")}{(Revision is null ? "" : $"--rev={Revision} ")}-- {key}")
        : null;
}
