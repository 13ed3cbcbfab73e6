using System.Diagnostics;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Loads;

/// <summary>
/// The clients of one connection. Each client has one request at a time, and sends the next request after the response. With a fixed rate, a latency is
/// measured from the time at which the request was due, so the latencies include the waiting time of requests that a stalled server delayed. Not thread-safe:
/// callers must hold the lock of the connection.
/// </summary>
internal sealed class ClosedLoop
{
    private static readonly double NanosecondsPerTick = 1e9 / Stopwatch.Frequency;

    private readonly LoadSchedule _schedule;
    private readonly long[] _requestStart;
    private readonly long[] _nextDue;
    private readonly bool[] _isAwaitingResponse;
    private readonly Queue<int> _waitingClients = new();
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _remainingRequests;
    private int _finishedClients;

    /// <param name="requests">Maximum number of requests on this connection.</param>
    public ClosedLoop(LoadSchedule schedule, int clients, long requests)
    {
        _schedule = schedule;
        _requestStart = new long[clients];
        _isAwaitingResponse = new bool[clients];
        _remainingRequests = requests;
        _nextDue = new long[clients];
        for (int i = 0; i < clients; i++)
        {
            _nextDue[i] = schedule.Start + (schedule.IntervalTicks * i / clients);
        }
    }

    public Tally Tally { get; } = new();

    /// <summary>Requests that are due after this timestamp are not sent.</summary>
    public long LastDue { get; set; } = long.MaxValue;

    /// <summary>Completes with the last response of the last client.</summary>
    public Task Finished => _finished.Task;

    /// <summary>
    /// Returns true if the client may send now. Otherwise the client waits until its next request is due, or has finished because the load is over.
    /// </summary>
    public bool TryBegin(int client)
    {
        long now = Stopwatch.GetTimestamp();
        if (_remainingRequests == 0 || now >= _schedule.End || _nextDue[client] > LastDue)
        {
            FinishClient();
            return false;
        }
        if (_schedule.IntervalTicks > 0)
        {
            if (now < _nextDue[client])
            {
                _waitingClients.Enqueue(client);
                return false;
            }
            now = _nextDue[client];
            _nextDue[client] += _schedule.IntervalTicks;
        }
        _remainingRequests--;
        _isAwaitingResponse[client] = true;
        _requestStart[client] = now;
        return true;
    }

    /// <summary>The time at which the client's last request was sent; with a fixed rate, the time at which it was due.</summary>
    public long StartOf(int client) => _requestStart[client];

    /// <summary>Records the result of a request; <paramref name="error"/> is null if the request succeeded.</summary>
    public void End(int client, string? error, int answerBytes)
    {
        _isAwaitingResponse[client] = false;
        if (error is not null)
        {
            Tally.Fail(error);
        }
        else if (_requestStart[client] >= _schedule.RecordFrom)
        {
            Tally.Latencies.Record((long)((Stopwatch.GetTimestamp() - _requestStart[client]) * NanosecondsPerTick));
            Tally.AnswerBytes += answerBytes;
        }
    }

    /// <summary>Returns and clears the list of waiting clients. The caller must call <see cref="TryBegin"/> again for each client.</summary>
    public IReadOnlyList<int> TakeWaitingClients()
    {
        int[] clients = [.. _waitingClients];
        _waitingClients.Clear();
        return clients;
    }

    /// <summary>Counts all requests without a response as failed, because no more responses will arrive.</summary>
    public void Abandon(string error)
    {
        if (Finished.IsCompleted)
        {
            return;
        }
        Tally.Fail(error, Math.Max(1, _isAwaitingResponse.Count(isAwaiting => isAwaiting)));
        _remainingRequests = 0;
        _finished.TrySetResult();
    }

    private void FinishClient()
    {
        _finishedClients++;
        if (_finishedClients == _requestStart.Length)
        {
            _finished.TrySetResult();
        }
    }
}
