using WebEtcd.Raft;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// The queue of the raft thread. Posting takes a short lock, and wakes the thread only if it waits for work. Work that arrives during a quick sync
/// forms the next batch, so that one sync serves many requests (group commit).
/// </summary>
/// <param name="memory">Counts the waiting messages; null to count nothing.</param>
internal sealed class DriverInbox(MemoryShare? memory = null)
{
    private readonly object _gate = new();
    private Work _incoming = new();
    private Work _unused = new();
    private bool _isThreadWaiting;

    public void Post(Proposal proposal)
    {
        lock (_gate)
        {
            _incoming.Proposals.Add(proposal);
            WakeLocked();
        }
    }

    /// <summary>
    /// Drops the message if the waiting ones fill the share even without their entries. Heartbeats arrive all the time while the raft thread waits
    /// for its disk.
    /// </summary>
    public void Post(Message message)
    {
        long bytes = PeerAdmission.PayloadBytesOf(message.Entries) + Ceilings.MessageBytes;
        lock (_gate)
        {
            if ((long)_incoming.Messages.Count * Ceilings.MessageBytes >= memory?.LimitBytes)
            {
                memory.CountRefused();
                return;
            }

            memory?.Take(bytes);
            _incoming.MessageBytes += bytes;
            _incoming.Messages.Add(message);
            WakeLocked();
        }
    }

    /// <summary>Requests a read index. <see cref="ReadIndexCoordinator"/> gets the result.</summary>
    public void PostRead(ReadOnlyMemory<byte> context)
    {
        lock (_gate)
        {
            _incoming.Reads.Add(context);
            WakeLocked();
        }
    }

    public void Post(Action<RaftNode> command)
    {
        lock (_gate)
        {
            _incoming.Commands.Add(command);
            WakeLocked();
        }
    }

    /// <summary>Drops the proposals whose callers have left. No share counts them, and they gather while the raft thread waits for its disk.</summary>
    public void DropAbandoned(ProposalTracker tracker)
    {
        lock (_gate)
        {
            _incoming.Proposals.RemoveAll(proposal => !tracker.IsAwaited(proposal));
        }
    }

    public void Wake()
    {
        lock (_gate)
        {
            WakeLocked();
        }
    }

    /// <summary>Whether the queue contains work. For simulations, which step the loop without a thread.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return !_incoming.IsEmpty;
            }
        }
    }

    /// <summary>The amount of queued work. Read without the lock, so the numbers may be of different moments.</summary>
    public (int Messages, int Proposals, int Reads, int Commands) Waiting
    {
        get
        {
            Work work = Volatile.Read(ref _incoming);
            return (work.Messages.Count, work.Proposals.Count, work.Reads.Count, work.Commands.Count);
        }
    }

    /// <summary>Takes all work without waiting. The result is valid until the next call of <see cref="Take"/> or <see cref="WaitAndTake"/>.</summary>
    public Work Take()
    {
        lock (_gate)
        {
            return SwapLocked();
        }
    }

    /// <summary>Like <see cref="Take"/>, but waits for work for at most <paramref name="timeoutMs"/>.</summary>
    public Work WaitAndTake(int timeoutMs)
    {
        lock (_gate)
        {
            if (_incoming.IsEmpty && timeoutMs > 0)
            {
                _isThreadWaiting = true;
                Monitor.Wait(_gate, timeoutMs);
                _isThreadWaiting = false;
            }

            return SwapLocked();
        }
    }

    private Work SwapLocked()
    {
        Work work = _incoming;
        if (work.MessageBytes > 0)
        {
            memory?.Release(work.MessageBytes);
            work.MessageBytes = 0;
        }

        _unused.Clear();
        _incoming = _unused;
        _unused = work;
        return work;
    }

    private void WakeLocked()
    {
        if (_isThreadWaiting)
        {
            _isThreadWaiting = false;
            Monitor.Pulse(_gate);
        }
    }

    internal sealed class Work
    {
        public List<Message> Messages { get; } = [];

        public long MessageBytes { get; set; }

        public List<Proposal> Proposals { get; } = new(256);

        public List<ReadOnlyMemory<byte>> Reads { get; } = [];

        public List<Action<RaftNode>> Commands { get; } = [];

        public bool IsEmpty => Messages.Count == 0 && Proposals.Count == 0 && Reads.Count == 0 && Commands.Count == 0;

        public void Clear()
        {
            Messages.Clear();
            Proposals.Clear();
            Reads.Clear();
            Commands.Clear();
        }
    }
}
