using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>Every member shows the logs and the slow requests of all members.</summary>
public sealed class MemberReportsTests : ClusterTest
{
    [Fact]
    public async Task The_log_file_has_the_lines_of_all_members()
    {
        ServerCluster cluster = await StartAsync();
        foreach (ClusterMember member in cluster.Members)
        {
            await Eventually.TrueAsync($"the logs of all members at {member.Name}", async () =>
            {
                string log = await member.Process.Http.GetStringAsync(new Uri("/ui/logs.txt", UriKind.Relative));
                return cluster.Members.All(other => log.Contains($" {other.Name} WebEtcd.", StringComparison.Ordinal));
            });
        }
    }

    [Fact]
    public async Task A_write_of_a_follower_shows_what_the_leader_has_waited_for()
    {
        ServerCluster cluster = await StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        ClusterMember other = cluster.Members.First(member => member != leader && member != follower);
        Assert.True((await follower.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("secret") }, ServerNode.Deadline)).IsOk);
        string[] steps = await Eventually.GetAsync("the put with its steps", async () =>
        {
            string text = await other.Process.Http.GetStringAsync(new Uri("/api/v1/slow-requests", UriKind.Relative));
            Assert.DoesNotContain("secret", text, StringComparison.Ordinal);
            using var answer = JsonDocument.Parse(text);
            JsonElement put = answer.RootElement.GetProperty("requests").EnumerateArray()
                .FirstOrDefault(request => request.GetProperty("kind").GetString() == "put" && request.GetProperty("member").GetString() == follower.Name);
            string[]? names = put.ValueKind == JsonValueKind.Undefined ? null : [.. put.GetProperty("steps").EnumerateArray().Select(step => step.GetProperty("step").GetString()!)];

            // The leader's part comes a moment later. Any two of the three disks may be the quorum.
            string[] quorum = [$"sync of {leader.Name}'s disk", $"answer of {follower.Name}", $"answer of {other.Name}"];
            return names?.Intersect(quorum).Any() == true ? names : null;
        });
        Assert.Contains($"applying on {follower.Name}", steps);
    }
}
