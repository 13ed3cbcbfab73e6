using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Startup;

/// <summary>The identity of this member, and the members of the cluster as far as the log does not contain them yet.</summary>
/// <param name="Founders">The members of a new cluster; empty for a member that joins or restarts.</param>
/// <param name="Peers">The other members; empty for a restart, since the log contains them.</param>
internal sealed record ClusterStart(NodeIdentity Identity, IReadOnlyList<MemberRecord> Founders, IReadOnlyList<PeerAddress> Peers)
{
    /// <summary>The identity for a new data directory, if other members know it already; 0 for a random one.</summary>
    public ulong DirectoryId { get; init; }

    /// <summary>Whether this start removes all other members, as --force-new-cluster asks.</summary>
    public bool IsForced { get; init; }

    /// <summary>The members that this one has removed in that way, now or earlier.</summary>
    public IReadOnlyList<ulong> ForcedIds { get; init; } = [];

    /// <summary>Continues with the identity in the data directory, founds a cluster, or joins a running cluster.</summary>
    /// <param name="readMembers">Asks the running cluster, which has the ids of a joining member.</param>
    /// <exception cref="IOException">The flags of a first start are wrong, or the running cluster cannot be reached or lacks this member.</exception>
    public static async Task<ClusterStart> FindAsync(
        NodeOptions options, RecoveredState recovered, Func<Task<MemberListResponse>> readMembers, Func<PeerUrlMatcher> createMatcher)
    {
        if (recovered.Identity is { } identity && Recovery.HasLog(recovered))
        {
            return new ClusterStart(identity, [], []);
        }

        FirstStartRules.Require(options, createMatcher());
        return options.Cluster.JoinExisting ? Join(options, await readMembers(), createMatcher()) : Found(options);
    }

    /// <summary>Founds a cluster of the members in --initial-cluster. Each of these members computes the same ids.</summary>
    public static ClusterStart Found(NodeOptions options)
    {
        string token = TokenOf(options);
        var founders = new List<MemberRecord>();
        ulong ownId = 0;
        foreach (IGrouping<string, InitialMember> member in options.Cluster.InitialCluster.GroupBy(member => member.Name, StringComparer.Ordinal))
        {
            IReadOnlyList<string> urls = [.. UrlText.Of(member.Select(entry => entry.PeerUrl)).Order(StringComparer.Ordinal)];

            // The name stays empty until the member announces it: etcd shows a member without a name as not started.
            var founder = new MemberRecord(ClusterIds.MemberId(urls, token), "", urls, [], IsLearner: false);
            founders.Add(founder);
            ownId = member.Key == options.Member.Name ? founder.Id : ownId;
        }

        var identity = new NodeIdentity(ClusterIds.ClusterId(founders.Select(founder => founder.Id)), ownId);
        return new ClusterStart(identity, founders, PeersOf(founders, ownId));
    }

    /// <summary>Finds this member in the member list of a running cluster, by its peer URLs.</summary>
    /// <exception cref="IOException">The cluster lacks this member, or its members differ from the members in --initial-cluster.</exception>
    public static ClusterStart Join(NodeOptions options, MemberListResponse memberList, PeerUrlMatcher? matcher = null)
    {
        matcher ??= PeerUrlMatcher.ForStart();
        var expectedUrls = options.Cluster.InitialCluster
            .GroupBy(member => member.Name, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => group.Select(member => member.PeerUrl).ToHashSet(), StringComparer.Ordinal);
        if (expectedUrls.Count != memberList.Members.Count)
        {
            throw new IOException(
                $"error validating peerURLs: --initial-cluster names {expectedUrls.Count} members, the running cluster has {memberList.Members.Count} (member count is unequal)");
        }

        // Each member matches one name. URLs that are equal as written come first, so that no other name of their address takes their member.
        List<Member> unmatched = [.. memberList.Members];
        ulong ownId = 0;
        foreach ((string name, HashSet<Uri> urls) in expectedUrls.OrderBy(entry => !memberList.Members.Any(member => entry.Value.SetEquals(UrlsOf(member)))))
        {
            int index = matcher.FindIndex(urls, [.. unmatched.Select(UrlsOf)]);
            if (index < 0)
            {
                throw new IOException(
                    $"error validating peerURLs: the running cluster has no member with the peer URLs of '{name}' ({string.Join(',', UrlText.Of(urls))})"
                    + matcher.Remark);
            }

            ownId = name == options.Member.Name ? unmatched[index].ID : ownId;
            unmatched.RemoveAt(index);
        }

        IEnumerable<MemberRecord> members = memberList.Members.Select(member => new MemberRecord(member.ID, member.Name, [.. member.PeerURLs], [], member.IsLearner));
        return new ClusterStart(new NodeIdentity(memberList.Header.ClusterId, ownId), [], PeersOf(members, ownId));
    }

