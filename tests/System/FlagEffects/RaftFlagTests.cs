using System.Globalization;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags of elections and of moves of the leader.</summary>
public sealed class RaftFlagTests : FlagTest
{
    [Fact]
    public async Task A_sole_voter_waits_for_its_election_timeout_in_ticks_and_campaigns_without_a_poll()
    {
        // No number of default ticks is a multiple of this one.
        const int TickMs = 701;
        const int TimeoutMs = 5 * TickMs;

        ClusterMember node = await StartNodeAsync(
            $"--heartbeat-interval={TickMs}", $"--election-timeout={TimeoutMs}", "--initial-election-tick-advance=false", "--pre-vote=false");

        JsonNode start = await FindEventAsync(node, "nodeStarted");
        JsonNode campaign = await FindEventAsync(node, "campaignStarted");
        Assert.Equal(("electionTimeout", false), ((string?)campaign["reason"], (bool)campaign["isPreVote"]!));
        long silenceMs = (long)TimeSpan.Parse((string)campaign["duration"]!, CultureInfo.InvariantCulture).TotalMilliseconds;
        Assert.InRange(silenceMs, TimeoutMs, 2 * TimeoutMs);
        Assert.Equal(0, silenceMs % TickMs);

        // The node counts ticks, so only the clock shows their length. No load makes a wait shorter.
        TimeSpan wait = (DateTimeOffset)campaign["at"]! - (DateTimeOffset)start["at"]!;
        Assert.True(wait.TotalMilliseconds > TimeoutMs / 2, $"a campaign after only {wait}");

        // The shortest lease lasts one and a half election timeouts.
        Assert.Equal(6, (await node.Client.LeaseGrantAsync(seconds: 1)).Value.TTL);
    }

    /// <summary>A leader needs half a minute of pings to know its distance, so both clusters run at once.</summary>
    [Fact]
    public Task A_distant_leader_stays_because_handovers_are_off() =>
        Task.WhenAll(AssertStaysAsync("--slow-disk-handover=false"), AssertStaysAsync("--auto-leader-moves=false"));

    private static Task<JsonNode> FindEventAsync(ClusterMember node, string kind) => Eventually.GetAsync($"the event {kind}", async () =>
        (await node.ReadViewAsync())["recentEvents"]!.AsArray().FirstOrDefault(item => (string?)item!["kind"] == kind));

    private async Task AssertStaysAsync(string flag)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), HasFaultNetwork = true, Flags = [flag] });
        ClusterMember distant = cluster.Members[0];
        cluster.Network!.Slow(distant.Name, TimeSpan.FromMilliseconds(100));
        await cluster.StartAsync();

        string state = await Eventually.GetAsync("the distant leader's reason to stay", async () =>
        {
            // A busy machine can cause an election at any time.
            if (await cluster.LeaderAsync() is var leader && leader != distant)
            {
                await leader.Client.MoveLeaderAsync(distant.Id, Deadline);
            }

            JsonNode view = (await distant.ReadViewAsync())["members"]!.AsArray().Single(member => (string?)member!["name"] == distant.Name)!;
            return (string?)view["raft"]!["slowLeader"]?["state"] is { } known and not ("noSuccessor" or "latePings") ? known : null;
        });

        Assert.Equal((flag, "turnedOff"), (flag, state));
    }
}
