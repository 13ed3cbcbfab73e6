using System.Text.Json;
using System.Text.Json.Serialization;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>
/// The drawing of the cluster: members on a circle, and the links between them. Each member keeps its seat, also when the leader changes or another
/// member is replaced. All pages use this layout.
/// </summary>
/// <param name="News">Vote requests and answers of the last seconds, oldest first.</param>
/// <param name="Description">The content of the drawing in words.</param>
public sealed record TopologyLayout(
    double Width, double Height, IReadOnlyList<TopologyNode> Nodes, IReadOnlyList<TopologyLink> Links, IReadOnlyList<TopologyMessage> News, string Description)
{
    /// <summary>Radius of a member, including the ring of its election timeout.</summary>
    public const double Radius = 38;

    /// <summary>Height of the text below a member.</summary>
    public const double CaptionHeight = 54;

    /// <summary>Width and height of the button that cuts a link.</summary>
    public const double SwitchSize = 44;

    private const double Margin = 12;
    private const double NewcomerWidth = 110;
    private const double NewcomerHeight = 104;

    private static readonly TimeSpan FreeSeatTime = TimeSpan.FromMinutes(2);

    /// <summary>Processes that wait to join, in rows below the members. They have no member ID.</summary>
    public IReadOnlyList<TopologyNode> Newcomers { get; init; } = [];

    /// <param name="now">The time from which ages are counted; by default the time of the newest report of a member.</param>
    public static TopologyLayout Of(ClusterView view, DateTimeOffset now = default)
    {
        (double width, double height, (double X, double Y)[] places) = Place(SeatsOf(view, view.Members.Select(member => member.MemberId)));
        DateTimeOffset time = now == default ? LastReportOf(view) : now;
        MemberView? leader = view.FindLeader();
        string[] names = [.. view.Members.Select(MemberNames.Of)];
        TopologyNode[] nodes = [.. view.Members.Select((member, i) => At(places[i], NodeOf(view, member, leader, time), names))];
        TopologyLink[] links = [.. TopologyLinks.Between(view, nodes, leader)];
        TopologyNode[] newcomers = [.. PlaceNewcomers(JoinProgress.Newcomers(view), names, width, height)];
        double fullHeight = newcomers.Length == 0 ? height : newcomers[^1].Y + CaptionHeight;
        string description = Describe(ClusterSummary.Of(view).Word, [.. nodes, .. newcomers], links);
        return new TopologyLayout(width, fullHeight, nodes, links, [.. TopologyMessage.Recent(view, time)], description) { Newcomers = newcomers };
    }

    /// <summary>The drawing of an earlier moment. It has the given members, and nothing else of the present than their seats.</summary>
    public static TopologyLayout OfPast(ClusterView view, IReadOnlyList<TopologyNode> members)
    {
        (double width, double height, (double X, double Y)[] places) = Place(SeatsOf(view, members.Select(member => member.MemberId)));
        string[] names = [.. members.Select(member => member.Name)];
        TopologyNode[] nodes = [.. members.Select((member, i) => At(places[i], member, names))];
        TopologyLink[] links = [.. nodes.SelectMany((first, i) => nodes.Skip(i + 1).Select(second => new TopologyLink(first, second, "peer", "")))];
        string roles = string.Join(", ", nodes.Select(node => $"{node.Name} {node.Word}"));
        return new TopologyLayout(width, height, nodes, links, [], $"Animation of the election. At its end: {roles}.");
    }

    /// <summary>The place of a link's switch, cross and label. That is its middle, unless another link crosses it there.</summary>
    public (double X, double Y) AnchorOf(TopologyLink link)
    {
        (double x, double y) = link.Middle;
        if (!Links.Any(other => other.Key != link.Key && double.Hypot(other.Middle.X - x, other.Middle.Y - y) < 1))
        {
            return (x, y);
        }

        // The anchor moves towards the lower end, because the caption of the upper end covers the other half.
        TopologyNode end = link.Ends.MaxBy(node => (node.Y, -node.X))!;
        double part = (SwitchSize + 6) / Math.Max(1, double.Hypot(end.X - x, end.Y - y));
        return (x + ((end.X - x) * part), y + ((end.Y - y) * part));
    }

    private static DateTimeOffset LastReportOf(ClusterView view) => view.Members.Select(member => member.ObservedAt).DefaultIfEmpty().Max();

    /// <summary>The place of a removed member stays free for a while, so that nothing moves if it is replaced. Then the others close the gap.</summary>
    private static int[] SeatsOf(ClusterView view, IEnumerable<ulong> members)
    {
        int[] places = [.. members.Select(member => MemberPlaces.Of(view, member))];
        DateTimeOffset now = LastReportOf(view);
        if (view.RecentEvents.Any(item => item.Kind == ClusterEventKind.MemberRemoved && now - item.At < FreeSeatTime))
        {
            return places;
        }

        int[] taken = [.. places.Union(view.Members.Select(member => MemberPlaces.Of(view, member.MemberId))).Order()];
        return [.. places.Select(place => Array.IndexOf(taken, place))];
    }

    private static TopologyNode At((double X, double Y) place, TopologyNode node, string[] names) =>
        node with { X = place.X, Y = place.Y, ShortName = ShortNames.Of(node.Name, names), Label = ShortNames.LabelOf(node.Name, names) };

    private static (double Width, double Height, (double X, double Y)[] Places) Place(int[] seats)
    {
        int count = seats.DefaultIfEmpty(-1).Max() + 1;
        double orbit = count switch { <= 1 => 0, 2 => 110, 3 => 118, 4 => 140, 5 => 158, _ => 158 + ((count - 5) * 26) };
        double width = Math.Max(440, (2 * (orbit + Radius + Margin)) + 70);

        // The first member is at the top. Two members are side by side. Three are a flat triangle, because a drawing is wider than high.
        double stretch = count == 3 ? 1.4 : 1;
        (double X, double Y)[] offsets = [.. Enumerable.Range(0, count).Select(i =>
        {
            double angle = (2 * Math.PI * i / count) - (count == 2 ? Math.PI : Math.PI / 2);
            return (orbit * Math.Cos(angle) * stretch, orbit * Math.Sin(angle));
        })];
        double top = offsets.Select(offset => offset.Y).DefaultIfEmpty().Min();
        double bottom = offsets.Select(offset => offset.Y).DefaultIfEmpty().Max();
        double firstY = Margin + Radius - top;
        (double X, double Y)[] places = [.. seats.Select(seat => (Math.Round((width / 2) + offsets[seat].X, 1), Math.Round(firstY + offsets[seat].Y, 1)))];
        return (width, Math.Ceiling(firstY + bottom + Radius + CaptionHeight), places);
    }

    private static IEnumerable<TopologyNode> PlaceNewcomers(IReadOnlyList<WaitingView> processes, string[] memberNames, double width, double top)
    {
        string[] names = [.. memberNames, .. processes.Select(process => process.Name)];
        return processes.Chunk((int)(width / NewcomerWidth)).SelectMany((row, rowIndex) => row.Select((process, i) =>
            new TopologyNode(0, process.Name, 0, "waiting")
            {
                ShortName = ShortNames.Of(process.Name, names),
                JoinWord = "waits to join",
                X = (width / 2) + ((i - ((row.Length - 1) / 2.0)) * NewcomerWidth),
                Y = top + Radius + (rowIndex * NewcomerHeight),
            }));
    }

    private static TopologyNode NodeOf(ClusterView view, MemberView member, MemberView? leader, DateTimeOffset now)
    {
        bool isLeader = member.MemberId == leader?.MemberId;
        string role = member switch
        {
            { Reachable: true } when isLeader => "leader",
            { Reachable: true, Raft.Role: "leader" } => "deposed",
            _ => RoleOf(member),
        };
        TimeSpan silence = member.Reachable && LeaderContact.IsLost(member) ? member.Raft.LeaderSilence : TimeSpan.Zero;
        ulong missing = member.Reachable ? Replication.EntriesBehind(leader, member) ?? 0 : 0;
        return new TopologyNode(member.MemberId, MemberNames.Of(member), MemberColors.Of(view, member.MemberId), role)
        {
            IsLearner = member.IsLearner,
            JoinWord = JoinProgress.WordOf(view, member),
            IsServing = member.MemberId == view.ServingMemberId,
            Term = member.Raft.Term,
            EntriesBehind = missing,
            Note = NoteOf(view, member, leader, isLeader, silence, missing, now),
            SlowDisk = member.Reachable && ClusterFindings.SlowDiskLatency(member) is { } latency ? $"disk {Units.Latency(latency)}" : null,
            UnsyncedEntries = member.Reachable ? member.Raft.UnsyncedEntries : null,
            IsDamaged = member.Storage.Damage.Length > 0 || JoinProgress.SuccessorOf(view, member) is { IsDamaged: true },
            LeaderSilence = silence,
            ElectionTimeout = member.Reachable && !isLeader ? member.Raft.ElectionTimeout : TimeSpan.Zero,
        };
    }

    public static string RoleOf(MemberView member) => member switch
    {
        { Reachable: false } => "unreachable",
        { IsLearner: true } => "learner",
        _ => member.Raft.Role,
    };

    /// <summary>The line under the role: what is notable about the member now.</summary>
    private static string NoteOf(ClusterView view, MemberView member, MemberView? leader, bool isLeader, TimeSpan silence, ulong missing, DateTimeOffset now)
    {
        ProgressView? progress = Replication.ProgressOf(leader, member);

        // Heartbeats to such a member wait behind entries, so its silence comes and goes.
        bool staysBehind = missing > 0 && view.FindLastingLag(member.MemberId) is not null;
        return member switch
        {
            _ when JoinProgress.SuccessorOf(view, member) is not null => "to be replaced",
            { NeverSeen: true } => member.ClientUrls.Count == 0 ? "not started" : "never connected",
            { Reachable: false } when LeaderContact.FindWitness(view, member) is { } witness => $"{MemberNames.LabelOf(view, witness.MemberId)} reaches it",
            { Reachable: false } => $"seen {Units.Ago(now - member.ObservedAt)}",
            { Raft.Role: "candidate" or "pre-candidate" } => $"{member.Raft.VotesGranted} of {QuorumState.Of(view).Needed} votes",
            _ when isLeader => $"term {member.Raft.Term}",
            { Raft.Role: "leader" } => $"still in term {member.Raft.Term}",
            _ when silence > TimeSpan.Zero && !staysBehind => $"no leader for {Units.Span(silence)}",
            { Raft.LeaderId: 0 } => "no leader",
            _ when progress is { State: "snapshot", SnapshotBytes: > 0 } => $"snapshot {Units.Percent(100.0 * progress.SnapshotBytesSent / progress.SnapshotBytes)}",
            _ when progress is { State: "snapshot" } => "receiving a snapshot",
            _ when progress is null && missing == 0 => "",
            { IsLearner: true, JoinsByItself: true } when missing == 0 => "votes soon",
            _ when JoinProgress.WasJustPromoted(view, member, now) => "just promoted",
            _ => missing == 0 ? "caught up" : $"{Units.Count(missing)} behind",
        };
    }

    /// <param name="health">The state of the cluster in a word.</param>
    public static string Describe(string health, IReadOnlyList<TopologyNode> nodes, IReadOnlyList<TopologyLink> links)
    {
        IEnumerable<string> sentences =
        [
            health,
            string.Join("; ", nodes.Select(Describe)),
            .. links.Where(link => link.IsBroken && link.Ends.All(end => end.Role != "unreachable")).Select(link => $"{link.First.Name} and {link.Second.Name} cannot reach each other"),
            .. links.Where(link => link.IsSlow).Select(link => $"The link between {link.First.Name} and {link.Second.Name} is slow"),
        ];
        return string.Join(". ", sentences) + ".";
    }

    private static string Describe(TopologyNode node)
    {
        string behind = node.EntriesBehind > 0 ? $", {node.Note}" : "";
        string disk = node.IsDamaged ? ", with damaged data" : node.SlowDisk is null ? "" : $", slow {node.SlowDisk}";
        return $"{node.Name} {node.JoinWord ?? $"is {node.Role}"}{behind}{disk}";
    }
}

