using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Copies;

/// <summary>
/// A member can be started with the data directory of a cluster at other addresses. The member list in that data then describes
/// another installation, whose members a plan must not ask, stop or add. The rules are pure.
/// </summary>
internal static class MisplacedData
{
    /// <summary>
    /// Reduces the member list of such data to its own member, with the addresses of the member whose place it has.
    /// A directory that has no such place gets no addresses.
    /// </summary>
    /// <param name="others">Only those of running members show which members this installation has.</param>
    public static DataCopy Confine(DataCopy copy, IReadOnlyList<DataCopy> others)
    {
        if (copy.State is not { LeaderId: 0, Own: { } own })
        {
            return copy;
        }

        DataCopy[] witnesses = [.. others.Where(other => other.Kind == CopyKind.Member && other.State.ClusterId != copy.State.ClusterId)];
        KnownMember[] rows =
            [.. witnesses.SelectMany(witness => witness.State.Members.Where(row => witness.State.LeaderId != 0 || row.HasOtherData))];
        KnownMember[] vacant = [.. rows.Where(row => !witnesses.Any(witness => witness.Name == row.Name || witness.State.MemberId == row.Id))];
        KnownMember? expected = Array.Find(vacant, row => row.Name == copy.Name)
            ?? Array.Find(vacant, row => row.PeerUrls.Intersect(copy.State.AdvertisedPeerUrls).Any());
        if (expected is not null)
        {
            return MemberNames.SharePeerUrl(expected, own) ? copy : InPlaceOf(expected, copy, copy.Name);
        }

        if (rows.Length == 0 || witnesses.Any(witness => ShareAddress(witness, copy)) || others.Any(other => ServesWith(other, copy)))
        {
            return copy;
        }

        if (FindOnlyPlace(copy, vacant, others) is { } only)
        {
            return InPlaceOf(only, copy, copy.Kind == CopyKind.Directory && only.IsStarted ? only.Name : copy.Name);
        }

        return copy.Kind == CopyKind.Directory ? InPlaceOf(expected: null, copy, copy.Name) : copy;
    }

    /// <summary>Whether a directory belongs to no member of this installation.</summary>
    public static bool HasNoPlace(DataCopy copy) => copy.State is { IsMisplaced: true, Own.PeerUrls: [] };

    private static bool ShareAddress(DataCopy one, DataCopy other) =>
        one.State.Members.Any(row => other.State.Members.Any(theirs => MemberNames.SharePeerUrl(row, theirs)));

    private static bool ServesWith(DataCopy member, DataCopy copy) =>
        member.State.LeaderId != 0 && member.State.ClusterId == copy.State.ClusterId;

    /// <summary>
    /// A directory does not show which process last ran on it, and a member that has never started has no name in its cluster.
    /// If only one member can have been started with the data, it is taken to be that one.
    /// </summary>
    private static KnownMember? FindOnlyPlace(DataCopy copy, KnownMember[] vacant, IReadOnlyList<DataCopy> others)
    {
        DataCopy[] rivals = [.. others.Where(other => other is { Kind: not CopyKind.Backup, KeptFolder: null } && !ReferenceEquals(other, copy))];
        if (copy.KeptFolder is not null || copy.State.AdvertisedPeerUrls.Count > 0
            || rivals.Any(other => other.State.ClusterId == copy.State.ClusterId))
        {
            return null;
        }

        // A member that its peers reach without a complaint is healthy, even if doctor cannot read it.
        bool MayHaveIt(IGrouping<ulong, KnownMember> same) =>
            !rivals.Any(other => other.Name == same.First().Name || other.State.MemberId == same.Key)
            && (same.Any(row => row.HasOtherData) || (copy.Kind == CopyKind.Directory && !same.Any(row => row.Answers)));

        return vacant.GroupBy(row => row.Id).Where(MayHaveIt).ToArray() is [{ } only] ? only.First() : null;
    }

    private static DataCopy InPlaceOf(KnownMember? expected, DataCopy copy, string name)
    {
        KnownMember actual = copy.State.Own! with { Name = name, PeerUrls = expected?.PeerUrls ?? [], ClientUrls = expected?.ClientUrls ?? [] };

        // Its flags for a restore describe the other installation too.
        return copy with { Name = name, State = copy.State.WithMembers([actual]) with { IsMisplaced = true }, RestoreArguments = "" };
    }
}
