using System.Net.WebSockets;
using System.Reflection;
using Microsoft.AspNetCore.Components.Server;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Node.Memory;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Memory;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>No message on the live connection of a page ends a node with the smallest memory limit.</summary>
public sealed class LiveMessageTests : ClusterTest
{
    /// <summary>With the other arguments, this nearly fills a message.</summary>
    private const int DenseBytes = 32_000;

    private const int LargeCrowd = 200;
    private const string LongestText = "the longest text";
    private const string Event = "BeginInvokeDotNetFromJS";
    private const string Origin = "http://localhost/";

    private static readonly string Records = RecordsOf(DenseBytes);
    private static readonly string Address = AddressOf(DenseBytes);
    private static readonly byte[] Start = LiveConnection.Call("StartCircuit", [Origin, Origin + "ui", "[]", ""]);

    /// <summary>The densest arguments of each method of Blazor's hub.</summary>
    private static readonly Dictionary<string, object?[]> Arguments = new()
    {
        ["StartCircuit"] = [Origin, Origin + "ui", Records, ""],
        ["ConnectCircuit"] = [Records],
        ["ResumeCircuit"] = ["", Origin, Origin + "ui", Records, ""],
        ["PauseCircuit"] = [],
        ["UpdateRootComponents"] = [$$"""{"batchId":1,"operations":{{Records}}}""", ""],
        [Event] = EventOf($"[{{}},{Records}]"),
        ["EndInvokeJSFromDotNet"] = [1L, true, $"[1,true,{Records}]"],
        ["ReceiveByteArray"] = [0L, new byte[DenseBytes]],
        ["ReceiveJSDataChunk"] = [0L, 0L, new byte[DenseBytes], null],
        ["SendDotNetStreamToJS"] = [0L],
        ["OnRenderCompleted"] = [1L, Records],
        ["OnLocationChanged"] = [Address, null, false],
        ["OnLocationChanging"] = [1L, Address, null, false],
    };

    [Fact]
    public Task A_small_crowd_sends_the_densest_message_of_each_method() => CrowdAsync(size: 8);

    [Fact]
    public Task A_large_crowd_sends_the_densest_message_of_each_method() => CrowdAsync(LargeCrowd);

