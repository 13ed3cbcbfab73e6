using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Members;

/// <summary>The open form of the page Cluster, in its address.</summary>
/// <param name="Action">The action whose form is open.</param>
/// <param name="MemberId">ID of the member that the action changes; 0 for a new member.</param>
public sealed record MembersAddress(MemberAction Action, ulong MemberId)
{
    public static readonly MembersAddress Nothing = new(MemberAction.None, 0);

    public static MembersAddress Parse(string? action, string? member)
    {
        MemberAction parsedAction = action switch
        {
            "add-learner" => MemberAction.AddLearner,
            "add-voter" => MemberAction.AddVoter,
            "promote" => MemberAction.Promote,
            "remove" => MemberAction.Remove,
            "move-leader" => MemberAction.MoveLeader,
            "update" => MemberAction.Update,
            _ => MemberAction.None,
        };
        bool isAddition = parsedAction is MemberAction.AddLearner or MemberAction.AddVoter;
        return parsedAction == MemberAction.None || (!isAddition && !TryParseId(member, out _)) ? Nothing : new MembersAddress(parsedAction, isAddition || !TryParseId(member, out ulong id) ? 0 : id);
    }

    public string Link => PageLinks.With(
        PageLinks.Cluster,
        ("do", Action switch
        {
            MemberAction.AddLearner => "add-learner",
            MemberAction.AddVoter => "add-voter",
            MemberAction.Promote => "promote",
            MemberAction.Remove => "remove",
            MemberAction.MoveLeader => "move-leader",
            MemberAction.Update => "update",
            _ => null,
        }),
        ("member", MemberId == 0 ? null : Units.MemberId(MemberId)));

    private static bool TryParseId(string? text, out ulong id) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);
}

public enum MemberAction
{
    None,
    AddLearner,
    AddVoter,
    Promote,
    Remove,
    MoveLeader,
    Update,
}
