using WebEtcd.Shared.Findings;

namespace WebEtcd.Peers.Protocol;

/// <summary>
/// Explains why two members have different cluster ids after a restore. Each method takes <see cref="IPeerHandler.Restore"/> of both.
/// "It" is the peer.
/// </summary>
internal static class RestoreMismatch
{
    private const string NotRestored = "it may belong to the old cluster, or have started empty";

    public static bool Applies(string own, string peer) => own.Length > 0 || peer.Length > 0;

    public static string CauseOf(string own, string peer) => (own, peer) switch
    {
        (_, "") => $"This member was restored with '{own}', and the other one was not: {NotRestored}.",
        ("", _) => $"The other member was restored with '{peer}', and this one was not: {NotRestored}.",
        _ when own == peer => $"Both were restored with '{own}', but from different files, or with different "
            + "--initial-cluster, --initial-cluster-token or --root-password-file.",
        _ => $"They were restored to different states: this member with '{own}', the other one with '{peer}'.",
    };

    public static string RemedyOf(string own, string peer)
    {
        string member = (own, peer) switch
        {
            (_, "") => "the other member",
            ("", _) => "this member",
            _ => "the member that has the wrong state",
        };
        return $"{RecoverySteps.CompareWithOthers} "
            + $"Only if the restored state is the one to keep, stop {member}, {RecoverySteps.MoveData()}, "
            + "and restore it with the command that the first restore printed.";
    }
}
