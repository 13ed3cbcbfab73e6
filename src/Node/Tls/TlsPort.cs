using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using WebEtcd.Http2;
using WebEtcd.Logic.Messages;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Clients;

namespace WebEtcd.Node.Tls;

/// <summary>The client port with TLS: REST, dashboard and gRPC on one address. ALPN selects the protocol.</summary>
internal static class TlsPort
{
    private static readonly List<SslApplicationProtocol> Protocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    public static void ListenOnTlsPort(this WebApplicationBuilder builder, IReadOnlyList<EndPoint> endpoints, ClientPortOptions options) =>
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (EndPoint endpoint in endpoints)
            {
                ConnectionSlots slots = kestrel.ApplicationServices.GetRequiredService<ClientPortBudget>().Clients;
                var address = new BoundedEndPoint(endpoint, slots) { IsEncrypted = true };
                kestrel.Listen(address, listenOptions => Configure(listenOptions, options.ToHttp2Options()));
            }
        });

    public static void Encrypt(this ListenOptions listenOptions, List<SslApplicationProtocol> protocols)
    {
        PortTls context = listenOptions.ApplicationServices.GetRequiredService<NodeTls>().Client
            ?? throw new InvalidOperationException("An https address needs a certificate.");
        listenOptions.Use(static next => connection => TlsShutdown.AwaitAsync(connection, next));
        listenOptions.Use(static next => connection => LimitHandshakeAsync(connection, next));
        listenOptions.UseHttps(new TlsHandshakeCallbackOptions
        {
            // Kestrel's timeout would count a pause of the node.
            HandshakeTimeout = TimeSpan.FromDays(1),
            OnConnection = connection => ValueTask.FromResult(context.ForServer(connection.Connection.RemoteEndPoint, comparesAddress: false, protocols)),
        });
        listenOptions.Use(static next => connection =>
        {
            connection.Features.GetRequiredFeature<CountedTimeout>().Dispose();
            return TlsShutdown.SendAsync(connection, next);
        });
        if (context.WatchesConnections)
        {
            listenOptions.Use(next => connection => WatchAsync(context, connection, next));
        }
    }

    /// <summary>The middleware behind the handshake ends the timeout.</summary>
    private static async Task LimitHandshakeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using CountedTimeout timeout = new(HandshakeTimeout, TimeProvider.System);
        timeout.Expired.Register(() => connection.Abort(new ConnectionAbortedException("the TLS handshake did not end in time")));
        connection.Features.Set(timeout);
        await next(connection);
    }

    private static async Task WatchAsync(PortTls context, ConnectionContext connection, ConnectionDelegate next)
    {
        X509Certificate2? certificate = connection.Features.GetRequiredFeature<ITlsConnectionFeature>().ClientCertificate;
        bool hasEnded = false;
        context.Watch(certificate, context.SigningAuthority, new ConnectionControl(connection.Abort, () => Volatile.Read(ref hasEnded)));
        try
        {
            await next(connection);
        }
        finally
        {
            Volatile.Write(ref hasEnded, true);
        }
    }

    private static void Configure(ListenOptions listenOptions, Http2Options limits)
    {
        ClientPortExtensions.ConfigureEndpoint(listenOptions, HttpProtocols.Http1AndHttp2);
        listenOptions.Use(static next => connection =>
        {
            if (connection.Features.Get<IClientPeerFeature>() is null)
            {
                connection.Features.Set<IClientPeerFeature>(new ClientPeerFeature(ClientConnections.TextOf(connection.RemoteEndPoint)));
            }

            Socket socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
            var records = new RecordWriter(connection.Transport.Output, socket);
            connection.Features.Set(records);
            connection.Transport = new DuplexPipe(connection.Transport.Input, records);
            return next(connection);
        });
        listenOptions.Encrypt(Protocols);
        listenOptions.Use(next =>
        {
            var kestrel = new Http2Fallback(GrpcContentType.IsGrpc, next);
            return connection => ServeAsync(connection, listenOptions.ApplicationServices, limits, kestrel);
        });
    }

    /// <summary>Kestrel gets HTTP/1.1. The project's own server gets HTTP/2, and passes each request that is not gRPC on to Kestrel.</summary>
    private static Task ServeAsync(ConnectionContext connection, IServiceProvider services, Http2Options limits, Http2Fallback kestrel)
    {
        bool isHttp2 = connection.Features.GetRequiredFeature<ITlsApplicationProtocolFeature>().ApplicationProtocol.Span.SequenceEqual("h2"u8);
        if (connection.Features.Get<IClientPeerFeature>() is ClientConnection clientConnection)
        {
            clientConnection.Protocol = isHttp2 ? "HTTP/2 over TLS" : "HTTP/1.1 over TLS";
        }

        if (!isHttp2)
        {
            connection.Features.GetRequiredFeature<RecordWriter>().UsePipe();
            return kestrel.ServeAsync(connection);
        }

        // The first read keeps the certificate. A call may ask for it after the TLS stream was disposed.
        _ = connection.Features.GetRequiredFeature<ITlsConnectionFeature>().ClientCertificate;
        return services.GetRequiredService<Http2Server>().ServeAsync(connection, limits, kestrel);
    }
}

/// <summary>
/// Closes a TLS connection in order: sends the closing message, then reads until the client has closed its side. Closing a socket with unread bytes would reset the
/// connection, which clients report as an error.
/// </summary>
internal static class TlsShutdown
{
    /// <summary>A writer that is completed with an error drops its bytes.</summary>
    private static readonly IOException Closed = new("the TLS connection is closed");

    /// <summary>Sends the closing message after the last response. Belongs after the TLS middleware.</summary>
    public static async Task SendAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            await next(connection);
        }
        finally
        {
            if (connection.Features.Get<ISslStreamFeature>()?.SslStream is { } stream)
            {
                await ShutdownAsync(stream);

                // An aborted response can leave bytes in this writer. Kestrel would try to send them now, and log an error.
                await connection.Transport.Output.CompleteAsync(Closed);
            }
        }
    }

    /// <summary>Waits until the client has closed its side, with a timeout. Belongs before the TLS middleware.</summary>
    public static async Task AwaitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        // The TLS middleware replaces the transport.
        PipeReader input = connection.Transport.Input;
        await next(connection);
        await LingeringClose.AwaitAsync(input);
    }

    private static async Task ShutdownAsync(SslStream stream)
    {
        try
        {
            await stream.ShutdownAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // The client has disconnected, or the HTTP/2 server has already sent the message.
        }
    }
}
