using System.Text.RegularExpressions;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>
/// A node that has never had the cluster's state gives no key, no "no such key" and no backup, and changes nothing for a caller.
/// The tests make every call at once, because most of them wait for the request timeout.
/// </summary>
public sealed partial class EmptyNodeTests
{
    private const string NoAnswer = "the call has hung or broken";

    /// <summary>These go through the log, so they time out as every write without a leader does.</summary>
    private static readonly string[] Writes =
    [
        "KV.Put", "KV.DeleteRange", "KV.Txn write", "KV.Compact", "Lease.LeaseGrant", "Lease.LeaseRevoke", "Maintenance.Alarm", "Cluster.MemberAdd",
        "Cluster.MemberRemove", "Cluster.MemberUpdate", "Auth.User", "Auth.Role", "Auth.AuthEnable", "Auth.AuthDisable", "PUT limits", "PUT keys",
    ];

    /// <summary>A node runs only a few of these at a time, so they wait for the request timeout one after the other.</summary>
    private static readonly string[] BulkRoutes = ["GET export", "POST import", "POST replace", "POST restore", "POST runs/"];

    [Fact]
    public Task An_empty_node_answers_only_the_listed_calls() => CheckAnswersAsync(call => !IsBulkRoute(call));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task An_empty_node_refuses_the_bulk_routes() => CheckAnswersAsync(IsBulkRoute);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Calls_that_wait_are_checked_against_the_state_that_arrives()
    {
        await using EmptyNodeLab lab = await EmptyNodeLab.StartAsync();
        ListeningNode node = await lab.StartAsync(EmptyKind.Founder, "--election-timeout=30000", $"--audit-log={lab.AuditFile}");
        string before = await lab.DescribeSourceAsync();
        using NodeCalls client = new(node);
        NodeCall[] calls =
        [
            .. (await client.ListAsync()).Where(call => call.Way != CallWay.Page && !IsOpen(EmptyKind.Founder, call))
                .Where(call => call.Name != "Auth.AuthStatus" && !call.Name.StartsWith("ui/", StringComparison.Ordinal)),
        ];
        Task<string>[] answers = [.. calls.Select(AnswerOfAsync)];
        var local = new RangeRequest { Key = AuthNode.Bytes(SampleRequests.Key), Serializable = true };
        Task<RangeResponse> byRoot = node.Get<IKeyValueService>().RangeAsync(local, lab.Root).AsTask();
        Task<PutResponse> refused = node.Get<IKeyValueService>().PutAsync(new PutRequest { Key = local.Key, Lease = 404 }, lab.Root).AsTask();

        // The member repeats its request for the leader's index twice a second. Meanwhile the calls arrive.
        long repeated = node.Get<NodeRuntime>().Consensus.Reads.Repeated;
        await Patience.UntilAsync(() => node.Get<NodeRuntime>().Consensus.Reads.Repeated > repeated + 2);
        Assert.False(byRoot.IsCompleted);
        lab.Release();

        string[] wrong =
        [
            .. calls.Zip(await Task.WhenAll(answers))
                .Where(pair => !RefusesStranger().IsMatch(pair.Second))
                .Select(pair => $"{pair.First.Way} {pair.First.Name}: {pair.Second}"),
        ];
        Assert.True(wrong is [], string.Join('\n', wrong));
        Assert.Equal(EmptyNodeLab.Secret, Assert.Single((await byRoot.Soon()).Kvs).Value.ToStringUtf8());
        Assert.Equal(EtcdErrors.LeaseNotFound, (await Assert.ThrowsAsync<EtcdException>(() => refused)).Error);
        await Patience.UntilAsync(() => lab.HasAudited("Put", "\"user\":\"root\"") && lab.HasAudited("Range", "user name is empty"));
        Assert.Equal(before, await lab.DescribeSourceAsync());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_first_scheduled_backup_of_a_standby_follows_its_first_copy()
    {
        await using EmptyNodeLab lab = await EmptyNodeLab.StartAsync();
        string own = Directory.CreateDirectory(Path.Combine(lab.Backups, "standby")).FullName;
        ListeningNode standby = await lab.StartAsync(EmptyKind.Standby, $"--backup-dir={own}", "--backup-continuous");
        BackupJobs backups = standby.Get<BackupJobs>();

        await backups.Full.StepAsync(default).Soon();
        await backups.Continuous!.StepAsync(isForced: true, default).Soon();

        Assert.Empty(Directory.GetFiles(own, "*", SearchOption.AllDirectories));
        lab.Release();
        await Patience.UntilAsync(() => backups.State is { LastAt: not null, Continuous.CoveredFrom: not null });
        Assert.Equal(1, backups.Full.LastSaved!.KeyCount);
        Assert.Equal(0, backups.State!.Continuous!.Gaps);
        Assert.Empty(backups.FindProblems());
    }

    private static bool IsBulkRoute(NodeCall call) => BulkRoutes.Any(route => call.Name.StartsWith(route, StringComparison.Ordinal));

    private static async Task CheckAnswersAsync(Func<NodeCall, bool> isChosen)
    {
        await using EmptyNodeLab lab = await EmptyNodeLab.StartAsync();
        EmptyKind[] kinds = Enum.GetValues<EmptyKind>();
        ListeningNode[] nodes = await Task.WhenAll(kinds.Select(kind => lab.StartAsync(kind, "--election-timeout=500")));
        string before = await lab.DescribeSourceAsync();

        string[][] wrong = await Task.WhenAll(kinds.Zip(nodes, (kind, node) => FindWrongAnswersAsync(kind, node, isChosen)));

        Assert.True(wrong.All(lines => lines is []), string.Join('\n', wrong.SelectMany(lines => lines)));
        lab.Release();
        await Task.WhenAll(nodes.Select(WaitForKeyAsync));
        Assert.Equal(before, await lab.DescribeSourceAsync());
        Assert.Matches("alarms 0, .* limits 0,", EmptyNodeLab.Describe(nodes[^1].Get<EtcdStateMachine>()));
    }

    private static Task WaitForKeyAsync(ListeningNode node) =>
        Patience.UntilAsync(() => node.Get<EtcdStateMachine>() is { Kv.KeyCount: 1, Auth.IsEnabled: true });

    private static async Task<string> AnswerOfAsync(NodeCall call)
    {
        try
        {
            return await Task.Run(call.Run).Soon();
        }
        catch (Exception error) when (error is TimeoutException or IOException or HttpRequestException)
        {
            return $"{NoAnswer}: {error.Message}";
        }
    }

    private static bool IsOpen(EmptyKind kind, NodeCall call) => OpenCalls.Of(kind).Any(open => Names(open, call));

    private static bool Names(string open, NodeCall call) => call.Name == open || (call.Way == CallWay.Page && call.Name.Split('.')[0] == open);

    private static async Task<string[]> FindWrongAnswersAsync(EmptyKind kind, ListeningNode node, Func<NodeCall, bool> isChosen)
    {
        using NodeCalls client = new(node);
        NodeCall[] all = await client.ListAsync();

        // Most open services of pages have no caller, and would need samples of their arguments.
        NodeCall[] calls =
        [
            .. all.Where(isChosen).Where(call => !IsOpen(kind, call) || call.Way != CallWay.Page || CanCallOpenService().IsMatch(call.Name)),
        ];
        Assert.NotEmpty(calls);
        string[] answers = await Task.WhenAll(calls.Select(AnswerOfAsync));
        return
        [
            .. OpenCalls.Of(kind).Where(open => !all.Any(call => Names(open, call))).Select(open => $"{kind} has no call {open}"),
            .. calls.Zip(answers)
                .Where(pair => !IsRight(kind, pair.First, pair.Second))
                .Select(pair => $"{kind}, {pair.First.Way} {pair.First.Name}: {pair.Second[..Math.Min(pair.Second.Length, 200)]}"),
        ];
    }

    private static bool IsRight(EmptyKind kind, NodeCall call, string answer)
    {
        string[] forbidden = [NoAnswer, EmptyNodeLab.Secret, "\"kind\":\"backup\""];
        if (forbidden.Any(text => answer.Contains(text, StringComparison.Ordinal)))
        {
            return false;
        }

        if (IsOpen(kind, call))
        {
            // The health checks report that the node is not ready.
            return call.Way switch
            {
                CallWay.Grpc or CallWay.Page => answer == NodeCalls.Answered,
                CallWay.Hub => answer.Contains("\"item\"", StringComparison.Ordinal),
                _ => !answer.StartsWith('5') || call.Name is "/health" or "/readyz" or "/readyz/{check}",
            };
        }

        string expected = call switch
        {
            _ when call.Name.StartsWith("HEAD", StringComparison.Ordinal) => "^503",
            _ when kind == EmptyKind.Standby => "still copying",
            _ when call.Way == CallWay.Page || call.Name.StartsWith("ui/", StringComparison.Ordinal) => "no leader",
            _ when Writes.Any(write => call.Name.StartsWith(write, StringComparison.Ordinal)) => EtcdErrors.ContextDeadlineExceeded.Message,
            _ => "request timed out|context deadline exceeded|no leader",
        };
        return Regex.IsMatch(answer, expected);
    }

    [GeneratedRegex("user name is empty|authentication failed|^401 ")]
    private static partial Regex RefusesStranger();

    [GeneratedRegex("^I(Maintenance|Cluster|ClusterLog|NodeLog|NodeSettings)Service")]
    private static partial Regex CanCallOpenService();
}
