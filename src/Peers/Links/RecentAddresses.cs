using System.Globalization;
using System.Net;
using System.Text;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Links;

/// <summary>
/// The addresses at which this member has lately connected to the names of its peers. They outlast a restart: when two members move one
/// after the other, caches can have the old addresses of both, and neither could connect first. Thread-safe.
/// </summary>
internal sealed class RecentAddresses
{
    /// <summary>Longer than caches keep the name of a pod. Short, so that an older copy of the data directory contacts no member by address.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    /// <summary>A link that keeps breaking writes to the disk only this often.</summary>
    private static readonly TimeSpan RenewalTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly IPeerHandler _handler;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly List<Row> _rows = [];
    private Task? _saving;
    private bool _hasChanged;

    public RecentAddresses(IPeerHandler handler, TimeProvider time, ILogger logger)
    {
        _handler = handler;
        _time = time;
        _logger = logger;
        UseDisk(() => _rows.AddRange(Encoding.UTF8.GetString(handler.ReadAddresses()).Split('\n').Select(Row.Parse).OfType<Row>()));
    }

    private long NowSeconds => _time.GetUtcNow().ToUnixTimeSeconds();

    public IPAddress? Find(Uri url)
    {
        lock (_gate)
        {
            return _rows.Find(row => row.Name == url.Authority && IsYounger(row, Lifetime))?.Address;
        }
    }

    /// <summary>Does not wait for the disk.</summary>
    public void Add(Uri url, IPAddress address)
    {
        lock (_gate)
        {
            if (_rows.Exists(row => row.Name == url.Authority && row.Address.Equals(address) && IsYounger(row, RenewalTime)))
            {
                return;
            }

            _rows.RemoveAll(row => row.Name == url.Authority || !IsYounger(row, Lifetime));
            _rows.Add(new Row(url.Authority, address, NowSeconds));
            _hasChanged = true;
            _saving ??= LongWork.RunAsync(Save);
        }
    }

    public Task WaitForSaveAsync()
    {
        lock (_gate)
        {
            return _saving ?? Task.CompletedTask;
        }
    }

    /// <summary>The row may come from a machine whose clock is ahead.</summary>
    private bool IsYounger(Row row, TimeSpan age) => Math.Abs(NowSeconds - row.UnixSeconds) < age.TotalSeconds;

    private void Save()
    {
        while (TakeChange() is { } content)
        {
            UseDisk(() => _handler.WriteAddresses(content));
        }
    }

    private byte[]? TakeChange()
    {
        lock (_gate)
        {
            if (!_hasChanged)
            {
                _saving = null;
                return null;
            }

            _hasChanged = false;
            return Encoding.UTF8.GetBytes(string.Concat(_rows.Select(row => $"{row.Name} {row.Address} {row.UnixSeconds}\n")));
        }
    }

    private void UseDisk(Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            PeerLog.AddressesNotKept(_logger, e.Message);
        }
    }

    private sealed record Row(string Name, IPAddress Address, long UnixSeconds)
    {
        public static Row? Parse(string line) =>
            line.Split(' ') is [string name, string addressText, string secondsText, ..]
            && IPAddress.TryParse(addressText, out IPAddress? address)
            && long.TryParse(secondsText, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds)
                ? new Row(name, address, seconds)
                : null;
    }
}
