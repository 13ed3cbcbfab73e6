using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Copies;

/// <summary>A plan identifies members by name, so all data sets must give one name to the member at a peer URL. The rules are pure.</summary>
internal static class MemberNames
{
    public static DataCopy[] Align(DataCopy[] copies)
    {
        DataCopy[] running = [.. copies.Where(copy => copy.Kind == CopyKind.Member)];
        DataCopy[] aligned = [.. copies.Select(copy => WithCurrentNames(copy, running))];
        return [.. aligned.Select(copy => WithName(copy, aligned))];
    }

    private static DataCopy WithCurrentNames(DataCopy copy, DataCopy[] running)
    {
        KnownMember Rename(KnownMember row) =>
            row.IsStarted && FindCurrentName(row, copy, running) is { } name ? row with { Name = name } : row;

        MemberState state = copy.State.WithMembers(copy.State.Members.Select(Rename));
        bool isRenamed = copy.Kind == CopyKind.Directory && state.Own?.Name != copy.State.Own?.Name;
        return copy with { State = state, Name = isRenamed ? state.Own!.Name : copy.Name };
    }

    /// <summary>
    /// The name of the process at the member's peer URL, or else the one that a cluster with a leader has for that URL.
    /// Null if no running member knows that URL, or if the running members have different names for it.
    /// </summary>
    private static string? FindCurrentName(KnownMember row, DataCopy copy, DataCopy[] running)
    {
        // Within one cluster, another ID at the same URL is a replacement, which has data of its own.
        bool Matches(DataCopy witness, KnownMember other) =>
            SharePeerUrl(row, other) && (other.Id == row.Id || witness.State.ClusterId != copy.State.ClusterId);

        string[] processes =
            [.. running.Where(member => member.State.Own is { } own && Matches(member, own)).Select(member => member.Name)];
        IEnumerable<string> listed = running
            .Where(member => member.State.LeaderId != 0)
            .SelectMany(member => member.State.Members.Where(other => other.IsStarted && Matches(member, other)))
            .Select(other => other.Name);
        return (processes.Length > 0 ? processes : listed).Distinct().ToArray() is [{ } only] ? only : null;
    }

    /// <summary>
    /// A restored directory has no name until its cluster has served, and that of a removed member has none any more. Neither must count
    /// as a second member beside its old self.
    /// </summary>
    private static DataCopy WithName(DataCopy copy, DataCopy[] copies)
    {
        KnownMember? named = copy switch
        {
            { Kind: CopyKind.Directory, State.Own: { IsStarted: false } own } =>
                copies.SelectMany(other => other.State.Members).FirstOrDefault(row => row.IsStarted && SharePeerUrl(row, own)),
            { Kind: CopyKind.Directory, State.Own: null } => FindRow(copy, copies),
            _ => null,
        };
        return named is null ? copy : copy with { Name = named.Name };
    }

    /// <summary>The member of a copy, as another copy of its cluster lists it. Null if none does, or if a replacement has its name.</summary>
    public static KnownMember? FindRow(DataCopy copy, IEnumerable<DataCopy> copies)
    {
        KnownMember[] rows = [.. copies.Where(other => other.State.ClusterId == copy.State.ClusterId).SelectMany(other => other.State.Members)];
        return Array.Find(rows, row => row.Id == copy.State.MemberId && rows.All(other => other.Id == row.Id || other.Name != row.Name));
    }

    public static bool SharePeerUrl(KnownMember one, KnownMember other) => one.PeerUrls.Intersect(other.PeerUrls).Any();
}
