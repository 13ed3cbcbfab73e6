using System.Text.RegularExpressions;

namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Parses the expected output of a command into facts. A line of an unknown form is an error.</summary>
internal sealed class ExpectedOutput
{
    private const string EntryForm =
        @"(?<entryTerm>\d+)/(?<entryIndex>\d+) Entry(Normal (?<content>"".*"")|ConfChange(V2)? (?<content>\w+))";

    private const string SnapshotForm =
        @"Index:(?<snapshotIndex>\d+) Term:(?<snapshotTerm>\d+) ConfState:Voters:\[(?<voters>[\d ]*)\] "
        + @"VotersOutgoing:\[\] Learners:\[(?<learners>[\d ]*)\] LearnersNext:\[\] AutoLeave:false";

    private const string MessageForm =
        @"(?<dropped>dropped: )?(?<from>\d+)->(?<to>\d+) (?<type>\w+) Term:(?<term>\d+) "
        + @"Log:(?<logTerm>\d+)/(?<index>\d+)( Rejected \(Hint: (?<hint>\d+)\))?( Commit:(?<commit>\d+))?"
        + $@"( Entries:\[(\n?{EntryForm})+\n?\])?(\nSnapshot: {SnapshotForm})?";

    private const string ProgressForm =
        @"(?<id>\d+): State(?<state>\w+) match=(?<match>\d+) next=(?<next>\d+)(?<learner> learner)?(?<paused> paused)?"
        + @"( pendingSnap=(?<pending>\d+))?(?<inactive> inactive)?( inflight=(?<inflight>\d+)(\[full\])?)?";

    private const string ConfigurationForm = @"voters=\((?<voters>[\d ]*)\)( learners=\((?<learners>[\d ]*)\))?";

    /// <summary>The first form that matches reads the line.</summary>
    private static readonly Form[] s_forms =
    [
        new("ok|Ready MustSync=false:", _ => { }),
        new(@"> (?<id>\d+) (handling Ready|receiving messages)", o => o.BeginMember()),
        new("Entries:", o => o._list = Topic.Stored),
        new("CommittedEntries:", o => o._list = Topic.Applied),
        new("Messages:", o => o._list = Topic.Sent),
        new(EntryForm, o => o.Add(o._list, o.ReadEntries().Single())),
        new(MessageForm, o => o._facts.AddMessage(o.Has("dropped") ? Topic.Dropped : o._list, o.ReadMessage())),
        new($"Snapshot {SnapshotForm}", o => o.Add(Topic.Installed, o.ReadSnapshot())),
        new("Ready MustSync=true:", o => o.Add(Topic.Synced, true)),
        new(@"Lead:(?<leader>\d+) State:State(?<role>\w+)",
            o => o.Add(Topic.SoftState, new SoftState(o["leader"], o.ReadRole().Role))),
        new(@"HardState Term:(?<term>\d+)( Vote:(?<vote>\d+))? Commit:(?<commit>\d+)",
            o => o.Add(Topic.HardState, new HardState(o["term"], o["vote"], o["commit"]))),
        new(ProgressForm, o => o._facts.Add(Topic.Progress, o["id"], o.ReadProgress())),
        new(@"(?<id>\d+): State(?<role>\w+) \((?<non>Non-)?Voter\) Term:(?<term>\d+) Lead:(?<leader>\d+)",
            o => o._facts.Add(Topic.State, o["id"], new StateFact(o.ReadRole(), o["leader"], !o.Has("non")))),
        new(@"log is empty: first index=(?<first>\d+), last index=(?<last>\d+)",
            o => o.Add(Topic.Log, new EmptyLogFact(o["first"], o["last"]))),
        new(@"INFO (?<id>\d+) became (?<role>\S+) at term (?<term>\d+)",
            o => o._facts.Replace(Topic.NewRole, o["id"], o.ReadRole())),
        new($@"INFO (?<id>\d+) switched to configuration {ConfigurationForm}",
            o => o._facts.Replace(Topic.NewConfiguration, o["id"], o.ReadConfiguration())),
        new("(DEBUG|INFO|WARN) .*", _ => { }),
        new("raft proposal dropped", o => o._facts.Add(Topic.Result, RaftResult.ProposalDropped)),
        new(ConfigurationForm, o => o._facts.Add(Topic.Result, o.ReadConfiguration())),
        new(@"(?<commit>\d+)", o => o._facts.Add(Topic.Result, o["commit"])),
        new("VoteWon", o => o._facts.Add(Topic.Result, RaftRole.Leader)),
        new("VotePending", o => o._facts.Add(Topic.Result, RaftRole.Candidate)),
        new("VoteLost", o => o._facts.Add(Topic.Result, RaftRole.Follower)),
    ];

