using System.Net.WebSockets;
using System.Reflection;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Routing;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security.Routes;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>A call without a login.</summary>
/// <param name="Name">Its name in <see cref="OpenCalls"/>.</param>
/// <param name="Run">Returns the error or the first answer as text.</param>
internal sealed record NodeCall(string Name, CallWay Way, Func<Task<string>> Run);

internal enum CallWay
{
    Grpc,
    Gateway,
    Rest,
    Hub,

    /// <summary>The other paths of the client port.</summary>
    Path,

    /// <summary>A service, as a page calls it.</summary>
    Page,
}

/// <summary>Finds all calls that a node offers, so that a new one is tried without a change here.</summary>
internal sealed class NodeCalls(ListeningNode node) : IDisposable
{
    public const string Answered = "answered";

    private const char EndOfMessage = '\u001e';

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, MaxResponseDrainSize = 0 })
    {
        BaseAddress = new Uri($"http://{node.Plain}"),
    };

    private readonly GrpcTestClient _grpc = new(node.Plain);

    public void Dispose()
    {
        _http.Dispose();
        _grpc.Dispose();
    }

    public async Task<NodeCall[]> ListAsync()
    {
        // The first call maps the routes.
        await SendAsync("GET", "/ui/help");
        return [.. Rpcs(), .. RestRoutes(), .. HubMethods(), .. OtherPaths(), .. Services()];
    }

    /// <summary>Returns the status and the start of the body.</summary>
    public async Task<string> SendAsync(string method, string path, string? body = null)
    {
        using HttpRequestMessage request = new(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body) };
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await using Stream content = await response.Content.ReadAsStreamAsync();
        byte[] start = new byte[4096];
        int length = await content.ReadAsync(start);
        return $"{(int)response.StatusCode} {Encoding.UTF8.GetString(start, 0, length)}";
    }

    private IEnumerable<NodeCall> Rpcs()
    {
        IReadOnlyList<GatewayRoute> routes = node.Get<GatewayRouteTable>().Routes;
        foreach (MethodDescriptor method in RpcMatrixTests.Files.SelectMany(file => file.Services).SelectMany(service => service.Methods))
        {
            foreach ((string variant, IMessage request) in SampleRequests.Of(method.InputType))
            {
                string name = $"{method.Service.Name}.{method.Name}{variant}";
                yield return new(name, CallWay.Grpc, () => CallAsync($"/{method.Service.FullName}/{method.Name}", request));
                foreach (GatewayRoute route in routes.Where(route => route.Request == method.InputType && route.Response == method.OutputType))
                {
                    yield return new(name, CallWay.Gateway, () => SendAsync("POST", route.Path, JsonFormatter.Default.Format(request)));
                }
            }
        }
    }

    private async Task<string> CallAsync(string path, IMessage request)
    {
        if (request is not WatchRequest)
        {
            GrpcReply reply = await _grpc.CallAsync(path, GrpcTestClient.Frame(request));
            return reply.Messages.Count > 0 ? Answered : reply.Message;
        }

        Task<GrpcTestStream> opening = _grpc.OpenAsync(path);
        using GrpcTestStream stream = await opening;
        try
        {
            await stream.SendAsync(request);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The node has refused the stream before its first message.
        }

        return await stream.ReceiveAsync(WatchResponse.Parser) is { } first ? TextOf(first) : (await stream.EndAsync()).Message;
    }

    private static string TextOf(WatchResponse first) => first.Canceled ? first.CancelReason : Answered;

    /// <summary><see cref="RouteMatrixTests"/> demands a row for every route.</summary>
    private IEnumerable<NodeCall> RestRoutes() =>
        from row in RouteMatrix.Routes
        where !row.ExplainsWrongPath && (!row.Target.StartsWith("follow", StringComparison.Ordinal) || HasService(typeof(IFollowService)))
        let method = row.Route.Split(' ')[0]
        select new NodeCall(
            $"{method} {row.Target}", CallWay.Rest, () => SendAsync(method, $"{UndecodedPath.Root}/{Fill(row.Target)}", Fill(row.Body)));

    private static string? Fill(string? text) => text?
        .Replace("$revision", "1", StringComparison.Ordinal)
        .Replace("$backup", "backup.db", StringComparison.Ordinal)
        .Replace("$run", EmptyNodeLab.RunMark, StringComparison.Ordinal)
        .Replace("$token", "token", StringComparison.Ordinal)
        .Replace("$name", "token", StringComparison.Ordinal);

    private IEnumerable<NodeCall> HubMethods() =>
        RouteMatrix.HubMethods.Select(row => new NodeCall($"hub {row.Method}", CallWay.Hub, () => ReadFirstMessageAsync(row)));

    private async Task<string> ReadFirstMessageAsync(HubRow row)
    {
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{node.Plain}{ClusterHubEndpoints.Path}"), default);
        string invocation = $$"""{"type":4,"invocationId":"1","target":"{{row.Method}}","arguments":[{{row.Arguments}}]}""";
        byte[] messages = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + EndOfMessage + invocation + EndOfMessage);
        await socket.SendAsync(messages, WebSocketMessageType.Text, endOfMessage: true, default);
        byte[] buffer = new byte[1 << 16];
        string received = "";
        while (true)
        {
            received += Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, default)).Count);
            if (received.Split(EndOfMessage)[..^1].FirstOrDefault(text => text.Contains("invocationId", StringComparison.Ordinal)) is { } first)
            {
                return first;
            }
        }
    }

    /// <summary>Leaves out the files that pages load. All pages have one name, because their calls are the <see cref="Services"/>.</summary>
    private IEnumerable<NodeCall> OtherPaths()
    {
        string[] covered = [UndecodedPath.Root, "/v3/", ClusterHubEndpoints.Path, "/_blazor", "/_framework", "/swagger", "{**path}"];
        HashSet<string> assets = [.. node.Get<Dashboard.Assets.AssetStore>().All.Select(asset => "/" + asset.Path)];
        return
            from endpoint in node.Get<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            let path = endpoint.RoutePattern.RawText!
            where !assets.Contains(path) && !covered.Any(start => path.StartsWith(start, StringComparison.Ordinal))
            let isPage = endpoint.Metadata.GetMetadata<ComponentTypeMetadata>() is not null
            let target = $"/{path.Split('{')[0].TrimStart('/')}?key={SampleRequests.Key}"
            select new NodeCall(isPage ? "page" : path, CallWay.Path, () => SendAsync("GET", target));
    }

    private bool HasService(Type contract) => node.Services.GetService(contract) is not null;

    /// <summary>Locks and elections have only RPCs.</summary>
    private IEnumerable<NodeCall> Services()
    {
        Type[] observers = [typeof(IClusterArchive), typeof(IClusterObserver), typeof(IFindingSource), typeof(ISlowRequestReader)];
        return
            from contract in typeof(IKeyValueService).Assembly.GetTypes()
            where contract.IsInterface && (contract.Namespace == typeof(IKeyValueService).Namespace || observers.Contains(contract))
            where HasService(contract) && contract != typeof(ILockService) && contract != typeof(IElectionService)
            from method in contract.GetMethods()
            select new NodeCall($"{contract.Name}.{method.Name}", CallWay.Page, () => InvokeAsync(node.Services.GetService(contract)!, method));
    }

    private static async Task<string> InvokeAsync(object service, MethodInfo method)
    {
        var page = new CallContext { AcceptsLocalState = true, IsFromPage = true, Peer = "dashboard" };
        object?[] arguments =
            [.. method.GetParameters().Select(p => p.ParameterType == typeof(CallContext) ? page : SampleRequests.ArgumentOf(p.ParameterType))];
        try
        {
            object? result = method.Invoke(service, BindingFlags.DoNotWrapExceptions, null, arguments, null);
            if (result is IWatchSession session)
            {
                return await WatchAsync(session);
            }

            await AwaitAsync(result, method.ReturnType);
            return Answered;
        }
        catch (EtcdException error)
        {
            return error.Message;
        }
    }

    private static async Task<string> WatchAsync(IWatchSession session)
    {
        await using (session)
        {
            await session.SendAsync((WatchRequest)SampleRequests.ArgumentOf(typeof(WatchRequest))!, default);
            await session.Responses.WaitToReadAsync();
            return TextOf(await session.Responses.ReadAsync());
        }
    }

    /// <summary>Waits for a task, or for the first item of a stream.</summary>
    private static Task AwaitAsync(object? result, Type type)
    {
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IAsyncEnumerable<>))
        {
            MethodInfo first = typeof(NodeCalls).GetMethod(nameof(FirstAsync), BindingFlags.NonPublic | BindingFlags.Static)!;
            return (Task)first.MakeGenericMethod(type.GenericTypeArguments).Invoke(null, [result])!;
        }

        return result as Task ?? type.GetMethod(nameof(ValueTask.AsTask))?.Invoke(result, null) as Task ?? Task.CompletedTask;
    }

    private static async Task FirstAsync<T>(IAsyncEnumerable<T> items) => await items.FirstOrDefaultAsync();
}
