using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Busiest;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Busiest;

public sealed class WriteHistoryTests
{
    private static readonly BusiestPeriod[] Periods = [BusiestPeriod.TenSeconds, BusiestPeriod.Minute, BusiestPeriod.TenMinutes, BusiestPeriod.Hour];

    private readonly ManualTime _time = new();
    private readonly WriteHistory _history;

    public WriteHistoryTests()
    {
        _time.Advance(TimeSpan.FromDays(1));
        _history = new WriteHistory(_time, seed: 1);
    }

    [Fact]
    public void Keys_folders_and_clients_are_counted_exactly_and_sorted_by_the_chosen_number()
    {
        Write("/app/state", "cron", times: 30);
        Write("/app/state", "curl", times: 2);
        Pass(TimeSpan.FromSeconds(20));
        Write("/files/big/1", "upload", bytes: 9000, growth: 9000);
        Write("/logs/1", "curl", bytes: 5000, growth: 5000, times: 2);
        Write("/logs/2", "curl", bytes: 70, growth: -4000);
        BusiestReport report = Read(new BusiestQuery());
        Assert.Equal(new WriteLoad(36, 22_270, 15_000), report.Total);
        Assert.False(report.IsEstimated);
        BusyKey first = report.Keys[0];
        Assert.Equal(("/app/state", 32, "cron", 2), (Text(first.Key), first.Load.Writes, first.Client.Client, first.ClientCount));
        Assert.Equal(["cron", "curl", "upload"], report.Clients.Select(client => client.Client.Client));
        Assert.Equal(["/app/", "/logs/", "/files/big/"], Folders(new BusiestQuery()));
        Assert.Equal(["/logs/", "/files/big/", "/app/"], Folders(new BusiestQuery(Order: BusiestOrder.Bytes)));
        Assert.Equal(["/files/big/"], Folders(new BusiestQuery(Order: BusiestOrder.Growth, Limit: 1)));
        Assert.Equal(3, Read(new BusiestQuery { Prefix = "/l"u8.ToArray(), Origin = new OriginFilter(Client: "CURL") }).Total.Writes);
    }

    [Fact]
    public void All_notes_of_a_program_are_one_client()
    {
        for (int i = 0; i < 2 * WriteTally.Capacity; i++)
        {
            InternalRaftRequest request = RequestOf("curl");
            request.Origin = new CallOrigin(ChangeSource.Grpc, "10.0.0.1", "curl").WithNote($"OPS-{i}").Encoded;
            _history.OnRequest(request);
            _history.OnChange(ByteString.CopyFromUtf8("key"), 100, 0);
        }

        Write("key", "curl");
        BusiestReport report = Read(new BusiestQuery());
        Assert.Equal("", Assert.Single(report.Clients).Client.Note);
        Assert.False(report.IsEstimated);
    }

    [Fact]
    public void All_runs_of_a_program_are_one_client()
    {
        Write("/app/state", "curl run/import-5-0000000a");
        Write("/app/state", "curl run/import-6-0000000b");
        Write("/app/state", "curl");
        BusiestReport report = Read(new BusiestQuery());
        BusyClient client = Assert.Single(report.Clients);
        Assert.Equal(("curl", 3, 1), (client.Client.Client, client.Load.Writes, report.Keys[0].ClientCount));
    }

    [Fact]
    public void Named_tokens_of_one_user_are_different_clients()
    {
        foreach (string token in (string[])["ci", "backup", "ci"])
        {
            _history.OnRequest(new InternalRaftRequest { Header = new RequestHeader { Username = "ann", Token = new() { Name = token } } });
            _history.OnChange(ByteString.CopyFromUtf8("k"), 100, 0);
        }

        Assert.Equal([("ci", 2), ("backup", 1)], Read(new BusiestQuery()).Clients.Select(row => (row.Client.Token, row.Load.Writes)));
    }

    [Fact]
    public void A_level_with_a_single_folder_is_skipped()
    {
        Write("top", "a");
        Write("apps/eu/shop/1", "a", times: 2);
        Write("apps/eu/mail/x/1", "a");
        Assert.Equal(["apps/eu/shop/", "apps/eu/mail/x/"], Folders(new BusiestQuery()));
    }