/// <summary>A member in the drawing of the cluster.</summary>
/// <param name="Color">Value of <c>data-member</c>.</param>
/// <param name="Role">
/// One of leader, follower, candidate, pre-candidate, learner, unreachable, down, paused, unknown; <c>deposed</c> for a member that does not know yet that another one is leader.
/// </param>
public sealed record TopologyNode(ulong MemberId, string Name, int Color, string Role)
{
    /// <summary>The name, or the part of it that fits into the circle.</summary>
    public string ShortName { get; init; } = Name;

    /// <summary>The name, or the part of it that fits below the circle.</summary>
    public string Label { get; init; } = Name;

    /// <summary>Center of the circle.</summary>
    public double X { get; init; }

    public double Y { get; init; }

    public bool IsLearner { get; init; }

    public bool IsServing { get; init; }

    public ulong Term { get; init; }

    /// <summary>Number of entries in the leader's log that the member has not stored.</summary>
    public ulong EntriesBehind { get; init; }

    /// <summary>The line under the role.</summary>
    public string Note { get; init; } = "";

    /// <summary>Latency of the disk, if it is slow; otherwise null.</summary>
    public string? SlowDisk { get; init; }

    /// <summary>Entries of its log that its disk lacks; null if unknown.</summary>
    public ulong? UnsyncedEntries { get; init; }

