using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.StateMachine.Membership;

/// <summary>
/// The tenures of the members, and of the last removed ones. Changed on the apply thread, read on any thread.
/// Old checkpoints lack them, so members may differ here. Only pages may depend on them: no entry, hash or backup does.
/// </summary>
public sealed class TenureTable
{
    public const int MaxRemoved = 32;

    /// <summary>The length of the longest host name. A longer name of a removed member is cut.</summary>
    public const int MaxNameLength = 253;

    private const ulong FoundingTerm = 1;

    private volatile List<MemberTenure> _tenures = [];

    /// <summary>Empty until the first change after the founding. Removed members are in the order of their removal.</summary>
    public IReadOnlyList<MemberTenure> All => _tenures;

    /// <param name="members">The members before the change, which must be valid.</param>
    internal void Record(MembershipChange change, ulong term, IReadOnlyCollection<MemberRecord> members)
    {
        // The places of founders follow their names. They are added in another order, and without --join before they have names.
        if (_tenures.Count == 0 && (term == FoundingTerm || !members.Any(static member => member.IsStarted)))
        {
            return;
        }

        ulong id = change.Member.Id;
        List<MemberTenure> tenures = MemberTenure.Complete(
            _tenures, members.Select(static member => (member.Id, member.NameOrId(), member.IsLearner)));
        int index = tenures.FindIndex(tenure => tenure.MemberId == id);
        switch (change.Kind)
        {
            case MembershipChangeKind.Add:
                tenures.Add(MemberTenure.Next(tenures, id) with { AddedTerm = term, VoterTerm = change.Member.IsLearner ? null : term });
                break;
            case MembershipChangeKind.Promote:
                tenures[index] = tenures[index] with { VoterTerm = term };
                break;
            case MembershipChangeKind.Remove:
                string name = string.Concat(members.First(member => member.Id == id).Name.EnumerateRunes().Take(MaxNameLength));
                tenures.Add(tenures[index] with { Name = name, RemovedTerm = term });
                tenures.RemoveAt(index);
                break;
        }

        if (tenures.Count(static tenure => tenure.RemovedTerm is not null) > MaxRemoved)
        {
            tenures.RemoveAt(tenures.FindIndex(static tenure => tenure.RemovedTerm is not null));
        }

        _tenures = tenures;
    }

    internal void SaveTo(StateTables tables) => tables.Tenures.AddRange(_tenures.Select(static tenure => new TenureRow
    {
        MemberId = tenure.MemberId,
        Place = tenure.Place,
        Color = tenure.Color,
        Name = tenure.Name,
        AddedTerm = tenure.AddedTerm,
        IsLearner = tenure.VoterTerm is null,
        VoterTerm = tenure.VoterTerm ?? 0,
        IsRemoved = tenure.RemovedTerm is not null,
        RemovedTerm = tenure.RemovedTerm ?? 0,
    }));

    internal void Restore(StateTables tables) => _tenures = [.. tables.Tenures.Select(static row => new MemberTenure(row.MemberId, row.Place, row.Color)
    {
        Name = row.Name,
        AddedTerm = row.AddedTerm,
        VoterTerm = row.IsLearner ? null : row.VoterTerm,
        RemovedTerm = row.IsRemoved ? row.RemovedTerm : null,
    })];
}
