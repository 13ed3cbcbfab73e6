using System.Net;
using System.Net.WebSockets;
using System.Reflection;
using System.Text;
using Microsoft.AspNetCore.Routing;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security.Routes;

/// <summary>Calls every REST route and every method of the hub as each <see cref="Caller"/>, through the port of a complete node.</summary>
public sealed class RouteMatrixTests(RouteLab lab) : IClassFixture<RouteLab>, IDisposable
{
    private const string Root = UndecodedPath.Root + "/";

    private readonly HttpClient _client = new(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { Timeout = Patience.Long };

    public static TheoryData<string> Routes => [.. RouteMatrix.Routes.Select(static row => row.ToString())];

    public static TheoryData<string> HubMethods => [.. RouteMatrix.HubMethods.Select(static row => row.ToString())];

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Every_route_has_a_row()
    {
        // The first call maps the routes.
        (await _client.GetAsync($"http://{lab.Main.Plain}{Root}cluster")).Dispose();

        // A route for GET that also takes HEAD has one handler for both.
        IEnumerable<string> routes =
            from route in lab.Main.Get<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            where route.RoutePattern.RawText!.StartsWith(UndecodedPath.Root, StringComparison.Ordinal)
            let methods = route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["any method"]
            from method in methods
            where method != "HEAD" || !methods.Contains("GET")
            select $"{method} {route.RoutePattern.RawText![Root.Length..]}";

        Assert.Equal(Lines(routes), Lines(RouteMatrix.Routes.Select(static row => row.Route)));
    }

    [Fact]
    public void Every_method_of_the_hub_has_a_row()
    {
        MethodInfo[] methods = typeof(ClusterHub).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly);

        Assert.Equal(Lines(methods.Select(static method => method.Name)), Lines(RouteMatrix.HubMethods.Select(static row => row.Method)));
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task A_route_serves_only_the_callers_of_its_row(string call)
    {
        RouteRow row = RouteMatrix.Routes.Single(row => row.ToString() == call);
        ListeningNode node = row.Target.StartsWith("follow", StringComparison.Ordinal) ? lab.Standby : lab.Main;
        List<string> wrong = [];
        Func<string, string>? fill = null;
        foreach (Caller caller in Enum.GetValues<Caller>())
        {
            // A refused call must leave everything as it is, so only an allowed one needs new data.
            fill = fill is null || caller > row.Need ? await lab.PrepareAsync(row.Target + row.Proof) : fill;
            string before = lab.DescribeState();
            (int status, string text) = await SendAsync(node, row, caller, fill);

            bool isAllowed = caller >= row.Need;
            bool hasProof = text.Contains(fill(row.Proof), StringComparison.Ordinal);
            bool isRight = isAllowed
                ? status == row.Status && hasProof
                : RefusalsOf(row, caller).Contains(status) && (!hasProof || row.Proof == "");
            if (!isRight || (caller < Caller.Reader && text.Contains(RouteMatrix.Secret, StringComparison.Ordinal)))
            {
                wrong.Add($"{caller} should be {(isAllowed ? "allowed" : "refused")}, and got {status}: {text[..Math.Min(text.Length, 400)]}");
            }

            if (!isAllowed && lab.DescribeState() is var after && after != before)
            {
                wrong.Add($"The refused call of {caller} has changed\n{before}\nto\n{after}");
            }
        }

        Assert.True(wrong is [], string.Join('\n', wrong));
    }

    [Theory]
    [MemberData(nameof(HubMethods))]
    public async Task A_stream_of_the_hub_serves_only_the_callers_of_its_row(string call)
    {
        HubRow row = RouteMatrix.HubMethods.Single(row => row.ToString() == call);
        string proof = (await lab.PrepareAsync(row.Proof))(row.Proof);
        foreach (Caller caller in Enum.GetValues<Caller>())
        {
            string? first = await ReadFirstMessageAsync(row, caller);

            Assert.Equal(caller == Caller.Anonymous, first is null);
            bool hasProof = first?.Contains(proof, StringComparison.Ordinal) == true;
            Assert.True(hasProof == (caller >= row.Need), $"{caller} got {first}");
        }
    }

    private static string Lines(IEnumerable<string> names) => string.Join('\n', names.Distinct().Order(StringComparer.Ordinal));

    /// <summary>Where a response would leave something out, a caller with still fewer rights may be refused altogether.</summary>
    private static int[] RefusalsOf(RouteRow row, Caller caller) =>
        caller == Caller.Anonymous ? [401] : caller + 1 == row.Need ? [row.Refusal] : [row.Refusal, 403];

    /// <summary>Reads a response to its end, or up to the row's proof, because some are endless streams.</summary>
    private async Task<(int Status, string Text)> SendAsync(ListeningNode node, RouteRow row, Caller caller, Func<string, string> fill)
    {
        string[] route = row.Route.Split(' ');
        using HttpRequestMessage request = new(new HttpMethod(route[0]), $"http://{node.Plain}{Root}{fill(row.Target)}");
        request.Content = row.Body is null ? null : new StringContent(fill(row.Body));
        if ((await RouteLab.LoginAsync(node, caller)).Token is { } token)
        {
            request.Headers.Authorization = new("Bearer", token);
        }

        using HttpResponseMessage response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal([Root + route[1]], response.Headers.GetValues(RouteLab.RouteHeader));
        using StreamReader body = new(await response.Content.ReadAsStreamAsync());
        string text = "";
        while (!text.Contains(fill(row.Proof), StringComparison.Ordinal) && await body.ReadLineAsync().Soon() is { } line)
        {
            text += line;
        }

        return ((int)response.StatusCode, text);
    }

    /// <summary>Returns the stream's first item or its end; null if the hub refuses the connection for want of a login.</summary>
    private async Task<string?> ReadFirstMessageAsync(HubRow row, Caller caller)
    {
        using CancellationTokenSource patience = new(Patience.Long);
        using ClientWebSocket socket = new() { Options = { CollectHttpResponseDetails = true } };
        socket.Options.SetRequestHeader("Authorization", (await RouteLab.LoginAsync(lab.Main, caller)).Token);
        try
        {
            await socket.ConnectAsync(new Uri($"ws://{lab.Main.Plain}{ClusterHubEndpoints.Path}"), patience.Token);
        }
        catch (WebSocketException) when (socket.HttpStatusCode == HttpStatusCode.Unauthorized)
        {
            return null;
        }

        const char End = '\u001e';
        string invocation = $$"""{"type":4,"invocationId":"1","target":"{{row.Method}}","arguments":[{{row.Arguments}}]}""";
        byte[] messages = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + End + invocation + End);
        await socket.SendAsync(messages, WebSocketMessageType.Text, endOfMessage: true, patience.Token);
        byte[] buffer = new byte[1 << 16];
        string received = "";
        while (true)
        {
            received += Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, patience.Token)).Count);
            if (received.Split(End)[..^1].FirstOrDefault(static text => text.Contains("invocationId", StringComparison.Ordinal)) is { } first)
            {
                return first;
            }
        }
    }
}
