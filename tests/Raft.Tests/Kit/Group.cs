namespace WebEtcd.Raft.Tests;

/// <summary>Members in a network that can lose messages. Everything happens in a fixed order, so every run is the same.</summary>
internal sealed class Group
{
    private readonly SortedDictionary<ulong, TestNode> _members = [];
    private readonly Queue<Message> _network = new();

    public Group(params ReadOnlySpan<TestNode> members)
    {
        foreach (TestNode member in members)
        {
            Add(member);
        }
    }

    /// <summary>The network drops messages for which this returns false.</summary>
    public Predicate<Message> Passes { get; set; } = _ => true;

    public IReadOnlyCollection<ulong> Ids => _members.Keys;

    public TestNode this[ulong id] => _members[id];

    public void Add(TestNode member) => _members[member.Id] = member;

    public void Isolate(params ulong[] ids) => Passes = message => ids.Contains(message.From) == ids.Contains(message.To) && !(ids.Length == 1 && ids.Contains(message.To));

    public void Heal() => Passes = _ => true;

    public void Campaign(ulong id)
    {
        _members[id].Node.Campaign();
        Settle();
    }

    /// <summary>Lets the shortest election timeout pass for these members, so that they answer candidates again.</summary>
    public void Silence(params ulong[] ids) => Array.ForEach(ids, id => _members[id].Tick(10));

    public void Propose(ulong id, params string[] texts)
    {
        Assert.Equal(RaftResult.Ok, _members[id].Propose(texts));
        Settle();
    }

    public void Inject(Message message) => _network.Enqueue(message);

    /// <summary>Lets one tick pass on every member, and handles everything that follows.</summary>
    public void Tick(int ticks = 1)
    {
        for (int i = 0; i < ticks; i++)
        {
            foreach (TestNode member in _members.Values)
            {
                member.Tick();
            }

            Settle();
        }
    }

    /// <summary>Handles Readys and delivers messages until no message is left. Fails if new messages never stop.</summary>
    public void Settle()
    {
        for (int round = 0; round < 10_000; round++)
        {
            foreach (TestNode member in _members.Values)
            {
                foreach (Message message in member.Drain())
                {
                    _network.Enqueue(message);
                }
            }

            if (_network.Count == 0)
            {
                return;
            }

            while (_network.TryDequeue(out Message? message))
            {
                if (Passes(message) && _members.TryGetValue(message.To, out TestNode? target))
                {
                    target.Step(message);
                }
            }
        }

        Assert.Fail("the group does not come to rest");
    }
}
