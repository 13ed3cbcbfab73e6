using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>Converts events to and from the messages that members exchange and store.</summary>
internal static class EventRows
{
    public static EventRow Of(ClusterEvent item) => new()
    {
        Sequence = item.Sequence,
        AtMicros = Micros.Of(item.At),
        Term = item.Term,
        Kind = item.Kind.ToString(),
        Reason = item.Reason == ClusterEventReason.None ? "" : item.Reason.ToString(),
        OtherMemberId = item.OtherMemberId,
        ReasonMemberId = item.ReasonMemberId,
        IsPreVote = item.IsPreVote,
        DurationMicros = Micros.Of(item.Duration),
        Text = item.Text,
        Detail = item.Detail is { } detail ? RowOf(detail) : null,
    };

    /// <summary>Returns null if the kind of the event was added in a later version.</summary>
    public static ClusterEvent? Read(EventRow row, ulong memberId, long epoch)
    {
        if (!Enum.TryParse(row.Kind, out ClusterEventKind kind) || !Enum.IsDefined(kind))
        {
            return null;
        }

        _ = Enum.TryParse(row.Reason, out ClusterEventReason reason);
        return new ClusterEvent(row.Sequence, memberId, Micros.ToTime(row.AtMicros), row.Term, kind, row.OtherMemberId, row.Text)
        {
            Epoch = epoch,
            Reason = reason,
            ReasonMemberId = row.ReasonMemberId,
            IsPreVote = row.IsPreVote,
            Duration = Micros.ToDuration(row.DurationMicros),
            Detail = row.Detail is { } detail ? DetailOf(detail) : ReleasedEvents.DetailOf(kind, row.OtherMemberId, row.Text),
        };
    }

    private static EventDetailRow RowOf(EventDetail detail) =>
        new() { Step = detail.Step == MemberStep.None ? "" : detail.Step.ToString(), Name = detail.Name, Cause = detail.Cause };

    private static EventDetail DetailOf(EventDetailRow row)
    {
        _ = Enum.TryParse(row.Step, out MemberStep step);
        return new EventDetail { Step = step, Name = row.Name, Cause = row.Cause };
    }
}
