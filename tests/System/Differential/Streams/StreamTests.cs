using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Differential.Operations;
using WebEtcd.Testing;
using Filter = WebEtcd.Shared.Protos.WatchCreateRequest.Types.FilterType;

namespace WebEtcd.SystemTests.Differential.Streams;

/// <summary>Compares streams with those of the real etcd, message by message. A stream may show only the difference that it names.</summary>
public sealed class StreamTests
{
    private static readonly WatchRequest Progress = new() { ProgressRequest = new WatchProgressRequest() };

    [Fact]
    public async Task Streams_equal_those_of_etcd()
    {
        await using ServerPair pair = await ServerPair.StartAsync();
        List<string?> differences = [];
        foreach (IOperation operation in (IOperation[])[.. LiveWatches(), .. WatchesOfHistory(), KeepAlive(), Observe(), Snapshot()])
        {
            differences.Add(await pair.DifferenceAsync(operation));
        }

        Assert.True(differences.All(difference => difference is null), string.Join("\n\n", differences.OfType<string>()));
    }

    [Fact]
    public void The_manual_lists_the_allowed_differences()
    {
        IEnumerable<string> topics = File.ReadLines(Path.Combine(SolutionFolder.Path, "docs", "reference", "compatibility.md"))
            .SkipWhile(line => line != "## Streams")
            .SkipWhile(line => !line.StartsWith("|---", StringComparison.Ordinal))
            .Skip(1)
            .TakeWhile(line => line.StartsWith('|'))
            .Select(line => line.Split('|')[1].Trim());

        Assert.Equal(StreamDifference.All.Select(difference => difference.Topic), topics);
    }

