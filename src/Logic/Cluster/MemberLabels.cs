using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>The labels of all present and removed members.</summary>
internal sealed class MemberLabels
{
    /// <summary>Each label depends on all names, and pages ask for one in every row. The names rarely change, so the last result is kept.</summary>
    private static MemberLabels? s_last;

    private readonly string[] _present;
    private readonly string[] _removed;
    private readonly Dictionary<string, string> _labels;

    private MemberLabels(string[] present, string[] removed)
    {
        (_present, _removed) = (present, removed);

        // Present members are shortened among themselves, as in the drawing. If a removed one gets the same label, both names stay whole.
        string[] all = [.. present, .. removed];
        Dictionary<string, string> labels = all.ToDictionary(name => name, name => ShortNames.LabelOf(name, present.Contains(name) ? present : all));
        _labels = all.ToDictionary(name => name, name => HasRival(name) ? name : labels[name]);

        bool HasRival(string name) => (present.Contains(name) ? removed : present).Any(other => labels[other] == labels[name]);
    }

    public static MemberLabels Of(ClusterView view)
    {
        string[] present = [.. view.Members.Select(MemberNames.Of).Distinct()];
        string[] removed =
        [
            .. view.Tenures.Where(tenure => view.Members.All(member => member.MemberId != tenure.MemberId))
                .Select(tenure => MemberText.NameOrId(tenure.Name, tenure.MemberId))
                .Except(present),
        ];
        if (s_last is { } last && last._present.SequenceEqual(present) && last._removed.SequenceEqual(removed))
        {
            return last;
        }

        MemberLabels labels = new(present, removed);
        s_last = labels;
        return labels;
    }

    /// <param name="name">A name, or the ID of a member that the view does not know.</param>
    public string LabelOf(string name) => _labels.GetValueOrDefault(name) ?? ShortNames.LabelOf(name, _present);
}
