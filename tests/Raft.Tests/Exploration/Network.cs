namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>The messages in flight, in no order.</summary>
/// <param name="Codes">Their sorted codes in a <see cref="MessageTable"/>. A string is small, and compares by content.</param>
internal readonly record struct Network(string Codes)
{
    public static readonly Network Empty = new("");

    public Network Without(int position) => new(Codes.Remove(position, 1));

    public Network With(Network other)
    {
        Span<char> codes = [.. Codes, .. other.Codes];
        codes.Sort();
        return new Network(new string(codes));
    }

    /// <summary>
    /// Each way to lose just enough messages. No other loss needs a step, because a message that stays in flight
    /// need never arrive.
    /// </summary>
    public IEnumerable<Network> LimitedTo(int count, int firstLosable = 0)
    {
        if (Codes.Length <= count)
        {
            yield return this;
            yield break;
        }

        for (int position = firstLosable; position <= count; position++)
        {
            foreach (Network rest in Without(position).LimitedTo(count, position))
            {
                yield return rest;
            }
        }
    }
}

/// <summary>Gives equal messages the same code.</summary>
internal sealed class MessageTable
{
    private readonly Dictionary<string, char> _codes = [];
    private readonly List<Message> _messages = [];

    public Message this[char code] => _messages[code];

    public Network NetworkOf(List<Message> messages) => new(string.Concat(messages.Select(CodeOf).Order()));

    private char CodeOf(Message message)
    {
        byte[] bytes = MessageCodec.Encode(message);
        string key = Convert.ToHexString(bytes);
        if (_codes.TryAdd(key, checked((char)_messages.Count)))
        {
            _messages.Add(MessageCodec.Decode(bytes));
        }

        return _codes[key];
    }
}
