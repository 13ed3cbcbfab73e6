using System.Text.RegularExpressions;
using System.Threading.Channels;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Mvccpb;
using V3Electionpb;
using V3Lockpb;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using dotnet_etcd;
using Compare = Etcdserverpb.Compare;

namespace WebEtcd.SystemTests.ForeignClients.DotnetEtcd;

/// <summary>The client dotnet-etcd gets the same results from WebEtcd and etcd.</summary>
public sealed class DotnetEtcdTests
{
    private static readonly string[][] Users =
    [
        ["user", "add", "root:rpw"], ["user", "grant-role", "root", "root"], ["user", "add", "al:pw"], ["role", "add", "r"],
        ["role", "grant-permission", "r", "readwrite", "u/", "--prefix=true"], ["user", "grant-role", "al", "r"], ["auth", "enable"],
    ];

    [Fact]
    public async Task Results_for_keys_transactions_leases_locks_and_elections_are_the_same()
    {
        IReadOnlyList<string> expected = await SeenAsync(ServerProgram.Etcd());
        Assert.Equal(expected, await SeenAsync(ServerProgram.Target()));
        Assert.True(expected.Count(line => line.Contains(" -> ", StringComparison.Ordinal)) > 15, string.Join('\n', expected));
    }

    [Fact]
    public async Task Results_with_authentication_are_the_same()
    {
        IReadOnlyList<string> expected = await SeenByUserAsync(ServerProgram.Etcd());
        Assert.Equal(expected, await SeenByUserAsync(ServerProgram.Target()));
        Assert.Contains(expected, line => line.StartsWith("put -> ", StringComparison.Ordinal));
        Assert.Contains(expected, line => line.StartsWith("put elsewhere !! PermissionDenied", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_watch_goes_on_after_a_restart_of_the_server()
    {
        using TestDirectory directory = new();
        var program = ServerProgram.Target();
        ServerNode node = await ServerNode.StartAsync(program, directory["data"]);
        ServerPorts ports = node.Ports;
        using EtcdClient client = Connect(ports);
        var seen = Channel.CreateUnbounded<string>();
        await client.WatchRangeAsync("w/", (WatchResponse answer) =>
        {
            foreach (Event change in answer.Events)
            {
                seen.Writer.TryWrite($"{change.Type} {change.Kv.Key.ToStringUtf8()} {change.Kv.Value.ToStringUtf8()}");
            }
        });
        client.Put("w/a", "1");
        Assert.Equal("Put w/a 1", await ReadAsync(seen));
        await node.KillAsync();
        await using var again = ServerNode.Launch(program, directory["data"], ports);
        await again.WaitHealthyAsync();
        // After a failed connection, the old client rejects calls for a while.
        using EtcdClient writer = Connect(ports);
        writer.Put("w/a", "2");
        writer.Delete("w/a");
        Assert.Equal("Put w/a 2", await ReadAsync(seen));
        Assert.Equal("Delete w/a ", await ReadAsync(seen));
    }

    private static async Task<string> ReadAsync(Channel<string> seen)
    {
        using CancellationTokenSource patience = new(Eventually.Deadline);
        return await seen.Reader.ReadAsync(patience.Token);
    }

    private static EtcdClient Connect(ServerPorts ports)
        => new(ports.ClientUrl, configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure);

    private static async Task<IReadOnlyList<string>> SeenAsync(ServerProgram program)
    {
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(program, directory["data"]);
        using EtcdClient client = Connect(node.Ports);
        Steps steps = new();
        Keys(client, steps);
        Transactions(client, steps);
        LeasesAndLocks(client, steps);
        Elections(client, steps);

        // Comes last, because a repeated call adds a revision, unlike in etcd.
        long lease = client.LeaseGrant(new LeaseGrantRequest { TTL = 60 }).ID;
        steps.Add("lock again", () => client.Lock("twice", lease).Key.Equals(client.Lock("twice", lease).Key));
        return steps.Lines;
    }

    private static void Keys(EtcdClient client, Steps steps)
    {
        steps.Add("put", () => client.Put("a", "1").Header.Revision);
        steps.Add("put nothing", () => client.Put("", "1"));
        steps.Add("get", () => client.Get("a").Kvs);
        steps.Add("get a value", () => client.GetVal("a"));
        steps.Add("get nothing", () => $"'{client.GetVal("none")}'");
        steps.Add("previous", () => client.Put(new PutRequest { Key = Steps.Bytes("a"), Value = Steps.Bytes("2"), PrevKv = true }).PrevKv);
        for (int i = 0; i < 5; i++)
        {
            client.Put($"p/{i}", $"{i}");
        }

        steps.Add("range", () => string.Join(' ', client.GetRangeVal("p/")));
        steps.Add("limit", () => client.Get(new RangeRequest { Key = Steps.Bytes("p/"), RangeEnd = Steps.Bytes("p0"), Limit = 2, SortOrder = RangeRequest.Types.SortOrder.Descend }).Kvs);
        steps.Add("delete a range", () => client.DeleteRange("p/").Deleted);
        steps.Add("compact", () => client.Compact(new CompactionRequest { Revision = 5 }).Header.Revision);
        steps.Add("compacted", () => client.Get(new RangeRequest { Key = Steps.Bytes("a"), Revision = 2 }));
        steps.Add("the future", () => client.Get(new RangeRequest { Key = Steps.Bytes("a"), Revision = 1000 }));
    }

    private static void Transactions(EtcdClient client, Steps steps)
    {
        TxnRequest request = new();
        request.Compare.Add(new Compare { Key = Steps.Bytes("a"), Target = Compare.Types.CompareTarget.Value, Result = Compare.Types.CompareResult.Equal, Value = Steps.Bytes("2") });
        request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Steps.Bytes("a"), Value = Steps.Bytes("3") } });
        request.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = Steps.Bytes("a") } });
        steps.Add("transaction", () => client.Transaction(request).Succeeded);
        steps.Add("again", () => client.Transaction(request).Responses[0].ResponseRange.Kvs);
        request.Failure.Add(request.Success);
        request.Failure.Add(request.Success);
        steps.Add("two puts of a key", () => client.Transaction(request));
    }

    private static void LeasesAndLocks(EtcdClient client, Steps steps)
    {
        long lease = client.LeaseGrant(new LeaseGrantRequest { TTL = 60 }).ID;
        steps.Add("key of a lease", () => client.Put(new PutRequest { Key = Steps.Bytes("l"), Value = Steps.Bytes("1"), Lease = lease }).Header.Revision);
        steps.Add("lease", () => client.LeaseTimeToLive(new LeaseTimeToLiveRequest { ID = lease, Keys = true }) is var told ? (told.GrantedTTL, told.Keys[0].ToStringUtf8()) : default);
        ByteString key = client.Lock("held", lease).Key;
        steps.Add("lock", key.ToStringUtf8);
        steps.Add("unlock", () => client.Unlock(new UnlockRequest { Key = key }).Header.Revision);
        steps.Add("revoke", () => client.LeaseRevoke(new LeaseRevokeRequest { ID = lease }).Header.Revision);
        steps.Add("revoke again", () => client.LeaseRevoke(new LeaseRevokeRequest { ID = lease }));
        steps.Add("lock without a lease", () => client.Lock("held", lease));
        steps.Add("its key", () => $"'{client.GetVal("l")}'");
    }

    private static void Elections(EtcdClient client, Steps steps)
    {
        long lease = client.LeaseGrant(new LeaseGrantRequest { TTL = 60 }).ID;
        steps.Add("no leader", () => client.Leader("e"));
        LeaderKey leader = client.Campaign("e", lease, "ann").Leader;
        steps.Add("leader", () => client.Leader("e").Kv.Value.ToStringUtf8());
        steps.Add("proclaim", () => client.Proclaim(leader, "ann, busy").Header.Revision);
        steps.Add("leader says", () => client.Leader("e").Kv.Value.ToStringUtf8());
        steps.Add("resign", () => client.Resign(leader).Header.Revision);
        steps.Add("proclaim nothing", () => client.Proclaim(leader, "ann"));
    }

    private static async Task<IReadOnlyList<string>> SeenByUserAsync(ServerProgram program)
    {
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(program, directory["data"]);
        foreach (string[] command in Users)
        {
            CommandRun run = await CommandRun.OfAsync(
                ServerProgram.EtcdTool("etcdctl"), ["--endpoints", node.Ports.ClientUrl, .. CommandStep.TimeLimits, .. command]);
            Assert.True(run.ExitCode == 0, $"{string.Join(' ', command)}: {run.Errors}");
        }

        Steps steps = new();
        using EtcdClient nobody = Connect(node.Ports), client = Connect(node.Ports), wrong = Connect(node.Ports);
        client.SetCredentials("al", "pw");
        wrong.SetCredentials("al", "no");
        steps.Add("put", () => client.Put("u/a", "1").Header.Revision);
        steps.Add("get", () => client.GetVal("u/a"));
        steps.Add("put elsewhere", () => client.Put("x", "1"));
        steps.Add("without a user", () => nobody.GetVal("u/a"));
        steps.Add("a wrong password", () => wrong.GetVal("u/a"));
        return steps.Lines;
    }
}

/// <summary>The results of steps, one in each line, in a form that is the same for two servers with equal responses.</summary>
internal sealed partial class Steps
{
    private readonly List<string> _lines = [];

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Runs a step and records its result or error.</summary>
    public void Add(string name, Func<object?> act)
    {
        string outcome;
        try
        {
            outcome = $"-> {act()}";
        }
        catch (RpcException error)
        {
            outcome = $"!! {error.StatusCode} {error.Status.Detail}";
        }

        _lines.Add($"{name} {Anonymous().Replace(outcome, "ID")}");
    }

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>IDs of members, clusters and leases, in the forms that they have in responses and keys.</summary>
    [GeneratedRegex(@"\b[0-9]{12,20}\b|\b[0-9a-f]{14,16}\b")]
    private static partial Regex Anonymous();
}
