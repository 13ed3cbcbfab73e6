using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using Kind = WebEtcd.Shared.Protos.Join.JoinStanding.Types.Kind;

namespace WebEtcd.Node.Joining;

/// <summary>
/// The part of --join that runs on every member. It answers applicants and looks for members that have moved. On the leader it changes the
/// membership by <see cref="MembershipRules"/> and <see cref="RepairKeeper"/>. Each round starts from the member table alone, so the next
/// leader continues an interrupted change. One step runs at a time; all other members may be called on any thread.
/// </summary>
internal sealed class MembershipKeeper(
    JoinSettings settings, JoinNotes notes, IJoinCluster cluster, IJoinNetwork network, IEventSink events, TimeProvider time)
{
    private const int RoundsPerSearch = 3;

    private readonly JoinSurveyor _surveyor = new(network, time);
    private readonly RecentCallers _callers = new(settings.Token, time);
    private volatile Dictionary<ulong, JoinReason> _verdicts = [];
    private volatile JoinReason? _sizeReason;
    private volatile JoinReason? _otherCluster;
    private LeaderWatch? _watch;
    private long _rounds;
    private long _lastSurplusAt = time.GetTimestamp();

    public RepairKeeper Repairs { get; } = new(settings.RepairRules, notes, cluster, events, time);

    /// <summary>Why the cluster differs from the declared size, as its leader reports; null if it does not.</summary>
    public JoinReason? SizeReason => _sizeReason;

    /// <summary>Set while this member has no leader, and --join leads to the leader of another cluster.</summary>
    public JoinReason? OtherCluster => _otherCluster;

    /// <summary>The size that this member declares.</summary>
    public int SizeWith(IReadOnlyList<MemberRecord> members) => settings.SizeFollowsMembers ? Math.Max(1, JoinRows.Counted(members).Length) : settings.Size;

    /// <summary>The processes that have called lately and do not run as members.</summary>
    public IReadOnlyList<JoinStanding> Waiting(IReadOnlyList<MemberRecord> members) =>
        [.. _callers.All.Where(caller => caller.Kind == Kind.Damaged || (caller.Kind != Kind.Member && members.All(member => member.Id != caller.MemberId)))];

    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return Task.FromResult<ReadOnlyMemory<byte>>(Answer(JoinNetwork.Parse(request)).ToByteArray());
    }

    /// <summary>Answers <see cref="PeerMethod.Join"/>.</summary>
    public JoinStanding Answer(JoinStanding caller)
    {
        JoinClusterState state = cluster.Read();
        JoinStanding answer = Describe(state);
        _callers.Add(caller);
        if (caller.Kind == Kind.Member && caller.ClusterId == answer.ClusterId && caller.MemberId == state.LeaderId && caller.MemberId != answer.MemberId)
        {
            _sizeReason = caller.Reason;
            Repairs.Hear(caller);
        }

        answer.IsCallerRemoved = (caller.ClusterId == 0 || caller.ClusterId == answer.ClusterId) && cluster.IsRemoved(caller.MemberId);
        answer.Verdict = _verdicts.GetValueOrDefault(caller.DirectoryId);
        return answer;
    }

    /// <summary>Records that this member was removed, so that its next start waits instead of stopping again.</summary>
    public void NoteRemoved() => notes.Update(note => note.IsRemoved = true);

    public async Task StepAsync(CancellationToken cancellation)
    {
        JoinClusterState state = cluster.Read();
        NoteSize(state);
        await Task.WhenAll(FindMovedMembersAsync(state, cancellation), LeadAsync(state, cancellation));
    }

    private JoinStanding Describe(JoinClusterState state)
    {
        JoinStanding own = settings.CreateStanding(Kind.Member, cluster.DirectoryId, cluster.Identity.ClusterId, cluster.Identity.MemberId);
        own.Size = SizeWith(state.Members);
        own.LeaderId = state.LeaderId;
        own.Members.AddRange(state.Members.Select(JoinRows.RowOf));
        own.HeardIds.AddRange(state.ConnectedIds);
        own.Reason = _sizeReason;
        own.LacksSpace = state.LacksSpace;
        own.ForcedIds.AddRange(notes.Current.ForcedIds);
        own.Damage = state.Damage is { } damage ? new DamageReport(damage) { CanSetAside = settings.CanSetDataAside } : null;
        own.Repairs.AddRange(notes.Current.Repairs);
        own.Cases.AddRange(Repairs.Cases);
        if (notes.Current is { } note && note.Size == settings.Size)
        {
            own.LoweredIds.AddRange(note.LoweredIds);
        }

        return own;
    }

    /// <summary>Records the members of the moment when --cluster-size is lower than at the last start. Only these may be removed while silent.</summary>
    private void NoteSize(JoinClusterState state)
    {
        // A higher size needs no recent member table. It is noted without a quorum too, so that lowering it again counts.
        bool isRaised = notes.Current.Size != 0 && settings.Size > notes.Current.Size;
        if (!state.IsCurrent && !isRaised)
        {
            return;
        }

        MemberRecord[] counted = JoinRows.Counted(state.Members);
        if (counted.Length > settings.Size)
        {
            _lastSurplusAt = time.GetTimestamp();
        }

        // The record outlasts the shrinking: a member that is to stay may still wait to join, while one with a later name has its place.
        bool isOver = time.GetElapsedTime(_lastSurplusAt) >= JoinTimes.LongSilence;
        notes.Update(note =>
        {
            // Before its first start with --join, a member's size was that of its cluster.
            int lastSize = note.Size == 0 ? counted.Length : note.Size;
            if (settings.Size != lastSize || isOver)
            {
                note.LoweredIds.Clear();
            }

            if (settings.Size < lastSize)
            {
                note.LoweredIds.AddRange(counted.Select(member => member.Id));
            }

            note.Size = settings.Size;
        });
    }

    /// <summary>While a member is unreachable, asks the addresses of --join. This also tells waiting processes that the cluster exists.</summary>
    private async Task FindMovedMembersAsync(JoinClusterState state, CancellationToken cancellation)
    {
        ulong ownId = cluster.Identity.MemberId;

        // The leader is missing in the member table of a learner that has not caught up.
        IEnumerable<ulong> neededIds = state.Members.Select(member => member.Id).Append(state.LeaderId);
        if (neededIds.All(id => id == ownId || state.ConnectedIds.Contains(id)))
        {
            _otherCluster = null;
            return;
        }

        IEnumerable<JoinStanding> found = _callers.All;
        if (_rounds++ % RoundsPerSearch == 0)
        {
            JoinStanding own = Describe(state);
            JoinStanding[] members = (await _surveyor.AskAsync(settings.JoinUrls, own, JoinTimes.Call, cancellation)).MembersWith(own.Token);
            JoinStanding? stranger = members.FirstOrDefault(member => member.ClusterId != own.ClusterId && ApplicantRules.IsLeader(member));
            _otherCluster = stranger is not null && state.LeaderId == 0 ? JoinReasons.OtherCluster(own, stranger, settings.DataDirectory) : null;
            found = members.Concat(found);
        }

        // The hello of each connection still checks the cluster, the member and its directory.
        IEnumerable<JoinStanding> peers = found.Where(other => other.Kind == Kind.Member && other.ClusterId == cluster.Identity.ClusterId);
        foreach (JoinStanding other in peers.DistinctBy(other => other.MemberId))
        {
            if (other.MemberId != ownId && !state.ConnectedIds.Contains(other.MemberId))
            {
                cluster.Redirect(new PeerAddress(other.MemberId, JoinRows.UrlsOf(other.PeerUrls)));
            }
        }
    }

    private async Task LeadAsync(JoinClusterState state, CancellationToken cancellation)
    {
        if (state.LeaderId != cluster.Identity.MemberId)
        {
            _sizeReason = _watch is null && state.LeaderId != 0 ? _sizeReason : null;
            Repairs.Follow(keepsCases: _watch is null && state.LeaderId != 0);
            _watch = null;
            _verdicts = [];
            return;
        }

        if (_watch?.Term != state.Term)
        {
            _watch = new LeaderWatch(state.Term, settings, cluster, _surveyor, time);
        }

        JoinStanding[] applicants = [.. _callers.All.Where(IsApplying).OrderBy(caller => NameOrder.KeyOf(caller.Name), StringComparer.Ordinal)];
        JoinStanding[] damaged = [.. _callers.All.Where(IsDamaged)];
        (ClusterReport report, JoinSurvey callbacks) = await _watch.AskAsync(state, Describe(state), [.. applicants, .. damaged], cancellation);
        JoinDecision repair = Repairs.Lead(report, [.. damaged.Select(callbacks.FindAtOwnUrl).OfType<JoinStanding>().Where(IsDamaged)], state);
        JoinDecision resizing = settings.SizeFollowsMembers ? JoinDecision.None : MembershipRules.Resize(report);
        JoinDecision promotion = MembershipRules.Promote(report);
        _sizeReason = promotion.Reason ?? resizing.Reason;
        JoinDecision[] decisions = [MembershipRules.Move(report), promotion, .. Admit(report, applicants, callbacks), resizing, repair];
        if (decisions.FirstOrDefault(decision => decision.Steps.Count > 0) is { } chosen)
        {
            await TakeStepsAsync(state, chosen.Steps, cancellation);
        }
    }

    private bool IsApplying(JoinStanding process) => process.Kind == Kind.Empty && process.AppliesTo == cluster.Identity.ClusterId;

    private bool IsDamaged(JoinStanding process) => process.Kind == Kind.Damaged && process.ClusterId == cluster.Identity.ClusterId;

    /// <summary>Decides about each applicant. New members come first, so that an interrupted replacement ends before the next one begins.</summary>
    private List<JoinDecision> Admit(ClusterReport report, JoinStanding[] applicants, JoinSurvey callbacks)
    {
        var decisions = new List<JoinDecision>();
        var verdicts = new Dictionary<ulong, JoinReason>();
        foreach (JoinStanding applicant in applicants.Where(applicant => !report.Members.Any(member => member.Member.Id == applicant.MemberId)))
        {
            JoinDecision decision = callbacks.FindAtOwnUrl(applicant) switch
            {
                null => JoinDecision.Wait(JoinReasons.NotAtOwnUrl(applicant, callbacks)),
                { } answer when IsApplying(answer) && !cluster.IsRemoved(answer.MemberId) => MembershipRules.Admit(report, answer),
                _ => JoinDecision.None,
            };
            decisions.Add(decision);
            if (decision.Reason is { } reason)
            {
                verdicts[applicant.DirectoryId] = reason;
                if (!reason.Equals(_verdicts.GetValueOrDefault(applicant.DirectoryId)))
                {
                    var detail = new EventDetail { Name = applicant.Name, Cause = reason.Cause };
                    events.Add(ClusterEventKind.JoinWaits, $"{applicant.Name} waits to join. {reason.Cause}", detail: detail);
                }
            }
        }

        _verdicts = verdicts;
        return [.. decisions.OrderBy(decision => decision.Steps.Count)];
    }

    private async Task TakeStepsAsync(JoinClusterState decidedIn, IReadOnlyList<JoinStep> steps, CancellationToken cancellation)
    {
        try
        {
            await cluster.ConfirmAsync(cancellation);
            JoinClusterState now = cluster.Read();
            if (now.Term != decidedIn.Term || !now.Members.Select(JoinRows.RowOf).SequenceEqual(decidedIn.Members.Select(JoinRows.RowOf)))
            {
                return;
            }

            foreach (JoinStep step in steps)
            {
                await (step.Change is { } change ? cluster.ChangeAsync(change, cancellation) : cluster.MoveLeaderAsync(step.MemberId, cancellation));
                events.Add(ClusterEventKind.JoinStep, step.Text, step.MemberId, step.Detail);
            }
        }
        catch (EtcdException)
        {
            // Leadership was lost, or another change came first. The next round of the leader decides again.
        }
    }
}
