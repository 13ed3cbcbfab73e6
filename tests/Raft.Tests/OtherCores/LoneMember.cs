using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.OtherCores;

/// <summary>
/// One core that gets arbitrary inputs with values near its own state. No group would send most of them, so no
/// invariant holds, but two equal cores still agree. They must also draw their timeouts at the same moments.
/// </summary>
internal sealed class LoneMember
{
    private const ulong Id = 2;
    private const int Steps = 200;

    private readonly Random _random;
    private readonly Transcript _transcript;
    private readonly EntryStore _log;
    private readonly RaftNode _node;
    private readonly List<Message> _ownPromises = [];

    /// <summary>The share of messages that help the member to become the leader, and to stay it.</summary>
    private readonly int _calmPercent;
    private ulong _lastRead;

    private LoneMember(int seed, Transcript transcript)
    {
        _random = new Random(seed);
        _transcript = transcript;
        _calmPercent = OneOf(0, 50, 98);
        var settings = new GroupSettings(Voters: _random.Next(1, 6))
        {
            PreVote = Chance(50),
            ElectionTicks = OneOf(2, 4),
            MaxMessageBytes = OneOf(1UL, 1UL << 20),
            MaxUnappliedBytes = OneOf(0UL, 0UL, 20UL),
        };
        Recovered start = settings.FirstDiskOf(Id).Recover(usesStartCommit: false);
        _log = start.Log;
        _node = new RaftNode(settings.ConfigOf(Id, start, applied: 0, new Random(seed), transcript));
    }

    /// <summary>Returns the lines of the transcript, or else one line with their hash.</summary>
    public static string[] Record(int seed, bool keepsLines)
    {
        var transcript = new Transcript(keepsLines);
        try
        {
            new LoneMember(seed, transcript).Run();
            transcript.Add("end");
        }
        catch (RaftInvariantException error)
        {
            transcript.Add(string.Intern(error.GetType().Name));
        }

        return transcript.Lines?.ToArray() ?? [$"{transcript.Hash}"];
    }

    private void Run()
    {
        for (int step = 0; step < Steps; step++)
        {
            ulong other = Chance(2) ? OneOf(0UL, Id) : OneOf(1UL, 3UL, 4UL, 5UL);
            (string name, Action give) = DrawInput(_node.Status(), other);
            _transcript.Lines?.Add($"member {Id}: {name}, other member {other}");
            give();
            if (Chance(80) && _node.HasReady)
            {
                Finish(_node.Ready());
            }

            _transcript.Add(_node, _log);
        }
    }

    private (string Name, Action Give) DrawInput(RaftStatus status, ulong other) => _random.Next(100) switch
    {
        < 5 => ("tick", _node.Tick),
        < 8 => ("campaign", _node.Campaign),
        < 15 => ("read", () => _node.ReadIndex(BitConverter.GetBytes(_random.Next()))),
        < 19 => ("propose", () => Note(_node.Propose([new byte[Chance(3) ? 70_000 : 4]]))),
        < 21 => ("propose a change", () => Note(_node.ProposeConfChange(DrawChange(other)))),
        < 29 when status.SoftState.Role == RaftRole.Leader =>
            ("apply a change", () => _node.ApplyConfChange(DrawChange(other))),
        29 => ("transfer", () => _node.TransferLeader(other)),
        30 or 31 => ("ended", () => _node.ReportEnded(other)),
        32 => ("unreachable", () => _node.ReportUnreachable(other)),
        33 => ("connected", () => _node.ReportConnected(other)),
        34 or 35 => ("report a snapshot", () => _node.ReportSnapshot(other, Chance(50))),
        36 or 37 => ("checkpoint", () => _log.RecordSnapshot(status.Applied, status.ConfState)),
        38 or 39 => ("compact", () => _log.DropThrough(status.Applied)),
        40 when Chance(5) => ("detach", _node.Detach),
        41 when Chance(20) => ("resign", _node.Resign),
        42 when Chance(20) => ("delay campaigns", () => _node.DelayCampaigns(_random.Next(9))),
        _ => ("receive", () => Receive(DrawMessage(status, other))),
    };

    private ConfChange DrawChange(ulong id) => new((ConfChangeType)OneOf(0, 0, 0, 1, 2, 3), id);

    private Message DrawMessage(RaftStatus status, ulong sender)
    {
        var message = new Message
        {
            Type = DrawType(status.SoftState.Role),
            From = sender,
            To = Id,
            Term = Chance(_calmPercent) || Chance(70) ? status.HardState.Term : Near(status.HardState.Term),
            Index = Near(Chance(70) ? status.LastIndex : status.HardState.Commit),
            LogTerm = Near(status.LastTerm),
            Commit = UpTo(status.LastIndex),
            Vote = UpTo(1),
            Reject = Chance(20),
            RejectHint = Near(status.LastIndex),
            Context = Chance(65) ? BitConverter.GetBytes(Near(_lastRead)) : OneOf([], "CampaignTransfer"u8.ToArray()),
        };
        var members = new ConfState { Voters = Chance(85) ? [1, Id, 3] : [1, 3] };
        ulong snapshotTerm = Math.Min(message.Term, Math.Max(1, message.LogTerm));
        message.Snapshot = new Snapshot(new SnapshotMetadata(message.Index, snapshotTerm, members), default);
        message.Entries = [.. GroupSettings.Ids(1, OneOf(0, 1, 1, 1, 2)).Select(offset => DrawEntry(message, offset))];
        return message;
    }

    private MessageType DrawType(RaftRole role) => (IsCalm: Chance(_calmPercent), role) switch
    {
        (IsCalm: true, RaftRole.Leader) =>
            Chance(20) ? MessageType.ReadIndex : OneOf(MessageType.AppendResponse, MessageType.HeartbeatResponse),
        (IsCalm: true, _) => OneOf(MessageType.VoteResponse, MessageType.PreVoteResponse),
        _ => Chance(15) ? MessageType.Append : (MessageType)OneOf(_random.Next(2, 10), _random.Next(13, 19)),
    };

    private Entry DrawEntry(Message message, ulong offset) => message.Type == MessageType.Append
        ? new Entry(
            OneOf(message.Term, message.LogTerm),
            message.Index + offset,
            Chance(10) ? EntryType.ConfChangeV2 : EntryType.Normal,
            new byte[Chance(10) ? 1 : 0])
        : new Entry(0, 0, EntryType.Normal, BitConverter.GetBytes(_random.Next()));

    private void Receive(Message message)
    {
        _transcript.Lines?.Add($"  {Transcript.Describe(message)}");
        Note(_node.Step(message));
    }

    private void Finish(Ready ready)
    {
        _transcript.Add(ready);
        if (ready.AllMessages().LastOrDefault(m => m is { Type: MessageType.Heartbeat, Context.Length: > 0 }) is { } beat)
        {
            _lastRead = BitConverter.ToUInt64(beat.Context.Span);
        }

        _node.AdvanceBeforeSync(_ownPromises);
        if (Chance(80))
        {
            _ownPromises.ForEach(Receive);
            _ownPromises.Clear();
        }
    }

    private void Note(RaftResult result) => _transcript.Add("result", (ulong)result);

    private ulong Near(ulong value) => Chance(55) ? value : OneOf(value + 1, Math.Max(value, 1) - 1, UpTo(value));

    private ulong UpTo(ulong value) => (ulong)_random.Next((int)value + 1);

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T OneOf<T>(params ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];
}
