using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Following;

/// <summary>Clusters of real processes that follow another cluster, and take over from it.</summary>
public sealed class TakeOverTests : ClusterTest
{
    private const string Login = "root:secret";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);
    private static readonly ByteString AllKeys = ByteString.CopyFrom(0);

    [Fact]
    public async Task A_copy_takes_over_from_etcd_while_clients_write()
    {
        ServerCluster source = await StartAsync(new ClusterOptions { Program = ServerProgram.Etcd(), Size = 1, Flags = ["--unsafe-no-fsync"] });
        EtcdClient etcd = source.Members[0].Client;
        long lease = (await etcd.LeaseGrantAsync(3600)).Value.ID;
        long start = await FillAsync(etcd);
        string password = Path.GetTempFileName();
        await File.WriteAllTextAsync(password, Login.Split(':')[1]);
        ServerCluster copy = await StartAsync(new ClusterOptions { Flags = [$"--follow={source.Endpoints}", "--follow-user=root", $"--follow-password-file={password}"] });
        EtcdClient member = copy.Members[1].Client;

        // The copy learns of users that were created after its backup.
        await EnableAuthenticationAsync(etcd);
        await Eventually.TrueAsync("users of the source in the copy", () => TrySignInAsync(member));

        using var end = new CancellationTokenSource();
        SourceTraffic traffic = new(etcd, writers: 4);
        Task writing = traffic.RunAsync(lease);
        List<long> revisions = [];
        Task watching = WatchAsync(etcd, start + 1, revisions, until: long.MaxValue, end.Token);
        await Eventually.TrueAsync("writes during the copy", () => Task.FromResult(traffic.Count > 200));
        CommandRun command = await RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", $"--login={Login}", "--fence");

        Assert.True(command.ExitCode == 0, command.Output + command.Errors);
        await writing;
        await traffic.VerifyAsync(member);
        long last = (await etcd.RangeAsync(new RangeRequest { Key = AllKeys }, Timeout)).Value.Header.Revision;
        HashKVResponse sourceHash = (await etcd.HashKvAsync(last, Timeout)).Value;
        HashKVResponse ownHash = (await member.HashKvAsync(last, Timeout)).Value;
        Assert.Equal((sourceHash.Hash, sourceHash.CompactRevision), (ownHash.Hash, ownHash.CompactRevision));
        Assert.Equal(3600, (await member.LeaseTimeToLiveAsync(lease)).Value.GrantedTTL);

        // The watch goes on at the copy, from its next revision.
        await end.CancelAsync();
        await watching;
        PutResponse written = (await member.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("new") }, Timeout)).Value;
        Assert.Equal(last + 1, written.Header.Revision);
        await WatchAsync(member, revisions[^1] + 1, revisions, until: last + 1, CancellationToken.None);
        command = await RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", $"--login={Login}", "--unfence");
        Assert.Equal(1, command.ExitCode);
        Assert.Contains("it has accepted writes", command.Errors, StringComparison.Ordinal);
        Assert.Equal(Enumerable.Range(0, (int)(last + 1 - start)).Select(index => start + 1 + index), revisions);
        File.Delete(password);
    }

    [Fact]
    public async Task A_copy_goes_on_after_the_death_of_its_leader_and_of_the_source()
    {
        ServerCluster source = await StartAsync(new ClusterOptions { Program = ServerProgram.Etcd(), Size = 1 });
        EtcdClient etcd = source.Members[0].Client;
        await FillAsync(etcd);
        ServerCluster copy = await StartAsync(new ClusterOptions { Flags = [$"--follow={source.Endpoints}"] });
        await copy.WaitAppliedAsync(await FillAsync(etcd));

        ClusterMember leader = await copy.LeaderAsync();
        await leader.KillAsync();
        long revision = await FillAsync(etcd);
        await copy.LeaderAsync(but: leader);
        await copy.RestartAsync(leader);
        await copy.WaitAppliedAsync(revision);

        await source.Members[0].KillAsync();
        await source.RestartAsync(source.Members[0]);
        revision = await FillAsync(etcd);
        await copy.WaitAppliedAsync(revision);

        // The comparison lets the copy compact its history as the source did, so that the hashes can be equal.
        using HttpResponseMessage comparison = await copy.Members[0].Process.Http.PostAsync(new Uri("/api/v1/follow/compare", UriKind.Relative), null);
        Assert.Contains("\"equal\":true", await comparison.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        uint expected = (await etcd.HashKvAsync(revision, Timeout)).Value.Hash;
        foreach (ClusterMember member in copy.Members)
        {
            // The other members apply that compaction a moment later.
            await Eventually.TrueAsync(
                $"the hash of the source at {member.Name}", async () => (await member.Client.HashKvAsync(revision, Timeout)).Response?.Hash == expected);
        }
    }

    [Fact]
    public async Task A_WebEtcd_cluster_follows_another_forwards_writes_and_can_go_back()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd follows no other cluster");
        ServerCluster source = await StartAsync(new ClusterOptions { Size = 1 });
        ServerCluster copy = await StartAsync(new ClusterOptions { Size = 1, Flags = [$"--follow={source.Endpoints}", "--follow-forward-writes"] });
        EtcdClient here = copy.Members[0].Client;
        EtcdClient there = source.Members[0].Client;
        await Eventually.TrueAsync("the first copy", async () => (await ReadStatusAsync(copy)).GetProperty("phase").GetString() == "following");

        long lease = (await here.LeaseGrantAsync(600)).Value.ID;
        PutRequest put = new() { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8("1"), Lease = lease };
        long revision = (await here.PutAsync(put, Timeout)).Value.Header.Revision;
        Assert.Equal(revision, (await there.RangeAsync(new RangeRequest { Key = put.Key }, Timeout)).Value.Kvs[0].ModRevision);
        Assert.Equal(revision, (await here.RangeAsync(new RangeRequest { Key = put.Key, Serializable = true }, Timeout)).Value.Kvs[0].ModRevision);

        // Without a fence, the takeover would lose what clients still write to the source.
        Task<CommandRun> refused = RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", "--fence=false");
        while (!refused.IsCompleted)
        {
            Assert.True((await there.PutAsync(put, Timeout)).IsOk);
        }

        CommandRun command = await refused;
        Assert.Equal(1, command.ExitCode);
        Assert.Contains("Clients still write", command.Output, StringComparison.Ordinal);

        // The copy must not be more open than its source.
        await LimitFolderAsync(source);
        command = await RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", "--fence");
        Assert.Contains("limits the folder apps/", command.Errors, StringComparison.Ordinal);
        await LimitFolderAsync(copy);

        command = await RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", "--fence");
        Assert.True(command.ExitCode == 0, command.Output + command.Errors);
        Assert.Contains("corrupt cluster", (await there.PutAsync(put, Timeout)).Text, StringComparison.Ordinal);
        command = await RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", "--unfence");
        Assert.True(command.ExitCode == 0, command.Output + command.Errors);
        await Eventually.TrueAsync("writes at the source", async () => (await there.PutAsync(put, Timeout)).IsOk);
        Assert.True((await here.PutAsync(put, Timeout)).IsOk);

        // The source is lost while the takeover is still being called off.
        await source.Members[0].KillAsync();
        command = await RunCommandAsync("take-over", $"--endpoints={copy.Endpoints}", "--without-source");
        Assert.True(command.ExitCode == 0, command.Output + command.Errors);
        Assert.True((await here.PutAsync(put, Timeout)).IsOk);
    }

    private static async Task LimitFolderAsync(ServerCluster cluster)
    {
        using var limit = new StringContent("""{"maxBytes":1000000,"mode":"enforce"}""");
        using HttpResponseMessage response = await cluster.Members[0].Process.Http.PutAsync(new Uri("/api/v1/limits/apps/", UriKind.Relative), limit);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Writes keys in transactions, and compacts. Returns the last revision.</summary>
    private static async Task<long> FillAsync(EtcdClient client)
    {
        const int Revisions = 30;
        long revision = 0;
        for (int i = 0; i < Revisions; i++)
        {
            TxnRequest txn = new();
            txn.Success.AddRange(Enumerable.Range(0, 5).Select(key => new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8($"/fill/{i}/{key}"), Value = ByteString.CopyFromUtf8($"{revision}") } }));
            revision = (await client.TxnAsync(txn, Timeout)).Value.Header.Revision;
        }

        Assert.True((await client.CompactAsync(new CompactionRequest { Revision = revision - 10, Physical = true }, Timeout)).IsOk);
        return revision;
    }

    private static async Task EnableAuthenticationAsync(EtcdClient client)
    {
        string[] login = Login.Split(':');
        Assert.True((await client.CallAsync("etcdserverpb.Auth/UserAdd", new AuthUserAddRequest { Name = login[0], Password = login[1] }, AuthUserAddResponse.Parser, Timeout)).IsOk);
        Assert.True((await client.CallAsync("etcdserverpb.Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = login[0], Role = "root" }, AuthUserGrantRoleResponse.Parser, Timeout)).IsOk);
        Assert.True((await client.CallAsync("etcdserverpb.Auth/AuthEnable", new AuthEnableRequest(), AuthEnableResponse.Parser, Timeout)).IsOk);
        Assert.True(await TrySignInAsync(client));
    }

    private static async Task<bool> TrySignInAsync(EtcdClient client)
    {
        string[] login = Login.Split(':');
        Answer<AuthenticateResponse> answer = await client.CallAsync("etcdserverpb.Auth/Authenticate", new AuthenticateRequest { Name = login[0], Password = login[1] }, AuthenticateResponse.Parser, Timeout);
        if (answer.IsOk)
        {
            client.Token = answer.Value.Token;
        }

        return answer.IsOk;
    }

    /// <summary>Adds each revision of a watch to a list, until a revision or the end of the call.</summary>
    private static async Task WatchAsync(EtcdClient client, long from, List<long> revisions, long until, CancellationToken end)
    {
        try
        {
            using EtcdStream watch = client.Open("etcdserverpb.Watch/Watch", end);
            await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = AllKeys, RangeEnd = AllKeys, StartRevision = from } });
            while (await watch.ReceiveAsync(WatchResponse.Parser) is { } response)
            {
                Assert.False(response.Canceled, response.CancelReason);
                revisions.AddRange(response.Events.Select(static item => item.Kv.ModRevision).Distinct());
                if (revisions.Count > 0 && revisions[^1] >= until)
                {
                    return;
                }
            }
        }
        catch (Exception e) when (end.IsCancellationRequested && e is OperationCanceledException or IOException or HttpRequestException)
        {
            // The test has ended the watch.
        }
    }

    private static async Task<JsonElement> ReadStatusAsync(ServerCluster copy) =>
        JsonSerializer.Deserialize<JsonElement>(await copy.Members[0].Process.Http.GetStringAsync(new Uri("/api/v1/follow", UriKind.Relative)));

    private static Task<CommandRun> RunCommandAsync(params string[] arguments)
    {
        var program = ServerProgram.Target();
        return CommandRun.OfAsync(program.File, [.. program.FirstArguments, .. arguments], deadline: Eventually.Deadline);
    }
}
