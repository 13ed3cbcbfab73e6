using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Keys;

/// <summary>
/// Adds an event when an alarm is raised or disarmed: on the member that the alarm names, or on the leader if it is CORRUPT or names no member.
/// Called after each batch, by the thread that applies entries.
/// </summary>
internal sealed class AlarmNotices(EtcdStateMachine stateMachine, ConsensusState state, IEventSink events, ulong memberId)
{
    private IReadOnlyList<AlarmMember> _previousAlarms = stateMachine.Alarms.Get(AlarmType.None);

    public void Observe()
    {
        // Each change of the alarms creates a new list, so comparing references is enough.
        IReadOnlyList<AlarmMember> currentAlarms = stateMachine.Alarms.Get(AlarmType.None);
        if (ReferenceEquals(currentAlarms, _previousAlarms))
        {
            return;
        }

        foreach (AlarmMember raised in currentAlarms.Except(_previousAlarms).Where(IsReportedHere))
        {
            events.Add(ClusterEventKind.AlarmRaised, $"Alarm {NameOf(raised)} was raised: {EffectOf(raised.Alarm)}", raised.MemberID);
        }

        foreach (AlarmMember disarmed in _previousAlarms.Except(currentAlarms).Where(IsReportedHere))
        {
            events.Add(ClusterEventKind.AlarmDisarmed, $"Alarm {NameOf(disarmed)} was disarmed", disarmed.MemberID);
        }

        _previousAlarms = currentAlarms;
    }

    /// <summary>The member that a CORRUPT alarm names may apply no entries any more.</summary>
    private bool IsReportedHere(AlarmMember alarm) => alarm.Alarm == AlarmType.Corrupt || stateMachine.Membership.Find(alarm.MemberID) is null
        ? state.Role == RaftRole.Leader
        : alarm.MemberID == memberId;

    private static string NameOf(AlarmMember alarm) => $"{alarm.Alarm.ToString().ToUpperInvariant()} of member {alarm.MemberID:x}";

    private static string EffectOf(AlarmType type) => type == AlarmType.Corrupt ? "reads and writes are refused" : "writes that need space are refused";
}
