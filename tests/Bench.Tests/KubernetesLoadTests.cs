using Google.Protobuf;
using WebEtcd.Bench.Kubernetes;
using WebEtcd.Bench.Measuring;
using WebEtcd.Shared.Protos;
using Comparison = WebEtcd.Shared.Protos.Compare;

namespace WebEtcd.Bench.Tests;

/// <summary>What the apiservers of a cluster write, and when.</summary>
public sealed class KubernetesLoadTests
{
    private const int ApiServers = 3;
    private static readonly ClusterShape Largest = new(5_000, 3, 100);

    [Theory]
    [InlineData(5000, 6250)]
    [InlineData(6250, 7500)]
    [InlineData(7500, 10000)]
    [InlineData(10000, 12500)]
    [InlineData(12500, 15000)]
    [InlineData(15000, 20000)]
    public void A_cluster_grows_in_steps_between_its_doublings(int nodes, int next) => Assert.Equal(next, KubernetesCommand.NextSize(nodes, 5000));

    [Fact]
    public void Each_kubelet_renews_its_lease_every_ten_seconds()
    {
        var renewals = new Dictionary<(int, int), List<double>>();
        foreach ((int apiServer, Step step) in StepsOf(Largest, Resource.Leases, 60))
        {
            Assert.Equal(StepKind.Update, step.Kind);
            renewals.TryAdd((apiServer, step.Object), []);
            renewals[(apiServer, step.Object)].Add(step.DueSeconds);
        }
        Assert.Equal(5_000, renewals.Count);
        Assert.All(renewals.Values, times =>
        {
            Assert.Equal(6, times.Count);
            Assert.All(times.Zip(times.Skip(1)), pair => Assert.Equal(10, pair.Second - pair.First, 1e-6));
        });
    }

    [Fact]
    public void Leases_are_renewed_at_an_even_rate()
    {
        int[] perSecond = [.. StepsOf(Largest, Resource.Leases, 10).CountBy(each => (int)each.Step.DueSeconds).Select(second => second.Value)];
        Assert.Equal(10, perSecond.Length);
        Assert.All(perSecond, count => Assert.InRange(count, 499, 501));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Writes_grow_with_the_nodes(int size)
    {
        ClusterShape shape = Largest with { Nodes = 5_000 * size };
        const int Seconds = 300;
        int writes = Enum.GetValues<Resource>().Sum(resource => StepsOf(shape, resource, Seconds).Count(each => each.Step.Kind != StepKind.Read));
        Assert.Equal(1_916.7 * size, shape.WritesPerSecond, 0.1 * size);
        Assert.InRange(writes, shape.WritesPerSecond * Seconds * 0.99, shape.WritesPerSecond * Seconds);
    }

    [Fact]
    public void A_pod_is_created_first_and_deleted_last()
    {
        const int FirstPod = 40, NextPod = 5_040;
        Step[] steps = [.. Take(Largest.PacesOf(Resource.Pods, 0, ApiServers, FirstPod, NextPod), 10).OrderBy(step => step.DueSeconds)];
        StepKind[] newPod = [.. steps.Where(step => step.Object == NextPod).Select(step => step.Kind)];
        StepKind[] oldPod = [.. steps.Where(step => step.Object == FirstPod).Select(step => step.Kind)];
        Assert.Equal((StepKind.Create, 4), (newPod[0], newPod.Count(kind => kind == StepKind.Update)));
        Assert.Equal((StepKind.Delete, 1), (oldPod[^1], oldPod.Count(kind => kind == StepKind.Delete)));
        Assert.Equal(steps.Count(step => step.Kind == StepKind.Create), steps.Count(step => step.Kind == StepKind.Delete), 34.0);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1_234_567, 0)]
    [InlineData(1_234_567, 77)]
    public void A_write_compares_the_revision_as_kube_apiserver_does(long revision, long lease)
    {
        byte[] key = "/registry/pods/team-001/app"u8.ToArray();
        byte[] request = new byte[RegistryTransaction.MaximumSize];
        TxnRequest transaction = TxnRequest.Parser.ParseFrom(request, 0, RegistryTransaction.Put(request, key, 300, 42, revision, lease));
        AssertCompares(transaction, key, revision);
        PutRequest put = Assert.Single(transaction.Success).RequestPut;
        Assert.Equal((ByteString.CopyFrom(key), 300, lease), (put.Key, put.Value.Length, put.Lease));
        Assert.Equal(42, Registry.DueTimeOf(put.Value.Span));
        Assert.Equal(revision == 0 ? [] : [ByteString.CopyFrom(key)], transaction.Failure.Select(operation => operation.RequestRange.Key));
    }

