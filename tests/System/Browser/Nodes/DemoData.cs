using Google.Protobuf;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>Realistic content for a store: configuration, names like those of Kubernetes, leases, binary values.</summary>
internal static class DemoData
{
    public const long Lease = 0x694d8b0c1f2a4e11;

    public static void Fill(DemoNode node)
    {
        FakeStore store = node.Store;
        store.Put("/config/app/database", """{"host":"db.internal","port":5432,"pool":{"min":2,"max":20},"tls":true}""");
        store.Put("/config/app/feature-flags", """["dark-mode","export-csv","new-search"]""");
        store.Put("/config/app/greeting", "Grüße aus Zürich ✓");
        store.Put("/config/worker/concurrency", "8");
        for (int i = 0; i < 130; i++)
        {
            store.Put($"/registry/pods/default/web-{i:d3}", "{\"kind\":\"Pod\",\"phase\":\"Running\"}");
        }

        node.Leases.SecondsLeft[Lease] = 27;
        store.Put("/services/api/10.0.0.4:8080", "alive", Lease);
        store.Put("/services/api/10.0.0.5:8080", "alive", Lease);
        FillQueues(node);
        store.Put([0x2f, 0x62, 0x69, 0x6e, 0x2f, 0xff, 0x00], [.. Enumerable.Range(0, 96).Select(i => (byte)(i * 7))]);
        store.Put("/html/<script>alert(1)<\u002fscript>", "<img src=x onerror=alert(1)><script>alert(2)</script>");
        store.Put("readme", "Keys need not begin with a slash.\nValues may have lines.");
        node.Clients.Fill(DateTimeOffset.UtcNow);
        FillHistory(node);
        FillAdministration(node);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        node.Observer.Publish(
            node.Observer.Current,
            Views.Happened(1, ClusterEventKind.NodeStarted, "infra0 started with 2 WAL segments", now.AddMinutes(-134)),
            Views.Happened(2, ClusterEventKind.CampaignStarted, "infra0 asked whether it could win term 2", now.AddMinutes(-134).AddSeconds(1)),
            Views.Happened(3, ClusterEventKind.LeaderElected, "infra0 is leader in term 2 with 1 of 1 votes", now.AddMinutes(-134).AddSeconds(1)) with { OtherMemberId = 1 },
            Views.Happened(4, ClusterEventKind.SegmentCut, "WAL segment 2 begins at entry 801", now.AddMinutes(-12)),
            Views.Happened(5, ClusterEventKind.SlowSync, "A log sync took 212 ms", now.AddMinutes(-5)),
            Views.Happened(6, ClusterEventKind.CheckpointTaken, "Snapshot at index 1100 saved in 41 ms", now.AddSeconds(-95)));
    }

    private static void FillAdministration(DemoNode node)
    {
        node.Access.AddRole("app", Allows(Permission.Types.Type.Readwrite, "/config/app/", "/config/app0"), Allows(Permission.Types.Type.Read, "/services/", "/services0"));
        node.Access.AddRole("readers", Allows(Permission.Types.Type.Read, "\0", "\0"), Allows(Permission.Types.Type.Write, "/inbox/a-rather-long-key-that-has-to-break-somewhere-in-a-narrow-window", ""));
        node.Access.AddRole("root");
        node.Access.AddUser("alice", true, "app", "readers");
        node.Access.AddUser("build-server.internal.example", false);
        node.Access.Answer = new AccessAnswer(true, false, [new AccessReason("readers", true, false)]);
        node.Logs.Write(NodeLogLevel.Info, "NodeStarted: Member infra0 started, WebEtcd 0.1.0", null, ("Kind", "NodeStarted"), ("Text", "Member infra0 started, WebEtcd 0.1.0"));
        node.Logs.Write(NodeLogLevel.Warn, "cannot reach peer fb4cb6ba6f0bff0f at http://127.0.0.1:2480/: Connection refused; retrying", null, ("Peer", "fb4cb6ba6f0bff0f"));
        node.Logs.Write(NodeLogLevel.Error, "A sync of the log failed", "System.IO.IOException: No space left on device\n   at WebEtcd.Storage.Disk.PhysicalFile.Sync()", ("Segment", "2"));
        node.Logs.Write(NodeLogLevel.Debug, "VoteAsked: infra1 asked infra0 for a vote in term 3");
    }

