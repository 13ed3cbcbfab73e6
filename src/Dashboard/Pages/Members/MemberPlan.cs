using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Members;

/// <summary>A change of the members and its effect, shown before the user confirms it.</summary>
/// <param name="Button">Text of the button that confirms it.</param>
/// <param name="After">The votes after the change; null if the change does not affect them.</param>
/// <param name="Notes">Remarks on the effect, the most serious first.</param>
public sealed record MemberPlan(MemberAction Action, MemberView? Member, string Title, string Button, QuorumState Before, QuorumState? After, IReadOnlyList<MemberPlanNote> Notes)
{
    /// <summary>All members use TLS between them, so a new member with their flags does not start at a plain address.</summary>
    public bool NeedsTls { get; private init; }

    /// <summary>Makes the plan for the action in an address; null if the member does not exist.</summary>
    public static MemberPlan? For(ClusterView view, MembersAddress address)
    {
        var before = QuorumState.Of(view);
        MemberView? member = view.Members.FirstOrDefault(item => item.MemberId == address.MemberId);
        if (address.Action is MemberAction.AddLearner or MemberAction.AddVoter)
        {
            bool isLearner = address.Action == MemberAction.AddLearner;
            QuorumState after = before.With(new QuorumVote(0, "new member", isLearner, IsReachable: false, IsNew: true));
            List<MemberPlanNote> notes = AdditionNotes(before, after, isLearner);
            if (view.Members.Any(item => item.ClusterSize > 0))
            {
                notes.Add(new("info", "The members run with --join. A new one also joins without this form, if it starts with a higher --cluster-size."));
            }

            string[] urls = [.. view.Members.SelectMany(item => item.PeerUrls)];
            return new MemberPlan(address.Action, null, "Add a member", isLearner ? "Add as learner" : "Add as voter", before, after, notes)
            {
                NeedsTls = urls.Length > 0 && urls.All(url => url.StartsWith("https:", StringComparison.Ordinal)),
            };
        }

        if (member is null)
        {
            return null;
        }

        string name = MemberNames.Of(member);
        var remaining = QuorumState.Of(view, without: member.MemberId);
        return address.Action switch
        {
            MemberAction.Promote => new(address.Action, member, $"Promote {name} to voter", "Promote member", before, before.Promoted(member.MemberId), PromotionNotes(before, before.Promoted(member.MemberId), member)),
            MemberAction.Remove => new(address.Action, member, $"Remove {name}", "Remove member", before, remaining, RemovalNotes(view, before, remaining, member)),
            MemberAction.MoveLeader => new(address.Action, member, $"Make {name} the leader", "Make leader", before, null, TransferNotes(view, member)),
            MemberAction.Update => new(address.Action, member, $"Update the peer URLs of {name}", "Update URLs", before, null,
                [new("info", "The other members use the new URLs at once. Make the member listen there first.")]),
            _ => null,
        };
    }

    private static List<MemberPlanNote> AdditionNotes(QuorumState before, QuorumState after, bool isLearner)
    {
        List<MemberPlanNote> notes = [];
        if (isLearner)
        {
            notes.Add(new("info", "A learner receives the log but does not vote, so the quorum does not change while it catches up. Promote it when it has caught up."));
            return notes;
        }

        AddQuorumNotes(notes, before, after, "Until the new member is started and has caught up, ");
        notes.Add(new("info", "Safer: add it as a learner, and promote it when it has caught up."));
        return notes;
    }

    private static List<MemberPlanNote> PromotionNotes(QuorumState before, QuorumState after, MemberView member)
    {
        List<MemberPlanNote> notes = [];
        if (!member.IsLearner)
        {
            notes.Add(new("error", "It is already a voter."));
        }

        if (!member.Reachable)
        {
            notes.Add(new("warning", "It cannot be reached. The cluster refuses to promote a learner that is not caught up with the leader."));
        }

        AddQuorumNotes(notes, before, after, "After this change, ");
        return notes;
    }

    private static List<MemberPlanNote> RemovalNotes(ClusterView view, QuorumState before, QuorumState after, MemberView member)
    {
        List<MemberPlanNote> notes = [];
        if (after.Voters == 0)
        {
            notes.Add(new("error", "It is the last voting member. A cluster needs at least one."));
            return notes;
        }

        AddQuorumNotes(notes, before, after, "After this change, ");
        if (ClusterSummary.Of(view).Leader?.MemberId == member.MemberId)
        {
            notes.Add(new("warning", "It is the leader: writes will wait for an election. Make another member the leader first."));
        }

        if (view.ServingMemberId == member.MemberId)
        {
            notes.Add(new("warning", "It serves this page. If the page cannot move to another member, it links to them."));
        }

        notes.Add(new("info", "Its process stops automatically. To add it again, move its data directory away and add it as a new member."));
        return notes;
    }

    private static List<MemberPlanNote> TransferNotes(ClusterView view, MemberView member)
    {
        List<MemberPlanNote> notes = [];
        if (member.IsLearner)
        {
            notes.Add(new("error", "A learner cannot be the leader."));
        }

        if (!member.Reachable)
        {
            notes.Add(new("warning", "It cannot be reached, so it cannot take over."));
        }

        if (ClusterSummary.Of(view).Leader is { } leader)
        {
            notes.Add(leader.MemberId == member.MemberId
                ? new("info", "It is the leader already.")
                : new("info", $"{MemberNames.Of(leader)} transfers leadership as soon as {MemberNames.Of(member)} has caught up. Writes pause meanwhile."));
        }

        return notes;
    }

    private static void AddQuorumNotes(List<MemberPlanNote> notes, QuorumState before, QuorumState after, string introduction)
    {
        if (after.TolerableFailures < 0)
        {
            notes.Add(new("error", $"{introduction}the cluster has no quorum: only {after.Available} of the {after.Needed} votes it needs can be reached, and writes wait."));
        }
        else if (after.Doubt is { } doubt)
        {
            notes.Add(new("warning", $"{introduction}writes may stop, because {doubt}."));
        }
        else if (after.TolerableFailures < before.TolerableFailures)
        {
            string lossText = after.TolerableFailures == 0 ? "you cannot lose any member" : $"you can lose only {Units.Plural(after.TolerableFailures, "member", "members")}";
            string nowText = before.Doubt is null ? $" Now you can lose {Units.Count(before.TolerableFailures)}." : "";
            notes.Add(new("warning", $"{introduction}{lossText}.{nowText}"));
        }

        if (after.Voters % 2 == 0 && after.Voters > before.Voters)
        {
            notes.Add(new("info", $"{after.Voters} voting members tolerate no more failures than {after.Voters - 1}. Use an odd number."));
        }
    }
}

/// <summary>A remark on the effect of a planned change.</summary>
/// <param name="Kind">One of info, warning, error.</param>
public sealed record MemberPlanNote(string Kind, string Text);
