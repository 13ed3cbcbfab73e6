namespace WebEtcd.Shared.Observation;

/// <summary>
/// When a member belonged to the cluster, and how pages show it. It is replicated and counts in terms, so all members agree on it whatever their clocks say.
/// </summary>
/// <param name="Place">The member's position in drawings, from 0. A later member can take the place of a removed one.</param>
/// <param name="Color">From 1 to <see cref="ColorCount"/>.</param>
public sealed record MemberTenure(ulong MemberId, int Place, int Color)
{
    public const int ColorCount = 6;

    /// <summary>The last name of a removed member; empty for other members.</summary>
    public string Name { get; init; } = "";

    /// <summary>The term of the entry that added the member; 0 for founders, and if it is not recorded.</summary>
    public ulong AddedTerm { get; init; }

    /// <summary>The term of the entry that gave the member its vote; 0 if it is not recorded; null for a learner.</summary>
    public ulong? VoterTerm { get; init; }

    /// <summary>The term of the entry that removed the member; null while it is a member.</summary>
    public ulong? RemovedTerm { get; init; }

    /// <summary>Returns the tenure of a new member. It takes the first free place, and the color that has been unused for the longest time.</summary>
    /// <param name="tenures">Removed members are in the order of their removal.</param>
    public static MemberTenure Next(IReadOnlyList<MemberTenure> tenures, ulong memberId)
    {
        List<MemberTenure> present = [.. tenures.Where(tenure => tenure.RemovedTerm is null)];
        List<MemberTenure> removed = [.. tenures.Where(tenure => tenure.RemovedTerm is not null)];
        int place = Enumerable.Range(0, present.Count + 1).First(place => !present.Exists(tenure => tenure.Place == place));
        int color = Enumerable.Range(1, ColorCount)
            .MinBy(color => (present.Count(tenure => tenure.Color == color), removed.FindLastIndex(tenure => tenure.Color == color)));
        return new MemberTenure(memberId, place, color);
    }

    /// <summary>Adds the members that have no tenure yet, in the order of their names. These are the founders, until the members first change.</summary>
    public static List<MemberTenure> Complete(IReadOnlyList<MemberTenure> tenures, IEnumerable<(ulong Id, string Name, bool IsLearner)> members)
    {
        List<MemberTenure> all = [.. tenures];
        foreach ((ulong id, _, bool isLearner) in members.OrderBy(member => member.Name, StringComparer.Ordinal).ThenBy(member => member.Id))
        {
            if (!all.Exists(tenure => tenure.MemberId == id))
            {
                all.Add(Next(all, id) with { VoterTerm = isLearner ? null : 0 });
            }
        }

        return all;
    }
}
