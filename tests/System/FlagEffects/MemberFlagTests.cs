using System.Net;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags that say who a member is, and how it finds its cluster.</summary>
public sealed class MemberFlagTests : FlagTest
{
    [Fact]
    public async Task A_member_has_its_name_directory_and_URLs()
    {
        var ports = ServerPorts.Free();
        string further = $"http://127.0.0.1:{LoopbackPorts.Free()}";
        string client = $"http://localhost:{ports.Client}";
        string peer = $"http://localhost:{ports.Peer}";
        string[] flags =
        [
            "--name=first", $"--data-dir={Files["data"]}",
            $"--listen-client-urls={ports.ClientUrl}", $"--listen-client-http-urls={further}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={ports.PeerUrl}", $"--initial-advertise-peer-urls={peer}",
        ];
        await using var node = ServerNode.LaunchWith(ServerProgram.WebEtcd(), ports, flags);
        await node.WaitHealthyAsync();

        using var atFurther = new EtcdClient(further);
        Member member = Assert.Single((await atFurther.MemberListAsync()).Value.Members);
        Assert.Equal(("first", client, peer), (member.Name, member.ClientURLs.Single(), member.PeerURLs.Single()));
        Assert.True(File.Exists(Files["data/member/META"]));
        await using Stream atPeerPort = await Probes.ConnectAsync(ports.Peer);
        Assert.True(await Probes.IsGreetedAsync(atPeerPort));
    }

    [Fact]
    public async Task Without_the_gateway_the_other_APIs_still_serve()
    {
        ClusterMember node = await StartNodeAsync("--enable-grpc-gateway=false");
        await node.PutAsync("a");

        Assert.Equal(HttpStatusCode.NotFound, (await node.PostAsync("/v3/kv/range", """{"key":"YQ=="}""")).Status);
        Assert.Equal("value", (await node.GetAsync("/api/v1/keys/a")).Text);
    }

    [Fact]
    public async Task The_token_decides_the_cluster_ID()
    {
        ClusterMember node = Prepare(size: 1).Members[0];
        async Task<ulong> BootstrapAsync(string token)
        {
            node.Launch([$"--initial-cluster-token={token}"]);
            await node.WaitHealthyAsync();
            ulong id = (await node.ListMembersAsync()).Header.ClusterId;
            await node.KillAsync();
            Directory.Delete(node.DataDirectory, recursive: true);
            return id;
        }

        ulong first = await BootstrapAsync("one");

        Assert.NotEqual(first, await BootstrapAsync("other"));
        Assert.Equal(first, await BootstrapAsync("one"));
    }

    [Fact]
    public async Task Two_members_bootstrap_and_one_forces_a_cluster_of_its_own()
    {
        ServerCluster cluster = Prepare(size: 2);
        ClusterMember survivor = cluster.Members[0];
        foreach (ClusterMember member in cluster.Members)
        {
            member.Launch([$"--initial-cluster={cluster.InitialCluster}"]);
        }

        await survivor.WaitHealthyAsync();
        await survivor.PutAsync("kept");
        Assert.Equal(2, (await survivor.ListMembersAsync()).Members.Count);
        await cluster.Members[1].KillAsync();
        await survivor.TerminateAsync();

        survivor.Launch(["--force-new-cluster"]);

        await survivor.WaitHealthyAsync();
        Assert.Equal(survivor.Name, Assert.Single((await survivor.ListMembersAsync()).Members).Name);
        Assert.Equal("value", (await survivor.GetAsync("/api/v1/keys/kept")).Text);
    }

    [Fact]
    public async Task Members_find_each_other_and_reach_the_given_size()
    {
        ServerCluster cluster = Prepare(size: 2);
        string urls = string.Join(',', cluster.Members.Select(member => member.AdvertisedPeerUrl));
        foreach (ClusterMember member in cluster.Members)
        {
            member.Launch([$"--join={urls}", "--cluster-size=2"]);
        }

        await Task.WhenAll(cluster.Members.Select(member => member.WaitHealthyAsync()));

        await Eventually.TrueAsync("two voters", async () =>
            (await cluster.Members[0].ListMembersAsync()).Members.Count(member => !member.IsLearner) == 2);
    }

