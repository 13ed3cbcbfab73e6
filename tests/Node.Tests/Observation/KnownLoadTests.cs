using Microsoft.AspNetCore.Connections;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Tests.Observation.Fakes;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Node.Tests.Observation;

/// <summary>
/// A real member gets a known load, and every chart must show it in the right point and in no other. Only the clock is the test's.
/// The charts have six points of ten seconds. Each load comes in the last second of a point, from where a sliding window would carry it into the next.
/// </summary>
public sealed class KnownLoadTests
{
    private const double Gap = double.NaN;
    private const int ValueBytes = 10_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_chart_shows_the_load_of_each_interval(bool isFromArchive)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession watch = node.Get<IWatchService>().Open(CallContext.None);
        using ChartedCluster charts = new(Views.Start);
        NodeStorage storage = node.Get<NodeStorage>();
        List<(MemberView View, long StoreBytes, long InUseBytes, long WalBytes, TimeSpan CpuBefore, TimeSpan CpuAfter)> seen = [];
        List<ClusterEvent> events = [];
        Proposal[] pending = [];

        // A snapshot now keeps the next regular one out of the charts.
        await node.Keys.PutAsync(Put("first"), CallContext.None);
        await TakeSnapshotAsync(storage);
        for (int second = 0; second <= 60; second++)
        {
            switch (second)
            {
                case 20:
                    pending = await LoadAsync(node, watch);
                    break;
                case 21:
                    Array.ForEach(pending, proposal => node.Get<ProposalTracker>().Reject(proposal.Id, EtcdErrors.NoLeader));
                    break;
                case 39 or 40:
                    RecordLatencies(node, isLast: second == 40);
                    break;
                case 50:
                    await TakeSnapshotAsync(storage);
                    events.AddRange(new ElectionScript(charts.Now).Leads(1, 9).Events);
                    break;
            }

            TimeSpan cpuBefore = Environment.CpuUsage.TotalTime;
            MemberView view = Observe(node, second);
            StoreSize size = node.Get<StoreSize>();
            seen.Add((view, size.Bytes, size.InUseBytes, storage.LogWrittenBytes, cpuBefore, Environment.CpuUsage.TotalTime));
            charts.Sample(new ClusterView(1, view.MemberId, [view], [.. events], []));
        }

        MetricBoard board = await charts.ReadAsync(isFromArchive);
        HashSet<string> checkedIds = [];
        Check("puts", 0, 5, 0, 10, 0, 0);
        Check("ranges", 0, 3, 0, 5, 0, 0);
        Check("txns", 0, 2, 0, 5, 0, 0);
        Check("watch-events", 0, 6, 0, 0, 0, 0);
        CheckLevel("watchers", second => second < 20 ? 0 : 2);
        CheckLevel("connections", second => second < 20 ? 0 : 4);
        CheckLevel("leases", second => second < 20 ? 0 : 3);
        Check("pending", 0, 7, 0, 0, 0, 0);
        Check("failed", 0, 0, 7, 0, 0, 0);
        Check("leader-changes", 0, 0, 0, 0, 1, 0);
        CheckLatency("put-p50", 2);
        CheckLatency("range-p50", 3);
        CheckLatency("txn-p50", 4);
        CheckLatency("sync-p50", 5);
        CheckLatency("put-p99", 200);
        CheckLatency("range-p99", 300);
        CheckLatency("txn-p99", 400);
        CheckLatency("sync-p99", 500);
        CheckLatency("apply-p99", 600);
        CheckLevel("db-size", second => seen[second].StoreBytes);
        CheckLevel("db-in-use", second => seen[second].InUseBytes);
        CheckLevel("log-size", second => seen[second].View.Storage.Wal!.Segments.Sum(segment => segment.FileBytes));
        CheckLevel("memory", second => seen[second].View.Traffic.ResidentBytes);
        CheckLevel("since-snapshot", second => second is >= 20 and < 50 ? 53 : 0);
        Check("snapshots", Gap, Gap, Gap, Gap, seen[50].View.Storage.Wal!.Snapshot!.Duration!.Value.TotalMilliseconds, Gap);
        Check("wal-written", [.. Enumerable.Range(0, 6).Select(point => (seen[(point + 1) * 10].WalBytes - seen[point * 10].WalBytes) / 10.0)]);
        Assert.InRange(board.Points("wal-written")[1] * 10, 30 * ValueBytes, 60 * ValueBytes);
        Assert.True(seen[20].InUseBytes - seen[19].InUseBytes >= 30 * ValueBytes);
        Assert.All(board.Points("cpu").Index(), point => Assert.InRange(
            point.Item,
            ((seen[(point.Index + 1) * 10].CpuBefore - seen[point.Index * 10].CpuAfter).TotalSeconds * 10) - 0.01,
            ((seen[(point.Index + 1) * 10].CpuAfter - seen[point.Index * 10].CpuBefore).TotalSeconds * 10) + 0.01));
        Assert.Equal(["cpu"], Metric.All.Where(metric => metric.HasChart).Select(metric => metric.Id).Except(checkedIds));

