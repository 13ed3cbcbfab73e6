using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Peers;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Histories;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Damage;

/// <summary>
/// A member that has diverged tells all others each second, and they tell it how far they have come. They raise the CORRUPT alarm, so that the two
/// histories grow no further apart. The finding needs no quorum. One step runs at a time; all else may be called on any thread.
/// </summary>
internal sealed class DivergenceReports(
    EtcdStateMachine stateMachine,
    ConsensusState state,
    Divergence divergence,
    IPeerTransport peers,
    Proposer proposer,
    TimeProvider time,
    ulong memberId) : BackgroundService, IFindingSource
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<ulong, HistoryReport> _others = new();

    /// <summary>The members that have called since the last step. An alarm that was disarmed comes back only while its member runs.</summary>
    private readonly ConcurrentDictionary<ulong, bool> _callers = new();

    public static bool HasAlarm(EtcdStateMachine machine, ulong member) => machine.Alarms.Get(AlarmType.Corrupt).Any(alarm => alarm.MemberID == member);

    /// <summary>Returns false if the cluster has not committed the alarm.</summary>
    public static async Task<bool> TryRaiseAlarmAsync(EtcdStateMachine machine, Proposer proposer, ulong member, CancellationToken cancellation)
    {
        if (HasAlarm(machine, member) || machine.Membership.IsRemoved(member))
        {
            return true;
        }

        try
        {
            var raise = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = AlarmType.Corrupt };
            await proposer.ProposeAsNodeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = raise }, cancellation);
            return true;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    /// <summary>Answers <see cref="PeerMethod.Divergence"/>.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        IList<HistoryReport> reports = HistoryReports.Parser.ParseFrom(request.Span).Members;
        if (reports is [{ Reason.Length: > 0 } caller, ..] && IsOtherMember(caller.MemberId))
        {
            _callers[caller.MemberId] = true;

            // A member that has diverged asks all others itself.
            foreach (HistoryReport report in divergence.IsDeclared ? [caller] : reports)
            {
                Remember(report);
            }
        }

        return Task.FromResult<ReadOnlyMemory<byte>>(DescribeSelf().ToByteArray());
    }

    public async Task StepAsync(CancellationToken cancellation)
    {
        if (divergence.IsDeclared)
        {
            byte[] request = new HistoryReports { Members = { DescribeSelf(), _others.Values.OrderBy(report => report.MemberId) } }.ToByteArray();
            await Task.WhenAll(stateMachine.Membership.OthersThan(memberId).Select(member => TellAsync(member, request, cancellation)));
            return;
        }

        foreach (ulong caller in _callers.Keys.Order())
        {
            if (_callers.TryRemove(caller, out _) && state.LeaderId != 0)
            {
                await TryRaiseAlarmAsync(stateMachine, proposer, caller, cancellation);
            }
        }
    }

    /// <summary>Returns null unless a member has diverged.</summary>
    public DivergenceCase? Describe()
    {
        if (!divergence.IsDeclared && !_others.Values.Any(report => report.Reason.Length > 0 && IsOtherMember(report.MemberId)))
        {
            return null;
        }

        HistoryReport own = DescribeSelf();
        MemberHistory[] copies =
        [
            .. stateMachine.Membership.Members
                .Select(member => HistoryOf(member, member.Id == memberId ? own : _others.GetValueOrDefault(member.Id)))
                .OrderBy(history => history.Name, StringComparer.Ordinal),
        ];
        bool hasQuorum = divergence.IsDeclared ? _others.Values.Any(report => report.HasLeader) : own.HasLeader;
        return copies.Any(copy => copy.IsDiverged) ? new DivergenceCase(copies, hasQuorum) : null;
    }

    /// <inheritdoc />
    public IEnumerable<Finding> FindProblems() => Describe() is { } found ? [found.ToFinding()] : [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            await StepAsync(stoppingToken);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private static MemberHistory HistoryOf(MemberRecord member, HistoryReport? report) => new(
        member.Id,
        member.NameOrId(),
        report is null ? null : new CopySummary(report.Revision, report.LastWriteMs, report.KeyCount, report.Term, report.LastIndex))
    {
        Reason = report?.Reason ?? "",
    };

    private HistoryReport DescribeSelf()
    {
        CopySummary copy = MemberCopy.Summarize(stateMachine, state);
        return new HistoryReport
        {
            MemberId = memberId,
            Reason = divergence.Reason ?? "",
            HasLeader = state.LeaderId != 0 && !divergence.IsDeclared,
            Revision = copy.Revision,
            LastWriteMs = copy.LastWriteMs,
            KeyCount = copy.KeyCount,
            Term = copy.Term,
            LastIndex = copy.LastIndex,
        };
    }

    private async Task TellAsync(ulong member, byte[] request, CancellationToken cancellation)
    {
        PeerAnswer<HistoryReport> answer = await peers.AskAsync(
            member, PeerMethod.Divergence, request, HistoryReport.Parser.ParseFrom, CallTimeout, time, cancellation);
        if (answer.Value is { } report)
        {
            Remember(report);
        }
        else if (_others.TryGetValue(member, out HistoryReport? last))
        {
            // It is away.
            Remember(new HistoryReport(last) { HasLeader = false });
        }
    }

    private bool IsOtherMember(ulong id) => id != memberId && stateMachine.Membership.Find(id) is not null;

    /// <summary>A member never returns from diverging, so a report without a reason is the older one.</summary>
    private void Remember(HistoryReport report)
    {
        if (IsOtherMember(report.MemberId))
        {
            _others.AddOrUpdate(report.MemberId, report, (_, known) => known.Reason.Length > 0 && report.Reason.Length == 0 ? known : report);
        }
    }
}
