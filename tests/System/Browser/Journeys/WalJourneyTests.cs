using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Playwright;
using WebEtcd.Bench.Disks;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The picture of the WALs on Storage, against the files and the metrics of real members. No test loads the page twice.</summary>
[Collection(BrowserCollection.Name)]
public sealed partial class WalJourneyTests(ChromiumFixture chromium) : ClusterTest
{
    private const int SyncDelayMs = 300;
    private static readonly string[] Flags = ["--snapshot-count=5", "--snapshot-catchup-entries=1"];

    [Fact]
    public async Task The_segments_equal_the_files_while_the_WAL_fills_and_old_ones_go()
    {
        ClusterMember member = (await StartAsync(new ClusterOptions { Size = 1, Flags = Flags })).Members[0];
        await using Window window = await OpenStorageAsync(member);
        await ExpectSegmentsOfFilesAsync(window.Page, member, number: 0);

        Task released = Assertions.Expect(window.Page.Locator(".segment--released")).ToHaveTextAsync("#0 deleted");
        await PutAsync(member, count: 80, bytes: 1 << 20);
        await released;
        await ExpectSegmentsOfFilesAsync(window.Page, member, number: 1);
        await Assertions.Expect(window.Page.Locator(".wal__last")).ToContainTextAsync("taken in");
    }

    [Fact]
    public async Task On_a_slow_disk_a_snapshot_is_seen_being_taken_and_the_sync_time_is_that_of_the_metrics()
    {
        Assert.SkipWhen(SlowDisk.FindObstacle() is not null, "this system cannot delay syncs");
        ClusterMember member = (await StartAsync(new ClusterOptions { Size = 1, HasSlowDisks = true, Flags = Flags })).Members[0];

        // A figure of all syncs would still show these fast ones at the end.
        await PutAsync(member, count: 300, bytes: 10);
        await using Window window = await OpenStorageAsync(member);
        ILocator snapshot = window.Page.Locator(".wal__last");
        member.Disk!.DelayMs = SyncDelayMs;
        SortedDictionary<double, long> before = await ReadSyncBucketsAsync(member);
        await Eventually.TrueAsync("a snapshot that is being taken", async () =>
        {
            await PutAsync(member, count: 1, bytes: 10);
            return (await snapshot.InnerTextAsync()).StartsWith("Taking a snapshot at", StringComparison.Ordinal);
        });

        await Eventually.TrueAsync("a sync time in the bucket of the metric's median", async () =>
        {
            await PutAsync(member, count: 1, bytes: 10);
            string shown = await window.Page.Locator(".row--storage .fact", new() { HasText = "WAL sync" }).Locator("dd").InnerTextAsync();
            (double low, double high) = MedianBucket(before, await ReadSyncBucketsAsync(member));
            double seconds = SecondsOf(shown);
            return seconds * 1000 >= SyncDelayMs && seconds >= low && seconds <= high;
        });

        member.Disk.DelayMs = 0;
        await Assertions.Expect(snapshot).ToContainTextAsync("taken in");
    }

