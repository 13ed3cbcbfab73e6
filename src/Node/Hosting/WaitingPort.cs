using System.Net;
using System.Net.Security;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// The client and metrics addresses of a process that waits to join: it is alive, not ready, and says why. They serve only HTTP/1.1, so that
/// gRPC clients fail to connect and use another member. Thread-safe.
/// </summary>
internal sealed class WaitingPort(NodeOptions options, NodeTls tls)
{
    /// <summary>For each address.</summary>
    private const int MaxConnections = 256;
    private const int MaxBufferBytes = 64 << 10;
    private const int Unavailable = StatusCodes.Status503ServiceUnavailable;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Task<WebApplication>? _opening;
    private bool _isClosed;
    private volatile JoinReason _reason = JoinReasons.CatchingUp;

    public JoinReason Reason
    {
        get => _reason;
        set
        {
            _reason = value;
            SystemdSocket.OfProcess.ReportWaiting($"{value.Cause} What to do: {value.NextStep}");
        }
    }

    /// <summary>Whether <c>/health?serializable=true</c> succeeds, as on a running member without a quorum.</summary>
    public bool IsHealthyAlone { get; set; }

    /// <summary>The process that waits to join. It alone knows whether the data directory is empty.</summary>
    public IApplicant? Process { get; set; }

    /// <summary>Does nothing if the addresses are open, or were closed.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public Task OpenAsync()
    {
        lock (_gate)
        {
            return _isClosed ? Task.CompletedTask : _opening ??= Task.Run(ListenAsync);
        }
    }

    /// <summary>Frees the addresses for the node.</summary>
    public async Task CloseAsync()
    {
        Task<WebApplication>? opening;
        lock (_gate)
        {
            _isClosed = true;
            opening = _opening;
            _opening = null;
        }

        await Task.WhenAny(opening ?? Task.CompletedTask);
        if (opening is { IsCompletedSuccessfully: true })
        {
            await using WebApplication app = await opening;
            using var timeout = new CancellationTokenSource(StopTimeout);
            await app.StopAsync(timeout.Token);
        }
    }

    private async Task<WebApplication> ListenAsync()
    {
        Uri[] urls = [.. options.Member.ListenClientUrls.Concat(options.Metrics.ListenUrls).Where(url => !UrlText.IsSocket(url) && url.Port != 0)];
        WebApplication app = Build(urls);
        try
        {
            // Without an address, Kestrel would listen on its default port.
            await (urls.Length > 0 ? app.StartAsync() : Task.CompletedTask);
            return app;
        }
        catch (Exception error) when (error is IOException or System.Net.Sockets.SocketException)
        {
            await app.DisposeAsync();
            throw new IOException($"cannot listen for clients on {string.Join(',', UrlText.Of(urls))}: {error.Message}", error);
        }
    }

    private WebApplication Build(Uri[] urls)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSingleton(tls);
        builder.Services.AddSingleton<IHostLifetime>(new NoSignals());
        builder.Services.Configure<SocketTransportOptions>(sockets => sockets.MaxReadBufferSize = MaxBufferBytes);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.KeepAliveTimeout = RequestTimeout;
            kestrel.Limits.RequestHeadersTimeout = RequestTimeout;

            // Two URLs may mean one address, as the wildcards of both IP versions do.
            HashSet<IPEndPoint> taken = [];
            foreach (Uri url in urls)
            {
                foreach (IPEndPoint address in LocalAddresses.Of(url).Where(taken.Add))
                {
                    kestrel.Listen(address, listen => Configure(listen, url));
                }
            }
        });

        WebApplication app = builder.Build();
        var rules = new GatewayApiOptions();
        ApiHosting.SetBrowserRules(rules, options);
        var guard = new ClientPortGuard(rules);
        app.Use(static (http, next) =>
        {
            // Idle connections of clients would otherwise take all places, and probes would fail.
            http.Response.Headers.Connection = "close";
            return next(http);
        });
        app.Use(next => new ProxyMiddleware(next, options.Proxy.Trusted, options.Proxy.BasePath).InvokeAsync);
        app.UseMetricsPort();
        app.Run(http => guard.TryRespond(http, out Task refusal) ? refusal : AnswerAsync(http, options.Member.Name, Reason));
        return app;
    }

    private void Configure(ListenOptions listen, Uri url)
    {
        if (!options.Member.ListenClientUrls.Contains(url))
        {
            MetricsPort.ConfigureEndpoint(listen, UrlText.IsEncrypted(url));
            return;
        }

        listen.Protocols = HttpProtocols.Http1;
        if (UrlText.IsEncrypted(url))
        {
            listen.Encrypt([SslApplicationProtocol.Http11]);
        }
    }

    private Task AnswerAsync(HttpContext http, string name, JoinReason reason)
    {
        string title = $"{name} waits to join";
        string text = $"{title}. {reason.Cause} What to do: {reason.NextStep}";
        PathString path = http.Request.Path;
        if (path.StartsWithSegments("/livez", StringComparison.Ordinal))
        {
            return PlainText.WriteAsync(http, StatusCodes.Status200OK, "ok\n");
        }

        // The guard lets any web site read this probe, and the reason names addresses and paths.
        if (path == "/readyz" && http.Request.Headers.Origin.Count > 0)
        {
            return PlainText.WriteErrorAsync(http, Unavailable, "not ready");
        }

        if (path == "/health" && IsHealthyAlone && http.Request.Query["serializable"] == "true")
        {
            return WriteJsonAsync(http, StatusCodes.Status200OK, new JsonObject { ["health"] = "true", ["reason"] = "" });
        }

        if (path == "/health")
        {
            return WriteJsonAsync(http, Unavailable, new JsonObject { ["health"] = "false", ["reason"] = text });
        }

        if (path == "/api/v1/findings")
        {
            JsonNode finding = new JsonObject
            {
                ["level"] = "warning",
                ["code"] = FindingCodes.ProcessWaits.Name,
                ["topic"] = "members",
                ["title"] = title,
                ["cause"] = reason.Cause,
                ["next_step"] = reason.NextStep,
            };
            bool isEmpty = Process is Applicant { IsEmpty: true };
            var body = new JsonObject
            {
                ["member"] = name,
                ["empty"] = isEmpty,
                ["peerUrls"] = new JsonArray([.. UrlText.Of(options.Member.InitialAdvertisePeerUrls).Select(url => JsonValue.Create(url))]),
                ["findings"] = new JsonArray(finding),
            };
            return WriteJsonAsync(http, StatusCodes.Status200OK, body);
        }

        if (path.StartsWithSegments(UndecodedPath.Root, StringComparison.Ordinal))
        {
            return ProblemResponse.WriteAsync(http, new Problem(Unavailable, "unavailable", text));
        }

        if (path.StartsWithSegments("/v3", StringComparison.Ordinal))
        {
            return WriteJsonAsync(http, Unavailable, new JsonObject { ["code"] = (int)Shared.Errors.StatusCode.Unavailable, ["message"] = text });
        }

        // A browser loads the page again, and so reaches the dashboard when the member has started.
        http.Response.Headers["Refresh"] = "5";
        return PlainText.WriteErrorAsync(http, Unavailable, $"{title}.\n\n{reason.Cause}\n\nWhat to do: {reason.NextStep}");
    }

    private static Task WriteJsonAsync(HttpContext http, int status, JsonObject body) =>
        PlainText.WriteAsync(http, status, Encoding.UTF8.GetString(JsonText.Of(body)), "application/json");
}