    [Fact]
    public void Each_period_forgets_what_is_older()
    {
        Write("k", "a");
        Assert.Equal([1, 1, 1, 1], Writes());
        Pass(TimeSpan.FromSeconds(15));
        Assert.Equal([0, 1, 1, 1], Writes());
        Pass(TimeSpan.FromSeconds(50));
        Assert.Equal([0, 0, 1, 1], Writes());
        Pass(TimeSpan.FromMinutes(10));
        Assert.Equal([0, 0, 0, 1], Writes());
        Pass(TimeSpan.FromMinutes(60));
        Assert.Equal([0, 0, 0, 0], Writes());
        Assert.InRange(Read(new BusiestQuery(BusiestPeriod.Hour)).Duration.TotalMinutes, 60, 70);

        long[] Writes() => [.. Periods.Select(period => Read(new BusiestQuery(period)).Total.Writes)];
    }

    [Fact]
    public void Entries_from_before_the_start_are_no_current_load()
    {
        _history.OnRequest(new InternalRaftRequest { TimeMs = 1000 });
        _history.OnChange(ByteString.CopyFromUtf8("replayed"), 100, 100);
        Assert.Equal(WriteLoad.None, Read(new BusiestQuery()).Total);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Among_very_many_keys_memory_is_bounded_and_the_busy_ones_are_found()
    {
        for (int i = 1; i <= 100_000; i++)
        {
            Write($"{(i % 4 == 0 ? "few" : "many")}/{i}", i % 4 == 0 ? "b" : "a");
            Write("hot/key", "c", times: i % 20 == 0 ? 1 : 0);
            Write("large/key", "d", bytes: 1_000_000, times: i == 77_777 ? 1 : 0);
            Pass(TimeSpan.FromSeconds(i % 25_000 == 0 ? 5 : 0));
        }

        foreach (BusiestPeriod period in new[] { BusiestPeriod.Minute, BusiestPeriod.Hour })
        {
            Assert.All(_history.Read(period).Slices, slice => Assert.InRange(slice.Length, 0, WriteTally.Capacity));
            BusiestReport report = Read(new BusiestQuery(period));
            Assert.True(report.IsEstimated);
            Assert.Equal("hot/key", Text(report.Keys[0].Key));
            Assert.InRange(report.Keys[0].Load.Writes, 4900, 5000);
            Assert.Equal(1, report.Keys[1].Load.Writes);
            Assert.InRange(report.Folders[0].Load.Writes, 68_000, 82_000);
            Assert.InRange(report.Clients[1].Load.Writes, 21_000, 29_000);
            Assert.Equal("large/key", Text(Read(new BusiestQuery(period, BusiestOrder.Bytes)).Keys[0].Key));
        }
    }

    [Fact]
    public void Counting_a_known_key_allocates_nothing_and_long_keys_are_cut()
    {
        var key = ByteString.CopyFromUtf8(new string('k', 100_000));
        InternalRaftRequest request = RequestOf("a");
        _history.OnRequest(request);
        _history.OnChange(key, 100, 0);
        _history.OnChange(key, 100, 0);
        long before = GC.GetAllocatedBytesForCurrentThread();
        _history.OnRequest(request);
        _history.OnChange(key, 100, 0);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
        BusyKey row = Assert.Single(Read(new BusiestQuery()).Keys);
        Assert.Equal((true, BusyKey.MaxKeyBytes, 3), (row.IsCut, row.Key.Length, row.Load.Writes));
    }

    [Theory]
    [InlineData("/registry/configmaps/shop/state", "configmaps", "/registry/configmaps/", "shop")]
    [InlineData("/registry/minions/node-1", "nodes", "/registry/minions/", null)]
    [InlineData("/registry/services/endpoints/default/web", "endpoints", "/registry/services/endpoints/", "default")]
    [InlineData("/registry/example.com/widgets/shop/w", "widgets.example.com", "/registry/example.com/widgets/", "shop")]
    [InlineData("/registry/example.com/gadgets/g", "gadgets.example.com", "/registry/example.com/gadgets/", null)]
    public void Kubernetes_objects_are_counted_by_kind_and_namespace(string key, string kind, string folder, string? space)
    {
        Write(key, "kube-apiserver");
        Write("compact_rev_key", "kube-apiserver");
        Write("/registry/health", "kube-apiserver");
        BusiestReport report = Read(new BusiestQuery());
        Assert.Equal((kind, folder), (Assert.Single(report.Kinds).Kind, Text(report.Kinds[0].Folder)));
        Assert.Equal(space, report.Namespaces.SingleOrDefault()?.Namespace);
        Assert.Equal(space is null ? 0 : 1, Read(new BusiestQuery { Namespace = space ?? "shop" }).Total.Writes);
    }

    [Fact]
    public void A_key_that_keeps_being_rewritten_is_a_finding_but_a_burst_or_a_heartbeat_is_none()
    {
        Write("/burst", "a", times: 1000);
        Assert.Empty(Findings().FindProblems());
        Pass(TimeSpan.FromSeconds(20));
        Assert.Empty(Findings().FindProblems());
        RepeatFor("/registry/leases/kube-system/scheduler", perSlice: 3);
        Assert.Empty(Findings().FindProblems());
        RepeatFor("/app/\u001b[2Jstate", perSlice: 100);
        Finding finding = Assert.Single(Findings().FindProblems());
        Assert.Equal(@"The key is /app/\x1b[2Jstate, written by operator from 10.0.0.1.", finding.Names);
        Assert.DoesNotContain("/app/", finding.Title + finding.Cause + finding.NextStep, StringComparison.Ordinal);

        void RepeatFor(string key, int perSlice)
        {
            for (int i = 0; i < 15; i++)
            {
                Write(key, "operator", times: perSlice);
                Pass(WriteHistory.RotationInterval);
            }
        }
    }

    [Fact]
    public void A_folder_that_takes_a_tenth_of_the_quota_in_minutes_is_a_finding()
    {
        Write("/other/1", "a", growth: 1000);
        Write("/uploads/1", "upload", growth: 50 << 20);
        Assert.Empty(Findings().FindProblems());
        Write("/uploads/2", "upload", growth: 60 << 20);
        Assert.StartsWith("The folder /uploads/ grew by 110 MiB.", Assert.Single(Findings().FindProblems()).Names, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_queue_at_any_member_is_a_finding_that_names_the_client_with_most_bytes()
    {
        Write("modest", "modest", times: 200);
        Write("flood", "flooder", bytes: 1_000_000, times: 50);
        MemberView leader = new() { MemberId = 1, Name = "n1", Reachable = true, Raft = new RaftView { Role = "leader", LeaderId = 1 } };
        MemberView flooded = new() { MemberId = 2, Name = "n2", Reachable = true, Traffic = new TrafficView { QueuedWrites = 60 } };
        Assert.DoesNotContain(Of(leader, flooded with { Traffic = new() }), finding => finding.Topic == FindingTopic.Load);
        Finding flood = Assert.Single(Of(leader, flooded), finding => finding.Topic == FindingTopic.Load);
        Assert.Contains("about 60 writes at a time were waiting at n2", flood.Cause, StringComparison.Ordinal);
        Assert.EndsWith("of the bytes came from flooder from 10.0.0.1. Most went to the key flood.", flood.Names, StringComparison.Ordinal);

        IReadOnlyList<Finding> Of(params MemberView[] members) => ClusterFindings.Of(new ClusterView(1, 1, members, [], []), Findings());
    }

    [Fact]
    public void Writes_are_counted_after_a_clock_that_was_ahead_at_the_start_is_corrected()
    {
        var clock = new WrongClock(_time) { Error = TimeSpan.FromDays(365) };
        var history = new WriteHistory(clock, seed: 1);
        clock.Error = TimeSpan.Zero;
        history.Rotate();
        history.OnRequest(RequestOf("cron"));
        history.OnChange(ByteString.CopyFromUtf8("key"), 100, 0);
        var query = new BusiestQuery();
        Assert.Equal(1, ReportBuilder.Build(history.Read(query.Period), query, "/registry/", static (_, _) => true).Total.Writes);
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private InternalRaftRequest RequestOf(string program) =>
        new() { Origin = new CallOrigin(ChangeSource.Grpc, "10.0.0.1", program).Encoded, TimeMs = (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds() };

    private LoadFindings Findings() => new(_history, quotaBytes: 1 << 30, _time);

    private void Write(string key, string program, int bytes = 100, int growth = 0, int times = 1)
    {
        for (int i = 0; i < times; i++)
        {
            _history.OnRequest(RequestOf(program));
            _history.OnChange(ByteString.CopyFromUtf8(key), bytes, growth);
        }
    }

    private void Pass(TimeSpan time)
    {
        for (; time > TimeSpan.Zero; time -= WriteHistory.RotationInterval)
        {
            _time.Advance(WriteHistory.RotationInterval);
            _history.Rotate();
        }
    }

    private BusiestReport Read(BusiestQuery query) => ReportBuilder.Build(_history.Read(query.Period), query, "/registry/", static (_, _) => true);

    private IEnumerable<string> Folders(BusiestQuery query) => Read(query).Folders.Select(folder => Text(folder.Folder));

    private sealed class WrongClock(TimeProvider right) : TimeProvider
    {
        public TimeSpan Error { get; set; }

        public override long TimestampFrequency => right.TimestampFrequency;

        public override long GetTimestamp() => right.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => right.GetUtcNow() + Error;
    }
}
