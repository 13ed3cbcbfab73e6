namespace WebEtcd.Node.Consensus;

/// <summary>The connections between the judging member and another voter. One whose URL has left the record counts as closed.</summary>
/// <param name="ReachedAt">The URL of the judging member's connection to the voter; null while disconnected.</param>
/// <param name="HasInbound">Whether the voter is connected to the judging member.</param>
internal sealed record VoterLink(ulong Id, Uri? ReachedAt, bool HasInbound);

/// <summary>The voters, as one of them sees them.</summary>
internal sealed record VoterLinks(ulong OwnId, IReadOnlyList<Uri> OwnUrls, IReadOnlyList<VoterLink> Others);

/// <summary>
/// Decides whether an update of peer URLs would cost the quorum. An update takes its member out until that member listens at a new URL.
/// Meanwhile the member *waits*: it reaches the others, but they do not reach it. A member that is down does not wait. The rules are pure.
/// </summary>
internal static class UpdateRules
{
    /// <summary>
    /// Whether the update drops the URL at which the judging member reaches a voter, or one of its own URLs. A member that already waits
    /// for all others loses nothing, so it can correct its own wrong URL.
    /// </summary>
    public static bool CutsOff(VoterLinks voters, ulong target, IReadOnlyList<Uri> newUrls) => target == voters.OwnId
        ? voters.OwnUrls.Except(newUrls).Any() && !WaitsForAll(voters)
        : voters.Others.Any(link => link.Id == target && link.ReachedAt is { } url && !newUrls.Contains(url));

    /// <summary>Returns a voter that must be restarted before this update; null if the update may go ahead.</summary>
    public static ulong? FindWaiting(VoterLinks voters, ulong target, IReadOnlyList<Uri> newUrls)
    {
        if (!CutsOff(voters, target, newUrls))
        {
            return null;
        }

        bool isSelfWaiting = voters.Others.Any(link => link is { ReachedAt: not null, HasInbound: false });
        IEnumerable<VoterLink> others = voters.Others.Where(link => link.Id != target);
        int connected = others.Count(link => link is { ReachedAt: not null, HasInbound: true }) + (isSelfWaiting || target == voters.OwnId ? 0 : 1);
        int quorum = ((voters.Others.Count + 1) / 2) + 1;
        if (connected >= quorum)
        {
            return null;
        }

        return others.FirstOrDefault(link => link is { ReachedAt: null, HasInbound: true })?.Id
            ?? (isSelfWaiting && target != voters.OwnId ? voters.OwnId : null);
    }

    private static bool WaitsForAll(VoterLinks voters) =>
        voters.Others.Any(link => link.ReachedAt is not null) && voters.Others.All(link => !link.HasInbound);
}
