using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Tests.Findings;

/// <summary>Views of a cluster in which everything is seen to work, and changes of them.</summary>
internal static class SoundViews
{
    public static readonly DateTimeOffset Now = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);

    /// <summary>The members n1, n2 and so on. The first one leads and serves.</summary>
    public static ClusterView Of(int size)
    {
        ulong[] ids = [.. Enumerable.Range(1, size).Select(id => (ulong)id)];
        return new ClusterView(0xc1, 1, [.. ids.Select(id => MemberOf(id, [.. ids.Where(other => other != id)]))], [], []);
    }

    public static ClusterView With(this ClusterView view, ulong id, Func<MemberView, MemberView> change) =>
        view with { Members = [.. view.Members.Select(member => member.MemberId == id ? change(member) : member)] };

    public static ClusterView Lose(this ClusterView view, ulong id) => view.With(id, member => member with { Reachable = false });

    public static ClusterView WithStorage(this ClusterView view, ulong id, Func<StorageView, StorageView> change) =>
        view.With(id, member => member with { Storage = change(member.Storage) });

    private static MemberView MemberOf(ulong id, ulong[] others) => new()
    {
        MemberId = id,
        Name = $"n{id}",
        Reachable = true,
        StartedAt = Now.AddHours(-5),
        ObservedAt = Now,
        Raft = new RaftView { Role = id == 1 ? "leader" : "follower", Term = 2, LeaderId = 1, CommitIndex = 900, AppliedIndex = 900 },
        Store = new StoreView { QuotaBytes = 1000, SizeInUseBytes = 25 },
        Storage = new StorageView
        {
            DiskFreeBytes = 50L << 30,
            VerifiedAt = Now.AddHours(-3),
            RecentSyncCount = 5,
            RecentSyncLatency = new LatencyView { P50 = TimeSpan.FromMilliseconds(1) },
        },
        Traffic = new TrafficView { WriteLatency = new LatencyView { P50 = TimeSpan.FromMilliseconds(2) } },
        Links = [.. others.Select(other => new LinkView { MemberId = other, IsConnected = true, Since = Now.AddHours(-1) })],
        MemberList = new MemberListView { Fingerprint = 7, Count = others.Length + 1, ToIndex = 900 },
        Comparison = id != 1 ? new ComparisonView() : new ComparisonView
        {
            At = Now.AddSeconds(-40),
            Revision = 812,
            Equal = [.. others.Select(other => new ComparedMember { MemberId = other })],
        },
    };
}
