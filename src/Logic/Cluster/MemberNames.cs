using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>Names of members on pages: the ID for a member that was added and never started, which has no name yet. Removed members keep theirs.</summary>
public static class MemberNames
{
    public static string Of(MemberView member) => member.NameOrId();

    public static string Of(ClusterView view, ulong id) =>
        view.Members.FirstOrDefault(member => member.MemberId == id)?.NameOrId()
        ?? MemberText.NameOrId(view.Tenures.FirstOrDefault(tenure => tenure.MemberId == id)?.Name, id);

    /// <summary>Lists names in a sentence: "n1, n2 and n3".</summary>
    public static string Join(IEnumerable<string> names)
    {
        string[] all = [.. names];
        return all.Length <= 1 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }
}
