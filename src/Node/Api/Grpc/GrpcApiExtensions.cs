using WebEtcd.Http2;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Adds the gRPC API to a host.</summary>
public static class GrpcApiExtensions
{
    /// <summary>Registers the gRPC API. Its services are resolved when the pipeline is built.</summary>
    public static IServiceCollection AddGrpcApi(this IServiceCollection services, Action<GrpcApiOptions>? configure = null)
    {
        var options = new GrpcApiOptions();
        configure?.Invoke(options);

        // Disables the two log lines that the host writes for each call, because writing them takes longer than the call.
        services.AddLogging(logging => logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None));
        return services
            .AddSingleton(provider =>
            {
                options.Memory = provider.GetService<ClientMemory>() ?? options.Memory;
                return options;
            })
            .AddSingleton(provider => new SlowCallLog(CreateLogger(provider), TimeProvider.System))
            .AddSingleton(provider => new GrpcMethodTable(GrpcBindings.Bind(provider)))
            .AddSingleton(CreateServer);
    }

    /// <summary>Handles gRPC requests. Add it first, before an explicit <c>UseRouting</c>, so that calls pass no other middleware.</summary>
    public static IApplicationBuilder UseGrpcApi(this IApplicationBuilder app)
    {
        return app.Use(next => CreateMiddleware(next, app.ApplicationServices).InvokeAsync);
    }

    /// <summary>Serves the gRPC calls of HTTP/2 connections. They skip the host's pipeline.</summary>
    private static Http2Server CreateServer(IServiceProvider provider)
    {
        ILogger logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("WebEtcd.Http2");
        TimeProvider time = provider.GetService<CoalescedTime>() ?? TimeProvider.System;
        return new Http2Server(CreateMiddleware(static _ => Task.CompletedTask, provider).InvokeAsync, time, logger);
    }

    private static GrpcMiddleware CreateMiddleware(RequestDelegate next, IServiceProvider provider) => new(
        next,
        provider.GetRequiredService<GrpcMethodTable>(),
        provider.GetRequiredService<GrpcApiOptions>(),
        CreateLogger(provider),
        provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping)
    {
        Spans = provider.GetService<RequestSpans>(),
        SlowCalls = provider.GetRequiredService<SlowCallLog>(),
        Node = provider.GetService<INodeHealth>(),
        HealthOnly = provider.GetService<HealthOnlyConnections>(),
    };

    private static ILogger CreateLogger(IServiceProvider provider) => provider.GetRequiredService<ILoggerFactory>().CreateLogger("WebEtcd.Grpc");
}

/// <summary>Limits of the gRPC API.</summary>
public sealed class GrpcApiOptions
{
    /// <summary>Bytes by which a message may exceed <see cref="MaxRequestBytes"/>, as in etcd.</summary>
    internal const int OverheadBytes = 512 * 1024;

    /// <summary>Maximum size of a request in bytes (etcd's <c>--max-request-bytes</c>). Default 1.5 MiB.</summary>
    public int MaxRequestBytes { get; set; } = 3 * 512 * 1024;

    /// <summary>Maximum number of operations in a transaction (etcd's <c>--max-txn-ops</c>).</summary>
    public int MaxTxnOps { get; set; } = 128;

    /// <summary>Maximum number of open calls per connection; further calls are refused. Limits the memory that one client can use. Default 16384.</summary>
    public int MaxCallsPerConnection { get; set; } = LimitOptions.MaxCallsPerConnection;

    /// <summary>Unary calls that take longer than this are logged; zero turns the log messages off. Default 300 ms.</summary>
    public TimeSpan SlowCall { get; set; } = TimeSpan.FromMilliseconds(300);

    /// <summary>Whether the common name of a client's certificate is the calling user (etcd's <c>--client-cert-auth</c>). Default: false.</summary>
    public bool CertificatesNameUsers { get; set; }

    internal ClientMemory Memory { get; set; } = ClientMemory.CreateDefault();

    /// <summary>Adds headers to the responses of each call; null for none.</summary>
    internal Action<IHeaderDictionary>? AddHeaders { get; set; }

    /// <summary>Maximum size of a received message in bytes, before and after decompression.</summary>
    internal int MaxReceiveMessageBytes => MaxRequestBytes + OverheadBytes;
}