    [Fact]
    public async Task A_snapshot_is_seen_on_its_way_and_stays_listed()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasFaultNetwork = true, Flags = Flags });
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        await using Window window = await OpenStorageAsync(leader);
        ILocator lane = LaneOf(window.Page, follower);
        await Assertions.Expect(lane.Locator(".wal__positions")).ToContainTextAsync("synced");
        await Assertions.Expect(window.Page.Locator(".transfer")).ToHaveCountAsync(0);

        await follower.KillAsync();
        await Assertions.Expect(lane).ToContainTextAsync("as seen");
        await PutAsync(leader, count: 16, bytes: 1 << 20);
        ulong lastValue = (await leader.Client.StatusAsync(Eventually.Deadline)).Value.RaftIndex;
        await PutAsync(leader, count: 20, bytes: 10);
        foreach (ClusterMember sender in cluster.Running)
        {
            cluster.Network![sender.Name, follower.Name].BytesPerSecond = 256 << 10;
        }

        string size = await Eventually.GetAsync("a snapshot of all values, as large as their file", async () =>
        {
            var file = new FileInfo(Path.Combine(leader.DataDirectory, "member", "store-1", "rev.log.00000000"));
            string shown = await LaneOf(window.Page, leader).Locator(".wal__last").InnerTextAsync();
            bool hasAllValues = SnapshotIndex().Match(shown) is { Success: true } index && NumberOf(index.Groups[1]) >= lastValue;
            return hasAllValues && shown.Contains(Units.Bytes(file.Length), StringComparison.Ordinal) ? Units.Bytes(file.Length) : null;
        });
        cluster.Launch(follower);
        await Assertions.Expect(lane.Locator(".transfer--running")).ToContainTextAsync($"MiB of {size}");
        await window.AssertCleanAsync("a snapshot on its way");

        cluster.Network!.Heal();
        await Assertions.Expect(lane.Locator(".transfer")).ToContainTextAsync("Received the snapshot at");
        await Assertions.Expect(lane.Locator(".transfer__details")).ToContainTextAsync($"{size} in ");
        await ExpectSegmentsOfFilesAsync(window.Page, follower, number: 0);

        // The member's own later snapshots leave the transfer listed.
        await PutAsync(leader, count: 20, bytes: 10);
        await Assertions.Expect(lane.Locator(".wal__last")).ToContainTextAsync($"{size}, taken in");
        await Assertions.Expect(lane.Locator(".transfer")).ToContainTextAsync("Received the snapshot at");
    }

    private async Task<Window> OpenStorageAsync(ClusterMember member)
    {
        Window window = await chromium.OpenAsync(new Uri(member.Ports.ClientUrl));
        await window.GoAsync("/ui/storage");
        return window;
    }

    private static ILocator LaneOf(IPage page, ClusterMember member) =>
        page.Locator(".wals > .wal").Filter(new() { Has = page.Locator(".lane__name", new() { HasText = member.Name }) });

    private static async Task PutAsync(ClusterMember member, int count, int bytes)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(new byte[bytes]) };
        for (int i = 0; i < count; i++)
        {
            // A put may be refused while the leader changes, and repeating this one does no harm.
            await Eventually.TrueAsync("a put", async () => (await member.Client.PutAsync(put, Eventually.Deadline)).IsOk);
        }
    }

    /// <summary>Waits until the member has only this segment, and both the picture and its table show the size of that file.</summary>
    private static Task ExpectSegmentsOfFilesAsync(IPage page, ClusterMember member, int number) => Eventually.TrueAsync($"segment {number} alone", async () =>
    {
        FileInfo[] files = new DirectoryInfo(Path.Combine(member.DataDirectory, "member", "wal")).GetFiles("raft.wal.*");
        if (files is not [var file] || file.Name != $"raft.wal.{number:D8}")
        {
            return false;
        }

        IReadOnlyList<string> boxes = await LaneOf(page, member).Locator(".segment--active").AllTextContentsAsync();
        IReadOnlyList<string> cells = await page.Locator(".table--segments tbody tr", new() { HasText = member.Name }).Locator("td").AllTextContentsAsync();
        return boxes.Select(box => box.Trim()).SequenceEqual([$"#{number} {Units.Bytes(file.Length)}"])
            && cells.Take(2).SequenceEqual([$"{number}", Units.Count(file.Length)]);
    });

    /// <summary>The number of syncs up to each bound in seconds.</summary>
    private static async Task<SortedDictionary<double, long>> ReadSyncBucketsAsync(ClusterMember member)
    {
        string metrics = await member.Process.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative), TestContext.Current.CancellationToken);
        return new(SyncBucket().Matches(metrics).ToDictionary(bucket => NumberOf(bucket.Groups[1]), bucket => (long)NumberOf(bucket.Groups[2])));
    }

    private static (double Low, double High) MedianBucket(SortedDictionary<double, long> before, SortedDictionary<double, long> after)
    {
        long SyncsUpTo(double bound) => after[bound] - before[bound];
        double high = after.Keys.First(bound => 2 * SyncsUpTo(bound) >= SyncsUpTo(after.Keys.Last()));
        return (after.Keys.LastOrDefault(bound => bound < high), high);
    }

    private static double SecondsOf(string text) => Latency().Match(text) is { Success: true } match
        ? NumberOf(match.Groups[1]) * (match.Groups[2].Value == "ms" ? 0.001 : 1)
        : 0;

    private static double NumberOf(Group group) => double.Parse(group.Value, CultureInfo.InvariantCulture);

    [GeneratedRegex("""etcd_disk_wal_fsync_duration_seconds_bucket\{le="([\d.]+)"\} (\d+)""")]
    private static partial Regex SyncBucket();

    [GeneratedRegex(@"Snapshot at entry (\d+)")]
    private static partial Regex SnapshotIndex();

    [GeneratedRegex(@"^([\d.]+)\s(ms|s)\b")]
    private static partial Regex Latency();
}