    [Fact]
    public void A_deletion_compares_the_revision_too()
    {
        byte[] key = "/registry/pods/team-001/app"u8.ToArray();
        byte[] request = new byte[RegistryTransaction.MaximumSize];
        TxnRequest transaction = TxnRequest.Parser.ParseFrom(request, 0, RegistryTransaction.Delete(request, key, 9));
        AssertCompares(transaction, key, 9);
        Assert.Equal(ByteString.CopyFrom(key), Assert.Single(transaction.Success).RequestDeleteRange.Key);
        Assert.Equal(ByteString.CopyFrom(key), Assert.Single(transaction.Failure).RequestRange.Key);
    }

    [Fact]
    public void Every_request_fits_into_the_buffer()
    {
        Span<byte> key = stackalloc byte[Registry.MaximumKeySize];
        byte[] request = new byte[RegistryTransaction.MaximumSize];
        foreach (Resource resource in Enum.GetValues<Resource>())
        {
            int length = Registry.WriteKey(key, resource, int.MaxValue);
            Assert.StartsWith(Registry.PrefixOf(resource), System.Text.Encoding.ASCII.GetString(key[..length]), StringComparison.Ordinal);
            Assert.InRange(RegistryTransaction.Put(request, key[..length], Registry.MaximumValueSize, long.MaxValue, long.MaxValue, long.MaxValue), 1, request.Length);
        }
        Assert.All(Enumerable.Range(0, 30_000), pod => Assert.InRange(Registry.SizeOf(Resource.Pods, pod), 10 * 1024, Registry.MaximumValueSize));
    }

    [Fact]
    public void Events_share_a_lease_until_it_is_full_or_old()
    {
        var lease = new EventLease();
        Assert.False(lease.TryUse(0));
        lease.OnGranted(7, 0);
        Assert.All(Enumerable.Range(0, EventLease.MaximumEvents), _ => Assert.True(lease.TryUse(1)));
        Assert.False(lease.TryUse(1));
        lease.OnGranted(8, 0);
        Assert.True(lease.TryUse(59 * System.Diagnostics.Stopwatch.Frequency));
        Assert.False(lease.TryUse(60 * System.Diagnostics.Stopwatch.Frequency));
    }

    [Theory]
    [InlineData(300, 25.0)]
    [InlineData(10, 15.0, 25.0, 35.0)]
    [InlineData(15, 10.0, 25.0)]
    [InlineData(12, 13.0, 25.0, 37.0)]
    public void Each_measurement_has_a_compaction_in_its_middle(double interval, params double[] expected)
        => Assert.Equal(expected, ControlPlane.CompactionTimes(new ClusterClock(0, 10, 40), interval));

    [Theory]
    [InlineData(99, 199, 0, null)]
    [InlineData(101, 199, 0, "writes")]
    [InlineData(99, 201, 0, "watch lag")]
    [InlineData(101, 201, 1, "errors")]
    public void A_size_is_carried_if_all_levels_are_kept(int writeMs, int watchMs, int errors, string? missed)
    {
        var failures = new Dictionary<string, long>();
        if (errors > 0)
        {
            failures.Add("lost", errors);
        }
        var figures = new ClusterFigures(Latencies(writeMs), new LatencyHistogram(), Latencies(watchMs), new LatencyHistogram(), new ListTimes(1, 1), failures);
        var options = new KubernetesOptions { Systems = [], Directory = "", Seconds = 10, WriteMs = 100, WatchMs = 200 };
        var report = ClusterReport.From("etcd", Largest, figures, options);
        Assert.Equal((missed, 10.0, errors), (report.Missed, report.WritesPerSecond, report.Errors));
    }

