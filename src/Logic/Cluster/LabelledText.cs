using System.Text;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Cluster;

/// <summary>Replaces the names of members in recorded sentences with their labels. Addresses, paths and commands keep whole names.</summary>
internal sealed class LabelledText(ClusterView view)
{
    private const string Punctuation = ".,:;)";

    /// <summary>Longest first, because a name can begin with another one.</summary>
    private readonly (string Name, string Label)[] _members =
    [
        .. view.Members.Select(member => member.MemberId)
            .Union(view.Tenures.Select(tenure => tenure.MemberId))
            .Select(id => (Name: MemberNames.Of(view, id), Label: MemberNames.LabelOf(view, id)))
            .Where(member => member.Label != member.Name)
            .OrderByDescending(member => member.Name.Length),
    ];

    public string Of(string text)
    {
        if (_members.Length == 0)
        {
            return text;
        }

        StringBuilder result = new(text.Length);
        for (int at = 0; at < text.Length;)
        {
            if (StartsWord(text, at) && FindMember(text.AsSpan(at)) is { } member)
            {
                result.Append(member.Label);
                at += member.Name.Length;
            }
            else
            {
                result.Append(text[at++]);
            }
        }

        return result.ToString();
    }

    /// <summary>The value of a flag does not count as a word.</summary>
    private static bool StartsWord(string text, int at)
    {
        if (at == 0 || text[at - 1] is not (' ' or '('))
        {
            return at == 0;
        }

        ReadOnlySpan<char> before = text.AsSpan(0, at - 1);
        return !before[(before.LastIndexOf(' ') + 1)..].StartsWith("--");
    }

    private (string Name, string Label)? FindMember(ReadOnlySpan<char> text)
    {
        foreach ((string name, string label) in _members)
        {
            if (text.StartsWith(name) && text[name.Length..].TrimStart(Punctuation) is [] or [' ', ..])
            {
                return (name, label);
            }
        }

        return null;
    }
}