    /// <summary>The first entries of the log: they add the founding members in the order of ids, and are committed from the start.</summary>
    public static IReadOnlyList<Entry> FirstEntries(IEnumerable<MemberRecord> founders)
    {
        var entries = new List<Entry>();
        foreach (MemberRecord member in founders.OrderBy(member => member.Id))
        {
            var change = new ConfChange(ConfChangeType.AddNode, member.Id)
            {
                Context = new MembershipChange(MembershipChangeKind.Add, member).Encode(),
            };
            entries.Add(new Entry(MembershipEntry.FoundingTerm, (ulong)entries.Count + 1, EntryType.ConfChangeV2, change.Encode()));
        }

        return entries;
    }

    /// <summary>
    /// A copy recognizes its source by the cluster id, so it needs another one. Two single members with default flags would have the same.
    /// Several founders use the token alone: they must compute equal ids, whatever their releases and their values of --follow are.
    /// </summary>
    private static string TokenOf(NodeOptions options) => options.Cluster.InitialCluster.All(member => member.Name == options.Member.Name)
        ? options.Cluster.InitialClusterToken + string.Concat(UrlText.Of(options.Follow.Endpoints))
        : options.Cluster.InitialClusterToken;

    // Compared as parsed URLs, since old member tables omit the default port of a scheme.
    private static Uri[] UrlsOf(Member member) => [.. member.PeerURLs.Select(url => new Uri(url))];

    private static IReadOnlyList<PeerAddress> PeersOf(IEnumerable<MemberRecord> members, ulong ownId) =>
        [.. members.Where(member => member.Id != ownId).Select(member => new PeerAddress(member.Id, [.. member.PeerUrls.Select(url => new Uri(url))]))];
}

/// <summary>Asks the members in --initial-cluster for the member list of the cluster that this member joins.</summary>
internal sealed partial class RunningCluster(NodeOptions options, IPeerStreamFactory streams, TimeProvider time, ILogger<RunningCluster> logger)
{
    // The other members may still be starting, so the request is repeated until this timeout.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(300);

    /// <exception cref="IOException">No member answered in time.</exception>
    public async Task<MemberListResponse> ReadMembersAsync()
    {
        Uri[] otherUrls = [.. options.Cluster.InitialCluster.Where(member => member.Name != options.Member.Name).Select(member => member.PeerUrl)];
        if (otherUrls.Length == 0)
        {
            throw new IOException("--initial-cluster-state existing needs the other members in --initial-cluster: this member is the only one that it names.");
        }

        var client = new PeerClient(new PeerTransportOptions { Release = ApiVersion.WebEtcd }, streams);
        using var timeout = new CancellationTokenSource(Timeout, time);
        string reason = "no answer";
        while (!timeout.IsCancellationRequested)
        {
            foreach (Uri url in otherUrls)
            {
                try
                {
                    ReadOnlyMemory<byte> answer = await client.CallUrlAsync(url, PeerMethod.Members, ReadOnlyMemory<byte>.Empty, timeout.Token);
                    return MemberListResponse.Parser.ParseFrom(answer.Span);
                }
                catch (Exception error) when (error is EtcdException or IOException or OperationCanceledException or Google.Protobuf.InvalidProtocolBufferException)
                {
                    reason = $"{UrlText.Of(url)}: {error.Message}";
                    NotAnswered(UrlText.Of(url), error.Message);
                }
            }

            await Task.Delay(RetryInterval, time, CancellationToken.None);
        }

        throw new IOException($"cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs ({reason})");
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not fetch the cluster's members from {Url}: {Reason}")]
    private partial void NotAnswered(string url, string reason);
}
