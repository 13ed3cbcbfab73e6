using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>Collects the slow requests of all members. Pages ask again and again: calls within a second share one answer.</summary>
/// <param name="own">Returns the slow requests of this member.</param>
/// <param name="others">Returns the IDs of the other members.</param>
/// <param name="clockAheadOf">Returns how far the clock of a member is ahead.</param>
internal sealed class SlowRequestReader(
    Func<IReadOnlyList<SlowRequest>> own, SlowRequestCalls calls, Func<IReadOnlyList<ulong>> others, Func<ulong, TimeSpan> clockAheadOf, TimeProvider time) : ISlowRequestReader
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<SlowRequestPage>? _lastRead;
    private long _lastReadAt;

    public Task<SlowRequestPage> ReadAsync()
    {
        lock (_lock)
        {
            if (_lastRead is null || time.GetElapsedTime(_lastReadAt) >= MaxAge)
            {
                _lastReadAt = time.GetTimestamp();
                _lastRead = ReadAllAsync();
            }

            return _lastRead;
        }
    }

    private async Task<SlowRequestPage> ReadAllAsync()
    {
        ulong[] members = [.. others()];
        IReadOnlyList<SlowRequest>?[] answers = await Task.WhenAll(members.Select(member => calls.ListAsync(member, -clockAheadOf(member))));
        return new SlowRequestPage(
            [.. own().Concat(answers.SelectMany(answer => answer ?? [])).OrderByDescending(request => request.At)],
            [.. members.Where((_, position) => answers[position] is null)]);
    }
}

/// <summary>Exchanges slow requests with other members.</summary>
internal sealed class SlowRequestCalls(IPeerTransport transport, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1.5);

    /// <summary>Returns the slow requests of a member; null if it does not answer.</summary>
    /// <param name="clockShift">Added to the times of the member, to convert them to this member's clock.</param>
    public Task<IReadOnlyList<SlowRequest>?> ListAsync(ulong memberId, TimeSpan clockShift) => CallAsync(memberId, new SlowRequestsRequest(), clockShift);

    /// <summary>Returns what the leader did for the entry at an index; null if it does not know.</summary>
    public async Task<SlowRequest?> DescribeEntryAsync(ulong leader, ulong index) =>
        await CallAsync(leader, new SlowRequestsRequest { EntryIndex = index }, TimeSpan.Zero) is [var part] ? part : null;

    /// <summary>Answers a call of another member.</summary>
    /// <exception cref="EtcdException">The request is malformed.</exception>
    public static ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> request, SlowRequestRecorder recorder, WriteTrace trace)
    {
        ulong index;
        try
        {
            index = SlowRequestsRequest.Parser.ParseFrom(request.Span).EntryIndex;
        }
        catch (InvalidProtocolBufferException)
        {
            throw new EtcdException(StatusCode.InvalidArgument, "etcdserver: malformed request for slow requests");
        }

        IReadOnlyList<SlowRequest> requests = index == 0 ? recorder.All() : trace.DescribeAsLeader(index) is { } part ? [part] : [];
        var answer = new SlowRequestsAnswer();
        answer.Requests.AddRange(requests.Select(RecordMessage<SlowRequest>.Write));
        return answer.ToByteArray();
    }

    private async Task<IReadOnlyList<SlowRequest>?> CallAsync(ulong memberId, SlowRequestsRequest request, TimeSpan clockShift)
    {
        if (!transport.IsConnected(memberId))
        {
            return null;
        }

        PeerAnswer<SlowRequest[]> answer = await transport.AskAsync(
            memberId, PeerMethod.SlowRequests, request.ToByteArray(), Read, Timeout, time, CancellationToken.None);
        return answer.Value;

        SlowRequest[] Read(ReadOnlySpan<byte> response) =>
            [.. SlowRequestsAnswer.Parser.ParseFrom(response).Requests.Select(row => RecordMessage<SlowRequest>.Read(row, clockShift))];
    }
}
