using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>
/// Requests the views of all other members in parallel, once a second, or four times a second while there are subscribers. A member gets its next request only
/// after the previous one has ended. A member that does not respond does not delay the others.
/// </summary>
internal sealed class PeerObservation(
    IPeerTransport transport, PeerViews peerViews, Func<IReadOnlySet<ulong>> others, Func<bool> isWatched, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan WatchedInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    private readonly HashSet<ulong> _pendingMembers = [];

    /// <summary>
    /// Sends a request to each member that has no pending request, and removes the views of removed members. Completes when all requests have ended.
    /// </summary>
    public Task RequestAllAsync(CancellationToken stopping)
    {
        IReadOnlySet<ulong> members = others();
        peerViews.Keep(members);
        return Task.WhenAll(members.Where(TryBeginRequest).Select(member => RequestAsync(member, stopping)));
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            _ = RequestAllAsync(stoppingToken);
            timer.Period = isWatched() ? WatchedInterval : Interval;
        }
    }

    private async Task RequestAsync(ulong member, CancellationToken stopping)
    {
        try
        {
            long sentAt = time.GetTimestamp();
            byte[] request = peerViews.RequestFor(member).ToByteArray();
            PeerAnswer<ObserveAnswer> answer = await transport.AskAsync(
                member, PeerMethod.Observe, request, response => Accept(member, response, sentAt), RequestTimeout, time, stopping);
            if (answer.Value is null && !stopping.IsCancellationRequested)
            {
                peerViews.Failed(member);
            }
        }
        finally
        {
            EndRequest(member);
        }
    }

    /// <summary>Part of reading the answer, because <see cref="PeerViews"/> decodes the view and the events inside it.</summary>
    private ObserveAnswer Accept(ulong member, ReadOnlySpan<byte> response, long sentAt)
    {
        TimeSpan roundTrip = time.GetElapsedTime(sentAt);
        ObserveAnswer answer = ObserveAnswer.Parser.ParseFrom(response);

        // If this process was frozen, the answer can overtake the timeout. It would pass for a report of this moment.
        if (roundTrip <= 2 * RequestTimeout)
        {
            peerViews.Answered(member, answer, new MonotonicMoment(time), roundTrip);
        }

        return answer;
    }

    private bool TryBeginRequest(ulong member)
    {
        lock (_pendingMembers)
        {
            return _pendingMembers.Add(member);
        }
    }

    private void EndRequest(ulong member)
    {
        lock (_pendingMembers)
        {
            _pendingMembers.Remove(member);
        }
    }
}