    public bool IsDamaged { get; init; }

    /// <summary>What is wrong with its disk; null for nothing.</summary>
    public string? DiskNote => IsDamaged ? "damaged data" : SlowDisk;

    /// <summary>Time without a message from the leader; zero while the leader sends heartbeats.</summary>
    public TimeSpan LeaderSilence { get; init; }

    /// <summary>When <see cref="LeaderSilence"/> reaches this time, the member starts an election; zero if unknown.</summary>
    public TimeSpan ElectionTimeout { get; init; }

    /// <summary>The step of a member with --join, shown in place of its role; otherwise null.</summary>
    public string? JoinWord { get; init; }

    public string Word => JoinWord ?? WordOf(Role);

    /// <summary>The role for <c>RoleBadge</c>.</summary>
    public string Badge => Role switch
    {
        "deposed" => "candidate",
        "down" or "paused" => "unreachable",
        "unknown" => "follower",
        _ => Role,
    };

    public static string WordOf(string role) => role switch
    {
        "deposed" => "old leader",
        "pre-candidate" => "asks for pre-votes",
        "candidate" => "asks for votes",
        "down" => "stopped",
        "unknown" => "",
        _ => role,
    };

    public string Id => Units.MemberId(MemberId);
}

/// <summary>A link between two members. If one of them is the leader, it is the first.</summary>
/// <param name="State"><c>flows</c> or <c>waits</c> for links of the leader, <c>peer</c> for others, <c>broken</c>, <c>unknown</c>; <c>gone</c> if an end does not run.</param>
/// <param name="Label">The round-trip time, or why the link is broken.</param>
public sealed record TopologyLink(TopologyNode First, TopologyNode Second, string State, string Label)
{
    public bool IsBroken => State == "broken";

