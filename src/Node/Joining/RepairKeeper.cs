using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Joining;

/// <summary>
/// The part of <see cref="MembershipKeeper"/> for damaged members. On the leader it decides by <see cref="RepairRules"/>. Every member stores
/// the leader's list of repairs, so that the next leader counts them too. The properties and <see cref="Hear"/> may be used on any thread.
/// </summary>
internal sealed class RepairKeeper(RepairRules rules, JoinNotes notes, IJoinCluster cluster, IEventSink events, TimeProvider time)
{
    private const int MaxRepairs = 8;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>A repair that was noted and not carried out is noted again after this time, since its day counts from the note.</summary>
    private static readonly TimeSpan NoteLife = TimeSpan.FromMinutes(10);

    /// <summary>Writes wait during a handover, so one that fails is not repeated at once.</summary>
    private static readonly TimeSpan HandoverPause = TimeSpan.FromSeconds(15);

    private volatile IReadOnlyList<DamageCase> _cases = [];
    private volatile IReadOnlyList<Repair> _heard = [];
    private long? _passAskedAt;
    private long? _handoverAt;

    /// <summary>The damaged members, as the leader reports them.</summary>
    public IReadOnlyList<DamageCase> Cases => _cases;

    /// <summary>The repairs of the last day. The clock may have been set back since.</summary>
    public IReadOnlyList<Repair> Recent => [.. notes.Current.Repairs.Where(repair => AgeOf(repair) < Day.TotalSeconds && cluster.IsRemoved(repair.MemberId))];

    /// <summary>Whether a leader has decided to replace this member.</summary>
    public bool IsNoted(ulong memberId) => notes.Current.Repairs.Concat(_heard).Any(repair => repair.MemberId == memberId);

    /// <summary>Takes note of a call of the leader.</summary>
    public void Hear(JoinStanding leader)
    {
        _cases = leader.Cases;
        _heard = leader.Repairs;
    }

    /// <summary>The round of a member that does not lead.</summary>
    /// <param name="keepsCases">False if it has led in the last round, or has no leader.</param>
    public void Follow(bool keepsCases)
    {
        if (!keepsCases)
        {
            _cases = [];
        }

        _passAskedAt = null;
        Store(_heard);
    }

    /// <summary>The round of the leader.</summary>
    /// <param name="waiting">The processes with damaged data of this cluster that have answered at their own URLs.</param>
    public JoinDecision Lead(ClusterReport report, IReadOnlyList<JoinStanding> waiting, JoinClusterState state)
    {
        Store(report.Members.SelectMany(member => member.Standing?.Repairs ?? []).Concat(_heard));
        var facts = new RepairFacts(report, Recent, state.StoreBytes, _passAskedAt is { } askedAt && cluster.IsSoundSince(askedAt));
        DamagedMember[] damaged = RepairRules.FindDamaged(report, waiting);
        RepairState[] states = [.. damaged.Select(member => rules.Decide(facts, member, FindNote(member.Member.Id)))];
        Report([.. damaged.Zip(states, (member, of) => CaseOf(member, of, facts, state))]);
        if (Array.IndexOf(states, RepairState.Leads) >= 0)
        {
            return HandOver(report);
        }

        int next = Array.FindIndex(states, of => of >= RepairState.VerifiesLeader);
        if (next < 0)
        {
            // A pass that runs may still serve a member that is held up for a moment. One that has ended grows stale.
            _passAskedAt = facts.IsLeaderSound || damaged.Length == 0 ? null : _passAskedAt;
            return JoinDecision.None;
        }

        return Advance(damaged[next], states[next]);
    }

    private JoinDecision Advance(DamagedMember damaged, RepairState state)
    {
        MemberRecord member = damaged.Member;
        string damage = RepairReasons.Shorten(damaged.Standing.Damage.Text);
        switch (state)
        {
            case RepairState.VerifiesLeader:
                cluster.RequestPassSince(_passAskedAt ??= time.GetTimestamp());
                return JoinDecision.None;
            case RepairState.IsBeingNoted:
                long now = time.GetUtcNow().ToUnixTimeSeconds();
                Store([FindNote(member.Id) ?? new Repair { MemberId = member.Id, Name = damaged.Standing.Name, At = now, Damage = damage }]);
                return JoinDecision.None;
            default:
                string cause = $"its data is damaged ({damage}). {DamageChecks.DiskWarning}";
                var removal = JoinStep.Of(MembershipChangeKind.Remove, member, $"{damaged.Standing.Name} is replaced", cause);
                return JoinDecision.Do(removal with { Step = MemberStep.DamageRemoval });
        }
    }

    private JoinDecision HandOver(ClusterReport report)
    {
        if (RepairRules.FindSuccessor(report) is not { } successor || (_handoverAt is { } last && time.GetElapsedTime(last) < HandoverPause))
        {
            return JoinDecision.None;
        }

        _handoverAt = time.GetTimestamp();
        string statement = $"The leader has damaged data, and hands leadership over to {successor.NameOrId()}";
        return JoinDecision.Do(JoinStep.HandOver(successor.Id, statement));
    }

    private static DamageCase CaseOf(DamagedMember damaged, RepairState state, RepairFacts facts, JoinClusterState leader) => new()
    {
        MemberId = damaged.Member.Id,
        Name = damaged.Standing.Name,
        Damage = RepairReasons.Shorten(damaged.Standing.Damage.Text),
        Reason = state == RepairState.VerifiesLeader && leader.VerificationFailure is { } failure
            ? RepairReasons.LeaderUnreadable(failure)
            : RepairReasons.Of(state, facts, damaged),
    };

    private void Report(DamageCase[] cases)
    {
        foreach (DamageCase changed in cases.Where(now => !_cases.Any(old => old.MemberId == now.MemberId && (now.Reason.IsProgress || old.Equals(now)))))
        {
            string cause = $"{RepairReasons.Describe(changed.Damage)} {changed.Reason.Cause}";
            var detail = new EventDetail { Name = changed.Name, Cause = cause };
            events.Add(ClusterEventKind.JoinWaits, $"{changed.Name} waits to be replaced. {cause}", changed.MemberId, detail);
        }

        _cases = cases;
    }

    /// <summary>A note from the future stays valid, since <see cref="Store"/> would not replace it.</summary>
    private Repair? FindNote(ulong memberId) =>
        notes.Current.Repairs.FirstOrDefault(repair => repair.MemberId == memberId && time.GetUtcNow().ToUnixTimeSeconds() - repair.At < NoteLife.TotalSeconds);

    private double AgeOf(Repair repair) => Math.Abs((double)time.GetUtcNow().ToUnixTimeSeconds() - repair.At);

    /// <summary>Keeps the newest repairs. No clock decides, so that all members come to the same list.</summary>
    private void Store(IEnumerable<Repair> repairs) => notes.Update(note =>
    {
        Repair[] newest = [.. note.Repairs.Concat(repairs)
            .OrderByDescending(repair => repair.At)
            .ThenBy(repair => repair.MemberId)
            .ThenBy(repair => repair.Damage, StringComparer.Ordinal)
            .DistinctBy(repair => repair.MemberId)
            .Take(MaxRepairs)];
        note.Repairs.Clear();
        note.Repairs.AddRange(newest);
    });
}
