using WebEtcd.Peers.Links;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>
/// Both ends of a connection for raft messages. It follows <c>RaftStream</c> and <c>RaftReceiver</c>, and drives the product's
/// <see cref="Backlog"/>.
/// </summary>
internal sealed class ModelStream
{
    /// <summary>A frame without entries, with the headers of its packet.</summary>
    public const int FrameBytes = 100;

    /// <summary>A ping waits behind the bytes in the socket, but overtakes the queue before it.</summary>
    private const long SendBufferBytes = 512 << 10;

    private readonly MoveWorld _world;
    private readonly MemberLife _sender;
    private readonly MemberLife _receiver;
    private readonly LinkState _state;
    private readonly Action _onPong;
    private readonly Pipe _messages;
    private readonly Pipe _answers;
    private readonly Backlog _backlog;
    private readonly Queue<(Message Message, int Bytes)> _queue = [];
    private long _queuedBytes;
    private long _lastAnswerMs;
    private long _reportedBytes;
    private long _nextReportMs;

    public ModelStream(MoveWorld world, MemberLife sender, MemberLife receiver, LinkState state, Action onPong)
    {
        _world = world;
        _sender = sender;
        _receiver = receiver;
        _state = state;
        _onPong = onPong;
        _messages = new Pipe(world, sender, receiver) { Progressed = OnReceived, Drained = WriteQueued };
        _answers = new Pipe(world, receiver, sender) { Progressed = () => state.DataReceived(NowMs) };
        _backlog = new Backlog(world.Settings.ElectionMs);
        _lastAnswerMs = NowMs;
    }

    public bool IsBypassed => _backlog.IsBypassed(NowMs);

    public bool IsSilent => NowMs - _lastAnswerMs > ModelPort.Options.SilenceLimit.TotalMilliseconds;

    private long NowMs => _sender.Runtime.Clock.NowMs;

    /// <summary>The receiver may change a message and the payloads of a proposal, so it gets a copy.</summary>
    public static void Deliver(Message message, MemberLife receiver) =>
        receiver.Port.Handler.Receive(message.Type == MessageType.Propose ? MessageCodec.Decode(MessageCodec.Encode(message)) : message);

    /// <summary>Returns false if the queue is full.</summary>
    public bool TryAdd(Message message)
    {
        int bytes = FrameBytes;
        for (int i = 0; message.Type is MessageType.Append or MessageType.Propose && i < message.Entries.Count; i++)
        {
            bytes += message.Entries[i].Data.Length * MoveWorld.PayloadScale;
        }

        if (_queue.Count >= ModelPort.Options.QueueMessages || _queuedBytes + bytes > ModelPort.Options.QueueBytes)
        {
            return false;
        }

        _queue.Enqueue((message, bytes));
        _queuedBytes += bytes;
        WriteQueued();
        return true;
    }

    public void Ping()
    {
        long sentUs = _world.Scheduler.NowUs;
        Write(FrameBytes, () => _answers.Write(FrameBytes, () => OnPong(sentUs)));
    }

    public void Close()
    {
        _messages.Close();
        _answers.Close();
        _queue.Clear();
    }

    private void WriteQueued()
    {
        while (_messages.Unsent < SendBufferBytes && _queue.Count > 0)
        {
            (Message message, int bytes) = _queue.Dequeue();
            _queuedBytes -= bytes;
            Write(bytes, () => Deliver(message, _receiver));
        }
    }

    private void Write(int bytes, Action arrived)
    {
        _backlog.AddWritten(bytes, largestMessageBytes: bytes);
        _messages.Write(bytes, arrived);
    }

    private void OnReceived()
    {
        ModelLink.Heard(_receiver, _sender.Member);
        long received = _messages.Received;
        long nowMs = _receiver.Runtime.Clock.NowMs;
        if (_world.Variant.HasReports && received - _reportedBytes >= Backlog.ReportBytes && nowMs >= _nextReportMs)
        {
            _nextReportMs = nowMs + Backlog.ReportIntervalMs;
            _reportedBytes = received;
            _answers.Write(FrameBytes, () => OnReport(received));
        }
    }

    private void OnReport(long received)
    {
        if (_backlog.OnReport(received, NowMs, _queuedBytes) != BacklogState.Trickling)
        {
            _lastAnswerMs = NowMs;
        }
    }

    private void OnPong(long sentUs)
    {
        _lastAnswerMs = NowMs;
        var roundTrip = TimeSpan.FromMicroseconds(_world.Scheduler.NowUs - sentUs);
        bool wasLoaded = _backlog.WasLoadedSince(NowMs - (long)roundTrip.TotalMilliseconds);
        _state.SetRoundTrip(roundTrip, wasLoaded && _world.Variant.MarksLoadedPings);
        _onPong();
    }
}
