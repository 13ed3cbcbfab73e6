using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Metrics;

/// <summary>Measures how long applying a request takes, by kind of request and outcome. Only one thread at a time may record; any thread may read.</summary>
internal sealed class ApplyMeter
{
    private const double SmallestBucketSeconds = 0.0001;
    private const int BucketCount = 20;

    /// <summary>Frequent kinds come first. Listed by hand, because using protobuf's descriptors would load those of all messages at each start.</summary>
    internal static readonly (string Name, Func<InternalRaftRequest, object?> Field)[] Kinds =
    [
        ("Put", request => request.Put),
        ("Txn", request => request.Txn),
        ("DeleteRange", request => request.DeleteRange),
        ("Range", request => request.Range),
        ("LeaseGrant", request => request.LeaseGrant),
        ("LeaseRevoke", request => request.LeaseRevoke),
        ("Compaction", request => request.Compaction),
        ("Alarm", request => request.Alarm),
        ("LeaseCheckpoint", request => request.LeaseCheckpoint),
        ("Follow", request => request.Follow),
        ("FolderLimit", request => request.FolderLimit),
        ("NamedToken", request => request.NamedToken),
        ("AuthEnable", request => request.AuthEnable),
        ("AuthDisable", request => request.AuthDisable),
        ("AuthStatus", request => request.AuthStatus),
        ("Authenticate", request => request.Authenticate),
        ("AuthUserAdd", request => request.AuthUserAdd),
        ("AuthUserDelete", request => request.AuthUserDelete),
        ("AuthUserGet", request => request.AuthUserGet),
        ("AuthUserChangePassword", request => request.AuthUserChangePassword),
        ("AuthUserGrantRole", request => request.AuthUserGrantRole),
        ("AuthUserRevokeRole", request => request.AuthUserRevokeRole),
        ("AuthUserList", request => request.AuthUserList),
        ("AuthRoleList", request => request.AuthRoleList),
        ("AuthRoleAdd", request => request.AuthRoleAdd),
        ("AuthRoleDelete", request => request.AuthRoleDelete),
        ("AuthRoleGet", request => request.AuthRoleGet),
        ("AuthRoleGrantPermission", request => request.AuthRoleGrantPermission),
        ("AuthRoleRevokePermission", request => request.AuthRoleRevokePermission),
        ("ClusterVersionSet", request => request.ClusterVersionSet),
        ("ClusterMemberAttrSet", request => request.ClusterMemberAttrSet),
        ("DowngradeInfoSet", request => request.DowngradeInfoSet),
        ("DowngradeVersionTest", request => request.DowngradeVersionTest),
    ];

    private readonly Histogram?[] _durations = new Histogram?[Kinds.Length * 2];

    /// <summary>If applying a request takes longer than this, it counts as slow.</summary>
    public TimeSpan Slow { get; init; } = TimeSpan.FromMilliseconds(100);

    public Counter SlowApplies { get; } = new();

    /// <summary>Latencies of all kinds of requests together, for the dashboard.</summary>
    public LatencyRecorder Latencies { get; } = new();

    public void Record(InternalRaftRequest request, bool succeeded, TimeSpan duration)
    {
        Latencies.Record(duration);
        if (duration > Slow)
        {
            SlowApplies.Add();
        }

        for (int kind = 0; kind < Kinds.Length; kind++)
        {
            if (Kinds[kind].Field(request) is not null)
            {
                ref Histogram? durations = ref _durations[(kind * 2) + (succeeded ? 1 : 0)];
                if (durations is null)
                {
                    Volatile.Write(ref durations, Histogram.OfSeconds(SmallestBucketSeconds, BucketCount));
                }

                durations!.Record(duration);
                return;
            }
        }
    }

    public void Write(MetricWriter writer, string name)
    {
        for (int i = 0; i < _durations.Length; i++)
        {
            if (Volatile.Read(ref _durations[i]) is { } durations)
            {
                writer.Histogram(name, $"op=\"{Kinds[i / 2].Name}\",success=\"{(i % 2 == 1 ? "true" : "false")}\",version=\"v3\"", durations);
            }
        }
    }
}
