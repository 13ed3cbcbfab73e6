using System.Globalization;

namespace WebEtcd.Node.Consensus;

/// <summary>This member has lost acknowledged data, so the other members reject it. The process ends with this message and no stack trace.</summary>
internal sealed class LostDataException(
    ulong memberId, string name, string dataDirectory, IReadOnlyList<string> peerUrls, bool joins = false, bool isRestored = false) : IOException(
    string.Create(CultureInfo.InvariantCulture, $"member {memberId:x} ({name}) has already been bootstrapped, and {dataDirectory} lacks writes that the member has acknowledged since. ")
    + "The other members reject it, because acknowledged writes could be lost. If its old data directory still exists, start the member with that directory. "
    + (isRestored ? "If you are restoring the whole cluster, a member from before this restore still runs: stop it, and start this one again. " : "")
    + $"Otherwise {(joins ? "start it with an empty data directory: --join then replaces it." : Replacement(memberId, name, peerUrls))}")
{
    /// <summary>How to replace a member that has lost its data, as the end of a sentence.</summary>
    public static string Replacement(ulong memberId, string name, IReadOnlyList<string> peerUrls) => string.Create(
        CultureInfo.InvariantCulture,
        $"replace the member: run 'etcdctl member remove {memberId:x}' and 'etcdctl member add {name} --peer-urls={string.Join(',', peerUrls)}', then start it with an empty data directory and --initial-cluster-state existing.");
}
