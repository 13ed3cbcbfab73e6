using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Tests.Rest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>A complete member with authentication, and with gRPC and the REST API on a port. alice may write all scenes.</summary>
internal sealed class WriteMember(AuthNode node, WebApplication port, CallContext root, CallContext alice) : IAsyncDisposable
{
    public const string Scenes = "/scenes/";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public AuthNode Node => node;

    public EtcdStateMachine Machine => node.Runtime.State.Machine;

    public CallContext Root => root;

    public CallContext Alice => alice;

    public string Url => port.Urls.First();

    /// <param name="node">The caller disposes it.</param>
    public static async Task<WriteMember> StartAsync(AuthNode node)
    {
        await node.AddUserAsync("alice", "apw");
        await node.GrantAsync("alice", (Permission.Types.Type.Readwrite, Scenes, WriteScene.EndOf(Scenes)));
        await node.EnableAsync();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.ListenOnClientPort([new IPEndPoint(IPAddress.Loopback, 0)], new ClientPortOptions());
        builder.Services.AddGrpcApi().AddRestApiOf(node);
        WebApplication port = builder.Build();
        port.UseGrpcApi();
        port.UseUndecodedPaths();
        port.UseRestApi();
        await port.StartAsync();
        return new WriteMember(node, port, await node.LoginAsync("root", "rpw"), await node.LoginAsync("alice", "apw"));
    }

    /// <summary>Calls the REST API. Returns its answer, and the ID of the run that it has started.</summary>
    public async Task<(WriteAnswer Answer, string? Run)> SendAsync(HttpMethod method, string path, byte[]? body, CallContext caller)
    {
        using HttpRequestMessage request = new(method, $"{Url}/api/v1/{path}");
        request.Content = body is null ? null : new ByteArrayContent(body);
        request.Headers.TryAddWithoutValidation("Authorization", caller.Token);
        request.Headers.Add("Etcd-Note", Uri.EscapeDataString(caller.Note));
        using HttpResponseMessage response = await _http.SendAsync(request);
        var json = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync());
        string? run = response.Headers.TryGetValues("Etcd-Run", out IEnumerable<string>? ids) ? ids.Single() : null;
        if (!response.IsSuccessStatusCode)
        {
            return (new WriteAnswer(json.GetProperty("code").GetString(), Detail: json.GetProperty("detail").ToString()), run);
        }

        // The field "revision" of a run is that of its dry run.
        long NumberOf(string name) => json.TryGetProperty(run is null ? "revision" : name, out JsonElement number) ? number.GetInt64() : 0;
        return (new WriteAnswer(null, (NumberOf("firstRevision"), NumberOf("lastRevision"))), run);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await port.DisposeAsync();
    }
}
