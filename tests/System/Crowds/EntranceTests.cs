using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Memory;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>No crowd of requests ends or stalls a node with the smallest memory limit.</summary>
public sealed class EntranceTests : ClusterTest
{
    /// <summary>A regular expression for the names of the entrances that the complete test crowds.</summary>
    private const string FilterVariable = "WEBETCD_ENTRANCES";

    private const string Sample = @"^(/v3/kv/txn|etcdserverpb\.KV/Txn|listChangesOfKey|replaceInKeys|searchFolder|ClusterEvents|/ui|/_blazor/disconnect)$";

    /// <summary>Longer than a request waits for its grant, then for a larger one, and then for the memory of its response.</summary>
    internal static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private static readonly Dictionary<string, Dictionary<string, CrowdRequest[]>> Cases = new()
    {
        ["REST"] = HttpCases.Rest,
        ["gateway"] = RpcCases.Gateway,
        ["gRPC"] = RpcCases.Grpc,
        ["hub"] = HttpCases.Hub,
    };

    /// <summary>One node gets both, because the forms must also fit beside what the pages leave behind.</summary>
    private static readonly KeyValuePair<string, CrowdRequest[]>[] DashboardCases = [.. HttpCases.Pages, .. HttpCases.PageInputs];

    public static TheoryData<string> Apis => [.. Cases.Keys];

    internal static IEnumerable<KeyValuePair<string, CrowdRequest[]>> AllCases => Cases.Values.SelectMany(static api => api).Concat(DashboardCases);

