// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// Messages for the next <see cref="Ready"/>, in two lists. Messages that acknowledge stored state (votes and responses to appends, also those to this member
/// itself) may be sent only after all unstable entries are on disk. All others may be sent at once.
/// </summary>
internal sealed class Outbox(ulong self)
{
    private List<Message> _immediate = [];
    private List<Message> _afterAppend = [];

    public bool IsEmpty => _immediate.Count == 0 && _afterAppend.Count == 0;

    public void Send(Message message, ulong term)
    {
        if (message.From == 0)
        {
            message.From = self;
        }

        if (MessageRules.IsVote(message.Type))
        {
            // Votes carry the term that the candidate campaigns for, which the sender may not have entered yet.
            if (message.Term == 0)
            {
                throw new RaftInvariantException($"a message of type {message.Type} was sent without a term");
            }
        }
        else if (!MessageRules.MayOmitTerm(message.Type))
        {
            message.Term = term;
        }

        if (MessageRules.WaitsForStorage(message.Type))
        {
            _afterAppend.Add(message);
        }
        else if (message.To == self)
        {
            throw new RaftInvariantException($"a message of type {message.Type} was sent to the node itself");
        }
        else
        {
            _immediate.Add(message);
        }
    }

    /// <summary>Takes the messages that may be sent at once; null if no message may be sent yet.</summary>
    public List<Message>? TakeImmediate()
    {
        if (_immediate.Count == 0)
        {
            return null;
        }

        List<Message> taken = _immediate;
        _immediate = [];
        return taken;
    }

    /// <summary>
    /// Takes the messages that must wait for storage: messages to other members go to <paramref name="toOthers"/>, messages to this member to
    /// <paramref name="toSelf"/>.
    /// </summary>
    public List<Message>? SplitAfterAppend(List<Message>? toOthers, List<Message> toSelf)
    {
        foreach (Message message in _afterAppend)
        {
            if (message.To == self)
            {
                toSelf.Add(message);
            }
            else
            {
                (toOthers ??= []).Add(message);
            }
        }

        _afterAppend.Clear();
        return toOthers;
    }
}
