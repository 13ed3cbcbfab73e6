namespace WebEtcd.Raft;

/// <summary>Collects the messages and confirmed reads of the next batch, and sets promises apart (rule 5).</summary>
internal sealed class Outbox(ulong ownId)
{
    private readonly List<Message> _immediate = [];
    private readonly List<Message> _promises = [];
    private readonly List<Message> _ownPromises = [];
    private readonly List<ReadState> _reads = [];

    public bool HasWork => _immediate.Count + _promises.Count + _ownPromises.Count + _reads.Count > 0;

    /// <summary>Addresses a new message. Its sender is this member, unless it names another one.</summary>
    public void Send(ulong to, ulong term, Message message)
    {
        message.To = to;
        message.Term = term;
        message.From = message.From == 0 ? ownId : message.From;
        List<Message> queue = (IsPromise: MessageRules.WaitsForStorage(message.Type), IsOwn: to == ownId) switch
        {
            (IsPromise: true, IsOwn: true) => _ownPromises,
            (IsPromise: true, IsOwn: false) => _promises,
            (IsPromise: false, IsOwn: false) => _immediate,
            _ => throw new RaftInvariantException($"another member uses this member's ID {ownId:x}"),
        };
        queue.Add(message);
    }

    public void Acknowledge(ulong to, ulong term, ulong index) =>
        Send(to, term, new Message { Type = MessageType.AppendResponse, Index = index });

    public void Confirm(ReadState read) => _reads.Add(read);

    public Message[] TakeImmediate() => Take(_immediate);

    /// <summary>Takes the promises to other members.</summary>
    public Message[] TakePromises() => Take(_promises);

    public ReadState[] TakeReads() => Take(_reads);

    public void MoveOwnPromisesTo(List<Message> target)
    {
        target.AddRange(_ownPromises);
        _ownPromises.Clear();
    }

    private static T[] Take<T>(List<T> list)
    {
        T[] items = list.ToArray();
        list.Clear();
        return items;
    }
}
