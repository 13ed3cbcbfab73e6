using System.Net;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;

namespace WebEtcd.SystemTests.Joining;

/// <summary>The life of a cluster whose members have only --join and --cluster-size, while clients write.</summary>
public sealed class JoinTests : ClusterTest
{
    private const int Writes = 20;

    [Fact]
    public async Task Members_found_come_back_grow_and_shrink_and_lose_no_write()
    {
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd() });
        ClusterMember[] three = [.. cluster.Members];
        await FoundAsync(cluster, new Random(seed));
        await using var run = FaultRun.Start(cluster, new TrafficOptions { Clients = 2, Rest = TimeSpan.FromMilliseconds(20) }, seed);
        await run.History.AcknowledgedAsync(Writes);

        string oldVolume = await ReplaceAsync(cluster, three[1]);
        await run.History.AcknowledgedAsync(Writes);

        // As in a StatefulSet, the new members are the first with the new size.
        ClusterMember[] added = [cluster.AddPlace("n4"), cluster.AddPlace("n5")];
        Array.ForEach(added, member => Launch(cluster, member));
        await ExpectVotersAsync(cluster);
        await RestartAllAsync(cluster);
        await run.History.AcknowledgedAsync(Writes);

        // The surplus members stop, and the others restart one by one with the lower size.
        await Task.WhenAll(added.Select(cluster.RemovePlaceAsync));
        foreach (ClusterMember member in Enumerable.Reverse(three))
        {
            await member.TerminateAsync();
            Launch(cluster, member);
            await member.WaitHealthyAsync();
        }

        await ExpectVotersAsync(cluster);
        await Eventually.PrintedAsync("n5 is removed: --cluster-size was lowered to 3", () => cluster.Output);
        await run.History.AcknowledgedAsync(Writes);
        await run.CheckAsync();

        await ExpectRefusalAsync(cluster, three[1], oldVolume);
        await ExpectNoOutvotingAsync(cluster, three[1], three[2]);
        Tell($"seed {seed}: {run.Summary}");
    }

    private static async Task FoundAsync(ServerCluster cluster, Random random)
    {
        ClusterMember[] order = [.. cluster.Members];
        random.Shuffle(order);
        Launch(cluster, order[0]);
        Launch(cluster, order[1]);
        await ExpectWaitingAsync(order[0], $"No answer from {order[2].AdvertisedPeerUrl}");
        Launch(cluster, order[2]);
        await ExpectVotersAsync(cluster);
    }

    /// <summary>Returns the path of the member's old data.</summary>
    private static async Task<string> ReplaceAsync(ServerCluster cluster, ClusterMember member)
    {
        ulong oldId = member.Id;
        string oldVolume = member.DataDirectory + "-old";
        await member.KillAsync();
        Directory.Move(member.DataDirectory, oldVolume);
        Launch(cluster, member);
        await ExpectVotersAsync(cluster, without: oldId);
        await Eventually.PrintedAsync($"{member.Name} is replaced: it came back with an empty data directory", () => cluster.Output);
        return oldVolume;
    }

    private static async Task RestartAllAsync(ServerCluster cluster)
    {
        ulong[] ids = [.. cluster.Members.Select(member => member.Id)];
        await Task.WhenAll(cluster.Members.Select(member => member.KillAsync()));
        foreach (ClusterMember member in cluster.Members)
        {
            Launch(cluster, member);
        }

        await ExpectVotersAsync(cluster);
        Assert.Equal(ids, cluster.Members.Select(member => member.Id));

        // A member records its size in the first round after it has caught up.
        await Eventually.TrueAsync("the members have recorded their size", () => Task.FromResult(
            cluster.Members.All(member => ReadRecordedSize(member) == ids.Length)));
    }

    private static int ReadRecordedSize(ClusterMember member)
    {
        byte[] file = File.ReadAllBytes(Path.Combine(member.DataDirectory, "member", "scratch-join"));
        return Shared.Protos.Join.JoinNote.Parser.ParseFrom(file.AsSpan(8)).Size;
    }

    private static async Task ExpectRefusalAsync(ServerCluster cluster, ClusterMember member, string oldVolume)
    {
        await member.KillAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        Directory.Move(oldVolume, member.DataDirectory);
        Launch(cluster, member);
        await ExpectWaitingAsync(member, "This data directory is refused", restart: () => Launch(cluster, member));
        Assert.Equal(["member"], Directory.GetDirectories(member.DataDirectory).Select(Path.GetFileName));
    }

    private static async Task ExpectNoOutvotingAsync(ServerCluster cluster, params ClusterMember[] wiped)
    {
        await Task.WhenAll(wiped.Select(member => member.KillAsync()));
        foreach (ClusterMember member in wiped)
        {
            Directory.Delete(member.DataDirectory, recursive: true);
            Launch(cluster, member);
        }

        await Task.WhenAll(wiped.Select(member => ExpectWaitingAsync(member, "with data on n1, but has no quorum")));
        ServerProgram program = wiped[0].Program;
        CommandRun doctor = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "doctor", $"--endpoints={wiped[0].Ports.ClientUrl}"]);
        Assert.Equal(1, doctor.ExitCode);
        Assert.Contains(
            "'webetcd doctor --compare' with the client URL of a member that has data (n1)", doctor.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("release", doctor.Output, StringComparison.Ordinal);

        // The survivor finds the empty members, so its plan needs no condition.
        string survivor = $"--endpoints={cluster.Members[0].Ports.ClientUrl}";
        await Eventually.TrueAsync("the plan of the survivor", async () =>
            (await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "doctor", survivor])).Output is var screen
            && screen.Contains("The newest of these data sets is member n1.", StringComparison.Ordinal)
            && screen.Contains($"member {wiped[0].Name}: no data", StringComparison.Ordinal));
        Assert.Equal(0, await wiped[0].Process.TerminateAsync());
    }

    internal static void Launch(ServerCluster cluster, ClusterMember member, params string[] flags) => member.Launch(
        [$"--join={string.Join(',', cluster.Members.Select(other => other.AdvertisedPeerUrl))}", $"--cluster-size={cluster.Members.Count}", .. flags]);

    /// <summary>Waits until the members are the voters and serve, and notes their ids.</summary>
    internal static async Task ExpectVotersAsync(ServerCluster cluster, ulong without = 0)
    {
        string[] names = [.. cluster.Members.Select(member => member.Name)];
        MemberListResponse list = await Eventually.GetAsync($"the voters {string.Join(", ", names)}", async () =>
        {
            Answer<MemberListResponse> answer = await cluster.Members[0].Client.MemberListAsync();
            bool isReached = answer.IsOk
                && answer.Value.Members.All(member => !member.IsLearner && member.ID != without)
                && answer.Value.Members.Select(member => member.Name).Order(StringComparer.Ordinal).SequenceEqual(names);
            return isReached ? answer.Value : null;
        });
        foreach (ClusterMember member in cluster.Members)
        {
            member.Id = list.Members.Single(listed => listed.Name == member.Name).ID;
            await member.WaitHealthyAsync();
        }
    }

    /// <param name="restart">Starts the process again if it ends: a member that learns of its removal only after its start stops once.</param>
    private static async Task ExpectWaitingAsync(ClusterMember member, string reason, Action? restart = null)
    {
        await Eventually.TrueAsync($"{member.Name} says '{reason}'", async () =>
        {
            if (!member.IsRunning)
            {
                restart?.Invoke();
            }

            return (await GetAsync(member, "/")).Body.Contains(reason, StringComparison.Ordinal);
        });
        Assert.Equal(HttpStatusCode.OK, (await GetAsync(member, "/livez")).Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await GetAsync(member, "/readyz")).Status);
    }

    private static async Task<(HttpStatusCode? Status, string Body)> GetAsync(ClusterMember member, string path)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        try
        {
            using HttpResponseMessage response = await member.Process.Http.GetAsync(new Uri(member.Ports.ClientUrl + path), cancellation);
            return (response.StatusCode, await response.Content.ReadAsStringAsync(cancellation));
        }
        catch (HttpRequestException)
        {
            return (null, "");
        }
    }
}
