namespace WebEtcd.Raft.Tests;

/// <summary>Compares what a leader sends to member 2, and knows about it, with <see cref="FlowModel"/>.</summary>
public abstract class FlowTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : FlowTests(true);

    public sealed class WithoutPreVote() : FlowTests(false);

    private static readonly byte[] LargePayload = new byte[(64 << 10) + 1];

    /// <summary>Of several sequences that lead to the same state of the model, only the first is continued.</summary>
    [Fact, Trait("Rule", "22"), Trait("Rule", "23"), Trait("Rule", "24"), Trait("Rule", "25"), Trait("Rule", "26")]
    public void All_sequences_of_five_inputs_follow_the_model()
    {
        HashSet<FlowModel> seen = [new()];
        Queue<(FlowModel Model, Input[] Path)> open = new([(new FlowModel(), [])]);
        while (open.TryDequeue(out (FlowModel Model, Input[] Path) state))
        {
            TestNode? leader = null;
            foreach (Input input in Inputs(state.Model).SelectMany(kind => kind))
            {
                leader ??= Leader(state.Path);
                FlowModel next = Run(leader, input, state.Path);
                leader = next == state.Model ? leader : null;
                if (state.Path.Length < 4 && seen.Add(next))
                {
                    open.Enqueue((next, [.. state.Path, input]));
                }
            }
        }

        Assert.Contains(seen, model => model.State == ProgressState.Snapshot);
        Assert.Contains(seen, model => model.IsLargeProbeOpen);
    }

    [Fact, Trait("Rule", "18"), Trait("Rule", "21"), Trait("Rule", "27")]
    public void Long_random_sequences_follow_the_model() => Cases.Check(Enumerable.Range(PreVote ? 1 : 1001, 200), seed =>
    {
        var random = new Random(seed);
        TestNode leader = Leader([]);
        var model = new FlowModel();
        List<Input> path = [];
        while (path.Count < 40)
        {
            Input[] kind = [.. random.GetItems(Inputs(model), 1)[0]];
            Input input = kind[random.Next(kind.Length)];
            model = Run(leader, input, path);
            path.Add(input);
        }
    });

    private static IEnumerable<Input>[] Inputs(FlowModel model) =>
    [
        from isLarge in model.Large == 0 ? Cases.Both : [false]
        select new Input(("proposal", isLarge), () => model.Proposed(isLarge), leader =>
            leader.Node.Propose([isLarge ? LargePayload : [1]])),

        from index in Numbers(0, model.Last + 1)
        select Response(index, () => model.Acknowledged(index)),

        from index in ((ulong[])[model.Match, model.Next - 1, model.Last]).Distinct()
        from hint in ((ulong[])[0, index / 2, index]).Distinct()
        from term in hint == 0 ? (ulong[])[0] : [0, 2, 3]
        select Response(index, () => model.Rejected(index, hint, term), reject: true, hint, term),

        from isDelivered in Cases.Both
        select new Input(("snapshot", isDelivered), () => model.SnapshotReported(isDelivered), leader =>
            leader.Node.ReportSnapshot(2, isDelivered)),

        [new("heartbeat response", model.HeartbeatAnswered, leader =>
            leader.Step(leader.From(2, MessageType.HeartbeatResponse)))],
        [
            new("connected", model.Heartbeat, leader => leader.Node.ReportConnected(2)),
            new("unreachable", model.Unreachable, leader => leader.Node.ReportUnreachable(2)),
        ],
        [
            new("commit", () => model.StoredByMajority(model.Last), leader =>
                leader.Step(leader.From(3, MessageType.AppendResponse, model.Last))),
            new("compaction", () => model with { Compacted = model.Commit }, Compact),
        ],
    ];

    private static Input Response(ulong index, Func<FlowModel> result, bool reject = false,
        ulong hint = 0, ulong term = 0) =>
        new(new { index, reject, hint, term }, result, leader => leader.Step(new Message
        {
            Type = MessageType.AppendResponse, From = 2, Term = FlowModel.Term,
            Index = index, Reject = reject, RejectHint = hint, LogTerm = term,
        }));

    private static void Compact(TestNode leader)
    {
        leader.Storage.RecordSnapshot(leader.Commit, leader.Node.Membership);
        leader.Storage.DropThrough(leader.Commit);
    }

    private static FlowModel Run(TestNode leader, Input input, IEnumerable<Input> path)
    {
        FlowModel model = input.Result();
        input.Give(leader);
        string sent = string.Concat(
            from m in leader.Drain()
            where m.To == 2
            select FlowModel.Text(m.Type, m.Snapshot?.Metadata.Index ?? m.Index, m.Entries.Count, m.Commit));
        if (sent != model.Sent || leader.Commit != model.Commit || leader.ProgressOf(2) != model.Progress)
        {
            string inputs = string.Join(", ", path.Append(input).Select(step => step.Name));
            Assert.Fail($"after {inputs}\nexpected {model}\nfound {sent} commit {leader.Commit}, {leader.ProgressOf(2)}");
        }

        return model with { Sent = "" };
    }

    private TestNode Leader(Input[] path)
    {
        TestNode leader = NodeWithLog(1, [1, 2, 3], new HardState(FlowModel.Term - 1, 0, 0), FlowModel.Inherited.Terms, options =>
        {
            options.MaxSizePerMessage = 1;
            options.MaxCommittedSizePerReady = 1 << 20;
            options.MaxInflightMessages = FlowModel.WindowLimit;
        });
        leader.BecomeLeader();
        foreach (Input input in path)
        {
            input.Give(leader);
            leader.Drain();
        }

        return leader;
    }

    private sealed record Input(object Name, Func<FlowModel> Result, Action<TestNode> Give);
}
