using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using WebEtcd.Bench.Circuits;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Memory;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>The admission of searches refuses no ordinary load, and holds nothing else up.</summary>
public sealed class BesideSearchesTests : ClusterTest
{
    private const string Waiting = "webetcd_value_requests_waiting";

    [Fact]
    public async Task Forty_ordinary_searches_succeed_and_pages_and_lists_go_on_beside_a_crowd_of_hard_ones()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no searches");
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 1 });
        ClusterMember member = cluster.Members[0];
        member.OwnFlags = ["--memory-limit=256MiB"];
        await cluster.StartAsync();
        using HttpClient http = new() { BaseAddress = member.Process.Http.BaseAddress, Timeout = Timeout.InfiniteTimeSpan };
        await CrowdedNode.FillAsync(member.Process, http);

        HttpResponseMessage[] ordinary = await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => http.GetAsync("/api/v1/search/app/small/?text=needle")));
        Assert.All(ordinary, response => Assert.Equal(HttpStatusCode.OK, response.StatusCode));

        // The Overview shows ordinary changes, as the other pages do.
        for (int i = 0; i < 12; i++)
        {
            Assert.True((await member.Client.PutAsync(Requests.Put($"live/{i}", "v"), Patience.Long)).IsOk);
        }

        await using OpenPages pages = await OpenPages.OpenAsync(http, 20, ["/ui", "/ui/changes?prefix=live/", "/ui/keys?prefix=live/"], compressed: true);
        ConcurrentDictionary<OpenPage, bool> updated = [];
        foreach (OpenPage page in pages.All)
        {
            page.BatchReceived = batch => _ = batch.IndexOf("unmistakable"u8) >= 0 && updated.TryAdd(page, true);
        }

        using CancellationTokenSource end = new();
        var crowd = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => SearchUntilAsync(http, end.Token)));
        await MemberMetrics.UntilAsync(member, Waiting, static waiting => waiting >= 50);
        Assert.True((await member.Client.PutAsync(Requests.Put("live/unmistakable", "v"), Patience.Long)).IsOk);
        await Eventually.TrueAsync("the new key on each page", () => Task.FromResult(updated.Count == pages.Count));
        Assert.Equal(6000, await ListInPagesAsync(member));
        Assert.True(await MemberMetrics.ReadAsync(member, Waiting) > 0);

        await end.CancelAsync();
        await crowd.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await MemberMetrics.UntilAsync(member, Waiting, static waiting => waiting == 0);
    }

    private static async Task SearchUntilAsync(HttpClient http, CancellationToken end)
    {
        for (int i = 0; i < 100; i++)
        {
            (await http.GetAsync("/api/v1/search/app/hard/?text=needle", end)).Dispose();
        }
    }

    /// <summary>As Kubernetes lists: 500 keys at a time, at one revision.</summary>
    private static async Task<int> ListInPagesAsync(ClusterMember member)
    {
        RangeRequest request = new() { Key = ByteString.CopyFromUtf8("app/small/"), RangeEnd = ByteString.CopyFromUtf8("app/small0"), Limit = 500 };
        for (int count = 0; ;)
        {
            RangeResponse page = (await member.Client.RangeAsync(request, Patience.Long)).Value;
            count += page.Kvs.Count;
            if (!page.More)
            {
                return count;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
            request.Revision = request.Revision == 0 ? page.Header.Revision : request.Revision;
        }
    }
}
