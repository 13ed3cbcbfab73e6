using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Primitives;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Clients;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>The caller, deadline and cancellation of one request, read from its headers.</summary>
internal sealed class GatewayCall : IDisposable
{
    /// <summary>Name of the JSON gateway in <see cref="CallContext.Api"/>.</summary>
    public const string Gateway = "gateway";

    private const string TimeoutHeader = "Grpc-Timeout";
    private const string MetadataToken = "Grpc-Metadata-Token";
    private const string MetadataAuthorization = "Grpc-Metadata-Authorization";
    private const string MetadataHasLeader = "Grpc-Metadata-Hasleader";
    private static readonly object PeerKey = new();

    private readonly CancellationTokenSource? _deadline;
    private readonly CancellationToken _aborted;
    private readonly ClientConnection? _connection;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly TimeSpan? _timeLimit;
    private readonly CancellationTokenRegistration _onStopping;
    private readonly CancellationToken _stopping;

    private GatewayCall(
        CallContext context,
        ClientConnection? connection,
        CancellationTokenSource? deadline,
        TimeSpan? timeLimit,
        CancellationToken aborted,
        CancellationToken stopping)
    {
        _connection = connection;
        Context = context;
        _deadline = deadline;
        _timeLimit = timeLimit;
        _aborted = aborted;
        _stopping = stopping;
        _onStopping = stopping.UnsafeRegister(static state => ((GatewayCall)state!).EndForStop(), this);
    }

    public CallContext Context { get; }

    /// <summary>Whether the client has closed the connection.</summary>
    public bool IsAborted => _aborted.IsCancellationRequested;

    /// <summary>Whether this is a long call, and the server stops.</summary>
    public bool IsServerStopping => _stopping.IsCancellationRequested;

    /// <summary>Whether the client's deadline has passed.</summary>
    public bool IsExpired => _deadline is { IsCancellationRequested: true } && !IsAborted;

    /// <param name="api">See <see cref="CallContext.Api"/>.</param>
    /// <param name="acceptsPassword">See <see cref="CallContext.AcceptsPassword"/>.</param>
    /// <param name="stopping">Cancels the call when the server stops. Pass it for <see cref="LongCalls"/>.</param>
    /// <exception cref="EtcdException">The timeout header is malformed.</exception>
    public static GatewayCall Open(HttpContext http, string? api = null, bool acceptsPassword = false, CancellationToken stopping = default)
    {
        IHeaderDictionary headers = http.Request.Headers;
        CancellationToken aborted = http.RequestAborted;
        CancellationTokenSource? deadline = null;
        bool hasTimeout = headers.TryGetValue(TimeoutHeader, out StringValues timeout);
        TimeSpan? timeLimit = hasTimeout ? ParseTimeout(timeout.ToString()) : null;
        if (hasTimeout || stopping.CanBeCanceled)
        {
            deadline = CancellationTokenSource.CreateLinkedTokenSource(aborted);
            if (timeLimit is { } wait)
            {
                deadline.CancelAfter(wait);
            }
        }

        IClientPeerFeature? peerFeature = http.Features.Get<IClientPeerFeature>();
        var connection = peerFeature as ClientConnection;
        CallOrigin? origin = connection?.OriginOf(ChangeSource.Rest, headers, forwardedFor: http.Features.Get<IForwardedClient>()?.Address);
        CallContext context = new()
        {
            Token = BearerToken.Parse(FindToken(http)),
            AcceptsPassword = acceptsPassword,
            RequireLeader = headers.TryGetValue(MetadataHasLeader, out StringValues leader) && leader == "true",
            Peer = peerFeature?.Peer ?? GetPeerAddress(http),
            Origin = NoteHeader.AddFromHttp(origin, headers),
            Api = api,
            Cancellation = deadline?.Token ?? aborted,
        };
        connection?.BeginCall(context.Token, context.CertificateUser, headers);
        return new GatewayCall(context, connection, deadline, timeLimit, aborted, stopping);
    }

    public void Dispose()
    {
        _onStopping.Dispose();
        _deadline?.Dispose();
        _connection?.EndCall();
    }

    private void EndForStop() => LongCalls.End(_deadline!, Stopwatch.GetElapsedTime(_startedAt), _timeLimit);

    private static TimeSpan ParseTimeout(string text) =>
        GrpcTimeout.Parse(text) ?? throw new EtcdException(StatusCode.InvalidArgument, "invalid grpc-timeout: " + text);

    private static string? FindToken(HttpContext http)
    {
        IHeaderDictionary headers = http.Request.Headers;
        if (headers.TryGetValue(MetadataToken, out StringValues token))
        {
            return token[0];
        }

        if (headers.Authorization is { Count: > 0 } authorization)
        {
            return authorization[0];
        }

        if (headers.TryGetValue(MetadataAuthorization, out StringValues metadata))
        {
            return metadata[0];
        }

        return http.WebSockets.IsWebSocketRequest ? FindWebSocketToken(http) : null;
    }

    // Browsers cannot set headers on a WebSocket, so scripts send the token as a subprotocol: "Bearer, <token>".
    private static string? FindWebSocketToken(HttpContext http)
    {
        IList<string> protocols = http.WebSockets.WebSocketRequestedProtocols;
        return protocols is ["Bearer", var token, ..] ? token : null;
    }

    // Caches the formatted address of an HTTP/1 connection.
    private static string GetPeerAddress(HttpContext http)
    {
        if (!HttpProtocol.IsHttp11(http.Request.Protocol) || http.Features.Get<IConnectionItemsFeature>() is not { } connection)
        {
            return FormatAddress(http.Connection);
        }

        if (connection.Items.TryGetValue(PeerKey, out object? cachedAddress))
        {
            return (string)cachedAddress!;
        }

        string peer = FormatAddress(http.Connection);
        connection.Items[PeerKey] = peer;
        return peer;
    }

    private static string FormatAddress(ConnectionInfo connection)
    {
        IPAddress? address = connection.RemoteIpAddress;
        if (address is null)
        {
            return "";
        }

        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]:{connection.RemotePort}" : $"{address}:{connection.RemotePort}";
    }
}
