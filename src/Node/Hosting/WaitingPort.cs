using System.Net;
using System.Net.Security;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Hosting.Tls;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// The client and metrics addresses of a process that waits to join: it is alive, not ready, and says why. They serve only HTTP/1.1, so that
/// gRPC clients fail to connect and use another member.
/// </summary>
internal sealed class WaitingPort(WebApplication app) : IAsyncDisposable
{
    private const int MaxConnections = 256;
    private const int Unavailable = StatusCodes.Status503ServiceUnavailable;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(200);

    /// <exception cref="IOException">An address cannot be bound.</exception>
    public static async Task<WaitingPort> OpenAsync(NodeOptions options, NodeTls tls, Func<JoinReason> reason)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        Uri[] urls = [.. options.Member.ListenClientUrls.Concat(options.Metrics.ListenUrls).Where(url => !UrlText.IsSocket(url) && url.Port != 0).Distinct()];
        builder.Services.AddSingleton(tls);
        builder.Services.AddSingleton<IHostLifetime>(new NoSignals());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            foreach (Uri url in urls)
            {
                Listen(kestrel, url, urls);
            }
        });
        WebApplication app = builder.Build();
        app.Run(http => AnswerAsync(http, options.Member.Name, reason()));
        try
        {
            // Without an address, Kestrel would listen on its default port.
            await (urls.Length > 0 ? app.StartAsync() : Task.CompletedTask);
            return new WaitingPort(app);
        }
        catch (Exception error) when (error is IOException or System.Net.Sockets.SocketException)
        {
            await app.DisposeAsync();
            throw new IOException($"cannot listen for clients on {string.Join(',', UrlText.Of(urls))}: {error.Message}", error);
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await app.StopAsync(timeout.Token);
        await app.DisposeAsync();
    }

    private static void Listen(KestrelServerOptions kestrel, Uri url, Uri[] allUrls)
    {
        void Configure(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http1;
            if (UrlText.IsEncrypted(url))
            {
                listen.Encrypt([SslApplicationProtocol.Http11]);
            }
        }

        if (IPAddress.TryParse(url.DnsSafeHost, out _))
        {
            kestrel.Listen(ListenAddresses.Of([url])[0], Configure);
        }
        else if (!allUrls.Any(other => other.Port == url.Port && other.IsLoopback && other.HostNameType != UriHostNameType.Dns))
        {
            // Tolerates a machine without an IPv6 loopback address.
            kestrel.ListenLocalhost(url.Port, Configure);
        }
    }

    private static Task AnswerAsync(HttpContext http, string name, JoinReason reason)
    {
        string title = $"{name} waits to join";
        string text = $"{title}. {reason.Cause} What to do: {reason.NextStep}";
        PathString path = http.Request.Path;
        if (path.StartsWithSegments("/livez", StringComparison.Ordinal))
        {
            return PlainText.WriteAsync(http, StatusCodes.Status200OK, "ok\n");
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
                ["topic"] = "members",
                ["title"] = title,
                ["cause"] = reason.Cause,
                ["next_step"] = reason.NextStep,
            };
            return WriteJsonAsync(http, StatusCodes.Status200OK, new JsonObject { ["member"] = name, ["findings"] = new JsonArray(finding) });
        }

        if (path.StartsWithSegments("/v3", StringComparison.Ordinal) || path.StartsWithSegments("/api", StringComparison.Ordinal))
        {
            return WriteJsonAsync(http, Unavailable, new JsonObject { ["code"] = (int)Shared.Errors.StatusCode.Unavailable, ["message"] = text });
        }

        // A browser loads the page again, and so reaches the dashboard when the member has started.
        http.Response.Headers["Refresh"] = "5";
        return PlainText.WriteErrorAsync(http, Unavailable, $"{title}.\n\n{reason.Cause}\n\nWhat to do: {reason.NextStep}");
    }

    private static Task WriteJsonAsync(HttpContext http, int status, JsonObject body) =>
        PlainText.WriteAsync(http, status, Encoding.UTF8.GetString(JsonText.Of(body)), "application/json");

    /// <summary>Replaces the default lifetime, which handles signals: <see cref="StopSignals"/> does that for the whole process.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