    private readonly Facts _facts = new();
    private Match _match = Match.Empty;

    // Entries and messages get their meaning from the headings above them, or else from the command.
    private ulong _member;
    private Topic _list;

    /// <summary>A number in the current line. The vectors leave out some fields that are 0.</summary>
    private ulong this[string group] => Has(group) ? ulong.Parse(Text(group)) : 0;

    public static Facts Parse(Command command)
    {
        ExpectedOutput output = command.Name switch
        {
            "process-ready" => new() { _member = command.Number(0) },
            "raft-log" or "compact" => new() { _member = command.Number(0), _list = Topic.Log },
            "send-snapshot" => new() { _list = Topic.Sent },
            _ => new() { _list = Topic.Delivered },
        };
        string text = command.Name switch
        {
            // The lines before the result are a chart of the input.
            "committed" => command.Output[^1],
            // The lines after the result show progress, which only a leader has here.
            "simple" => command.Output[0],
            _ => string.Join('\n', command.Output),
        };
        for (int at = 0; at < text.Length; at += output._match.Length)
        {
            Form form = Array.Find(s_forms, form => form.Pattern.IsMatch(text, at))
                ?? throw new FormatException($"unsupported output '{text[at..].Split('\n')[0]}'");
            output._match = form.Pattern.Match(text, at);
            form.Read(output);
        }

        return output._facts;
    }

    private bool Has(string group) => _match.Groups[group].Success;

    private string Text(string group) => _match.Groups[group].Value;

    private void Add(Topic topic, object value) => _facts.Add(topic, _member, value);

    private void BeginMember()
    {
        _member = this["id"];
        _list = Topic.Delivered;
    }

    private RoleFact ReadRole() =>
        new(Enum.Parse<RaftRole>(Text("role").Replace("-", ""), ignoreCase: true), this["term"]);

    private Items<ulong> ReadIds(string group) =>
        new([.. Text(group).Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ulong.Parse)]);

    private ConfigurationFact ReadConfiguration() => new(ReadIds("voters"), ReadIds("learners"));

    private SnapshotFact ReadSnapshot() => new(this["snapshotIndex"], this["snapshotTerm"], ReadConfiguration());

    private IEnumerable<EntryFact> ReadEntries() => _match.Groups["content"].Captures.Select((content, i) =>
        new EntryFact(
            ulong.Parse(_match.Groups["entryTerm"].Captures[i].Value),
            ulong.Parse(_match.Groups["entryIndex"].Captures[i].Value),
            content.Value is ['"', .. string text, '"'] ? Regex.Unescape(text) : Notation.ReadChange(content.Value)));

    private MessageFact ReadMessage() => new(
        this["from"], this["to"], Notation.ReadMessageType(Text("type")), this["term"], this["logTerm"], this["index"],
        this["commit"], Has("hint"), this["hint"], new([.. ReadEntries()]),
        Has("snapshotIndex") ? ReadSnapshot() : null);

    private MemberProgress ReadProgress() => new(
        this["id"], Enum.Parse<ProgressState>(Text("state")), this["match"], this["next"],
        Has("learner"), !Has("inactive"), (int)this["inflight"])
    {
        IsPaused = Has("paused"),
        PendingSnapshot = this["pending"],
    };

    private sealed record Form(string Source, Action<ExpectedOutput> Read)
    {
        public Regex Pattern { get; } = new($@"\G({Source})(\n|\z)", RegexOptions.ExplicitCapture);
    }
}