    [Fact]
    public void The_result_is_the_largest_size_that_was_carried()
    {
        ClusterReport[] reports = [Report("etcd", 5_000, null), Report("etcd", 10_000, "writes"), Report("WebEtcd", 5_000, null), Report("WebEtcd", 10_000, null), Report("slow", 5_000, "errors")];
        Assert.Equal("etcd carries 5,000 nodes.", KubernetesTable.Result(reports, "etcd"));
        Assert.Equal("WebEtcd carries at least 10,000 nodes.", KubernetesTable.Result(reports, "WebEtcd"));
        Assert.Equal("slow does not carry the first size.", KubernetesTable.Result(reports, "slow"));
    }

    [Theory]
    [InlineData(null, 0, 1)]
    [InlineData("writes", 0, 3)]
    [InlineData("errors", 1, 1)]
    public async Task Only_a_size_that_was_too_slow_is_measured_again(string? missed, int errors, int tries)
    {
        ClusterReport report = Report("etcd", 5_000, missed) with { Errors = errors };
        Assert.Equal(tries, (await KubernetesCommand.TryAsync(() => Task.FromResult(report), 3)).Count);
    }

    [Fact]
    public async Task A_size_is_carried_if_its_second_try_keeps_the_levels()
    {
        var results = new Queue<string?>(["writes", null, "writes"]);
        List<ClusterReport> reports = await KubernetesCommand.TryAsync(() => Task.FromResult(Report("etcd", 5_000, results.Dequeue())), 3);
        Assert.Equal("etcd carries at least 5,000 nodes.", KubernetesTable.Result(reports, "etcd"));
    }

    [Fact]
    public void Only_stalls_during_the_measurement_are_reported()
    {
        static string Syncs(int fast, int slow, int all) =>
            $"etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"0.125\"}} {fast}\n"
            + $"etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"0.25\"}} {slow}\n"
            + $"etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"+Inf\"}} {all}\n";
        const string Pause = "go_gc_duration_seconds{quantile=\"1\"} 0.5\n";
        Assert.Equal(new Stalls(125, null), Stalls.Between([Syncs(1, 2, 3)], [Syncs(5, 6, 7)]));
        Assert.Equal(new Stalls(250, 500), Stalls.Between([Syncs(1, 2, 3), Syncs(0, 0, 0)], [Syncs(5, 6, 7), Syncs(1, 2, 2) + Pause]));
        Assert.Equal(new Stalls(null, null), Stalls.Between([Syncs(1, 2, 3)], [""]));
    }

    private static ClusterReport Report(string system, int nodes, string? missed) => new(system, nodes, 0, 0, 0, 0, 0, null, null, 0, new Dictionary<string, long>(), missed);

    private static LatencyHistogram Latencies(int milliseconds)
    {
        var latencies = new LatencyHistogram();
        for (int i = 0; i < 100; i++)
        {
            latencies.Record(milliseconds * 1_000_000L);
        }
        return latencies;
    }

    private static void AssertCompares(TxnRequest transaction, byte[] key, long revision)
    {
        Comparison compare = Assert.Single(transaction.Compare);
        Assert.Equal((ByteString.CopyFrom(key), Comparison.Types.CompareTarget.Mod, Comparison.Types.CompareResult.Equal), (compare.Key, compare.Target, compare.Result));
        Assert.Equal((Comparison.TargetUnionOneofCase.ModRevision, revision), (compare.TargetUnionCase, compare.ModRevision));
    }

    private static IEnumerable<(int ApiServer, Step Step)> StepsOf(ClusterShape shape, Resource resource, double seconds)
        => from apiServer in Enumerable.Range(0, ApiServers)
           from step in Take(shape.PacesOf(resource, apiServer, ApiServers, 0, 10_000), seconds)
           select (apiServer, step);

    private static IEnumerable<Step> Take(IEnumerable<Pace> paces, double seconds)
    {
        foreach (Pace pace in paces)
        {
            while (pace.NextDueSeconds < seconds)
            {
                yield return pace.Take();
            }
        }
    }
}
