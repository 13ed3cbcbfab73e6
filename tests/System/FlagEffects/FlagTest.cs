using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>A test that starts nodes with flags and sees their effects. <c>FlagMatrix</c> in Node.Tests names the tests of each flag.</summary>
public abstract class FlagTest : ClusterTest
{
    private protected static readonly TimeSpan Deadline = Eventually.Deadline;

    /// <summary>The header with the login of <see cref="WriteRootPassword"/>.</summary>
    private protected static readonly string AsRoot = "Authorization: Basic " + Convert.ToBase64String("root:secret"u8);

    /// <summary>A sole voter campaigns at once, so this only gives its requests more time on a busy machine.</summary>
    private const string LongTimeout = "--election-timeout=25000";

    /// <summary>For the files that flags name.</summary>
    private protected TestDirectory Files { get; } = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Files.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected ServerCluster Prepare(int size, params string[] flags) =>
        Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), Size = size, Flags = size == 1 ? [LongTimeout, .. flags] : flags });

    private protected Task<ClusterMember> StartNodeAsync(params string[] flags) => StartNodeAsync(ServerProgram.WebEtcd(), flags);

    private protected async Task<ClusterMember> StartNodeAsync(ServerProgram program, params string[] flags)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = program, Size = 1, Flags = [LongTimeout, .. flags] });
        ClusterMember node = cluster.Members[0];
        cluster.Launch(node);
        await node.WaitHealthyAsync();
        return node;
    }

    private protected string WriteFile(string name, string text)
    {
        File.WriteAllText(Files[name], text);
        return Files[name];
    }

    private protected string WriteRootPassword() => WriteFile("root.password", "secret");

    /// <summary>A node turns authentication on once it has a quorum, which may be after its port has opened.</summary>
    private protected static Task AwaitAuthenticationAsync(ClusterMember node) =>
        Eventually.TrueAsync("authentication", async () => (await node.GetAsync("/api/v1/keys")).Status == HttpStatusCode.Unauthorized);

    /// <summary>Starts the program through another one, such as <c>env</c>.</summary>
    private protected static ServerProgram StartedBy(string file, params string[] arguments)
    {
        var program = ServerProgram.WebEtcd();
        return program with { File = file, FirstArguments = [.. arguments, program.File, .. program.FirstArguments] };
    }

    private protected static Task UntilAsync(string what, Func<bool> holds) => Eventually.TrueAsync(what, () => Task.FromResult(holds()));

    private protected static void AssertHas(string expected, string text) => Assert.Contains(expected, text, StringComparison.Ordinal);

    private protected static void AssertLacks(string unwanted, string text) => Assert.DoesNotContain(unwanted, text, StringComparison.Ordinal);
}

internal sealed record HttpAnswer(HttpStatusCode Status, string Text, string? AllowedOrigin)
{
    public bool IsOk => (int)Status is >= 200 and < 300;

    /// <summary>Fails the test unless the request has succeeded.</summary>
    public JsonNode ReadJson()
    {
        Assert.True(IsOk, $"{Status}: {Text}");
        return JsonNode.Parse(Text)!;
    }
}

/// <summary>Short forms of the requests with which the tests of flags look at a node.</summary>
internal static class NodeCalls
{
    public static Task<HttpAnswer> GetAsync(this ClusterMember node, string url, params string[] headers) =>
        node.Process.Http.CallAsync(HttpMethod.Get, url, body: null, headers);

    public static Task<HttpAnswer> PostAsync(this ClusterMember node, string url, string? body, params string[] headers) =>
        node.Process.Http.CallAsync(HttpMethod.Post, url, body, headers);

    /// <param name="headers">Each as <c>Name: value</c>.</param>
    public static async Task<HttpAnswer> CallAsync(this HttpClient http, HttpMethod method, string url, string? body, params string[] headers)
    {
        using var request = new HttpRequestMessage(method, url) { Content = body is null ? null : new StringContent(body) };
        foreach (string[] header in headers.Select(line => line.Split(": ", 2)))
        {
            request.Headers.Add(header[0], header[1]);
        }

        using HttpResponseMessage response = await http.SendAsync(request);
        response.Headers.TryGetValues("Access-Control-Allow-Origin", out IEnumerable<string>? origins);
        return new HttpAnswer(response.StatusCode, await response.Content.ReadAsStringAsync(), origins?.Single());
    }

    /// <summary>Returns the revision. Repeats the put if it fails, as it can on a busy machine.</summary>
    public static async Task<long> PutAsync(this ClusterMember node, string key, string value = "value")
    {
        PutResponse put = await Eventually.GetAsync(
            $"a put at {node.Name}", async () => (await node.Client.PutAsync(Requests.Put(key, value), Eventually.Deadline)).Response);
        return put.Header.Revision;
    }

    /// <summary>The members as the node knows them, also without a quorum.</summary>
    public static async Task<MemberListResponse> ListMembersAsync(this ClusterMember node)
    {
        Answer<MemberListResponse> answer = await node.Client.CallAsync(
            "etcdserverpb.Cluster/MemberList", new MemberListRequest(), MemberListResponse.Parser, Eventually.Deadline);
        return answer.Value;
    }

    /// <param name="series">The name with its labels.</param>
    public static async Task<double> ReadMetricAsync(this ClusterMember node, string series)
    {
        string[] lines = (await node.GetAsync("/metrics")).Text.Split('\n');
        string line = Assert.Single(lines, line => line.StartsWith(series + " ", StringComparison.Ordinal));
        return double.Parse(line[series.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>The cluster view, from the support bundle.</summary>
    public static async Task<JsonNode> ReadViewAsync(this ClusterMember node)
    {
        byte[] bundle = await node.Process.Http.GetByteArrayAsync(new Uri("/api/v1/support", UriKind.Relative));
        await using var archive = new ZipArchive(new MemoryStream(bundle));
        await using Stream view = await archive.GetEntry("cluster.json")!.OpenAsync();
        return (await JsonNode.ParseAsync(view))!;
    }

    /// <summary>Waits until a node that cannot become healthy answers at a URL.</summary>
    public static Task<HttpAnswer> AwaitAnswerAsync(this ClusterMember node, string url) => Eventually.GetAsync($"an answer at {url}", async () =>
    {
        Assert.True(node.IsRunning, node.Output);
        try
        {
            return await node.GetAsync(url);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    });
}