    [Fact]
    public async Task A_small_crowd_of_one_user_leaves_negotiations_for_another_at_its_address()
    {
        ClusterMember member = await StartNodeAsync();
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });
        http.BaseAddress = member.Process.Http.BaseAddress;
        (_, Visitor user, string rootToken) = await CrowdedNode.PrepareAsync(member.Process, http);
        HttpCall ofPage = new("POST", "/_blazor/negotiate?negotiateVersion=1");
        HttpCall ofHub = new("POST", "/hubs/cluster/negotiate?negotiateVersion=1");

        // Negotiations expire, so the refusal is looked for until it follows that of a page.
        await Eventually.TrueAsync("a refusal of the user at both entrances", async () =>
        {
            string[] ofPages = await Task.WhenAll(Enumerable.Range(0, 16).Select(async _ =>
            {
                string status = "";
                for (int i = 0; i < 100 && status != "429"; i++)
                {
                    status = await ofPage.SendAsync(http, user, CancellationToken.None);
                }

                return status;
            }));
            return ofPages.Contains("429") && await ofHub.SendAsync(http, user, CancellationToken.None) == "429";
        });

        Assert.Equal("200", await ofHub.SendAsync(http, new Visitor("root", rootToken, Cookie: null), CancellationToken.None));
    }

    private static object?[] EventOf(string json) => ["1", null, "DispatchEventAsync", 1L, json];

    private static string RecordsOf(int bytes) => $"[{HardValues.Repeat("{},", bytes / 3)}{{}}]";

    private static string AddressOf(int bytes) => $"{Origin}ui?{HardValues.Repeat("a&", (bytes - 100) / 2)}";

    private static IEnumerable<Case> Cases()
    {
        foreach ((string method, object?[] arguments) in Arguments)
        {
            bool needsCircuit = method is not ("StartCircuit" or "ConnectCircuit" or "ResumeCircuit");
            yield return new Case(method, LiveConnection.Call(method, arguments), LiveConnection.Handled, needsCircuit);
        }

        const int Headers = DenseBytes / 5;
        IEnumerable<byte> pairs = Enumerable.Range(0, Headers).SelectMany(i => (byte[])[0xa2, (byte)(i >> 7), (byte)(i & 127), 0xa1, 1]);
        byte[] headers = [0xde, Headers >> 8, Headers & 255, .. pairs];
        yield return new Case("headers", LiveConnection.Call("ConnectCircuit", [""], headers), LiveConnection.Handled);

        const int Ids = DenseBytes / 2;
        byte[] ids = [0xdc, Ids >> 8, Ids & 255, .. Enumerable.Repeat((byte[])[0xa1, 1], Ids).SelectMany(id => id)];
        yield return new Case("stream IDs", LiveConnection.Call("ConnectCircuit", [""], streamIds: ids), LiveConnection.Handled);

        byte[] tooLong = LiveConnection.Call("StartCircuit", [Origin, Origin, RecordsOf(33_000), ""]);
        yield return new Case("a message beyond the limit", tooLong, LiveConnection.Closed);
        yield return InPieces("dense JSON", RecordsOf(8_000_000), LiveConnection.Refused);
        yield return InPieces(LongestText, $"[{{}},\"{new string('x', LongText.MaxJsonBytes - 7)}\"]", LiveConnection.Handled);

        byte[] start = LiveConnection.Call("StartCircuit", [Origin, "", "[]", ""]);
        byte[] address = LiveConnection.Pieces(AddressOf(LongText.MaxAddressBytes));
        yield return new Case("the longest address", [.. address, .. start], LiveConnection.Handled);

        static Case InPieces(string name, string json, string outcome) =>
            new(name, [.. LiveConnection.Pieces(json), .. LiveConnection.Call(Event, EventOf(""))], outcome, NeedsCircuit: true);
    }

    private static async Task<string> SendAsync(Uri node, Case message)
    {
        using CancellationTokenSource deadline = new(3 * Patience.Long);
        using LiveConnection connection = await LiveConnection.OpenAsync(node, deadline.Token);
        if (message.NeedsCircuit)
        {
            Assert.Equal(LiveConnection.Handled, await connection.CallAsync(Start, deadline.Token));
        }

        return await connection.CallAsync(message.Bytes, deadline.Token);
    }

    /// <summary>In a crowd, the node may lack the memory for a page or for its text.</summary>
    private static async Task SendInCrowdAsync(Uri node, Case message)
    {
        try
        {
            Assert.Contains(await SendAsync(node, message), (string[])[message.Outcome, LiveConnection.Refused]);
        }
        catch (WebSocketException error) when (error.Message.Contains("'503'", StringComparison.Ordinal))
        {
        }
    }

    private async Task CrowdAsync(int size)
    {
        Type hub = typeof(CircuitOptions).Assembly.GetType("Microsoft.AspNetCore.Components.Server.ComponentHub", throwOnError: true)!;
        IEnumerable<MethodInfo> methods = hub.GetMethods().Where(method => method.GetBaseDefinition().DeclaringType == hub && !method.IsStatic);
        Assert.Equal(methods.Select(method => method.Name).Order(), Arguments.Keys.Order());

        ClusterMember member = await StartNodeAsync();
        Uri node = new(member.Ports.ClientUrl);
        foreach (Case message in Cases())
        {
            string outcome = await SendAsync(node, message);
            if (size == LargeCrowd && message.Name == LongestText && outcome == LiveConnection.Refused)
            {
                // These clients answer no call of a script, so Blazor keeps their circuits for a minute.
                await Eventually.TrueAsync(
                    "room for the text", async () => (outcome = await SendAsync(node, message)) != LiveConnection.Refused, 3 * Patience.Long);
            }

            Assert.Equal((message.Name, message.Outcome), (message.Name, outcome));
            await Task.WhenAll(Enumerable.Range(0, size).Select(_ => SendInCrowdAsync(node, message)));
            Assert.True(member.IsRunning, $"The node has ended after {message.Name}.");
            await MemberMetrics.UntilAsync(member, MemberMetrics.Used("connections"), static bytes => bytes < ConnectionGuard.PageBytes);
        }
    }

    private async Task<ClusterMember> StartNodeAsync()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no pages");
        return (await StartAsync(new ClusterOptions { Size = 1, Flags = ["--memory-limit=256MiB"] })).Members[0];
    }

    /// <param name="Outcome">What a single client gets.</param>
    private sealed record Case(string Name, byte[] Bytes, string Outcome, bool NeedsCircuit = false);
}
