using System.Net;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Copies;

/// <summary>An address that doctor asks.</summary>
/// <param name="Name">The member that is expected there; null for an address that the user has named.</param>
public sealed record MemberAddress(Uri Url, string? Name = null, bool GetsPassword = true);

/// <summary>What an address has answered.</summary>
/// <param name="Name">Empty if the answer has none.</param>
/// <param name="Absence">Null if the first copy of <paramref name="Listing"/> is that of the member.</param>
/// <param name="Reason">Why there is no copy, without a full stop.</param>
public sealed record MemberReply(MemberAddress Address, string Name, CopyListing Listing, Absence? Absence = null, string Reason = "")
{
    /// <summary>The peer URLs of a process that waits.</summary>
    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    /// <inheritdoc cref="AbsentMember.IsTooOld"/>
    public bool IsTooOld { get; init; }

    public DataCopy? Own => Absence is null ? Listing.Copies[0] : null;

    public static MemberReply Without(MemberAddress address, Absence absence, string reason, string name = "") =>
        new(address, name, new CopyListing([], []), absence, reason);
}

/// <summary>
/// Decides which addresses doctor asks beside those that the user has named, and which members it has missed. The rules are pure.
/// </summary>
public static class MemberSearch
{
    /// <summary>For each member that has not answered, its next client URL.</summary>
    /// <param name="directories">The copies that were read from files.</param>
    /// <param name="verifiesTls">False if any certificate of a server is accepted.</param>
    public static IReadOnlyList<MemberAddress> FindNext(
        IReadOnlyList<MemberReply> replies, IReadOnlyList<DataCopy> directories, bool verifiesTls)
    {
        HashSet<string> found =
        [
            .. replies.Where(reply => reply.Absence != Absence.Silent).Select(NameOf),
            .. directories.Where(copy => copy.KeptFolder is null).Select(copy => copy.Name),
        ];
        HashSet<string> asked = [.. replies.Select(reply => UrlText.Of(reply.Address.Url))];
        List<MemberAddress> next = [];
        DataCopy[] running = [.. replies.Select(reply => reply.Own).OfType<DataCopy>()];
        foreach (DataCopy source in running.Concat(directories).Select(copy => MisplacedData.Confine(copy, running)))
        {
            foreach (KnownMember member in source.State.Members.Where(member => member.Id != source.State.MemberId || source.KeptFolder is not null))
            {
                if (!found.Contains(member.Name)
                    && UrlsOf(member, source).FirstOrDefault(url => !asked.Contains(UrlText.Of(url))) is { } url)
                {
                    // The address of a lost member may belong to another machine by now.
                    bool isProven = (verifiesTls && UrlText.IsEncrypted(url)) || (IsLocal(url) && IsOnThisMachine(source));
                    next.Add(new MemberAddress(url, member.Name, GetsPassword: isProven));
                    found.Add(member.Name);
                    asked.Add(UrlText.Of(url));
                }
            }
        }

        return next;
    }

    /// <summary>Drops the answer of a process that is not the expected member. It may belong to any other cluster.</summary>
    public static MemberReply Verify(MemberReply reply) =>
        reply is { Address.Name: { } expected, Name.Length: > 0 } && reply.Name != expected
            ? MemberReply.Without(reply.Address, Absence.Silent, $"{reply.Name} answers there")
            : reply;

    /// <summary>The members that a copy lists or that have answered, and whose own copy is missing.</summary>
    public static IReadOnlyList<AbsentMember> FindAbsent(IReadOnlyList<MemberReply> replies, IReadOnlyList<DataCopy> copies)
    {
        // A member may have got other data since a folder was set aside.
        DataCopy[] owners = [.. copies.Where(copy => copy is { Kind: not CopyKind.Backup, KeptFolder: null })];
        KnownMember[] rows = [.. copies.SelectMany(copy => copy.State.Members)];

        // A member that has not started yet has no name, so one history may know it by name and another one only by its URL.
        bool IsNamedElsewhere(KnownMember row) =>
            !row.IsStarted && rows.Any(other => other.IsStarted && other.PeerUrls.Intersect(row.PeerUrls).Any());

        // Only its peer URL identifies the process of such a member, and only if no other process has that URL.
        KnownMember WithNameOfProcess(KnownMember row) => !row.IsStarted
            && replies.Where(reply => reply.PeerUrls.Intersect(row.PeerUrls).Any()).Select(NameOf).Distinct().ToArray() is [{ } name]
            && rows.All(other => other.Name != name)
            && owners.All(copy => copy.Name != name)
                ? row with { Name = name }
                : row;

        List<AbsentMember> absent = [];
        HashSet<MemberReply> matched = [];
        IEnumerable<KnownMember> unique = rows.Where(row => !IsNamedElsewhere(row)).Select(WithNameOfProcess);
        foreach (IGrouping<string, KnownMember> same in unique.GroupBy(row => row.Name))
        {
            MemberReply[] own = [.. replies.Where(reply => IsReplyOf(reply, same))];
            matched.UnionWith(own);
            if (!owners.Any(copy => copy.Name == same.Key || same.Any(row => !row.IsStarted && row.Id == copy.State.MemberId)))
            {
                absent.Add(Describe(same, own));
            }
        }

        foreach (MemberReply reply in replies.Where(reply => reply.Absence is not (null or Absence.Silent) && !matched.Contains(reply)))
        {
            string name = NameOf(reply) is { Length: > 0 } known ? known : UrlText.Of(reply.Address.Url);
            if (owners.All(copy => copy.Name != name) && absent.TrueForAll(other => other.Member.Name != name))
            {
                var member = new KnownMember(0, name, []) { ClientUrls = [UrlText.Of(reply.Address.Url)] };
                absent.Add(new AbsentMember(member, reply.Absence!.Value, reply.Reason) { IsTooOld = reply.IsTooOld });
            }
        }

        return [.. absent.OrderBy(member => member.Member.Name, StringComparer.Ordinal)];
    }