    public bool Works => State is "flows" or "waits" or "peer";

    /// <summary>Whether the link works, but has a long round trip.</summary>
    public bool IsSlow { get; init; }

    public string Caption => !IsSlow ? Label : Label.Length > 0 ? $"slow, {Label}" : "slow";

    public IReadOnlyList<TopologyNode> Ends => [First, Second];

    public (double X, double Y) Middle => ((First.X + Second.X) / 2, (First.Y + Second.Y) / 2);

    /// <summary>Identifies the link, whichever end is the first.</summary>
    public string Key => string.CompareOrdinal(First.Id, Second.Id) < 0 ? $"{First.Id} {Second.Id}" : $"{Second.Id} {First.Id}";
}

/// <summary>A vote request or its answer, which the drawing shows on its way.</summary>
/// <param name="Id">Identifies the event, so that each message is shown once.</param>
/// <param name="Kind">One of ask, grant, refuse.</param>
public sealed record TopologyMessage(string Id, string From, string To, string Kind, bool IsPreVote)
{
    /// <summary>Long enough for a page that updates late.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    /// <summary>Finds the messages of the last seconds, oldest first.</summary>
    public static IEnumerable<TopologyMessage> Recent(ClusterView view, DateTimeOffset now)
    {
        var clockAhead = view.Members.ToDictionary(member => member.MemberId, member => member.ClockAhead);
        return view.RecentEvents
            .Where(item => KindOf(item.Kind) is not null && clockAhead.ContainsKey(item.OtherMemberId))
                .Where(item => (now - item.At + clockAhead.GetValueOrDefault(item.MemberId)).Duration() < MaxAge)
            .Select(item => new TopologyMessage($"{item.MemberId:x}-{item.Epoch}-{item.Sequence}", Units.MemberId(item.MemberId), Units.MemberId(item.OtherMemberId), KindOf(item.Kind)!, item.IsPreVote));
    }

    private static string? KindOf(ClusterEventKind kind) => kind switch
    {
        ClusterEventKind.VoteAsked => "ask",
        ClusterEventKind.VoteGranted => "grant",
        ClusterEventKind.VoteRefused => "refuse",
        _ => null,
    };
}

/// <summary>What the drawing gives its script.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<TopologyMessage>))]
internal sealed partial class TopologyJson : JsonSerializerContext;
