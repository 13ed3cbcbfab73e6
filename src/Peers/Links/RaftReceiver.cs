using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>
/// Receives raft messages on a connection that a peer opened, answers its pings, and reports how many bytes have arrived.
/// Runs on the connection's own thread, so that a busy thread pool does not delay messages.
/// </summary>
internal sealed class RaftReceiver(InboundConnection inbound, PeerConnection connection, PeerHello hello, PeerContext context)
{
    private readonly FrameBuffer _answers = new();
    private readonly InboundMessages _messages = new(hello, context);
    private readonly ulong _senderId = hello.From;
    private readonly long _handshakeBytes = connection.Reader.TotalBytes;
    private bool _wantsReports;
    private long _reportedBytes;
    private long _nextReportMs;

    /// <summary>Runs until the connection ends.</summary>
    /// <exception cref="PeerProtocolException">The peer violates the protocol.</exception>
    public void Run()
    {
        while (connection.Reader.Fill())
        {
            bool blocked = context.Blocks.IsInboundBlocked(_senderId);
            if (!blocked)
            {
                inbound.DataReceived();
            }

            _messages.RequireKnownDirectory();
            while (connection.Reader.TryTake(out Frame frame))
            {
                if (!blocked)
                {
                    ProcessFrame(frame);
                }
            }

            if (!blocked)
            {
                ReportIfDue();
            }

            if (_answers.Length > 0)
            {
                connection.Stream.Write(_answers.Written.Span);
                _answers.Clear();
            }
        }
    }

    private void ProcessFrame(Frame frame)
    {
        if (frame.Kind == FrameKind.Message)
        {
            context.Handler.Receive(_messages.Decode(frame.Body));
        }
        else
        {
            LinkFrames.Write(_answers, FrameKind.Pong, LinkFrames.Read(frame, FrameKind.Ping));
            _wantsReports = LinkFrames.AsksForReports(frame);
        }
    }

    private void ReportIfDue()
    {
        long received = connection.Reader.TotalBytes - _handshakeBytes;
        if (!_wantsReports || received - _reportedBytes < Backlog.ReportBytes)
        {
            return;
        }

        long nowMs = context.Clock.NowMs;
        if (nowMs >= _nextReportMs)
        {
            _nextReportMs = nowMs + Backlog.ReportIntervalMs;
            _reportedBytes = received;
            LinkFrames.Write(_answers, FrameKind.Received, received);
        }
    }
}

/// <summary>
/// Copies the payloads of a message out of the receive buffer, which is reused. Small entries share arrays of up to 32 KiB. The limit keeps the arrays out of
/// the large object heap, and an entry that stays in the log for long keeps at most one such array in memory.
/// </summary>
internal static class PayloadCopier
{
    private const int SharedArrayBytes = 32 << 10;

    public static void Detach(Message message)
    {
        if (message.Context.Length > 0)
        {
            message.Context = message.Context.ToArray();
        }

        if (message.Snapshot is { Data.Length: > 0 } snapshot)
        {
            message.Snapshot = snapshot with { Data = snapshot.Data.ToArray() };
        }

        if (message.Entries.Count > 0)
        {
            message.Entries = Copy(message.Entries);
        }
    }

    private static Entry[] Copy(IReadOnlyList<Entry> entries)
    {
        var copies = new Entry[entries.Count];
        long remainingBytes = 0;
        for (int i = 0; i < copies.Length; i++)
        {
            remainingBytes += entries[i].Data.Length;
        }

        Memory<byte> unusedBytes = default;
        for (int i = 0; i < copies.Length; i++)
        {
            Entry entry = entries[i];
            int length = entry.Data.Length;
            if (length > unusedBytes.Length)
            {
                unusedBytes = GC.AllocateUninitializedArray<byte>((int)Math.Max(length, Math.Min(remainingBytes, SharedArrayBytes)));
            }

            entry.Data.CopyTo(unusedBytes);
            copies[i] = new Entry(entry.Term, entry.Index, entry.Type, unusedBytes[..length]);
            unusedBytes = unusedBytes[length..];
            remainingBytes -= length;
        }

        return copies;
    }
}
