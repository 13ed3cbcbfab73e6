using WebEtcd.Bench.Cli;

namespace WebEtcd.Bench.SlowDisks;

/// <summary>A line of the table of <c>slow-disks</c>.</summary>
/// <param name="DelayMs">The time that is added to each sync.</param>
/// <param name="HangMs">The length of one hang, which begins after a quarter of the load.</param>
internal sealed record DiskCase(string Id, string Title, SlowMembers Members, int DelayMs = 0, int HangMs = 0)
{
    public static IReadOnlyList<DiskCase> All { get; } =
    [
        new("fast", "all fast", SlowMembers.All),
        new("leader-slow", "leader: 40 ms a sync", SlowMembers.Leader, DelayMs: 40),
        new("own-slow", "client's member: 100 ms a sync", SlowMembers.Own, DelayMs: 100),
        new("leader-hangs", "leader: hangs for 3 s", SlowMembers.Leader, HangMs: 3_000),
        new("own-hangs", "client's member: hangs for 3 s", SlowMembers.Own, HangMs: 3_000),
        new("all-slow", "all: 20 ms a sync", SlowMembers.All, DelayMs: 20),
    ];

    public static DiskCase Named(string id) => All.FirstOrDefault(known => known.Id == id)
        ?? throw new UsageException($"--cases: there is no case '{id}'; known are {string.Join(", ", All.Select(known => known.Id))}");
}

internal enum SlowMembers
{
    All,
    Leader,

    /// <summary>The follower that the client calls.</summary>
    Own,
}
