using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Joining;

/// <summary>Changes of peer URLs on real members. None leaves a cluster stuck, and none admits an outdated copy of a member.</summary>
public sealed partial class PeerUrlTests : ClusterTest
{
    private const string Unhealthy = "etcdserver: unhealthy cluster";

    private static readonly ClusterOptions Options = new() { Program = ServerProgram.WebEtcd() };

    [Fact]
    public async Task A_second_update_before_the_restart_is_refused_through_each_member_and_a_typo_can_be_corrected()
    {
        ServerCluster cluster = await StartAsync(Options);
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember[] followers = [.. cluster.Members.Where(member => member != leader)];
        (ClusterMember waiting, ClusterMember next) = (followers[0], followers[1]);
        await UpdateAsync(leader, waiting, NewUrl());

        foreach (ClusterMember through in cluster.Members)
        {
            // A member without a leader names itself. On a busy machine, that can be any member.
            await Eventually.TrueAsync($"the refusal of {through.Name}", async () =>
            {
                Answer<MemberUpdateResponse> answer = await through.Client.MemberUpdateAsync(next.Id, NewUrl());
                Assert.StartsWith(Unhealthy, answer.Text, StringComparison.Ordinal);
                return answer.Text.Contains($" {waiting.Name} ", StringComparison.Ordinal);
            });
        }

        await UpdateAsync(next, waiting, waiting.AdvertisedPeerUrl);
        await ExpectAllServeAsync(cluster);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Of_two_updates_that_are_sent_together_one_takes_effect(bool includesLeader)
    {
        ServerCluster cluster = await StartAsync(Options);
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember[] targets = [.. cluster.Members.OrderBy(member => member == leader != includesLeader).Take(2)];
        await ExpectAllServeAsync(cluster);
        ClusterMember untouched = cluster.Members.Except(targets).Single();

        // Each member receives its own update, so the leader judges at least one that was forwarded.
        int moved = 0;
        await Eventually.TrueAsync("an update", async () =>
        {
            await Task.WhenAll(targets.Select(target => target.Client.MemberUpdateAsync(target.Id, NewUrl())));
            await PutAsync(untouched);
            MemberListResponse list = await Eventually.GetAsync("the members", async () => (await untouched.Client.MemberListAsync()).Response);
            moved = list.Members.Count(row => cluster.Members.All(member => member.AdvertisedPeerUrl != row.PeerURLs[0]));
            return moved > 0;
        });

        Assert.Equal(1, moved);
    }

    [Fact]
    public async Task Updates_to_other_names_of_the_same_ports_succeed_at_the_first_attempt()
    {
        // The leader waits for a dial as long as an election timeout, which must suffice on a busy machine.
        ServerCluster cluster = await StartAsync(Options with { Flags = ["--election-timeout=5000"] });
        foreach ((int round, ClusterMember through) in cluster.Members.Index())
        {
            await ExpectAllServeAsync(cluster);
            foreach (ClusterMember target in cluster.Members)
            {
                string url = target.AdvertisedPeerUrl.Replace("127.0.0.1", round == 1 ? "127.0.0.1" : "localhost", StringComparison.Ordinal);
                var update = new MemberUpdateRequest { ID = target.Id, PeerURLs = { url } };
                Answer<MemberUpdateResponse> answer =
                    await through.Client.CallAsync("etcdserverpb.Cluster/MemberUpdate", update, MemberUpdateResponse.Parser, Patience.Long);
                Assert.True(answer.IsOk, answer.Text);
                Assert.Equal(through.Id, answer.Value.Header.MemberId);
            }
        }
    }

    /// <summary>The two orders of "Change the address of a member" in docs/cluster.md, with their commands.</summary>
    [Theory]
    [InlineData(1, false, "http")]
    [InlineData(2, false, "http")]
    [InlineData(2, true, "http")]
    [InlineData(3, false, "https")]
    [InlineData(3, true, "https")]
    public async Task The_manual_moves_one_member_after_the_other(int size, bool keepsOldUrl, string scheme)
    {
        string page = await File.ReadAllTextAsync(Path.Combine(SolutionFolder.Path, "docs", "cluster.md"));
        string[] commands = [.. UpdateCommand().Matches(page).Select(match => match.Groups[1].Value)];
        Assert.Equal(["NEW", "OLD,NEW", "NEW"], commands.Select(command => command.Split(' ')[^1]));
        ServerCluster cluster = await StartAsync(Options with { Size = size, Flags = scheme == "https" ? ["--peer-auto-tls"] : [] });
        foreach (ClusterMember member in cluster.Members)
        {
            (string oldUrl, string newUrl) = (member.AdvertisedPeerUrl, NewUrl(scheme));
            async Task RunAsync(string command)
            {
                string[] words = command.Replace("OLD", oldUrl).Replace("NEW", newUrl).Replace(" ID ", $" {member.Id:x} ").Split(' ');
                string[] arguments = [$"--endpoints={cluster.Members[0].Ports.ClientUrl}", .. words];
                await Eventually.TrueAsync(command, async () => (await CommandRun.OfAsync(ServerProgram.EtcdTool("etcdctl"), arguments)).ExitCode == 0);
            }

            await RunAsync(commands[keepsOldUrl ? 1 : 0]);
            await (keepsOldUrl ? ExpectAllServeAsync(cluster) : Task.CompletedTask);
            await member.TerminateAsync();
            LaunchAt(cluster, member, newUrl);
            await ExpectAllServeAsync(cluster);
            await (keepsOldUrl ? RunAsync(commands[2]) : Task.CompletedTask);
            await ExpectAllServeAsync(cluster);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_was_down_during_a_move_catches_up_with_the_moved_one(bool runsFirst)
    {
        ServerCluster cluster = await StartAsync(Options);
        (ClusterMember moved, ClusterMember other, ClusterMember absent) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        await absent.TerminateAsync();
        string url = NewUrl();
        await UpdateAsync(moved, moved, url);

        // The moved member alone has the update, and after a kill only in its log.
        await Task.WhenAll(moved.KillAsync(), other.KillAsync());
        if (runsFirst)
        {
            cluster.Launch(absent);
            await WaitForPortAsync(absent);
        }

        LaunchAt(cluster, moved, url);
        if (!runsFirst)
        {
            await WaitForPortAsync(moved);
            cluster.Launch(absent);
        }

        await ExpectAllServeAsync(cluster);
    }

    [Fact]
    public async Task A_member_that_is_added_from_a_checkpoint_with_the_old_URL_catches_up()
    {
        ServerCluster cluster = await StartAsync(Options with { Size = 1, Flags = ["--snapshot-count=50", "--snapshot-catchup-entries=1"] });
        ClusterMember first = cluster.Members[0];
        await PutAsync(first);
        string backup = first.DataDirectory + ".db";
        string[] save = [$"--endpoints={cluster.Endpoints}", "snapshot", "save", backup];
        Assert.Equal(0, (await CommandRun.OfAsync(ServerProgram.EtcdTool("etcdctl"), save)).ExitCode);
        await first.KillAsync();
        Directory.Delete(first.DataDirectory, recursive: true);
        string unused = NewUrl();
        string[] restore =
        [
            "snapshot", "restore", backup, $"--data-dir={first.DataDirectory}", $"--name={first.Name}",
            $"--initial-cluster={first.Name}={unused}", $"--initial-advertise-peer-urls={unused}",
        ];
        Assert.Equal(0, (await CommandRun.OfAsync(Options.Program.File, [.. Options.Program.FirstArguments, .. restore])).ExitCode);
        await cluster.RestartAsync(first);
        first.Id = (await first.Client.StatusAsync(Patience.Long)).Value.Header.MemberId;
        await UpdateAsync(first, first, first.AdvertisedPeerUrl);

        ClusterMember added = cluster.AddPlace("n2");
        var add = new MemberAddRequest { PeerURLs = { added.AdvertisedPeerUrl } };
        Assert.True((await first.Client.CallAsync("etcdserverpb.Cluster/MemberAdd", add, MemberAddResponse.Parser, Patience.Long)).IsOk);
        cluster.LaunchAdded(added);

        await ExpectAllServeAsync(cluster);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_has_applied_the_update_leaves_an_outdated_original(bool wasDown)
    {
        ServerCluster cluster = await StartAsync(Options);
        (ClusterMember moved, ClusterMember steady, ClusterMember late) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        (string oldUrl, string newUrl, string outdated, string current) =
            (moved.AdvertisedPeerUrl, NewUrl(), moved.DataDirectory + "-old", moved.DataDirectory + "-new");
        await moved.TerminateAsync();
        Assert.Equal(0, (await CommandRun.OfAsync("cp", ["-a", moved.DataDirectory, outdated])).ExitCode);
        await cluster.RestartAsync(moved);
        await (wasDown ? late.TerminateAsync() : Task.CompletedTask);
        await UpdateAsync(steady, moved, newUrl);
        await moved.TerminateAsync();
        LaunchAt(cluster, moved, newUrl);
        await ExpectAllServeAsync(cluster);
        await (wasDown ? Task.CompletedTask : late.KillAsync());
        await moved.TerminateAsync();

        // The original returns at its old URL while its successor is down. The late member starts with the old record.
        // These two are a quorum that knows nothing of the update, so the steady member must campaign before them.
        moved.OwnFlags = late.OwnFlags = ["--election-timeout=50000"];
        Directory.Move(moved.DataDirectory, current);
        Directory.Move(outdated, moved.DataDirectory);
        LaunchAt(cluster, moved, oldUrl);
        await Eventually.PrintedAsync($"Member {moved.Name} started", () => moved.Process.Output);
        cluster.Launch(late);
        await PutAsync(late);

        await Eventually.TrueAsync("no connection to the original", async () => !await IsConnectedAsync(late, moved) && !await IsConnectedAsync(steady, moved));
        await (moved.IsRunning ? moved.KillAsync() : Task.CompletedTask);
        Directory.Delete(moved.DataDirectory, recursive: true);
        Directory.Move(current, moved.DataDirectory);
        moved.OwnFlags = [];
        LaunchAt(cluster, moved, newUrl);
        await ExpectAllServeAsync(cluster);
        await Eventually.TrueAsync("a connection to the successor", () => IsConnectedAsync(late, moved));
    }

    [Fact]
    public async Task A_learner_catches_up_with_its_promotion_before_it_refuses_a_change()
    {
        ServerCluster cluster = await StartAsync(Options with { Size = 1, HasFaultNetwork = true, Flags = ["--election-timeout=5000"] });
        (ClusterMember first, ClusterMember learner) = (cluster.Members[0], cluster.AddPlace("n2"));
        learner.Id = (await first.Client.MemberAddLearnerAsync(learner.AdvertisedPeerUrl)).Value.Member.ID;
        cluster.LaunchAdded(learner);
        await Eventually.TrueAsync("a refusal", async () => (await learner.Client.MemberRemoveAsync(7)).Text.Contains("for learner", StringComparison.Ordinal));

        cluster.Network![first.Name, learner.Name].Delay = TimeSpan.FromMilliseconds(500);
        await Eventually.TrueAsync("the promotion", async () => (await first.Client.MemberPromoteAsync(learner.Id)).IsOk);

        Assert.Equal("etcdserver: member not found", (await learner.Client.MemberRemoveAsync(7)).Text);
    }

    private static string NewUrl(string scheme = "http") => $"{scheme}://127.0.0.1:{LoopbackPorts.Free()}";

    private static void LaunchAt(ServerCluster cluster, ClusterMember member, string url)
    {
        member.ListenPeerUrl = member.AdvertisedPeerUrl = url;
        cluster.Launch(member);
    }

    /// <summary>Repeats the call as a script does, because members are not connected at once after a start.</summary>
    private static Task UpdateAsync(ClusterMember through, ClusterMember target, string url) =>
        Eventually.TrueAsync($"the update of {target.Name}", async () => (await through.Client.MemberUpdateAsync(target.Id, url)).IsOk);

    private static Task WaitForPortAsync(ClusterMember member) =>
        Eventually.TrueAsync($"the port of {member.Name}", async () => (await member.Client.StatusAsync(TimeSpan.FromSeconds(2))).IsOk);

    private static Task PutAsync(ClusterMember member) => Eventually.TrueAsync(
        $"a put through {member.Name}", async () => (await member.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("k") }, Patience.Long)).IsOk);

    private static Task ExpectAllServeAsync(ServerCluster cluster) => Task.WhenAll(cluster.Running.Select(PutAsync));

    private static async Task<bool> IsConnectedAsync(ClusterMember from, ClusterMember to) =>
        Regex.IsMatch(await from.Process.Http.GetStringAsync("/metrics"), $"etcd_network_active_peers{{[^}}]*Remote=\"{to.Id:x}\"[^}}]*}} 1");

    [GeneratedRegex("`etcdctl (member update [^`]*)`")]
    private static partial Regex UpdateCommand();
}
