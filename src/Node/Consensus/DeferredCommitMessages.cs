using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// While writes are frequent, delays empty appends. They only carry a newer commit index, which the next append with entries also carries. This halves the
/// messages for each write. A follower gets the commit index at most <see cref="MaxDelayMs"/> later, and at once if one of its clients waits for a write. Raft
/// thread only.
/// </summary>
internal sealed class DeferredCommitMessages(MonotonicClock clock)
{
    private const int MaxDelayMs = 2;
    private const int FrequentWriteIntervalMs = 4;
    private const int UrgentPeriodMs = 1000;

    private readonly Dictionary<ulong, long> _urgentSinceMs = [];
    private readonly List<Message> _deferred = [];
    private readonly List<Message> _toSend = [];
    private long _deferredSinceMs;
    private long _lastWriteMs = -FrequentWriteIntervalMs;
    private bool _areWritesFrequent;

    /// <summary>
    /// When the deferred messages must be sent, in milliseconds of the monotonic clock; <see cref="long.MaxValue"/> if there are no deferred messages.
    /// </summary>
    public long DueMs => _deferred.Count == 0 ? long.MaxValue : _deferredSinceMs + MaxDelayMs;

    /// <summary>For the next second, sends the commit index to this follower without delay, because one of its clients waits for a write.</summary>
    public void FlushSoon(ulong follower) => _urgentSinceMs[follower] = clock.NowMs;

    /// <summary>Returns the messages to send now, including deferred messages that must precede them. The result is valid until the next call.</summary>
    public IReadOnlyList<Message> Filter(IReadOnlyList<Message> messages)
    {
        _toSend.Clear();
        long nowMs = clock.NowMs;
        bool followsRecentWrite = nowMs - _lastWriteMs <= FrequentWriteIntervalMs;
        for (int i = 0; i < messages.Count; i++)
        {
            Message message = messages[i];
            bool isAppend = message.Type == MessageType.Append;
            if (isAppend && message.Entries.Count > 0)
            {
                _areWritesFrequent = followsRecentWrite;
                _lastWriteMs = nowMs;
            }

            // A newer append replaces the deferred message for the same follower. Before any other message, the deferred message must be sent.
            int deferredIndex = _deferred.FindIndex(other => other.To == message.To);
            if (deferredIndex >= 0)
            {
                if (!isAppend)
                {
                    _toSend.Add(_deferred[deferredIndex]);
                }

                _deferred.RemoveAt(deferredIndex);
            }

            if (isAppend && message.Entries.Count == 0 && followsRecentWrite && _areWritesFrequent && CanDefer(message.To, nowMs))
            {
                _deferredSinceMs = _deferred.Count == 0 ? nowMs : _deferredSinceMs;
                _deferred.Add(message);
            }
            else
            {
                _toSend.Add(message);
            }
        }

        return _toSend;
    }

    /// <summary>Returns all deferred messages if they are due. The result is valid until the next call.</summary>
    public IReadOnlyList<Message> TakeDueMessages()
    {
        _toSend.Clear();
        if (clock.NowMs >= DueMs)
        {
            _toSend.AddRange(_deferred);
            _deferred.Clear();
        }

        return _toSend;
    }

    private bool CanDefer(ulong follower, long nowMs) => !_urgentSinceMs.TryGetValue(follower, out long sinceMs) || nowMs - sinceMs > UrgentPeriodMs;
}
