using System.Text;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Joining;

/// <summary>Converts and compares the members and URLs in the messages of --join.</summary>
internal static class JoinRows
{
    /// <summary>Whether --join made this member. Its id then follows from its directory's identity, so no other mark is replicated.</summary>
    public static bool HasJoinedByItself(MemberRecord member) => member.DirectoryId != 0 && member.Id == ClusterIds.MemberId(member.DirectoryId);

    /// <summary>The members that count towards --cluster-size: all but the learners that an operator or another program has added.</summary>
    public static MemberRecord[] Counted(IEnumerable<MemberRecord> members) =>
        [.. members.Where(member => !member.IsLearner || HasJoinedByItself(member))];

    /// <summary>The member that an empty process becomes.</summary>
    public static MemberRow RowOf(JoinStanding process) => new()
    {
        Id = ClusterIds.MemberId(process.DirectoryId),
        Name = process.Name,
        PeerUrls = { process.PeerUrls },
        DirectoryId = process.DirectoryId,
    };

    public static MemberRow RowOf(MemberRecord member) => new()
    {
        Id = member.Id,
        Name = member.Name,
        PeerUrls = { member.PeerUrls },
        IsLearner = member.IsLearner,
        DirectoryId = member.DirectoryId,
    };

    public static MemberRecord RecordOf(MemberRow row) => new(row.Id, row.Name, [.. row.PeerUrls], [], row.IsLearner) { DirectoryId = row.DirectoryId };

    /// <summary>Parses peer URLs that another process has sent, and skips invalid ones.</summary>
    public static Uri[] UrlsOf(IEnumerable<string> texts) =>
        [.. texts.Select(text => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" ? url : null).OfType<Uri>()];

    public static bool ShareUrl(IEnumerable<string> left, IEnumerable<string> right) => UrlsOf(left).Intersect(UrlsOf(right)).Any();

    public static bool AreSameUrls(IEnumerable<string> left, IEnumerable<string> right) => UrlsOf(left).ToHashSet().SetEquals(UrlsOf(right));

    /// <summary>Whether a standing describes a process that could be a member. Its URLs may enter the member table.</summary>
    public static bool IsValid(JoinStanding process) =>
        process is { Name.Length: > 0, PeerUrls.Count: > 0, Size: > 0 } && UrlText.Of(UrlsOf(process.PeerUrls)).SequenceEqual(process.PeerUrls);
}

/// <summary>Orders names with their numbers by value, so that <c>etcd-2</c> comes before <c>etcd-10</c>.</summary>
internal static class NameOrder
{
    private const int NumberDigits = 20;

    public static IEnumerable<MemberRecord> Sort(IEnumerable<MemberRecord> members) =>
        members.OrderBy(member => !member.IsStarted).ThenBy(member => KeyOf(member.Name), StringComparer.Ordinal).ThenBy(member => member.Id);

    /// <summary>A text whose ordinal order is that of the names.</summary>
    public static string KeyOf(string name)
    {
        var key = new StringBuilder();
        for (int start = 0, end; start < name.Length; start = end)
        {
            bool isNumber = char.IsAsciiDigit(name[start]);
            end = start + 1;
            while (isNumber && end < name.Length && char.IsAsciiDigit(name[end]))
            {
                end++;
            }

            key.Append(name[start..end].PadLeft(isNumber ? NumberDigits : 0, '0'));
        }

        return key.ToString();
    }
}