    private static Permission Allows(Permission.Types.Type type, string key, string end) =>
        new() { PermType = type, Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) };

    private static void FillQueues(DemoNode node)
    {
        foreach ((string name, long lease, long seconds, string value) in new (string, long, long, string)[]
        {
            ("/locks/nightly-report", 0x694d9a0c72e1f203, 14, ""), ("/locks/nightly-report", 0x694d9a0c72e1f21b, 41, ""), ("/locks/nightly-report", 0x694d9a0c72e1f2aa, 58, ""),
            ("/election/scheduler", 0x694d9a0c72e1f310, 52, "scheduler-1.internal:7000"), ("/election/scheduler", 0x694d9a0c72e1f3c7, 33, "scheduler-2.internal:7000"),
        })
        {
            node.Leases.SecondsLeft[lease] = seconds;
            node.Store.Put($"{name}/{lease:x}", value, lease);
        }
    }

    private static void FillHistory(DemoNode node)
    {
        const int Seconds = 120;
        ClusterView steady = node.Observer.Current;
        for (int second = 0; second < Seconds; second++)
        {
            double wave = 1 + 0.3 * Math.Sin(second / 9.0) + 0.15 * Math.Sin(second * 1.7);
            StorageView storage = steady.Members[0].Storage with { SyncCount = second, RecentSyncLatency = Views.Latency(1.1, 3.4 * wave * wave, 9.2) };
            TrafficView traffic = Scaled(steady.Members[0].Traffic, wave) with { Totals = node.Observer.Current.Members[0].Traffic.Totals };
            node.Observer.Publish(node.Observer.Current.With(1, member => member with { Traffic = traffic, Storage = storage }).AfterASecond());
            node.History.Sample();
        }

        node.Observer.Publish(steady);
    }

    private static TrafficView Scaled(TrafficView traffic, double by) => traffic with
    {
        PutsPerSecond = traffic.PutsPerSecond * by,
        RangesPerSecond = traffic.RangesPerSecond * by * by,
        WatchEventsPerSecond = traffic.WatchEventsPerSecond * by,
        CpuPercent = traffic.CpuPercent * by,
        ResidentBytes = (long)(traffic.ResidentBytes * (0.9 + by / 10)),
    };
}

/// <summary>Elections of a cluster with three members, for pages that show them.</summary>
internal static class DemoElections
{
    /// <summary>The first leader was killed a minute ago, and the second member leads term 2.</summary>
    public static void Kill(DemoNode node)
    {
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-3)).Founding().KillOfLeader(120_000);
        node.Observer.Publish(Led(node.Observer.Current, 2, 2).With(1, Gone), [.. script.Events]);
    }

    /// <summary>Many elections: a killed leader, its return, a partition, and a split vote.</summary>
    public static void Many(DemoNode node)
    {
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-5)).Founding()
            .KillOfLeader(60_000)
            .At(63_000).Started(1).At(63_400).Enters(1, 2, 2).Follows(1, 2, 2)
            .KillOfLeader(120_000, dead: 2, next: 1, other: 3, term: 3)
            .At(125_000).Started(2).At(125_300).Enters(2, 3, 1).Follows(2, 1, 3)
            .FailedPreVote(150_000, term: 4)
            .SplitVote(200_000, term: 5);
        node.Observer.Publish(Led(node.Observer.Current, 3, 6), [.. script.Events]);
    }

    /// <summary>The second member asks for pre-votes many times, before it wins term 2.</summary>
    public static void RepeatedPreVotes(DemoNode node)
    {
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-5)).Founding();
        for (int i = 0; i < 20; i++)
        {
            script.At(60_000 + (i * 1500)).TimesOut(2, 2, i == 0 ? 1UL : 0UL, 1500, 1, 3);
        }

        node.Observer.Publish(Led(node.Observer.Current, 2, 2), [.. script.KillOfLeader(90_000).Events]);
    }

    private static ClusterView Led(ClusterView view, ulong leader, ulong term) => view with
    {
        Members = [.. view.Members.Select(member => member with
        {
            Raft = member.Raft with { Role = member.MemberId == leader ? "leader" : "follower", LeaderId = leader, Term = term, Progress = [] },
        })],
    };

    private static MemberView Gone(MemberView member) => member with { Reachable = false, ObservedAt = member.ObservedAt.AddMinutes(-1) };
}
