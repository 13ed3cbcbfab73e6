using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// The connections to <see cref="Options.MemberOptions.HealthOnlyUrls"/>. They have no certificate, so only authentication keeps them from
/// the keys. Thread-safe.
/// </summary>
internal sealed class HealthOnlyConnections
{
    public static readonly EtcdError Refusal = new(
        StatusCode.PermissionDenied,
        "This port of --listen-client-http-urls serves only health, version and metrics, because client certificates are required, "
        + "--enable-grpc-gateway is false and authentication is disabled. Use an https URL with a client certificate, or enable "
        + "authentication. To open this port on purpose, move its URL to --listen-client-urls.");

    private readonly ConcurrentDictionary<ConnectionContext, bool> _open = new();
    private readonly AuthStore _auth;

    public HealthOnlyConnections(AuthStore auth)
    {
        _auth = auth;
        auth.Changed += CloseIfUnprotected;
    }

    /// <summary>Whether a request may ask only for health, version and metrics.</summary>
    public bool Restricts(HttpContext http) => http.Features.Get<HealthOnlyConnections>() is not null && !_auth.IsEnabled;

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Features.Set(this);
        _open[connection] = true;
        try
        {
            await next(connection);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }
    }

    /// <summary>An open watch stream or dashboard page makes no further request, and would get all keys from now on.</summary>
    private void CloseIfUnprotected(AuthState before, AuthState after)
    {
        if (before.IsEnabled && !after.IsEnabled)
        {
            foreach (ConnectionContext connection in _open.Keys)
            {
                connection.Abort(new ConnectionAbortedException("authentication was disabled"));
            }
        }
    }
}