    private static IEnumerable<IOperation> LiveWatches()
    {
        yield return Watch("single writes, progress and a cancellation", null, async run =>
        {
            await run.AskAsync(Create("live/", create => create.PrevKv = true));
            foreach (string[] keys in (string[][])[["live/a"], ["live/a", "live/b", "other"]])
            {
                await run.PutAsync(10, keys);
                await run.ReceiveAsync();
            }

            await run.DeleteAsync("live/");
            await run.ReceiveAsync();
            await run.PutAsync(10, "other");
            await run.AskAsync(Progress);
            await run.AskAsync(Cancel(0));
        });
        yield return Watch("refusals, IDs, a filter and a future revision", null, async run =>
        {
            long revision = await run.PutAsync(1, "other");
            await run.AskAsync(Create("ids/", create => create.RangeEnd = ByteString.CopyFromUtf8("a")));
            await run.AskAsync(Create("ids/", create => (create.WatchId, create.StartRevision) = (7, revision + 3)));
            await run.AskAsync(Create("ids/", create => create.WatchId = 7));
            await run.AskAsync(Create("ids/", create => create.Filters.Add(Filter.Noput)));
            await run.PutAsync(1, "ids/a");
            await run.DeleteAsync("ids/");
            await run.ReceiveAsync();
            await run.PutAsync(1, "ids/a");
            await run.ReceiveAsync();
        });
        yield return Watch("a burst of writes", StreamDifference.LiveEvents, async run =>
        {
            await run.AskAsync(Create("burst/"));
            long[] revisions = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => run.PutAsync(10, "burst/a")));
            await run.ReceiveAsync(Reaches(revisions.Max()));
        });
        yield return Watch("a large deletion in fragments", StreamDifference.Fragments, async run =>
        {
            await PutEachAsync(run, "fragments/", count: 10, valueBytes: 500_000);
            await run.AskAsync(Create("fragments/", create => (create.PrevKv, create.Fragment) = (true, true)));
            await run.DeleteAsync("fragments/");
            await run.ReceiveAsync(response => !response.Fragment);
        });
    }

    private static IEnumerable<IOperation> WatchesOfHistory()
    {
        yield return History("a short history", null, count: 20, valueBytes: 100);
        yield return History("a history of large values", StreamDifference.History, count: 40, valueBytes: 100_000);
        yield return History("a history of many revisions", StreamDifference.History, count: 1100, valueBytes: 1);
        yield return Watch("an early progress request", StreamDifference.EarlyProgress, async run =>
        {
            long revision = await run.PutAsync(1, "early/a");
            await run.AskAsync(Create("early/", create => create.StartRevision = revision));
            await run.Stream.SendAsync(Progress);
            await run.ReceiveAsync(Reaches(revision));
            await run.Stream.SendAsync(Cancel(0));
            await run.ReceiveAsync(response => response.Canceled);
        });
        yield return Watch("a compacted revision", StreamDifference.SecondCancellation, async run =>
        {
            long revision = await run.PutAsync(1, "compacted/a");
            Assert.True((await run.Client.CompactAsync(new CompactionRequest { Revision = revision }, Patience.Long)).IsOk);
            await run.AskAsync(Create("compacted/", create => create.StartRevision = revision - 1));
            await run.ReceiveAsync();
            await run.Stream.SendAsync(Cancel(0));
            await run.Stream.SendAsync(Create("compacted/"));
            await run.ReceiveAsync(response => response.Created);
        });
    }

    private static StreamOperation<WatchResponse> History(string name, StreamDifference? allowed, int count, int valueBytes) =>
        Watch(name, allowed, async run =>
        {
            long last = await PutEachAsync(run, "history/", count, valueBytes);
            await run.AskAsync(Create("history/", create => create.StartRevision = last - count + 1));
            await run.ReceiveAsync(Reaches(last));
        });

    private static StreamOperation<LeaseKeepAliveResponse> KeepAlive() =>
        new("renewals", "etcdserverpb.Lease/LeaseKeepAlive", LeaseKeepAliveResponse.Parser, null, async run =>
        {
            await GrantAsync(run.Client, lease: 1);
            await run.AskAsync(new LeaseKeepAliveRequest { ID = 1 });
            await run.PutAsync(1, "other");
            foreach (long lease in (long[])[1, 404, 0, 1])
            {
                await run.Stream.SendAsync(new LeaseKeepAliveRequest { ID = lease });
            }

            await run.ReceiveAllAsync();
        });

    private static StreamOperation<LeaderResponse> Observe() =>
        new("an election", "v3electionpb.Election/Observe", LeaderResponse.Parser, null, async run =>
        {
            var name = ByteString.CopyFromUtf8("election");
            async Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser)
                where T : class, IMessage<T> =>
                (await run.Client.CallAsync($"v3electionpb.Election/{method}", request, parser, Patience.Long)).Value;

            await run.Stream.SendAsync(new LeaderRequest { Name = name });
            run.Stream.EndSending();
            foreach (long lease in (long[])[2, 3])
            {
                await GrantAsync(run.Client, lease);
                var campaign = new CampaignRequest { Name = name, Lease = lease, Value = name };
                LeaderKey leader = (await CallAsync("Campaign", campaign, CampaignResponse.Parser)).Leader;
                await run.ReceiveAsync();
                await CallAsync("Proclaim", new ProclaimRequest { Leader = leader, Value = leader.Key }, ProclaimResponse.Parser);
                await run.ReceiveAsync();
                await CallAsync("Resign", new ResignRequest { Leader = leader }, ResignResponse.Parser);
            }
        });

    private static StreamOperation<SnapshotResponse> Snapshot() =>
        new("a snapshot", "etcdserverpb.Maintenance/Snapshot", SnapshotResponse.Parser, StreamDifference.SnapshotContent, async run =>
        {
            await run.Stream.SendAsync(new SnapshotRequest());
            await run.ReceiveAllAsync();
        });

    private static StreamOperation<WatchResponse> Watch(string name, StreamDifference? allowed, Func<StreamScript<WatchResponse>, Task> script) =>
        new(name, "etcdserverpb.Watch/Watch", WatchResponse.Parser, allowed, script);

    private static WatchRequest Create(string prefix, Action<WatchCreateRequest>? change = null)
    {
        var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8(prefix + "~") };
        change?.Invoke(create);
        return new WatchRequest { CreateRequest = create };
    }

    private static WatchRequest Cancel(long watchId) => new() { CancelRequest = new WatchCancelRequest { WatchId = watchId } };

    private static Func<WatchResponse, bool> Reaches(long revision) => response => response.Events.Any(change => change.Kv.ModRevision == revision);

    private static async Task GrantAsync(EtcdClient client, long lease)
    {
        var grant = new LeaseGrantRequest { ID = lease, TTL = 600 };
        Assert.True((await client.CallAsync("etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.Parser, Patience.Long)).IsOk);
    }

    /// <summary>Writes each key in its own revision, and returns the last one.</summary>
    private static async Task<long> PutEachAsync(StreamScript<WatchResponse> run, string prefix, int count, int valueBytes)
    {
        long revision = 0;
        for (int i = 0; i < count; i++)
        {
            revision = await run.PutAsync(valueBytes, $"{prefix}{i}");
        }

        return revision;
    }
}
