using Google.Protobuf;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Faults;

/// <summary>A value needs more than two election timeouts to pass a link. The leader's bytes arrive all the while, so it stays.</summary>
public sealed class LargeValueTests : ClusterTest
{
    private const int ValueBytes = 1_400_000;

    /// <summary>A value that is put at a follower passes two links, and must stay far below the request timeout.</summary>
    private const int ForwardedBytes = ValueBytes / 2;

    private static readonly LinkSpeed Thin = new(TimeSpan.FromMilliseconds(15), BytesPerSecond: 625_000);
    private static readonly TimeSpan SmallCallInterval = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_values_over_thin_links_cause_no_new_term_and_no_failed_call(bool hasPeerTls)
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasFaultNetwork = true, HasPeerTls = hasPeerTls });
        cluster.Network!.SlowAll(Thin);

        // The first calls of a plain build compile code, which can delay heartbeats on a busy machine.
        Assert.Empty((await Task.WhenAll(cluster.Members.Select(member => CallUntilAsync(member, Task.CompletedTask)))).SelectMany(failed => failed));
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        ulong term = await TermAsync(leader);

        Task<List<string>> large = PutLargeAsync(cluster, [(leader, ValueBytes), (follower, ForwardedBytes), (leader, ValueBytes)]);
        List<string>[] failures = await Task.WhenAll([large, .. cluster.Members.Select(member => CallUntilAsync(member, large))]);

        Assert.Equal([term, term, term], await Task.WhenAll(cluster.Members.Select(TermAsync)));
        Assert.Empty(failures.SelectMany(failed => failed));
    }

    private static async Task<ulong> TermAsync(ClusterMember member) => (await member.Client.StatusAsync(Eventually.Deadline)).Value.RaftTerm;

    /// <summary>Puts one value after the other, and returns the failures.</summary>
    private static async Task<List<string>> PutLargeAsync(ServerCluster cluster, (ClusterMember Member, int Bytes)[] puts)
    {
        List<string> failures = [];
        foreach ((ClusterMember member, int bytes) in puts)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("large"), Value = ByteString.CopyFrom(new byte[bytes]) };
            Answer<PutResponse> answer = await member.Client.PutAsync(put, Eventually.Deadline);
            if (answer.IsOk)
            {
                await cluster.WaitAppliedAsync(answer.Value.Header.Revision);
            }
            else
            {
                failures.Add($"large put at {member.Name}: {answer}");
            }
        }
        return failures;
    }

    /// <summary>Makes small puts and linearizable reads, at least one of each, and returns the failures.</summary>
    private static async Task<List<string>> CallUntilAsync(ClusterMember member, Task end)
    {
        List<string> failures = [];
        using var timer = new PeriodicTimer(SmallCallInterval);
        do
        {
            Task<Answer<RangeResponse>> reading = member.Client.RangeAsync(Requests.Get(member.Name), Eventually.Deadline);
            if (await member.Client.PutAsync(Requests.Put(member.Name, "small"), Eventually.Deadline) is { IsOk: false } put)
            {
                failures.Add($"put at {member.Name}: {put}");
            }
            if (await reading is { IsOk: false } read)
            {
                failures.Add($"read at {member.Name}: {read}");
            }
        }
        while (!end.IsCompleted && await timer.WaitForNextTickAsync());
        return failures;
    }
}
