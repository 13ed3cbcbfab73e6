using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>The present state of the link of one host.</summary>
internal sealed class HostLink
{
    private long _sendsUntilUs;
    private long _receivesUntilUs;

    public long BytesPerSecond { get; set; }

    public long RoundTripUs { get; set; }

    public int LossPercent { get; set; }

    public bool IsCut { get; set; }

    /// <summary>Queues bytes at both ends, and returns when the last one has passed both.</summary>
    public long Carry(long bytes, HostLink to, long nowUs)
    {
        _sendsUntilUs = Math.Max(_sendsUntilUs, nowUs) + (bytes * WorldSettings.Second / BytesPerSecond);
        to._receivesUntilUs = Math.Max(to._receivesUntilUs, nowUs) + (bytes * WorldSettings.Second / to.BytesPerSecond);
        return Math.Max(_sendsUntilUs, to._receivesUntilUs);
    }
}

/// <summary>
/// One direction of a TCP connection between two processes. It has one segment at a time in the queues of the two hosts, so
/// busy connections share a link equally, and delay each other as in a router. Loss stalls it, and drops nothing.
/// </summary>
internal sealed class Pipe
{
    private const long SegmentUs = 80 * WorldSettings.Millisecond;
    private const long LossySegmentBytes = 16 << 10;
    private const long RetransmitUs = 200 * WorldSettings.Millisecond;

    /// <summary>A segment that follows within this time needs no event of its own.</summary>
    private const long SlackUs = 2 * WorldSettings.Millisecond;

    private readonly MoveWorld _world;
    private readonly MemberLife _from;
    private readonly MemberLife _to;
    private readonly HostLink _fromLink;
    private readonly HostLink _toLink;

    /// <summary>The frames that have not arrived, each with the number of bytes up to its end.</summary>
    private readonly Queue<(long End, Action Arrived)> _frames = [];
    private long _written;
    private long _sent;
    private long _readyUs;
    private long _lastArrivalUs;
    private bool _isWaiting;
    private bool _isClosed;

    public Pipe(MoveWorld world, MemberLife from, MemberLife to)
    {
        _world = world;
        _from = from;
        _to = to;
        _fromLink = world.LinkOf(from.Member.Id);
        _toLink = world.LinkOf(to.Member.Id);
    }

    /// <summary>Called in the receiver after each segment, and after the frames that it completes.</summary>
    public Action? Progressed { get; init; }

    /// <summary>Called in the sender when bytes have left.</summary>
    public Action? Drained { get; init; }

    public long Received { get; private set; }

    public long Unsent => _written - _sent;

    /// <param name="arrived">Runs as part of the receiver.</param>
    public void Write(long bytes, Action arrived)
    {
        _written += bytes;
        _frames.Enqueue((_written, arrived));
        if (!_isWaiting)
        {
            Pump();
        }
    }

    /// <summary>Discards all bytes that have not arrived.</summary>
    public void Close() => _isClosed = true;

    private void Pump()
    {
        Scheduler scheduler = _world.Scheduler;
        while (Unsent > 0 && !_isClosed && !_from.IsOver && !_to.IsOver)
        {
            if (!_world.CanPass(_from.Member, _to.Member))
            {
                _readyUs = scheduler.NowUs + RetransmitUs;
            }

            if (_readyUs > scheduler.NowUs + SlackUs)
            {
                _isWaiting = true;
                scheduler.At(_readyUs, Resume);
                return;
            }

            SendSegment(scheduler);
        }
    }

    private void Resume()
    {
        _isWaiting = false;
        Pump();
        Drained?.Invoke();
    }

    private void SendSegment(Scheduler scheduler)
    {
        int lossPercent = Math.Max(_fromLink.LossPercent, _toLink.LossPercent);
        long bytes = Math.Min(Unsent, Math.Min(_fromLink.BytesPerSecond, _toLink.BytesPerSecond) * SegmentUs / WorldSettings.Second);
        bytes = lossPercent > 0 ? Math.Min(bytes, LossySegmentBytes) : bytes;
        _readyUs = _fromLink.Carry(bytes, _toLink, scheduler.NowUs);
        for (long stallUs = RetransmitUs; lossPercent > 0 && scheduler.Chance(lossPercent); stallUs *= 2)
        {
            _readyUs += stallUs;
        }

        long end = _sent += bytes;
        _lastArrivalUs = Math.Max(_lastArrivalUs, _readyUs + (_world.RoundTripUs(_from.Member, _to.Member) / 2));
        Action receive = () => Receive(end);
        scheduler.At(_lastArrivalUs, () => MoveWorld.RunIn(_to, receive));
    }

    private void Receive(long end)
    {
        Received = end;
        while (!_isClosed && _frames.TryPeek(out (long End, Action Arrived) frame) && frame.End <= end)
        {
            _frames.Dequeue();
            frame.Arrived();
        }

        if (!_isClosed)
        {
            Progressed?.Invoke();
        }
    }
}
