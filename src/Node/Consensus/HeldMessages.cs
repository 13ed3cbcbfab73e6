using WebEtcd.Raft;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// The messages that wait for batches of the log, in their order. Of consecutive acknowledgements, one sync releases only the highest.
/// Raft thread only.
/// </summary>
internal sealed class HeldMessages
{
    private readonly Queue<(Message Message, long Batch)> _waiting = [];
    private Message? _newest;

    public long Bytes => (long)_waiting.Count * Ceilings.MessageBytes;

    /// <param name="batch">The batch that must be durable first. It never decreases.</param>
    public void Add(Message message, long batch)
    {
        // While a follower is behind, responses to heartbeats bring it empty appends.
        if (_waiting.Count == 0 || !Implies(_newest!, message))
        {
            _waiting.Enqueue((message, batch));
            _newest = message;
        }
    }

    public void Release(long durableBatch, List<Message> released)
    {
        while (_waiting.TryPeek(out (Message Message, long Batch) oldest) && oldest.Batch <= durableBatch)
        {
            _waiting.Dequeue();
            if (released.Count > 0 && Implies(oldest.Message, released[^1]))
            {
                released[^1] = oldest.Message;
            }
            else
            {
                released.Add(oldest.Message);
            }
        }
    }

    private static bool Implies(Message one, Message other) =>
        IsAcknowledgement(one) && IsAcknowledgement(other) && one.To == other.To && one.Term == other.Term && one.Index >= other.Index;

    private static bool IsAcknowledgement(Message message) => message is { Type: MessageType.AppendResponse, Reject: false };
}
