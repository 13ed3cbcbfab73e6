using Grpc.Net.Client;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client.Calls;

/// <summary>The members of the cluster.</summary>
internal sealed class EndpointList : IDisposable
{
    private readonly HttpClient _http;
    private readonly GrpcChannelOptions _channelOptions;
    private readonly bool _isSecure;
    private readonly Endpoint[] _endpoints;
    private readonly Dictionary<Uri, Endpoint> _unlistedEndpoints = [];

    public EndpointList(EtcdClientOptions options)
    {
        _isSecure = options.HasCertificates;
        IReadOnlyList<Uri> addresses = EndpointAddresses.Parse(options.Endpoints, _isSecure);
        _http = new HttpClient(new SendRecorder(Transport.Create(options))) { Timeout = Timeout.InfiniteTimeSpan };
        // Responses can have any length. With an HttpClient instead of a handler, the channel does no load balancing of its own.
        _channelOptions = new GrpcChannelOptions { HttpClient = _http, MaxReceiveMessageSize = null, MaxSendMessageSize = null };
        _endpoints = [.. addresses.Select(address => new Endpoint(address, _channelOptions))];
    }

    public int Count => _endpoints.Length;

    public IReadOnlyList<Endpoint> All => _endpoints;

    /// <summary>Returns the endpoint with this address, and creates it if the options do not list it.</summary>
    /// <exception cref="ArgumentException">The address is invalid, or the text contains several addresses.</exception>
    public Endpoint GetByAddress(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        Uri wanted = EndpointAddresses.Parse(address, _isSecure) is [Uri single] ? single : throw new ArgumentException($"'{address}' contains several addresses", nameof(address));
        if (_endpoints.FirstOrDefault(endpoint => endpoint.Address == wanted) is { } known)
        {
            return known;
        }

        lock (_unlistedEndpoints)
        {
            return _unlistedEndpoints.TryGetValue(wanted, out Endpoint? unlisted) ? unlisted : _unlistedEndpoints[wanted] = new Endpoint(wanted, _channelOptions);
        }
    }

    public void Dispose()
    {
        lock (_unlistedEndpoints)
        {
            foreach (Endpoint endpoint in _endpoints.Concat(_unlistedEndpoints.Values))
            {
                endpoint.Dispose();
            }
        }

        _http.Dispose();
    }
}

/// <summary>The address of a member, and clients for its gRPC services.</summary>
internal sealed class Endpoint : IDisposable
{
    private readonly GrpcChannel _channelOptions;
    private CancellationTokenSource _left = new();

    public Endpoint(Uri address, GrpcChannelOptions options)
    {
        Address = address;
        _channelOptions = GrpcChannel.ForAddress(address, options);
        Keys = new KV.KVClient(_channelOptions);
        Leases = new Lease.LeaseClient(_channelOptions);
        Watches = new Watch.WatchClient(_channelOptions);
        Members = new Cluster.ClusterClient(_channelOptions);
        Users = new Auth.AuthClient(_channelOptions);
        Maintenance = new Maintenance.MaintenanceClient(_channelOptions);
    }

    public Uri Address { get; }

    public KV.KVClient Keys { get; }

    public Lease.LeaseClient Leases { get; }

    public Watch.WatchClient Watches { get; }

    public Cluster.ClusterClient Members { get; }

    public Auth.AuthClient Users { get; }

    public Maintenance.MaintenanceClient Maintenance { get; }

    /// <summary>Canceled the next time that the member is found not to serve while another one does.</summary>
    public CancellationToken Left => Volatile.Read(ref _left).Token;

    /// <summary>Ends the repeatable calls and the watches that wait for this member, so that they move on.</summary>
    public void Leave() => _ = Interlocked.Exchange(ref _left, new CancellationTokenSource()).CancelAsync();

    public void Dispose() => _channelOptions.Dispose();
}

/// <summary>Parses the list of endpoints in the options.</summary>
internal static class EndpointAddresses
{
    private const int DefaultPort = 2379;

    /// <summary>Parses addresses that are separated by commas. Addresses without a scheme get https if <paramref name="isSecure"/> is set.</summary>
    public static IReadOnlyList<Uri> Parse(string list, bool isSecure)
    {
        string[] parts = list.Split([',', ';'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return parts.Length == 0 ? throw new ArgumentException("no endpoint is given; an example is http://localhost:2379") : [.. parts.Select(part => ParseAddress(part, isSecure)).Distinct()];
    }

    private static Uri ParseAddress(string text, bool isSecure)
    {
        bool hasScheme = text.Contains("://", StringComparison.Ordinal);
        if (!Uri.TryCreate(hasScheme ? text : $"{(isSecure ? "https" : "http")}://{text}", UriKind.Absolute, out Uri? address) || address.Host.Length == 0)
        {
            throw new ArgumentException($"'{RemoveUserInfo(text)}' is not a valid endpoint; an example is http://localhost:2379");
        }

        if (address.Scheme != Uri.UriSchemeHttp && address.Scheme != Uri.UriSchemeHttps)
        {
            throw new ArgumentException($"the endpoint '{RemoveUserInfo(text)}' has the scheme '{address.Scheme}', but only http and https are supported");
        }

        if (address.UserInfo.Length > 0)
        {
            throw new ArgumentException($"the endpoint {address.Host} contains a user name: set User and Password of the options instead");
        }

        if (address.PathAndQuery != "/" || address.Fragment.Length > 0)
        {
            throw new ArgumentException($"the endpoint '{text}' has a path: an endpoint is a scheme, a host and a port");
        }

        // Uri does not tell a written port 80 or 443 from a missing one.
        bool hasPort = text.TrimEnd('/', ':').LastIndexOf(':') > text.LastIndexOf(']');
        return hasScheme || hasPort ? address : new UriBuilder(address) { Port = DefaultPort }.Uri;
    }

    // The text before an @ may contain a password.
    private static string RemoveUserInfo(string text) => text[(text.LastIndexOf('@') + 1)..];
}
