using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Http2;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.ClientPort;

/// <summary>Opens the client port: REST, dashboard and gRPC on one clear-text address.</summary>
public static class ClientPortExtensions
{
    private const string LogCategory = "WebEtcd.ClientPort";

    /// <summary>
    /// Makes Kestrel listen on the addresses, each for HTTP/1.1 and for HTTP/2 with prior knowledge, with the limits of
    /// <paramref name="options"/> (which are those of the whole server). Port 0 takes a free port.
    /// An address that cannot be listened on fails the start with an <see cref="IOException"/> that names it.
    /// </summary>
    public static IWebHostBuilder ListenOnClientPort(this IWebHostBuilder builder, IReadOnlyList<EndPoint> endpoints, ClientPortOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        options ??= new ClientPortOptions();
        builder.ConfigureServices(services => services
            .AddSingleton(provider => new ClientPortListenerFactory(options, provider.GetRequiredService<ILoggerFactory>()))
            .AddSingleton<IConnectionListenerFactory>(provider => provider.GetRequiredService<ClientPortListenerFactory>())
            .AddSingleton(provider => new ClientPortBudget(
                OpenFileLimit.Current,
                OpenDescriptors.Count(),
                provider.GetRequiredService<ILoggerFactory>().CreateLogger(LogCategory),
                provider.GetService<ConnectionGuard>())));
        return builder.ConfigureKestrel(kestrel =>
        {
            ApplyLimits(kestrel, options);
            ILogger logger = kestrel.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger(LogCategory);
            TimeProvider time = kestrel.ApplicationServices.GetService<CoalescedTime>() ?? TimeProvider.System;
            ConnectionSlots slots = options.MaxConnections is { } maxConnections ? new ConnectionSlots(maxConnections, logger) : kestrel.ApplicationServices.GetRequiredService<ClientPortBudget>().Clients;
            foreach (EndPoint endpoint in endpoints)
            {
                var listener = new ClientPortListener(endpoint, options, slots, time, logger);
                kestrel.Listen(new ClientPortEndPoint(listener, ClientProtocol.Http1), listenOptions =>
                {
                    options.ConfigurePlainAddress?.Invoke(endpoint, listenOptions);
                    ConfigureEndpoint(listenOptions, HttpProtocols.Http1);
                });
                kestrel.Listen(new ClientPortEndPoint(listener, ClientProtocol.Http2), listenOptions =>
                {
                    options.ConfigurePlainAddress?.Invoke(endpoint, listenOptions);
                    ConfigureHttp2(listenOptions, options);
                });
            }
        });
    }

    /// <summary>The project's own HTTP/2 server handles these connections. Kestrel only accepts them.</summary>
    private static void ConfigureHttp2(ListenOptions listenOptions, ClientPortOptions options)
    {
        ConfigureEndpoint(listenOptions, HttpProtocols.Http2);
        var limits = options.ToHttp2Options();
        listenOptions.Run(connection => listenOptions.ApplicationServices.GetRequiredService<Http2Server>().ServeAsync(connection, limits));
    }

    internal static void ConfigureEndpoint(ListenOptions listenOptions, HttpProtocols protocols)
    {
        listenOptions.Protocols = protocols;
        if (listenOptions.ApplicationServices.GetService<ClientConnections>() is { } connections)
        {
            string protocol = protocols switch { HttpProtocols.Http1 => "HTTP/1.1", HttpProtocols.Http2 => "HTTP/2", _ => "TLS" };
            listenOptions.Use(next => async connection =>
            {
                ClientConnection clientConnection = connections.Open(connection, protocol);
                try
                {
                    await next(connection);
                }
                finally
                {
                    connections.Close(clientConnection);
                }
            });
        }
    }

    /// <summary>Makes Kestrel listen on the addresses, like the method for <see cref="IWebHostBuilder"/>.</summary>
    public static WebApplicationBuilder ListenOnClientPort(this WebApplicationBuilder builder, IReadOnlyList<EndPoint> endpoints, ClientPortOptions? options = null)
    {
        builder.WebHost.ListenOnClientPort(endpoints, options);
        return builder;
    }

    /// <summary>Sets the limits alone, for a server that listens in another way (TLS).</summary>
    public static void ApplyLimits(KestrelServerOptions kestrel, ClientPortOptions options)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowSynchronousIO = false;

        // A proxy that terminates TLS forwards the scheme of its client, which differs from that of this connection. The gRPC middleware corrects it.
        kestrel.AllowAlternateSchemes = true;

        KestrelServerLimits limits = kestrel.Limits;
        limits.MaxRequestBodySize = null; // The gateway and the gRPC reader limit each message.
        limits.RequestHeadersTimeout = options.RequestHeadersTimeout;
        limits.KeepAliveTimeout = options.IdleTimeout;

        // No minimum rate: a watcher may stop reading for a while, and only its own stream waits then.
        limits.MinResponseDataRate = null;

        limits.Http2.MaxStreamsPerConnection = options.MaxStreamsPerConnection;

        // A longer field ends the connection, instead of getting status 431. Forwarded fields are not compressed.
        limits.Http2.MaxRequestHeaderFieldSize = 2 * limits.MaxRequestHeadersTotalSize;

        // The own HTTP/2 server already holds a window of each request that it forwards, and the memory budget counts only one.
        limits.Http2.InitialStreamWindowSize = Http2Window.Initial;
        limits.Http2.InitialConnectionWindowSize = options.InitialConnectionWindowBytes;
        limits.Http2.KeepAlivePingDelay = options.KeepAlivePingDelay;
        limits.Http2.KeepAlivePingTimeout = options.KeepAlivePingTimeout;
    }
}