    [Fact]
    public async Task A_sample_of_one_request_gets_the_status_of_each_case()
    {
        ClusterMember member = await StartNodeAsync();
        using HttpClient http = NewClient(member);
        (_, Visitor user, _) = await CrowdedNode.PrepareAsync(member.Process, http);
        List<string> faults = [];
        foreach ((string entrance, CrowdRequest[] requests) in AllCases)
        {
            faults.AddRange(await CheckStatusesAsync(member, entrance, requests, user));
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Fact]
    public async Task A_sample_is_crowded_and_each_entrance_has_a_case()
    {
        ClusterMember member = await StartNodeAsync();
        HttpClient http = member.Process.Http;
        Assert.Equal((await Entrances.OfRestAsync(http)).Order(), HttpCases.Rest.Keys.Order());
        Assert.Equal((await Entrances.OfGatewayAsync(http)).Order(), RpcCases.Gateway.Keys.Order());
        Assert.Equal((await Entrances.OfGrpcAsync(http)).Order(), RpcCases.Grpc.Keys.Order());
        Assert.Equal(Entrances.OfHub().Order(), HttpCases.Hub.Keys.Order());
        Assert.Equal(Entrances.OfPages().Order(), HttpCases.Pages.Keys.Order());

        await CrowdAsync(member, AllCases, Sample, sizes: [200]);
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public Task Every_entrance_of_an_API_is_crowded(string api) => CrowdFullyAsync(Cases[api]);

    [Fact]
    public Task Every_entrance_of_the_dashboard_is_crowded() => CrowdFullyAsync(DashboardCases);

    [Theory]
    [InlineData("/_blazor/negotiate?negotiateVersion=1")]
    [InlineData("/hubs/cluster/negotiate?negotiateVersion=1")]
    public async Task Unused_connections_are_limited_and_strangers_begin_none(string target)
    {
        ClusterMember member = await StartNodeAsync();
        using HttpClient http = NewClient(member);
        (Visitor stranger, Visitor user, _) = await CrowdedNode.PrepareAsync(member.Process, http);
        HttpCall negotiation = new("POST", target);

        Assert.Equal(["401"], await FloodAsync(stranger, count: 3000));
        Assert.Equal("200", await negotiation.SendAsync(http, user, CancellationToken.None));
        Assert.Equal(["200", "429"], await FloodAsync(user, count: 60_000));

        async Task<IEnumerable<string>> FloodAsync(Visitor visitor, int count)
        {
            ConcurrentDictionary<string, bool> outcomes = [];
            await Parallel.ForAsync(
                0,
                count,
                new ParallelOptions { MaxDegreeOfParallelism = 8 },
                async (_, cancellation) => outcomes[await negotiation.SendAsync(http, visitor, cancellation)] = true);
            return outcomes.Keys.Order();
        }
    }

    [Fact]
    public async Task A_key_that_is_named_like_the_live_connection_is_not_counted_as_a_page()
    {
        ClusterMember member = await StartNodeAsync();
        using HttpClient http = NewClient(member);

        using HttpResponseMessage watch = await http.GetAsync("/api/v1/watch/site/_blazor/?prefix", HttpCompletionOption.ResponseHeadersRead);

        watch.EnsureSuccessStatusCode();
        Assert.InRange(await MemberMetrics.ReadAsync(member, MemberMetrics.Used("connections")), 1, ConnectionGuard.PageBytes - 1);
    }

    private async Task CrowdFullyAsync(IEnumerable<KeyValuePair<string, CrowdRequest[]>> cases) =>
        await CrowdAsync(await StartNodeAsync(), cases, Environment.GetEnvironmentVariable(FilterVariable) ?? "", sizes: [8, 200]);

    private static async Task CrowdAsync(ClusterMember member, IEnumerable<KeyValuePair<string, CrowdRequest[]>> cases, string filter, int[] sizes)
    {
        using HttpClient setup = NewClient(member);
        (Visitor stranger, Visitor user, string rootToken) = await CrowdedNode.PrepareAsync(member.Process, setup);
        using EtcdClient other = new(member.Process.Ports.ClientUrl) { Token = rootToken };
        ulong term = (await other.StatusAsync(Patience.Long)).Value.RaftTerm;
        List<string> faults = [];
        foreach ((string entrance, CrowdRequest[] requests) in cases.Where(entrance => Regex.IsMatch(entrance.Key, filter)))
        {
            faults.AddRange(await CheckStatusesAsync(member, entrance, requests, user));
            foreach ((int index, CrowdRequest request) in requests.Index())
            {
                // A refusal needs only the largest crowd.
                int[] ofUser = CaseStatuses.IsRefused(entrance, index) ? sizes[^1..] : sizes;
                foreach ((Visitor visitor, int size) in ofUser.Select(size => (user, size)).Prepend((stranger, sizes[^1])))
                {
                    string name = $"{size} times {request}, as {visitor.Name}";
                    faults.AddRange((await CrowdAsync(member, other, request, visitor, size, name)).Select(fault => $"{name}: {fault}"));
                    Assert.True(member.Process.IsRunning, $"The node has ended after {name}.\n{string.Join('\n', faults)}");
                }
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
        Assert.Equal(term, (await other.StatusAsync(Patience.Long)).Value.RaftTerm);
        await MemberMetrics.UntilReleasedAsync(member);
        await MemberMetrics.UntilAsync(member, "webetcd_value_requests_", static requests => requests == 0);
    }

    /// <summary>Sends each request once. Returns what went wrong.</summary>
    private static async Task<string[]> CheckStatusesAsync(ClusterMember member, string entrance, CrowdRequest[] requests, Visitor user)
    {
        using CancellationTokenSource deadline = new(Deadline);
        List<string> statuses = [];
        foreach (CrowdRequest request in requests)
        {
            using HttpClient http = NewClient(member);
            statuses.Add(await request.SendAsync(http, user, deadline.Token));
        }

        return CaseStatuses.Match(entrance, statuses) ? [] : [$"single requests to {entrance} got: {string.Join(' ', statuses)}"];
    }

    /// <summary>Returns what went wrong.</summary>
    private static async Task<IEnumerable<string>> CrowdAsync(
        ClusterMember member, EtcdClient other, CrowdRequest request, Visitor visitor, int size, string name)
    {
        using CancellationTokenSource deadline = new(Deadline);
        var clock = Stopwatch.StartNew();
        Task<(string Text, bool IsFault)[]> crowd = Task.WhenAll(Enumerable.Range(0, size).Select(async _ =>
        {
            // Each has a connection of its own.
            using HttpClient http = NewClient(member);
            try
            {
                return (await request.SendAsync(http, visitor, deadline.Token), false);
            }
            catch (Exception error) when (error is HttpRequestException or IOException or InvalidDataException or OperationCanceledException or WebSocketException)
            {
                return ($"{error.GetBaseException().Message} after {clock.Elapsed.TotalSeconds:F0} s", true);
            }
        }));

        HashSet<string> faults = [];
        TimeSpan slowest = default;
        do
        {
            TimeSpan before = clock.Elapsed;
            faults.UnionWith(await PutAndRenewAsync(other));
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, (clock.Elapsed - before).Ticks));
        }
        while (await Task.WhenAny(crowd, Task.Delay(100)) != crowd);

        (string Text, bool IsFault)[] outcomes = await crowd;
        string counts = string.Join(", ", outcomes.CountBy(static outcome => outcome.Text).Select(static count => $"{count.Value} × {count.Key}"));
        Tell($"{name}: {counts}; {clock.Elapsed.TotalSeconds:F1} s, slowest put and renewal {slowest.TotalSeconds:F1} s");
        return faults.Union(outcomes.Where(static outcome => outcome.IsFault).Select(static outcome => outcome.Text));
    }

    internal static async Task<IEnumerable<string>> PutAndRenewAsync(EtcdClient client)
    {
        Answer<PutResponse> put = await client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("other") }, Patience.Long);
        Answer<LeaseKeepAliveResponse> renewal = await client.CallAsync(
            "etcdserverpb.Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = CrowdedNode.Lease }, LeaseKeepAliveResponse.Parser, Patience.Long);
        return new[] { put.IsOk ? null : $"a put got {put}", renewal.IsOk ? null : $"a renewal got {renewal}" }.OfType<string>();
    }

    internal static HttpClient NewClient(ClusterMember member) =>
        new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false, Expect100ContinueTimeout = Deadline })
        {
            BaseAddress = member.Process.Http.BaseAddress,
            Timeout = Timeout.InfiniteTimeSpan,
        };

    private async Task<ClusterMember> StartNodeAsync()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory limit");
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 1 });
        cluster.Members[0].OwnFlags = ["--memory-limit=256MiB", "--auth-token-ttl=7200"];
        await cluster.StartAsync();
        return cluster.Members[0];
    }
}
