namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>Members whose settings, inputs, lost messages, slow disks and crashes follow from a seed.</summary>
internal sealed class RandomWorld
{
    private const int Steps = 2000;
    private const int LargePayloadBytes = (64 << 10) + 1;

    private readonly Random _random;
    private readonly List<Message> _network = [];
    private readonly HashSet<ulong> _hangingDisks = [];
    private readonly bool _changesMembers;
    private readonly bool _hasLargePayloads;
    private readonly int _lossPercent;
    private readonly int _batchedPercent;
    private readonly int _tickPercent;
    private ulong _cutOff;
    private int _requests;

    public RandomWorld(int seed, Transcript? transcript = null)
    {
        _random = new Random(seed);
        _changesMembers = Chance(50);
        _hasLargePayloads = Chance(10);
        _lossPercent = OneOf(0, 5, 25);
        _batchedPercent = OneOf(0, 10, 60);
        _tickPercent = OneOf(10, 30, 60);
        int voters = OneOf(1, 2, 3, 3, 3, 4, 5, 5);
        ulong messageBytes = OneOf(1UL, 60UL, 1UL << 20);
        Settings = new GroupSettings(voters, Spares: _changesMembers ? 5 - voters : 0)
        {
            PreVote = seed % 2 == 0,
            PacksEntries = seed % 3 == 0,
            ElectionTicks = 5,
            HeartbeatTicks = OneOf(1, 1, 2),
            MaxMessageBytes = messageBytes,
            MaxInflightBytes = OneOf(0UL, messageBytes),
            MaxApplyBytes = OneOf(0UL, 30UL, 1UL << 20),
            MaxUnappliedBytes = OneOf(0UL, 0UL, 40UL),
            WaitsInElections = Chance(50),
        };
        Members = [.. GroupSettings.Ids(1, Settings.Size).Select(id => new WorldMember(id, Settings, transcript))];
    }

    public GroupSettings Settings { get; }

    public IReadOnlyList<WorldMember> Members { get; }

    /// <summary>Changes a field in some messages. No invariant holds then, but two equal cores still agree.</summary>
    public bool CorruptsMessages { get; init; }

    /// <summary>Whether leaders resign, and members delay their campaigns. That makes campaigns, and so their bugs, rarer.</summary>
    public bool Resigns { get; init; }

    public void Run(WorldChecks? checks = null)
    {
        for (int step = 0; step < Steps; step++)
        {
            WorldMember member = Members[_random.Next(Members.Count)];
            ChangeFaults(member);
            if (Chance(_tickPercent))
            {
                Give(member, new Input(InputKind.Tick, 1), checks);
            }

            if (DrawInput(member) is { } input)
            {
                Give(member, input, checks);
            }

            if (DrawMessage() is { } message)
            {
                Give(Members[(int)message.To - 1], Input.Receive(message), checks);
            }
        }
    }

    private void ChangeFaults(WorldMember member)
    {
        // A leader sends new entries only to a follower that has answered. So disks work for a while, and then hang.
        if (Chance(_hangingDisks.Contains(member.Id) ? 10 : 2) && !_hangingDisks.Remove(member.Id))
        {
            _hangingDisks.Add(member.Id);
        }

        _cutOff = Chance(1) ? (ulong)_random.Next(2 * Members.Count) : _cutOff;
    }

    private void Give(WorldMember member, Input input, WorldChecks? checks)
    {
        if (member.WaitsForDisk && input.Kind is not (InputKind.Sync or InputKind.Crash))
        {
            return;
        }

        input = input with { IsBatched = Chance(_batchedPercent), Draw = _random.Next() };
        var output = new Output();
        member.Take(input, output);
        checks?.Observe(member, input, output);
        _network.AddRange(output.Messages);
        if (member.WaitsForDisk || (member.Disk.NeedsSync && !_hangingDisks.Contains(member.Id) && Chance(70)))
        {
            Give(member, member.WaitsForDisk && Chance(3) ? CrashOf(member) : Input.SyncAll, checks);
        }
    }

    private Input? DrawInput(WorldMember member)
    {
        int other = _random.Next(Members.Count + 1);
        return _random.Next(1000) switch
        {
            // Other crashes seldom meet a member that has applied more than its disk has.
            < 50 when member.State.Applied > member.Disk.Durable.LastIndex => CrashOf(member),
            < 4 => CrashOf(member),
            < 8 => new Input(InputKind.Campaign),
            < 16 => new Input(InputKind.Transfer, other),
            < 30 => new Input(InputKind.Compact, _random.Next(3)),
            < 33 => new Input(InputKind.Trim),
            < 60 => new Input(OneOf(InputKind.ReportConnected, InputKind.ReportUnreachable, InputKind.ReportEnded), other),
            < 140 => new Input(OneOf(InputKind.ReportSnapshotDelivered, InputKind.ReportSnapshotLost), other),
            < 170 => new Input(InputKind.Read, ++_requests),
            < 220 => new Input(InputKind.Propose, ++_requests)
            {
                Payloads = _random.Next(1, 4),
                PayloadBytes = _hasLargePayloads && Chance(10) ? LargePayloadBytes : OneOf(0, 4, 4, 4, 20),
            },
            < 250 when _changesMembers => new Input(
                OneOf(InputKind.AddVoter, InputKind.AddVoter, InputKind.AddLearner, InputKind.Remove, InputKind.Update), other),
            < 600 when !_hangingDisks.Contains(member.Id) => new Input(InputKind.Sync, _random.Next(1, 5)),
            >= 990 when Resigns => new Input(InputKind.Resign, 3 * other),
            _ => null,
        };
    }

    private Input CrashOf(WorldMember member) => new(InputKind.Crash, _random.Next(member.Disk.UnsyncedRecords + 1));

    /// <summary>Reorders, duplicates and loses messages. It encodes each one, so that members share no objects.</summary>
    private Message? DrawMessage()
    {
        while (_network.Count > 0)
        {
            int position = _random.Next(Math.Min(_network.Count, 8));
            Message message = _network[position];
            if (Chance(95))
            {
                _network.RemoveAt(position);
            }

            if (!Chance(_lossPercent) && message.From != _cutOff && message.To != _cutOff)
            {
                Message copy = MessageCodec.Decode(MessageCodec.Encode(message));
                return CorruptsMessages && Chance(2) ? Corrupt(copy) : copy;
            }
        }

        return null;
    }

    private Message Corrupt(Message message)
    {
        OneOf<Action>(
            () => message.Term = Near(message.Term),
            () => message.LogTerm = Near(message.LogTerm),
            () => message.Index = Near(message.Index),
            () => message.Commit = Near(message.Commit),
            () => message.RejectHint = Near(message.RejectHint),
            () => message.Reject = !message.Reject,
            () => message.From = (ulong)_random.Next(Members.Count + 1),
            () => message.Context = OneOf<byte[]>([1], BitConverter.GetBytes(Near(2))),
            () => message.Snapshot = null,
            () => message.Entries = [.. message.Entries.Skip(1)],
            () => message.Entries = [.. message.Entries.Select(entry => new Entry(entry.Term, entry.Index, entry.Type, new byte[4]))])();
        return message;

        ulong Near(ulong value) => OneOf(0UL, value + 1, Math.Max(value, 1) - 1);
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T OneOf<T>(params ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];
}
