using System.Text.Json;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;

namespace WebEtcd.SystemTests.Changes;

/// <summary>All members have the same origin for every change, whichever API made it.</summary>
public sealed class OriginsOfMembersTests : ClusterTest
{
    private const int Rounds = 3;

    /// <summary>The users, and the API that each of them uses.</summary>
    private static readonly (string User, string Way)[] Users = [("ann", "grpc"), ("bob", "rest"), ("cora", "rest"), ("dora", "dashboard")];

    [Fact]
    public async Task All_members_list_the_same_changes_after_changes_of_leader_and_a_snapshot()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        int keysOfUser = Setting("WEBETCD_ORIGIN_CHANGES", 2_000) / Users.Length;
        ServerCluster cluster = await StartAsync(new ClusterOptions { Flags = ["--snapshot-count=100", "--experimental-snapshot-catchup-entries=20"] });
        string[] tokens = await SignInAsync(cluster);
        KeyMaker[] makers = [.. Users.Select((user, i) => new KeyMaker(cluster, user.User, tokens[i]))];

        await Task.WhenAll(WriteAsync(makers, keysOfUser, 0), ChangeLeaderAsync(cluster));
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember away = cluster.Members.First(member => member != leader);
        await away.TerminateAsync();
        await WriteAsync(makers, keysOfUser, 1);
        await cluster.RestartAsync(away);
        await Task.WhenAll(WriteAsync(makers, keysOfUser, 2), ChangeLeaderAsync(cluster));
        Assert.Contains("SnapshotInstalled", away.Output, StringComparison.Ordinal);

        string[][] told = await Task.WhenAll(cluster.Members.Select(member => ChangesOfAsync(member, tokens[0])));
        Assert.All(told, changes => Assert.Equal(told[0], changes));
        JsonElement[] all = [.. told[0].Select(change => JsonElement.Parse(change))];
        Assert.Equal(
            Users.Select(user => (user.User, user.Way, keysOfUser)),
            all.GroupBy(change => (change.GetProperty("user").GetString()!, change.GetProperty("way").GetString()!)).Select(group => (group.Key.Item1, group.Key.Item2, group.Count())).Order());
        Assert.All(all, change => Assert.StartsWith(change.GetProperty("user").GetString() + "/", change.GetProperty("key").GetString(), StringComparison.Ordinal));
        DateTimeOffset[] times = [.. all.Select(change => change.GetProperty("time").GetDateTimeOffset())];
        Assert.Equal(times.OrderDescending(), times);
        Tell($"{all.Length} changes in {all.Select(change => change.GetProperty("revision").GetInt64()).Distinct().Count()} revisions, the same at {told.Length} members");
        Array.ForEach(makers, maker => maker.Dispose());
    }

    private static async Task WriteAsync(KeyMaker[] makers, int keysOfUser, int round)
    {
        int keys = (keysOfUser * (round + 1) / Rounds) - (keysOfUser * round / Rounds);
        string folder = $"{round}";
        Task gateway = makers[1].OverGatewayAsync(folder, keys);
        Task keysApi = makers[2].OverKeysApiAsync(folder, keys);
        await makers[0].OverGrpcAsync(folder, keys);
        await makers[3].OnThePageAsync($"{Users[0].User}/{folder}/", folder, keys);
        await Task.WhenAll(gateway, keysApi);
    }

    private static async Task ChangeLeaderAsync(ServerCluster cluster)
    {
        ClusterMember leader = await cluster.LeaderAsync();
        await leader.TerminateAsync();
        await cluster.LeaderAsync(but: leader);
        await cluster.RestartAsync(leader);
    }

    /// <summary>Turns authentication on, with users who may write everything. Returns their tokens.</summary>
    private static async Task<string[]> SignInAsync(ServerCluster cluster)
    {
        using var client = new KeysClient(cluster.Members[0].Ports.ClientUrl);
        await client.GatewayAsync("/v3/auth/role/add", """{"name":"writer"}""");
        await client.GatewayAsync("/v3/auth/role/grant", """{"name":"writer","perm":{"permType":"READWRITE","key":"AA==","range_end":"AA=="}}""");
        foreach ((string user, string role) in Users.Select(user => (user.User, "writer")).Append(("root", "root")))
        {
            await client.GatewayAsync("/v3/auth/user/add", $$"""{"name":"{{user}}","password":"pw"}""");
            await client.GatewayAsync("/v3/auth/user/grant", $$"""{"user":"{{user}}","role":"{{role}}"}""");
        }
        await client.GatewayAsync("/v3/auth/enable", "{}");
        string root = await TokenAsync("root");
        foreach (ClusterMember member in cluster.Members)
        {
            member.Client.Token = root;
        }
        return await Task.WhenAll(Users.Select(user => TokenAsync(user.User)));

        async Task<string> TokenAsync(string user) => (await client.GatewayAsync("/v3/auth/authenticate", $$"""{"name":"{{user}}","password":"pw"}""")).GetProperty("token").GetString()!;
    }

    private static async Task<string[]> ChangesOfAsync(ClusterMember member, string token)
    {
        using var client = new KeysClient(member.Ports.ClientUrl);
        return await client.AllChangesAsync(("Authorization", $"Bearer {token}"));
    }
}
