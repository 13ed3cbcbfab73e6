using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>Names of members on pages: the ID for a member that was added and never started, which has no name yet. Removed members keep theirs.</summary>
public static class MemberNames
{
    /// <summary>The name of a member that was started without <c>--name</c>.</summary>
    private const string DefaultName = "default";

    private const string ThisNode = "this node";

    public static string Of(MemberView member) => member.NameOrId();

    public static string Of(ClusterView view, ulong id) =>
        view.Members.FirstOrDefault(member => member.MemberId == id)?.NameOrId()
        ?? MemberText.NameOrId(view.Tenures.FirstOrDefault(tenure => tenure.MemberId == id)?.Name, id);

    /// <summary>The name, shortened for a column or a legend. Members with different names get different labels, also removed ones.</summary>
    public static string LabelOf(ClusterView view, ulong id)
    {
        string name = Of(view, id);
        return ShortNames.FitsLabel(name) ? name : MemberLabels.Of(view).LabelOf(name);
    }

    /// <summary>The name for a sentence, in which "default" would not read as one. Pass a sentence that begins with it to <see cref="Sentence"/>.</summary>
    public static string InSentence(ClusterView view, ulong id) =>
        view.Members is [{ Name: DefaultName } only] && only.MemberId == id ? ThisNode : Of(view, id);

    /// <summary>Like <see cref="InSentence"/>, but shortened, for a text that names members in every sentence.</summary>
    public static string LabelInSentence(ClusterView view, ulong id) => InSentence(view, id) == ThisNode ? ThisNode : LabelOf(view, id);

    /// <summary>Capitalizes "this node" at the start of a text. Names keep their case.</summary>
    public static string Sentence(string text) => text.StartsWith(ThisNode, StringComparison.Ordinal) ? "T" + text[1..] : text;

    /// <summary>Lists names in a sentence: "n1, n2 and n3".</summary>
    public static string Join(IEnumerable<string> names)
    {
        string[] all = [.. names];
        return all.Length <= 1 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }
}
