namespace WebEtcd.SystemTests.Crowds;

/// <summary>
/// What the user gets for a single request of each case, so that no crowd passes because it never reaches its work.
/// All cases of an entrance without a row must succeed.
/// </summary>
internal static class CaseStatuses
{
    private const string Denied = "PermissionDenied PermissionDenied";

    private static readonly string[] Successes = ["200", "Ok", "open", "item", "Absent"];

    /// <summary>The statuses of the cases in their order, and the entrances that have them.</summary>
    private static readonly (string Statuses, string[] Entrances)[] Rows =
    [
        // Only root may call these.
        ("403", Names("", "listWatchers listBackups removeLimit getSupportFile")),
        ("403", Names("/v3/", "kv/compaction auth/enable auth/disable")),
        ("403", Names("/v3/cluster/member/", "add update remove promote")),
        ("403", Names("/v3/maintenance/", "defragment hash hashkv transfer-leadership downgrade snapshot")),
        ("403", Names("/v3/auth/role/", "add list get delete grant revoke")),
        ("403", Names("/v3/auth/user/", "add list get delete grant revoke changepw")),
        (Denied, Names("etcdserverpb.", "KV/Compact Cluster/MemberRemove Cluster/MemberPromote Auth/AuthEnable Auth/AuthDisable")),
        (Denied, Names("etcdserverpb.Maintenance/", "Defragment Hash HashKV MoveLeader Downgrade Snapshot")),
        (Denied, Names("etcdserverpb.Auth/Role", "Add List Get Delete GrantPermission RevokePermission")),
        (Denied, Names("etcdserverpb.Auth/User", "Add List Get Delete GrantRole RevokeRole ChangePassword")),
        ("200 403", ["restoreFolder"]),
        ("404 200 200 403 200 403", ["/ui/{*Rest}"]),

        // These name something absent, since only one request of a crowd could delete or finish it.
        ("404", Names("", "deleteKeyByQuery revokeLease dismissRun finishRun getLimit revokeToken /v3/lease/revoke /v3/kv/lease/revoke")),
        ("NotFound NotFound", ["etcdserverpb.Lease/LeaseRevoke"]),
        ("500", Names("/v3/", "lock/lock election/campaign election/proclaim election/resign")),
        ("Unknown Unknown", ["v3lockpb.Lock/Lock", .. Names("v3electionpb.Election/", "Campaign Proclaim Resign")]),

        // These try a parser, or exceed a limit.
        ("400", Names("", "importKeys setLimit createToken changePassword /v3/auth/authenticate")),
        ("InvalidArgument InvalidArgument", ["etcdserverpb.Auth/Authenticate"]),
        ("PermissionDenied ResourceExhausted", Names("etcdserverpb.Cluster/Member", "Add Update")),
        ("400 429", ["runTransaction"]),
        ("200 429 400", ["/v3/kv/txn"]),
        ("Ok ResourceExhausted InvalidArgument Ok", ["etcdserverpb.KV/Txn"]),
        ("item error", ["ClusterEvents"]),
        ("413 401 401", ["/ui/login"]),
        ("400 200 200 200 200", ["/ui/move"]),
        ("413", ["/_blazor/disconnect"]),
    ];

    private static readonly Dictionary<string, string> OfEntrances =
        Rows.SelectMany(static row => row.Entrances, static (row, entrance) => (entrance, row.Statuses)).ToDictionary();

    /// <summary>Whether a single request of each case has got its status.</summary>
    public static bool Match(string entrance, IEnumerable<string> statuses) => OfEntrances.TryGetValue(entrance, out string? expected)
        ? expected == string.Join(' ', statuses)
        : statuses.All(IsSuccess);

    public static bool IsRefused(string entrance, int index) =>
        OfEntrances.TryGetValue(entrance, out string? expected) && !IsSuccess(expected.Split(' ')[index]);

    private static string[] Names(string start, string ends) => [.. ends.Split(' ').Select(end => start + end)];

    private static bool IsSuccess(string status) => Successes.Contains(status);
}