        // The archive stores numbers with seven digits.
        void Check(string id, params double[] expected)
        {
            double[] points = board.Points(id);
            bool isRight = points.Zip(expected).All(pair => pair.First.Equals(pair.Second) || Math.Abs(pair.First - pair.Second) <= pair.Second * 1e-5);
            Assert.True(isRight && points.Length == 6, $"{id} shows {string.Join(", ", points)} instead of {string.Join(", ", expected)}");
            checkedIds.Add(id);
        }

        // Memory has the last value of a level in each interval, and the archive its average.
        void CheckLevel(string id, Func<int, double> valueAt) => Check(id, [.. Enumerable.Range(0, 6).Select(point =>
            isFromArchive ? Enumerable.Range((point * 10) + 1, 10).Average(valueAt) : valueAt((point + 1) * 10))]);

        // The real requests of the second point take an unknown time. The snapshot of the fifth may sync the WAL.
        void CheckLatency(string id, double milliseconds)
        {
            double[] points = board.Points(id);
            Assert.True(points[1] > 0, id);
            Assert.InRange(points[3], milliseconds, milliseconds * 1.125);
            bool isSynced = id.StartsWith("sync", StringComparison.Ordinal) && seen[50].View.Storage.SyncCount > seen[40].View.Storage.SyncCount;
            Assert.Equal(isSynced, points[4] > 0);
            Check(id, Gap, points[1], Gap, points[3], points[4], Gap);
        }
    }

    /// <summary>The view as another member receives it.</summary>
    private static MemberView Observe(AuthNode node, int second)
    {
        MemberView own = node.Get<NodeSampler>().Sample();
        MemberView view = RecordMessage<MemberView>.Read(RecordMessage<MemberView>.Write(own), TimeSpan.Zero);
        return view with
        {
            Reachable = true,
            StartedAt = Views.Start,
            ObservedAt = Views.Start,
            Traffic = view.Traffic with { Totals = view.Traffic.Totals! with { Uptime = TimeSpan.FromSeconds(second) } },
        };
    }

    /// <summary>Writes 53 entries. Returns seven proposals that wait.</summary>
    private static async Task<Proposal[]> LoadAsync(AuthNode node, IWatchSession watch)
    {
        for (int i = 0; i < 2; i++)
        {
            await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = AuthNode.Bytes("watched") } }, CancellationToken.None);
            await watch.Responses.ReadAsync(CancellationToken.None).AsTask().Soon();
        }

        for (int i = 0; i < 30; i++)
        {
            await node.Keys.PutAsync(Put("watched", new string('v', ValueBytes)), CallContext.None);
            for (int events = 0; events < 2;)
            {
                events += (await watch.Responses.ReadAsync(CancellationToken.None).AsTask().Soon()).Events.Count;
            }
        }

        for (int i = 0; i < 10; i++)
        {
            await node.Keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestPut = Put("other") } } }, CallContext.None);
            await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("other") }, CallContext.None);
            var read = new RequestOp { RequestRange = new RangeRequest { Key = AuthNode.Bytes("other") } };
            await node.Keys.TxnAsync(new TxnRequest { Success = { read } }, CallContext.None);
            await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("other") }, CallContext.None);
            await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("other"), Serializable = true }, CallContext.None);
        }

        for (int i = 0; i < 3; i++)
        {
            await node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 3600 }, CallContext.None);
        }

        for (int i = 0; i < 4; i++)
        {
            node.Get<ClientConnections>().Open(new DefaultConnectionContext(), "h2");
        }

        return [.. Enumerable.Range(0, 7).Select(_ => node.Get<ProposalTracker>().Register(new InternalRaftRequest { Put = Put("waits") }, CancellationToken.None))];
    }

    /// <summary>Of each kind, 49 fast operations, and in the next second one that takes a hundred times as long. The median of that second is not the point's.</summary>
    private static void RecordLatencies(AuthNode node, bool isLast)
    {
        TrafficMeter traffic = node.Get<TrafficMeter>();
        NodeMeters meters = node.Get<NodeMeters>();
        LatencyRecorder[] recorders = [traffic.Puts, traffic.Ranges, traffic.WriteTxns, meters.WalSyncLatencies, meters.Apply.Latencies];
        foreach ((int index, LatencyRecorder recorder) in recorders.Index())
        {
            for (int i = 0; i < (isLast ? 1 : 49); i++)
            {
                recorder.Record(TimeSpan.FromMilliseconds((index + 2) * (isLast ? 100 : 1)));
            }
        }
    }

    private static async Task TakeSnapshotAsync(NodeStorage storage)
    {
        long count = storage.View().Wal!.SnapshotCount;
        storage.RequestCheckpoint();
        await Patience.UntilAsync(() => storage.View().Wal!.SnapshotCount > count);
    }

    private static PutRequest Put(string key, string value = "v") => new() { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value) };
}
