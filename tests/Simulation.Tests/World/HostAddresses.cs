namespace WebEtcd.Simulation.Tests.World;

/// <summary>The addresses and names of simulated hosts. Host 1 begins with the address 10.0.0.1; a host may get another address later.</summary>
internal sealed class HostAddresses
{
    private readonly Dictionary<string, ulong> _hosts = [];
    private readonly Dictionary<ulong, string> _addresses = [];

    public static string FirstAddressOf(ulong host) => $"10.0.0.{host}";

    public static string UrlOf(string addressOrName) => $"http://{addressOrName}:2380";

    public string AddressOf(ulong host) => _addresses[host];

    /// <summary>The host with this address or name; 0 if it leads to no host.</summary>
    public ulong HostOf(string addressOrName) => _hosts.GetValueOrDefault(addressOrName);

    public void AddName(ulong host, string name) => _hosts[name] = host;

    public void RemoveName(string name) => _hosts.Remove(name);

    /// <summary>Gives a host an address. Its previous address becomes free.</summary>
    public void Assign(ulong host, string address)
    {
        if (_addresses.TryGetValue(host, out string? previous) && HostOf(previous) == host)
        {
            _hosts.Remove(previous);
        }

        _addresses[host] = address;
        _hosts[address] = host;
    }
}
