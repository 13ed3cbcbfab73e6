using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Tracing;

namespace WebEtcd.Node.Services.Tracing;

/// <summary>
/// Owns the one recording of this member. A new trace ends the previous one, so a member that has died
/// in its trace blocks no other. Thread-safe.
/// </summary>
internal sealed class TraceRecorder(ConsensusState state, ResponseHeaders headers, TimeProvider time) : IDisposable
{
    /// <summary>Outlasts a request that times out, unless the election timeout is above 10 s.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private ulong _traceId;
    private ITimer? _expiry;

    public static IReadOnlyList<TraceEvent> EventsOf(TraceReport report) =>
    [
        .. report.Events
            .Select(row => new TraceEvent(
                (TraceEventKind)row.Kind, TimeSpan.FromMicroseconds(row.Micros), row.Peer, row.Term, row.Index, row.Number, row.Resends))
            .Where(item => Enum.IsDefined(item.Kind)),
    ];

    public TraceRecording Start(ulong traceId, int putBytes)
    {
        lock (_lock)
        {
            End(_traceId);
            _traceId = traceId;
            _expiry = time.CreateTimer(_ => End(traceId), null, MaxDuration, Timeout.InfiniteTimeSpan);
            return state.Trace = new TraceRecording(state, putBytes);
        }
    }

    public void End(ulong traceId)
    {
        lock (_lock)
        {
            if (traceId == _traceId)
            {
                state.Trace?.Stop();
                state.Trace = null;
                _expiry?.Dispose();
            }
        }
    }

    /// <summary>Answers another member, which has checked the permissions.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request)
    {
        TraceCall call = Parse(request);
        if (call.Start is { } start)
        {
            Start(call.TraceId, Math.Max(0, start.PutBytes));
        }
        else if (call.End)
        {
            End(call.TraceId);
        }

        TraceReport report = call.Collect is { } subject ? Collect(call.TraceId, subject) : new TraceReport();
        return Task.FromResult<ReadOnlyMemory<byte>>(report.ToByteArray());
    }

    public void Dispose() => End(_traceId);

    private static TraceCall Parse(ReadOnlyMemory<byte> request)
    {
        try
        {
            return TraceCall.Parser.ParseFrom(request.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            throw new EtcdException(StatusCode.InvalidArgument, "etcdserver: malformed request for a trace");
        }
    }

    private TraceReport Collect(ulong traceId, TraceSubject subject)
    {
        TraceRecording? recording;
        lock (_lock)
        {
            recording = traceId == _traceId ? state.Trace : null;
        }

        List<TraceEvent> events = recording is null ? [] : TraceSelection.Of(recording.Events.Span, subject, headers.MemberId);
        var report = new TraceReport { IsCut = recording?.IsCut ?? true };
        report.Events.AddRange(events.Select(item => new TraceEventRow
        {
            Kind = (int)item.Kind,
            Micros = (uint)item.At.TotalMicroseconds,
            Peer = item.Peer,
            Term = item.Term,
            Index = item.Index,
            Number = item.Number,
            Resends = item.Resends,
        }));
        return report;
    }
}