    /// <summary>
    /// The members that have written the history of a copy, and that are neither read nor absent: they are at other addresses,
    /// or their addresses belong to another cluster by now.
    /// </summary>
    internal static IReadOnlyList<KnownMember> FindUnasked(DataCopy kept, RecoveryFacts facts)
    {
        // A backup does not list its members, so it may be that of any cluster that does not serve.
        IEnumerable<MemberState> states = facts.Copies.Select(copy => copy.State)
            .Where(state => kept.Kind == CopyKind.Backup ? state.LeaderId == 0 : state.ClusterId == kept.State.ClusterId);
        return [.. states.SelectMany(state => FindUnasked(state, facts)).DistinctBy(row => row.Id)];
    }

    /// <summary>The same for all copies, without the members that their cluster has removed and serves without.</summary>
    internal static IReadOnlyList<UnreadMember> FindUnread(RecoveryFacts facts)
    {
        bool IsRemoved(UnreadMember unread) => facts.Copies.Any(copy => copy.IsServing
            && copy.State.ClusterId == unread.ClusterId
            && copy.State.RecordedMembers.All(row => row.Id != unread.Member.Id));

        return
        [
            .. facts.Copies
                .SelectMany(copy => FindUnasked(copy.State, facts).Select(row => new UnreadMember(copy.State.ClusterId, row)))
                .DistinctBy(unread => (unread.ClusterId, unread.Member.Id))
                .Where(unread => !IsRemoved(unread)),
        ];
    }

    private static IEnumerable<KnownMember> FindUnasked(MemberState state, RecoveryFacts facts)
    {
        bool IsRead(KnownMember row) => facts.Copies.Any(copy => copy.Kind != CopyKind.Backup
            && copy.State.ClusterId == state.ClusterId
            && (copy.State.MemberId == row.Id || copy.State.RecordedOwn?.Name == row.Name));
        bool IsAbsent(KnownMember row) => facts.Absent.Any(absent => absent.Member.Name == row.Name && MemberNames.SharePeerUrl(absent.Member, row));

        return state.RecordedMembers.Where(row => row.IsStarted && !IsRead(row) && !IsAbsent(row));
    }

    private static AbsentMember Describe(IGrouping<string, KnownMember> same, MemberReply[] replies)
    {
        KnownMember member = same.First() with { HasOtherData = same.Any(row => row.HasOtherData) };
        if (Array.Find(replies, reply => reply.Absence is not (null or Absence.Silent)) is { Absence: { } absence } answer)
        {
            return new AbsentMember(member, absence, answer.Reason) { IsTooOld = answer.IsTooOld };
        }

        string reason = replies.Length > 0 ? replies[0].Reason
            : member.ClientUrls.Count == 0 ? "it has not published a client URL"
            : $"its client URL {string.Join(',', member.ClientUrls)} does not identify it from this machine "
                + "(for example, it is a local address, or another member has the same URL)";
        return same.Any(row => row.Answers)
            ? new AbsentMember(member, Absence.Unread, $"another member reaches it, but this command does not: {reason}")
            : new AbsentMember(member, Absence.Silent, reason);
    }

    private static bool IsReplyOf(MemberReply reply, IGrouping<string, KnownMember> member) => NameOf(reply) is { Length: > 0 } name
        ? name == member.Key
        : member.Any(row => row.ClientUrls.Contains(UrlText.Of(reply.Address.Url)));

    private static string NameOf(MemberReply reply) => reply.Name.Length > 0 ? reply.Name : reply.Address.Name ?? "";

    /// <summary>Leaves out sockets, URLs that members share, and those that mean another machine there than here.</summary>
    private static IEnumerable<Uri> UrlsOf(KnownMember member, DataCopy source) => member.ClientUrls
        .Where(text => !source.State.Members.Any(other => other.Id != member.Id && other.ClientUrls.Contains(text)))
        .Select(Parse)
        .OfType<Uri>()
        .Where(url => !IsLocal(url) || source.Kind == CopyKind.Directory || IsOnThisMachine(source));

    /// <summary>A member behind a tunnel answers at a local address too, but usually not at the port that it advertises.</summary>
    private static bool IsOnThisMachine(DataCopy member) => Parse(member.Address) is { } address
        && IsLocal(address)
        && member.State.Own?.ClientUrls.Select(Parse).Any(url => url is not null && IsLocal(url) && url.Port == address.Port) == true;

    private static Uri? Parse(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" ? url : null;

    private static bool IsLocal(Uri url) => url.IsLoopback
        || (IPAddress.TryParse(url.DnsSafeHost, out IPAddress? address)
            && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)));
}
