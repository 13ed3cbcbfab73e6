using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consensus;

/// <summary>The other members reject this member's data. The process ends with this message and no stack trace.</summary>
internal sealed class LostDataException : IOException
{
    /// <summary>This member has lost acknowledged data.</summary>
    public LostDataException(
        ulong memberId, string name, string dataDirectory, IReadOnlyList<string> peerUrls, bool joins = false, bool isRestored = false)
        : base($"member {memberId:x} ({name}) has already been bootstrapped, and {dataDirectory} lacks writes that the member has acknowledged since. "
            + "The other members reject it, because acknowledged writes could be lost. "
            + "If its old data directory still exists, start the member with that directory. "
            + (isRestored ? RestoreAdvice : "")
            + "Otherwise "
            + (joins
                ? $"{RecoverySteps.MoveData(dataDirectory)}, and start it: --join then replaces it."
                : $"replace the member. {RecoverySteps.ReplaceAfterExit(new KnownMember(memberId, name, peerUrls))}"))
    {
    }

    private LostDataException(string message)
        : base(message)
    {
    }

    private static string RestoreAdvice =>
        "If you are restoring the whole cluster, a member from before this restore still runs: stop it, and start this one again. ";

    /// <summary>This member and a peer have both served, in clusters with the same IDs. Either may have the real data.</summary>
    /// <param name="peerCopy">Empty if the peer has not described its data.</param>
    public static LostDataException OfTwoFoundings(
        ulong memberId, string name, string dataDirectory, string ownCopy, string peerName, string peerCopy, bool isRestored) => new(
        $"member {memberId:x} ({name}) has already been bootstrapped with another data directory, says {peerName}. "
        + "So the cluster was bootstrapped twice, for example while its volumes were not mounted, "
        + "and either of the two clusters may have the data that you need. "
        + $"{name} has: {ownCopy}. {peerName} has: {(peerCopy.Length > 0 ? peerCopy : "not known")}. "
        + (isRestored ? RestoreAdvice : "")
        + $"A cut or replaced {Path.Combine(Path.GetFullPath(dataDirectory), "member", "META")} has the same effect. "
        + "If this directory was copied, copy it again first. "
        + "Do not delete any data. Stop all members, and start each with its data directory from the cluster that you want to keep. "
        + "If one of those directories is lost, "
        + $"'webetcd doctor {CommandText.Of("--data-dir", Path.GetFullPath(dataDirectory))}' compares the data sets, "
        + "and prints a recovery plan.");
}
