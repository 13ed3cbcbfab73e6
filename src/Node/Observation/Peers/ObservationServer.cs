using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>Sends this member's view, its new events, and the history that it has received to other members.</summary>
internal sealed class ObservationServer(SelfObservation self, NodeEvents events, PeerViews peerViews, TimeProvider time)
{
    /// <summary>Requests that arrive within this time get the same view.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(150);

    /// <exception cref="EtcdException">The request is malformed.</exception>
    public ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> request)
    {
        ObserveRequest query = Read(request);
        MemberView view = self.View(MaxAge);
        var response = new ObserveAnswer
        {
            Epoch = events.Epoch,
            NowMicros = Micros.Of(time.GetUtcNow()),
            Member = RecordMessage<MemberView>.Write(view),
        };
        response.Events.AddRange(events.Ring.After(query.Epoch == events.Epoch ? query.AfterSequence : 0).Select(EventRows.Of));
        if (query.Relay is { } relay)
        {
            peerViews.Relay(relay, response, view.MemberId);
        }

        return response.ToByteArray();
    }

    private static ObserveRequest Read(ReadOnlyMemory<byte> request)
    {
        try
        {
            return ObserveRequest.Parser.ParseFrom(request.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            throw new EtcdException(StatusCode.InvalidArgument, "etcdserver: malformed observation request");
        }
    }
}