    [Fact]
    public async Task An_added_member_joins_the_existing_cluster_and_learners_have_their_limit()
    {
        ServerCluster cluster = Prepare(size: 1, "--max-learners=2");
        await cluster.StartAsync();
        ClusterMember first = cluster.Members[0];
        await first.PutAsync("early");
        ClusterMember added = cluster.AddPlace("n2");
        Assert.True((await first.Client.MemberAddLearnerAsync(added.AdvertisedPeerUrl)).IsOk);

        added.Launch([$"--initial-cluster={cluster.InitialCluster}", "--initial-cluster-state=existing", "--max-learners=2"]);

        await Eventually.TrueAsync("the key at the added member", async () =>
            (await added.Client.RangeAsync(Requests.Get("early", serializable: true), Deadline)).Response?.Count == 1);
        Assert.Equal(3, (await first.Client.MemberAddLearnerAsync(ServerPorts.Free().PeerUrl)).Value.Members.Count);
        AssertHas("too many learner", (await first.Client.MemberAddLearnerAsync(ServerPorts.Free().PeerUrl)).Text);
    }

    [Fact]
    public async Task A_member_that_may_only_join_bootstraps_no_cluster()
    {
        ClusterMember node = Prepare(size: 1).Members[0];

        node.Launch([$"--join={node.AdvertisedPeerUrl}", "--cluster-size=1", "--initial-cluster-state=existing"]);

        await AssertWaitsAsync(node, "does not allow bootstrapping");
    }

    [Fact]
    public async Task Members_with_different_tokens_do_not_join_each_other()
    {
        ServerCluster cluster = Prepare(size: 2);
        string urls = string.Join(',', cluster.Members.Select(member => member.AdvertisedPeerUrl));

        foreach (ClusterMember member in cluster.Members)
        {
            member.Launch([$"--join={urls}", "--cluster-size=2", $"--initial-cluster-token={member.Name}"]);
        }

        await AssertWaitsAsync(cluster.Members[0], "has a different");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_strict_check_refuses_changes_that_endanger_the_quorum(bool isStrict)
    {
        // The third voter never starts.
        ServerCluster cluster = Prepare(size: 3, isStrict ? [] : ["--strict-reconfig-check=false"]);
        ClusterMember[] started = [.. cluster.Members.Take(2)];
        Array.ForEach(started, cluster.Launch);
        await Task.WhenAll(started.Select(member => member.WaitHealthyAsync()));
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember other = started.Single(member => member != leader);
        ulong follower = (await other.ListMembersAsync()).Header.MemberId;
        string learnerUrl = ServerPorts.Free().PeerUrl;
        if (isStrict)
        {
            Assert.Equal(EtcdErrors.Unhealthy.Message, (await leader.Client.MemberAddLearnerAsync(learnerUrl)).Text);
            Assert.Equal(EtcdErrors.MemberNotEnoughStarted.Message, (await leader.Client.MemberRemoveAsync(follower)).Text);
            return;
        }

        // A request can time out and still take effect, so the list of members decides.
        await Eventually.TrueAsync("the learner", async () =>
        {
            Assert.NotEqual(EtcdErrors.Unhealthy.Message, (await leader.Client.MemberAddLearnerAsync(learnerUrl)).Text);
            return (await leader.ListMembersAsync()).Members.Any(member => member.IsLearner);
        });
        await Eventually.TrueAsync("the removal", async () =>
        {
            Assert.NotEqual(EtcdErrors.MemberNotEnoughStarted.Message, (await leader.Client.MemberRemoveAsync(follower)).Text);

            // If the other member has become leader meanwhile, it may be the only one that learns of its removal.
            return !other.IsRunning || (await leader.ListMembersAsync()).Members.All(member => member.ID != follower);
        });
    }

    [Fact]
    public async Task A_feature_gate_with_another_value_gets_a_warning()
    {
        ClusterMember node = await StartNodeAsync("--feature-gates=LeaseCheckpoint=false");

        await Eventually.PrintedAsync("LeaseCheckpoint is always on", () => node.Output);
    }

    private static Task AssertWaitsAsync(ClusterMember node, string reason) => Eventually.TrueAsync($"a wait because of '{reason}'", async () =>
    {
        HttpAnswer health = await node.AwaitAnswerAsync("/health");
        Assert.False(health.IsOk, $"{node.Name} is in a cluster");
        return health.Text.Contains(reason, StringComparison.Ordinal);
    });
}
