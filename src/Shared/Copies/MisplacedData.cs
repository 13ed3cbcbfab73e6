using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Copies;

/// <summary>
/// A member can be started with the data directory of a cluster at other addresses. The member list in that data then describes
/// another installation, whose members a plan must neither ask nor stop. The rules are pure.
/// </summary>
internal static class MisplacedData
{
    /// <summary>Reduces the member list of such data to its own member, with the addresses of the process.</summary>
    /// <param name="others">Only those of running members count.</param>
    public static DataCopy Confine(DataCopy copy, IEnumerable<DataCopy> others)
    {
        if (copy.State is not { LeaderId: 0, Own: { } own })
        {
            return copy;
        }

        DataCopy[] witnesses = [.. others.Where(other => other.Kind == CopyKind.Member && other.State.ClusterId != copy.State.ClusterId)];
        KnownMember? expected = witnesses
            .SelectMany(witness => witness.State.Members.Where(row => witness.State.LeaderId != 0 || row.HasOtherData))
            .FirstOrDefault(row => row.Name == copy.Name);
        if (expected is null || MemberNames.SharePeerUrl(expected, own) || witnesses.Any(witness => witness.Name == copy.Name))
        {
            return copy;
        }

        KnownMember actual = own with { Name = copy.Name, PeerUrls = expected.PeerUrls, ClientUrls = expected.ClientUrls };
        return copy with { State = copy.State with { Members = [actual] } };
    }
}
