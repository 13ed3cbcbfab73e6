namespace WebEtcd.Raft.Tests;

/// <summary>Short forms for messages in a node's current term.</summary>
internal static class Exchanges
{
    public static Message From(this TestNode node, ulong sender, MessageType type, ulong index = 0) =>
        new() { Type = type, From = sender, To = node.Id, Term = node.Term, Index = index };

    public static Message To(this TestNode node, ulong receiver, MessageType type, ulong index = 0) =>
        new() { Type = type, From = node.Id, To = receiver, Term = node.Term, Index = index };

    public static Message With(this Message message, Action<Message> change)
    {
        change(message);
        return message;
    }

    /// <summary>The messages of a batch as they leave if its sync takes no time.</summary>
    public static Message[] AllMessages(this Ready ready) => [.. ready.ImmediateMessages, .. ready.MessagesAfterSync];

    /// <summary>Delivers a message, and returns all that the node sends then.</summary>
    public static List<Message> Receive(this TestNode node, Message message)
    {
        node.Step(message);
        return node.Drain();
    }

    public static List<Message> Receive(this TestNode node, ulong sender, MessageType type, ulong index = 0) =>
        node.Receive(node.From(sender, type, index));

    public static Message SnapshotFrom(this TestNode node, ulong sender, SnapshotMetadata last) =>
        node.From(sender, MessageType.Snapshot).With(m => m.Snapshot = new Snapshot(last, default));

    /// <summary>Makes the node a leader whose log all members have acknowledged.</summary>
    public static TestNode Established(this TestNode node)
    {
        node.BecomeLeader().ForEach(append => node.Step(Entries.Accept(append)));
        node.Drain();
        return node;
    }
}
